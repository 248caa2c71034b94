package org.apache.ratis.util;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class AtomicFileOutputStreamTest {
  private static final Path FULL_DISK = Path.of("/dev/full");

  @Test
  void aWriteToAFullDiskLeavesTheEarlierFile(@TempDir Path folder) throws IOException {
    assumeTrue(Files.exists(FULL_DISK), "needs " + FULL_DISK);
    Path target = Files.writeString(folder.resolve("raft-meta"), "term=1");
    Path temporary = Files.createSymbolicLink(folder.resolve("raft-meta.tmp"), FULL_DISK);
    OutputStream out = new AtomicFileOutputStream(target.toFile(), temporary.toFile());

    assertThatIOException().isThrownBy(() -> out.write('t'));
    out.close();

    assertThat(folder.toFile().list()).containsExactly("raft-meta");
    assertThat(target).hasContent("term=1");
  }
}
