package io.flotilla.doctor;

import io.flotilla.client.TopicDescription;
import io.flotilla.proto.v1.OpenJob;
import java.util.List;
import java.util.Map;

/**
 * What the checks of work groups need besides the groups' descriptions. Immutable.
 *
 * @param topics the topics, for their retention
 * @param failing the first failing events of groups with parked events, by group. A group is
 *     missing if they were not listed
 */
public record WorkEvidence(List<TopicDescription> topics, Map<String, List<OpenJob>> failing) {

  /** A cluster without work groups. */
  public static final WorkEvidence NONE = new WorkEvidence(List.of(), Map.of());

  public WorkEvidence {
    topics = List.copyOf(topics);
    failing = Map.copyOf(failing);
  }
}
