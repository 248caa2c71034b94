package io.flotilla.cluster.ecosystem;

import static io.flotilla.junit.Timeouts.SOON;

import io.flotilla.cluster.harness.Await;
import io.flotilla.cluster.harness.Tools;
import io.flotilla.cluster.harness.Typed;
import io.flotilla.node.config.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Debian's PostgreSQL, with logical replication, until the test ends. Not thread-safe. */
record Postgres(Programs programs, String bin, int port) {

  /** Skips the test if it is not installed. */
  static Postgres start(Programs programs) throws IOException {
    String find = "ls -d /usr/lib/postgresql/*/bin/initdb";
    Tools.assume("PostgreSQL", find);
    String bin = programs.run(find).lines().findFirst().orElseThrow().replace("initdb", "");
    Path data = Files.createDirectory(programs.folder().resolve("postgres"));
    // PostgreSQL refuses to run as root.
    String user = "";
    if (programs.run("id -u").strip().equals("0")) {
      programs.run("chown postgres " + data);
      user = "setpriv --reuid postgres --regid postgres --clear-groups ";
    }
    int port = FreePorts.take();
    programs.run(user + bin + "initdb --no-sync --no-locale -E UTF8 -A trust -U postgres " + data);
    Typed server =
        programs.start(
            user
                + bin
                + "postgres -D %s -h 127.0.0.1 -p %d -k '' -c wal_level=logical"
                    .formatted(data, port));
    Await.until("PostgreSQL is ready", SOON, () -> server.said().contains("ready to accept"));
    return new Postgres(programs, bin, port);
  }

  void sql(String statements) {
    programs.run(
        "%spsql -X -h 127.0.0.1 -p %d -U postgres -c \"%s\"".formatted(bin, port, statements));
  }
}
