package io.flotilla.cli.backup;

import io.flotilla.cli.command.ClusterAction;
import java.time.Duration;

/** A command whose calls use the bucket, which may be large or slow. */
abstract class BucketAction<O> extends ClusterAction<O> {

  @Override
  protected final Duration defaultTimeout() {
    return Duration.ofMinutes(2);
  }
}
