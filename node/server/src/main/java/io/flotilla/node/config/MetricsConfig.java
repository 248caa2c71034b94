package io.flotilla.node.config;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Which metrics this node offers, and where it pushes them. Keys {@code metrics.*}. {@code
 * /metrics} itself is served whenever {@code http.port} is set.
 *
 * @param topicsMax Number of topics that get their own time series, five each. The topics with the
 *     most traffic are chosen; for sizes, the largest. All others are summed under {@code
 *     topic="_other"}. Default 200. Raise it to see more topics; lower it to store fewer series.
 * @param groupsMax Number of consumer groups that get their own time series, four each, and 24 more
 *     for a work group. The groups with the most lag are chosen. All others are summed under {@code
 *     group="_other"}. Default 100. Raise it to see more groups; lower it to store fewer series.
 * @param partitions Serves {@code /metrics/partitions}: seven series for each replica on this node.
 *     Default false. Set it to examine single partitions.
 * @param otlpUrl Where metrics are pushed as OTLP over HTTP, such as {@code
 *     http://collector:4318/v1/metrics}; empty = nowhere. Headers and attributes come from {@code
 *     OTEL_EXPORTER_OTLP_HEADERS} and {@code OTEL_RESOURCE_ATTRIBUTES}. Default: empty. Set it if
 *     you use an OpenTelemetry collector instead of Prometheus.
 * @param otlpInterval How often metrics are pushed. Default 1 min. Lower it for a higher
 *     resolution.
 */
public record MetricsConfig(
    int topicsMax, int groupsMax, boolean partitions, String otlpUrl, Duration otlpInterval) {

  private static final int SERIES_MAX = 1_000;

  public static MetricsConfig defaults() {
    return ConfigLoader.DEFAULTS.metrics();
  }

  /** Whether metrics are pushed. */
  public boolean pushes() {
    return !otlpUrl.isEmpty();
  }

  /** Returns all validation errors; empty if there are none. */
  public List<String> validate() {
    List<String> faults = new ArrayList<>();
    if (topicsMax < 0 || topicsMax > SERIES_MAX) {
      faults.add("metrics.topics-max must be 0 to " + SERIES_MAX);
    }
    if (groupsMax < 0 || groupsMax > SERIES_MAX) {
      faults.add("metrics.groups-max must be 0 to " + SERIES_MAX);
    }
    if (pushes() && !TracingConfig.isHttp(otlpUrl)) {
      faults.add("metrics.otlp-url must be an http or https address, or empty");
    }
    if (otlpInterval.compareTo(Duration.ofSeconds(1)) < 0
        || otlpInterval.compareTo(Duration.ofHours(1)) > 0) {
      faults.add("metrics.otlp-interval must be 1s to 1h");
    }
    return faults;
  }
}
