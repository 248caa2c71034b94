package io.flotilla.cli.bench;

import org.jspecify.annotations.Nullable;

/** One round of {@code bench subscribe}. */
record ReadRound(
    int round,
    int readers,
    long events,
    long bytes,
    double seconds,
    double eventsPerSecond,
    double mbPerSecond,
    @Nullable Cost nodes,
    @Nullable Cost client) {}
