package io.flotilla.cluster.harness;

/** Whether tests run at full size, as in {@code .ci/run night}. TESTING.md says what that adds. */
public final class Night {
  public static final boolean ON = Boolean.getBoolean("flotilla.night");

  private Night() {}
}
