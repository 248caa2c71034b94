package io.flotilla.cluster.check;

/** An event with its position, as a reader received it or as a replica stores it. */
public record Seen(int partition, long offset, String value) {}
