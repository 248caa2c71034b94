package io.flotilla.cli.work;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Passes an output of a process on in whole lines, so that those of several processes do not mix.
 * Runs on a thread of its own.
 */
final class Lines implements Runnable {

  /** A longer line is passed on in pieces. */
  private static final int LINE_BYTES_MAX = 64 << 10;

  private static final long END_MS = 500;

  private final InputStream from;
  private final Consumer<byte[]> to;
  private final ByteArrayOutputStream line = new ByteArrayOutputStream();
  private final CountDownLatch ended = new CountDownLatch(1);
  private volatile boolean reading;
  private volatile String last = "";

  Lines(InputStream from, Consumer<byte[]> to) {
    this.from = from;
    this.to = to;
  }

  @Override
  public void run() {
    try (from) {
      byte[] bytes = new byte[8 << 10];
      for (int count = read(bytes); count >= 0; count = read(bytes)) {
        for (int i = 0; i < count; i++) {
          line.write(bytes[i]);
          if (bytes[i] == '\n' || line.size() >= LINE_BYTES_MAX) {
            passOn();
          }
        }
      }
    } catch (IOException closed) {
      // Java closes the pipe when the process has ended.
    } finally {
      if (line.size() > 0) {
        line.write('\n');
        passOn();
      }
      ended.countDown();
    }
  }

  private int read(byte[] bytes) throws IOException {
    reading = true;
    try {
      return from.read(bytes);
    } finally {
      reading = false;
    }
  }

  private void passOn() {
    String text = line.toString(StandardCharsets.UTF_8).strip();
    if (!text.isEmpty()) {
      last = text;
    }
    to.accept(line.toByteArray());
    line.reset();
  }

  /** Waits for the output of a process that has ended, but not for its background processes. */
  void await() throws InterruptedException {
    while (!ended.await(END_MS, TimeUnit.MILLISECONDS) && !reading) {
      // until a slow reader of our own output has taken it
    }
  }

  /** The last line that is not blank; empty if there is none. */
  String last() {
    return last;
  }
}
