package com.example.orders;

import java.io.File;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.context.properties.ConfigurationProperties;

/**
 * The properties below {@code flotilla}.
 *
 * @param ca the PEM file of the cluster's CA; null: no encryption
 * @param token identifies this service; needs {@code ca}
 * @param deadLetterTopic where orders go that cannot be billed
 * @param unhealthyAfter how long the worker may retry before it counts as down
 */
@ConfigurationProperties("flotilla")
record FlotillaProperties(
    String servers,
    @Nullable File ca,
    @Nullable String token,
    String topic,
    String group,
    String deadLetterTopic,
    Duration unhealthyAfter) {}
