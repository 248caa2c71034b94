package io.flotilla.console.web;

import io.flotilla.proto.types.v1.Operation;
import io.flotilla.proto.types.v1.Resource;

/** What the sender of a request may do, by the node's current rules. Thread-safe. */
public interface Rights {
  /** Everybody's rights when security is off. */
  Rights ALL =
      new Rights() {
        @Override
        public boolean may(Operation operation, Resource resource, String name) {
          return true;
        }

        @Override
        public void require(Operation operation, Resource resource, String name) {}
      };

  boolean may(Operation operation, Resource resource, String name);

  /** Throws a {@link Refusal}, which is audited, unless the operation is permitted. */
  void require(Operation operation, Resource resource, String name);

  /** Charges this thread's CPU time since its last payment. Waits if the user has used too much. */
  default void payForThread() {}
}
