package io.flotilla.node;

import io.flotilla.work.TaskThread;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import javax.management.JMException;
import javax.management.ObjectName;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Returns freed native memory to the operating system. The C library keeps what RocksDB and the JIT
 * compiler have freed: some 300 MB after heavy load. Java's own option for this, {@code
 * -XX:TrimNativeHeapInterval}, keeps older updates of Java 17 from starting. Stateless.
 */
final class NativeHeap {

  private static final Logger LOG = LoggerFactory.getLogger(NativeHeap.class);
  private static final Duration EVERY = Duration.ofMinutes(1);

  private NativeHeap() {}

  /** Trims once a minute, for as long as the process runs. */
  static void keepTrimmed() {
    new TaskThread("flotilla-native-heap", "could not trim the native heap")
        .repeat(EVERY, EVERY, NativeHeap::trim);
  }

  /** The same as {@code jcmd PID System.trim_native_heap}; false where Java cannot do that. */
  static boolean trim() {
    try {
      ObjectName commands = new ObjectName("com.sun.management:type=DiagnosticCommand");
      Object report =
          ManagementFactory.getPlatformMBeanServer()
              .invoke(commands, "systemTrimNativeHeap", null, null);
      LOG.debug("{}", report);
      return true;
    } catch (JMException e) {
      LOG.debug("this Java cannot trim the native heap", e);
      return false;
    }
  }
}
