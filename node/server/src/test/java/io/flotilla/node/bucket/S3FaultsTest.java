package io.flotilla.node.bucket;

import static io.flotilla.node.bucket.BucketContract.TEXT;
import static io.flotilla.node.bucket.BucketContract.assertFault;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import com.google.protobuf.ByteString;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import io.flotilla.node.config.BackupConfig;
import io.flotilla.node.config.ConfigLoader;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import software.amazon.awssdk.services.s3.S3Client;

/** S3 services and proxies that misbehave. A small HTTP server plays them. */
@Tag("long")
@Timeout(30)
class S3FaultsTest {

  private final Map<String, String> settings = new HashMap<>();
  private HttpServer server;
  private Buckets buckets = new Buckets(BackupConfig.defaults());

  @BeforeEach
  void start() throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.start();
    S3Server.OWNER.use();
  }

  @AfterEach
  void stop() {
    buckets.close();
    server.stop(0);
    S3Server.Keys.forget();
  }

  private Bucket served(HttpHandler handler) {
    return served(Duration.ofMinutes(1), handler);
  }

  private Bucket served(Duration timeout, HttpHandler handler) {
    server.createContext("/", handler);
    return at(server.getAddress().getPort(), timeout);
  }

  private Bucket at(int port, Duration timeout) {
    settings.put("FLOTILLA_BACKUP_S3_ENDPOINT", "http://127.0.0.1:" + port);
    settings.put("FLOTILLA_BACKUP_S3_TIMEOUT", timeout.toSeconds() + "s");
    buckets = new Buckets(ConfigLoader.readBackup(settings));
    return buckets.open("s3://acme/prod");
  }

  private static void answer(HttpExchange exchange, int status, String body) throws IOException {
    exchange.getRequestBody().readAllBytes();
    exchange.sendResponseHeaders(status, body.isEmpty() ? -1 : body.length());
    exchange.getResponseBody().write(body.getBytes(UTF_8));
    exchange.close();
  }

  @Test
  void aStalledRequestEndsAtTheTimeout() {
    Bucket bucket =
        served(
            Duration.ofSeconds(1),
            exchange -> {
              if (exchange.getRequestURI().getPath().endsWith("half")) {
                exchange.sendResponseHeaders(200, 10);
                exchange.getResponseBody().write(new byte[5]);
                exchange.getResponseBody().flush();
              }
            });

    assertFault(() -> bucket.get("silent")).contains("did not answer", "backup.s3.timeout");
    assertFault(() -> bucket.get("half")).contains("did not answer");
    assertFault(() -> bucket.put("unread", ByteString.copyFrom(new byte[20 << 20])))
        .contains("did not answer");
  }

  @Test
  void anInterruptEndsAStalledRequest() {
    Thread caller = Thread.currentThread();
    Bucket bucket = served(exchange -> caller.interrupt());

    assertFault(() -> bucket.get("a")).contains("interrupted");
    assertThat(Thread.interrupted()).isTrue();
  }

  @Test
  void aRequestThatIsGivenUpClosesItsSocketAtOnce() throws IOException {
    try (ServerSocket silent = new ServerSocket(0, 10, InetAddress.getLoopbackAddress())) {
      Bucket bucket = at(silent.getLocalPort(), Duration.ofMinutes(10));
      var read = new FutureTask<>(() -> bucket.get("a"));
      Thread.ofVirtual().start(read);
      try (Socket request = silent.accept()) {
        request.setSoTimeout(20_000);
        assertThat(request.getInputStream().read()).isEqualTo('G');

        read.cancel(true);

        assertThat(request.getInputStream().readAllBytes()).asString(UTF_8).startsWith("ET /acme");
      }
    }
  }

  @Test
  void atMost256RequestsRunAndNoneHasAPlatformThread() throws Exception {
    var unused = at(server.getAddress().getPort(), Duration.ofMinutes(1));
    var running = new CountDownLatch(256);
    var end = new CompletableFuture<Boolean>();
    Function<S3Client, Boolean> request =
        s3 -> {
          running.countDown();
          return end.join() && Thread.currentThread().isVirtual();
        };
    try (S3Connection connection = new S3Connection(ConfigLoader.readBackup(settings))) {
      List<Future<Boolean>> answers = new ArrayList<>();
      while (answers.size() < 256) {
        answers.add(connection.start(request));
      }
      running.await();

      assertThatIOException()
          .isThrownBy(() -> connection.start(request))
          .withMessage("256 requests wait for S3");
      end.complete(true);
      for (Future<Boolean> answer : answers) {
        assertThat(connection.await(answer)).isTrue();
      }
    }
  }

  @Test
  void aDownloadThatEndsEarlyIsRepeatedAndNeverReturned() {
    AtomicInteger cuts = new AtomicInteger(1);
    Bucket bucket =
        served(exchange -> {
          exchange.sendResponseHeaders(200, 10);
          TEXT.substring(cuts.getAndDecrement() > 0 ? 5 : 0).writeTo(exchange.getResponseBody());
          exchange.getResponseBody().flush();
          exchange.getResponseBody().close();
        });

    assertThat(bucket.get("a")).isEqualTo(TEXT);
    cuts.set(100);
    assertFault(() -> bucket.get("a")).contains("Premature EOF");
  }

  @Test
  void theNotFoundPageOfAProxyIsNoMissingObject() {
    Bucket bucket = served(exchange -> answer(exchange, 404, "<html>Not Found</html>"));

    BucketContract.assertAllFail(bucket, "404", "backup.s3.endpoint");
  }

  @Test
  void aWebPageIsNeitherARangeNorAnEmptyListing() {
    Bucket bucket = served(exchange -> answer(exchange, 200, "<html>Welcome</html>"));

    assertFault(() -> bucket.get("a", 5, 5)).contains("not the range");
    assertFault(() -> bucket.folders("")).contains("not an S3 listing");
  }

  @Test
  void aRedirectNamesTheRightRegion() {
    Bucket bucket =
        served(exchange -> {
          exchange.getResponseHeaders().add("x-amz-bucket-region", "eu-north-1");
          answer(exchange, 301, "<Error><Code>PermanentRedirect</Code></Error>");
        });

    assertFault(() -> bucket.get("a")).contains("set backup.s3.region to eu-north-1");
  }

  @Test
  void uploadsAndDeletionsCarryTheChecksumThatAllServicesKnow() {
    List<String> checksums = new CopyOnWriteArrayList<>();
    Bucket bucket =
        served(exchange -> {
          checksums.add(exchange.getRequestHeaders().getFirst("Content-MD5"));
          answer(exchange, 200, "");
        });

    bucket.put("a", TEXT);
    bucket.delete(List.of("a"));

    assertThat(checksums).hasSize(2).doesNotContainNull().startsWith("eB5eJF1ptWaXm4bijSPyxw==");
  }

  @Test
  void aBucketThatRequiresEncryptionNamesTheSettingAndThenGetsTheHeaders() {
    Bucket plain =
        served(exchange -> {
          var headers = exchange.getRequestHeaders();
          boolean allowed =
              "aws:kms".equals(headers.getFirst("x-amz-server-side-encryption"))
                  && "alias/acme"
                      .equals(headers.getFirst("x-amz-server-side-encryption-aws-kms-key-id"));
          answer(exchange, allowed ? 200 : 403, "");
        });
    assertFault(() -> plain.put("a", TEXT)).contains("set backup.s3.encryption");

    settings.put("FLOTILLA_BACKUP_S3_ENCRYPTION", "aws:kms");
    settings.put("FLOTILLA_BACKUP_S3_KMS_KEY", "alias/acme");

    try (Buckets encrypting = new Buckets(ConfigLoader.readBackup(settings))) {
      encrypting.open(plain.url()).put("a", TEXT);
    }
  }

  @Test
  void aServiceWithoutBatchDeletesGetsSingleOnes() {
    List<String> deleted = new CopyOnWriteArrayList<>();
    Bucket bucket =
        served(exchange -> {
          String path = exchange.getRequestURI().getPath();
          if (!exchange.getRequestMethod().equals("DELETE")) {
            answer(exchange, 400, "<Error><Code>InvalidArgument</Code></Error>");
          } else if (path.endsWith("gone")) {
            answer(exchange, 404, "<Error><Code>NoSuchKey</Code></Error>");
          } else {
            deleted.add(path);
            answer(exchange, path.endsWith("locked") ? 403 : 200, "");
          }
        });

    bucket.delete(List.of("a", "gone", "b"));

    assertThat(deleted).containsExactlyInAnyOrder("/acme/prod/a", "/acme/prod/b");
    assertFault(() -> bucket.delete(List.of("locked"))).contains("403");
  }
}
