package io.flotilla.node;

import io.flotilla.work.TaskThread;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import javax.management.JMException;
import javax.management.ObjectName;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Returns freed native memory to the operating system. The C library keeps memory that RocksDB and
 * the JIT compiler have freed: about 300 MB after heavy load. Java's own option for this, {@code
 * -XX:TrimNativeHeapInterval}, prevents older updates of Java 17 from starting. Stateless.
 */
final class NativeHeap {

  private static final Logger LOG = LoggerFactory.getLogger(NativeHeap.class);
  private static final Duration EVERY = Duration.ofMinutes(1);

  private NativeHeap() {}

  /** Trims the native heap once a minute, as long as the process runs. */
  static void keepTrimmed() {
    new TaskThread("flotilla-native-heap", "could not trim the native heap")
        .repeat(EVERY, EVERY, NativeHeap::trim);
  }

  /** Equivalent to {@code jcmd PID System.trim_native_heap}. Returns false if it is unsupported. */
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
