package io.flotilla.client;

/**
 * Processes an event, or a list of events. They count as processed when it returns normally.
 *
 * @param <T> what it processes
 * @param <X> the checked exception that it may throw; the compiler infers it for a lambda
 */
@FunctionalInterface
public interface Handler<T, X extends Exception> {

  /** If this throws, its input is delivered again. */
  void handle(T input) throws X;
}
