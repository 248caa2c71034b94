package io.flotilla.client;

import org.jspecify.annotations.Nullable;

/**
 * The result for one topic of a call that creates or deletes several.
 *
 * @param topicId the id that it has, or had; 0 when it was refused or only checked
 * @param topic as it was created; null when it was refused, or is deleted
 * @param refusal why not; null when it was done
 */
public record TopicResult(
    String name,
    long topicId,
    @Nullable TopicDescription topic,
    @Nullable FlotillaClientException refusal) {}
