package io.flotilla.node.metrics;

/** Records a distribution of counts. Thread-safe, and cheap enough to call for each batch. */
@FunctionalInterface
public interface CountHistogram {

  void record(double number);
}
