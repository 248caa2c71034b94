package io.flotilla.cluster.workload;

/**
 * The topic that clients work on.
 *
 * @param topic its name
 * @param partitions its number of partitions
 * @param pauseMillis how long each client waits between two steps
 */
public record Target(String topic, int partitions, long pauseMillis) {}
