package io.flotilla.client.internal.connection;

import io.flotilla.certs.NodeTrust;
import io.flotilla.certs.TlsKeys;
import io.grpc.CallCredentials;
import io.grpc.CallOptions;
import io.grpc.ChannelCredentials;
import io.grpc.InsecureChannelCredentials;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.TlsChannelCredentials;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Whom a client trusts, and who it is. Immutable.
 *
 * @param trust recognises the nodes; null: connections are not encrypted
 * @param keys the certificate that the client shows; null: none
 * @param token asked for each call; null: none is sent
 */
public record Credentials(
    @Nullable NodeTrust trust, @Nullable TlsKeys keys, @Nullable Supplier<String> token) {

  private static final Metadata.Key<String> AUTHORIZATION =
      Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);

  ChannelCredentials ofConnection() {
    if (trust == null) {
      return InsecureChannelCredentials.create();
    }
    TlsChannelCredentials.Builder tls = TlsChannelCredentials.newBuilder().trustManager(trust);
    return (keys == null ? tls : tls.keyManager(keys)).build();
  }

  CallOptions with(CallOptions options) {
    return token == null ? options : options.withCallCredentials(new Bearer(token));
  }

  private static final class Bearer extends CallCredentials {
    private final Supplier<String> token;

    Bearer(Supplier<String> token) {
      this.token = token;
    }

    /** The token may come from a file, so it is not read on the thread of the network. */
    @Override
    public void applyRequestMetadata(RequestInfo call, Executor executor, MetadataApplier applier) {
      executor.execute(
          () -> {
            Metadata headers = new Metadata();
            try {
              headers.put(AUTHORIZATION, "Bearer " + token.get().strip());
            } catch (RuntimeException e) {
              applier.fail(
                  Status.UNAUTHENTICATED
                      .withDescription("the token cannot be read: " + e)
                      .withCause(e));
              return;
            }
            applier.apply(headers);
          });
    }
  }
}
