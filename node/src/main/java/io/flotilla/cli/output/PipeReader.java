package io.flotilla.cli.output;

import java.io.FileDescriptor;
import java.io.FileInputStream;
import java.io.IOException;
import java.lang.reflect.Method;

/**
 * Finds out whether the reader of standard output's pipe is alive, and how much it has not read.
 * Writing tells neither, since a pipe holds 64 KiB and most commands write nothing for a while. The
 * start script says that there is a pipe and opens the method of the JDK that is used here.
 * Stateless.
 */
interface PipeReader {

  /** For terminals and files: never gone, and takes everything at once. */
  PipeReader NONE =
      new PipeReader() {
        @Override
        public boolean gone() {
          return false;
        }

        @Override
        public int untaken() {
          return 0;
        }
      };

  /** Nobody will ever read what is written. */
  boolean gone();

  /** Bytes that were written and wait in the pipe; 0 where the system does not tell. */
  int untaken();

  /** The one of this process. */
  static PipeReader system() {
    if (!Boolean.getBoolean("flotilla.piped")) {
      return NONE;
    }
    try {
      Method poll =
          Class.forName("sun.nio.ch.Net")
              .getDeclaredMethod("poll", FileDescriptor.class, int.class, long.class);
      poll.setAccessible(true);
      return new Polled(poll, new FileInputStream(FileDescriptor.out));
    } catch (ReflectiveOperationException | RuntimeException otherJava) {
      return NONE;
    }
  }

  /**
   * Asks the operating system.
   *
   * @param poll poll(2): a descriptor, the events asked for, milliseconds to wait
   * @param out the pipe's own end, of which only the length of the queue is asked
   */
  record Polled(Method poll, FileInputStream out) implements PipeReader {

    @Override
    public boolean gone() {
      try {
        return (int) poll.invoke(null, FileDescriptor.out, 0, 0L) != 0;
      } catch (ReflectiveOperationException e) {
        throw new IllegalStateException("cannot ask for the reader of standard output", e);
      }
    }

    @Override
    public int untaken() {
      try {
        return out.available();
      } catch (IOException notTold) {
        return 0;
      }
    }
  }
}
