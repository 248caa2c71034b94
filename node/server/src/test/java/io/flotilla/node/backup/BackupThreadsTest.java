package io.flotilla.node.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.flotilla.node.model.FlotillaException;
import io.flotilla.proto.types.v1.ErrorReason;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(30)
class BackupThreadsTest {
  private static final int WAITING_MAX = 10_000;

  private final BackupThreads threads = new BackupThreads();
  private final CompletableFuture<Void> end = new CompletableFuture<>();

  @AfterEach
  void close() {
    end.complete(null);
    threads.close();
  }

  @Test
  void uploadsRunOnSixteenVirtualThreads() throws InterruptedException {
    assertThat(fill(threads.uploads, 16)).hasSize(16).allMatch(Thread::isVirtual);
  }

  @Test
  void readsRunOnThirtyTwoVirtualThreads() throws InterruptedException {
    assertThat(fill(threads.readers, 32)).hasSize(32).allMatch(Thread::isVirtual);
  }

  /** They read the store, which would block a carrier. */
  @Test
  void roundsRunOnFourPlatformThreads() throws InterruptedException {
    assertThat(fill(threads.groups, 4)).hasSize(4).noneMatch(Thread::isVirtual);
  }

  /**
   * Fills a pool and its queue, expects a rejection, and returns the threads that ran the tasks.
   */
  private Set<Thread> fill(Executor pool, int runningMax) throws InterruptedException {
    Set<Thread> used = ConcurrentHashMap.newKeySet();
    CountDownLatch done = new CountDownLatch(runningMax + WAITING_MAX);
    Runnable task =
        () -> {
          used.add(Thread.currentThread());
          end.join();
          done.countDown();
        };
    for (int i = 0; i < runningMax + WAITING_MAX; i++) {
      pool.execute(task);
    }
    assertThat(catchThrowableOfType(FlotillaException.class, () -> pool.execute(task)).reason())
        .isEqualTo(ErrorReason.ERROR_REASON_THROTTLED);
    end.complete(null);
    done.await();
    return used;
  }
}
