package io.flotilla.node.model;

import java.util.function.Supplier;

/** Counts a decompressed batch against its caller's memory budget, while a task uses it. */
public interface HeapCharge {

  /** Nobody pays. */
  HeapCharge NONE =
      new HeapCharge() {
        @Override
        public <T> T during(long bytes, Supplier<T> work) {
          return work.get();
        }
      };

  /** Charges the bytes while the work runs. Throws THROTTLED if there is no capacity for them. */
  <T> T during(long bytes, Supplier<T> work);
}
