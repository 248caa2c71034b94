package io.flotilla.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.flotilla.batch.BatchFuzzer;
import io.flotilla.batch.KafkaBatchFuzzer;
import io.flotilla.ca.PemFuzzer;
import io.flotilla.node.broker.access.TokenFuzzer;
import io.flotilla.node.kafka.login.SaslFuzzer;
import io.flotilla.node.kafka.net.FrameFuzzer;
import io.flotilla.node.security.CertificateFuzzer;
import io.flotilla.node.security.JwtFuzzer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Runs Jazzer on the parsers of batches, Kafka requests, tokens and certificates. Each target gets
 * its own process, and {@code -Dflotilla.fuzz.seconds} (120 by default). A failure prints the input
 * in Base64, and keeps it in {@code target/fuzz}.
 */
@Tag("campaign")
class FuzzTest {

  private static final int SECONDS = Integer.getInteger("flotilla.fuzz.seconds", 120);
  private static final int START_SECONDS_MAX = 180;

  @TempDir Path corpus;

  @ParameterizedTest
  @ValueSource(
      classes = {
        BatchFuzzer.class,
        KafkaBatchFuzzer.class,
        FrameFuzzer.class,
        SaslFuzzer.class,
        TokenFuzzer.class,
        JwtFuzzer.class,
        CertificateFuzzer.class,
        PemFuzzer.class
      })
  void noInputBreaksTheParser(Class<?> target) throws Exception {
    for (Object seed : (List<?>) target.getMethod("seeds").invoke(null)) {
      Files.write(Files.createTempFile(corpus, "seed", ""), (byte[]) seed);
    }
    Path findings = Files.createDirectories(Path.of("target/fuzz").toAbsolutePath());
    Path log = findings.resolve(target.getSimpleName() + ".log");
    int seed = Integer.getInteger("flotilla.seed", 1 + new Random().nextInt(1 << 30));
    System.out.println("FuzzTest: replay with -Dflotilla.seed=" + seed);
    ProcessBuilder command =
        new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-Xmx256m",
            "-XX:TieredStopAtLevel=1",
            "-XX:+UseSerialGC",
            "com.code_intelligence.jazzer.Jazzer",
            "--target_class=" + target.getName(),
            "--instrumentation_includes=io.flotilla.**:com.nimbusds.**:net.jpountz.**"
                + ":io.airlift.**:sun.security.x509.**",
            "--instrumentation_excludes=io.flotilla.proto.**:io.flotilla.kafka.wire.**",
            "--custom_hook_includes=io.flotilla.**:com.nimbusds.**",
            "--custom_hook_excludes=io.flotilla.proto.**:io.flotilla.kafka.wire.**",
            "-max_total_time=" + SECONDS,
            "-timeout=60",
            "-seed=" + seed,
            corpus.toString());
    command.environment().put("CLASSPATH", System.getProperty("java.class.path"));
    Process jazzer =
        command
            .directory(findings.toFile())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    try {
      assertThat(jazzer.waitFor((long) SECONDS + START_SECONDS_MAX, TimeUnit.SECONDS)).isTrue();
      List<String> lines = Files.readAllLines(log, StandardCharsets.ISO_8859_1);
      String end = String.join("\n", lines.subList(Math.max(0, lines.size() - 60), lines.size()));
      assertThat(jazzer.exitValue()).as("%s", end).isZero();
      assertThat(end).containsPattern("Done \\d{2,} runs");
    } finally {
      jazzer.destroyForcibly();
    }
  }
}
