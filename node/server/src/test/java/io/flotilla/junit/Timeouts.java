package io.flotilla.junit;

import java.time.Duration;

/** How long tests wait. */
public final class Timeouts {
  /**
   * The timeout for anything that must happen eventually. A tight timeout fails on a busy machine,
   * while a generous one costs time only if the test fails anyway. A test that is about how long
   * something takes names its own limit.
   */
  public static final Duration SOON = Duration.ofMinutes(3);

  private Timeouts() {}
}
