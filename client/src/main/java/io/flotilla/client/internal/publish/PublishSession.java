package io.flotilla.client.internal.publish;

import io.flotilla.proto.v1.ProducerSession;

/**
 * The producer id and epoch under which batches are numbered.
 *
 * @param generation counts the sessions of one producer, from 1
 * @param producer its id and epoch
 */
record PublishSession(int generation, ProducerSession producer) {}
