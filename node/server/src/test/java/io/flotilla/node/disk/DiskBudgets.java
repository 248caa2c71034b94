package io.flotilla.node.disk;

/** Lets tests of other packages stand in for the {@link DiskGuard}. */
public final class DiskBudgets {
  private DiskBudgets() {}

  public static void measure(DiskBudget budget, long spareBytes) {
    budget.renew(budget.finished(), spareBytes);
  }
}
