package io.flotilla.batch;

import io.flotilla.proto.types.v1.Event;
import io.flotilla.proto.types.v1.EventBatch;
import java.util.List;
import java.util.function.Supplier;

/**
 * A batch that is well formed. It keeps its decompressed payload on the heap.
 *
 * @param firstWithoutKey the index of the first event that has no key; -1 when all have one
 * @param fingerprint of a Kafka batch with a producer id: a checksum of its keys and values, which
 *     is never 0. Some clients give a retry new timestamps or headers
 * @param outline like {@link BatchCodec#outline}, but does not decompress or validate again
 */
public record OpenedBatch(
    EventBatch batch, int firstWithoutKey, int fingerprint, Supplier<List<Event>> outline) {}
