package io.flotilla.node.router;

/** A producer's identity: an id that is never reused, and its epoch. */
public record ProducerIdentity(long id, int epoch) {}
