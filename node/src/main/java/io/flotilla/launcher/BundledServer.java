package io.flotilla.launcher;

import io.flotilla.cli.local.Server;
import io.flotilla.client.BackupList;
import io.flotilla.client.BackupSource;
import io.flotilla.client.BackupVerification;
import io.flotilla.client.internal.admin.BackupWire;
import io.flotilla.node.ConfigCheck;
import io.flotilla.node.FolderTools;
import io.flotilla.node.broker.backup.OfflineBackups;
import io.flotilla.node.config.ConfigException;
import io.flotilla.node.config.ConfigLoader;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.proto.types.v1.StoredBatch;
import io.flotilla.proto.v1.ListBackupsRequest;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.IntPredicate;
import java.util.function.ObjIntConsumer;

/** Gives the command line access to the server of this distribution. Stateless. */
public final class BundledServer implements Server {

  private static final String FLAGS = "node.jvm";

  @Override
  public String mainClass() {
    return NodeMain.class.getName();
  }

  @Override
  public List<String> jvmFlags() {
    try (InputStream in = BundledServer.class.getResourceAsStream(FLAGS)) {
      if (in == null) {
        throw new IllegalStateException("missing from the class path: " + FLAGS);
      }
      String text = new String(in.readAllBytes(), StandardCharsets.UTF_8);
      return text.lines()
          .map(String::strip)
          .filter(line -> !line.isEmpty() && !line.startsWith("#"))
          .toList();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  @Override
  public void run(List<String> arguments) {
    NodeMain.main(arguments.toArray(String[]::new));
  }

  @Override
  public String check(Path file, Map<String, String> environment) throws IOException {
    return ConfigCheck.check(file, environment);
  }

  @Override
  public String cloneCluster(List<Path> dirs, String name) throws IOException {
    return FolderTools.cloneCluster(dirs, name);
  }

  @Override
  public Path reset(Path dir) throws IOException {
    return FolderTools.reset(dir);
  }

  @Override
  public List<String> export(
      Path dir, String topic, IntPredicate chosen, ObjIntConsumer<StoredBatch> batches) {
    return FolderTools.export(dir, topic, chosen, batches);
  }

  @Override
  public BackupList listBackups(Map<String, String> environment, String url, String prefix) {
    try (var backups = new OfflineBackups(ConfigLoader.readBackup(environment))) {
      return BackupWire.list(
          backups.list(ListBackupsRequest.newBuilder().setUrl(url).setPrefix(prefix).build()));
    } catch (FlotillaException | ConfigException e) {
      throw new IllegalStateException(e.getMessage(), e);
    }
  }

  @Override
  public BackupVerification verifyBackup(
      Map<String, String> environment, BackupSource source, Consumer<BackupVerification> progress)
      throws InterruptedException {
    try (var backups = new OfflineBackups(ConfigLoader.readBackup(environment))) {
      return BackupWire.verification(
          backups.verify(
              BackupWire.source(source), sofar -> progress.accept(BackupWire.verification(sofar))));
    } catch (FlotillaException | ConfigException e) {
      throw new IllegalStateException(e.getMessage(), e);
    }
  }
}
