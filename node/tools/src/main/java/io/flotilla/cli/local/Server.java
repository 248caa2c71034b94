package io.flotilla.cli.local;

import io.flotilla.cli.error.CliException;
import io.flotilla.client.TopicSettings;
import io.flotilla.migration.MigrationPlan;
import io.flotilla.proto.types.v1.StoredBatch;
import io.flotilla.proto.v1.BackupSource;
import io.flotilla.proto.v1.ListBackupsResponse;
import io.flotilla.proto.v1.VerifyBackupResponse;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.ServiceLoader;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.function.ObjIntConsumer;

/**
 * What commands need from the server's code. The full distribution has an implementation; the
 * archive of the command line has none. Methods on data folders or on Kafka throw {@link
 * IllegalStateException} with a message for the user if that cannot be used.
 */
public interface Server {

  /** The server of this installation. Fails with advice if there is none. */
  static Server installed() {
    return ServiceLoader.load(Server.class)
        .findFirst()
        .orElseThrow(
            () ->
                CliException.local(
                    "cannot run this command without the server",
                    "this installation has only the command line",
                    "use the full archive, or the Docker image"));
  }

  /** The name of the class that runs a node as a process. */
  String mainClass();

  /** The flags for the JVM of a node. */
  List<String> jvmFlags();

  /** Runs a node in this process. */
  void run(List<String> arguments);

  /** Checks a configuration. Returns JSON: {@code {"faults": [...]}}, or the effective setup. */
  String check(Path file, Map<String, String> environment) throws IOException;

  /** Gives copied data folders a new cluster id, and returns it. */
  String cloneCluster(List<Path> dirs, String name) throws IOException;

  /** Makes the node of a data folder start empty. Returns where its old data will be moved. */
  Path reset(Path dir) throws IOException;

  /**
   * Passes the batches of a topic's chosen partitions, each with its partition's number.
   *
   * @return the evicted offsets, which are left out, in words
   */
  List<String> export(
      Path dir, String topic, IntPredicate chosen, ObjIntConsumer<StoredBatch> batches);

  /** Lists backups without a cluster. The environment has the settings for S3. */
  ListBackupsResponse listBackups(Map<String, String> environment, String url, String prefix);

  /** Verifies a backup likewise. */
  VerifyBackupResponse verifyBackup(
      Map<String, String> environment, BackupSource source, Consumer<VerifyBackupResponse> progress)
      throws InterruptedException;

  /** Describes a running Kafka in JSON. The settings are those of Kafka's admin client. */
  String describeKafka(Properties client) throws IOException, InterruptedException;

  /** Judges such a description. */
  MigrationPlan planMigration(String description, int nodes);

  /** A plan's settings in the form that the client takes. */
  TopicSettings settings(io.flotilla.proto.v1.TopicSettings planned);

  /** An operation on a data folder. */
  interface Operation<T> {
    T on(Server server) throws IOException;
  }

  /** Runs an operation. {@code intent} completes "cannot ..." in its error. */
  static <T> T call(String intent, Operation<T> operation) throws IOException {
    try {
      return operation.on(Server.installed());
    } catch (IllegalStateException e) {
      throw CliException.local(
          "cannot " + intent, String.valueOf(e.getMessage()), "check --data, and run it again");
    }
  }
}
