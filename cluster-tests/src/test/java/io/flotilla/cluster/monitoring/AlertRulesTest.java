package io.flotilla.cluster.monitoring;

import static io.flotilla.junit.Timeouts.SOON;

import io.flotilla.cluster.harness.Script;
import io.flotilla.cluster.harness.Tools;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * Tests alerts that take hours to fire. Prometheus' own tool evaluates them on synthetic series.
 */
class AlertRulesTest {
  private static final Pattern METRIC = Pattern.compile("flotilla_\\w+");

  @TempDir Path folder;

  /**
   * When all nodes are down, none reports the expected number of nodes. Reported case: no Kafka
   * broker ran, so there was no metric, and the alert did not fire.
   * https://github.com/scality/Zenko/pull/1531
   */
  @Test
  void aClusterThatIsDownStillAlertsHoursLater() throws IOException {
    evaluate(
        """
          - interval: 1m
            input_series:
              - {series: 'up{job="f"}', values: '1x10 0x300'}
              - {series: 'flotilla_nodes_expected{job="f"}', values: '1x10 stale'}
            promql_expr_test:
              # Gone in minute 11, and told a minute later.
              - expr: count(ALERTS{alertstate="pending", alertname="FlotillaNodeDown"})
                eval_time: 11m
                exp_samples: [{labels: "{}", value: 1}]
              - expr: count(ALERTS{alertstate="firing", alertname="FlotillaNodeDown"})
                eval_time: 12m
                exp_samples: [{labels: "{}", value: 1}]
              - expr: count(ALERTS{alertstate="firing", alertname="FlotillaNodeDown"})
                eval_time: 5h
                exp_samples: [{labels: "{}", value: 1}]
          # Five for a while, by mistake; three were meant, and are there.
          - interval: 1m
            input_series:
              - {series: 'up{job="f"}', values: '3x310'}
              - {series: 'flotilla_nodes_expected{job="f"}', values: '5x10 3x300'}
            promql_expr_test:
              - expr: count(ALERTS{alertname="FlotillaNodeDown"})
                eval_time: 1h
                exp_samples: []
        """);
  }

  @Test
  void aBackupAlertsWhenItIsBehindOrHasNoLeaderButNotWhenItIsStopped() throws IOException {
    String one =
        """
          - interval: 1m
            input_series:
              - {series: 'flotilla_backup_interval_seconds{job="f"}', values: '%s'}
              - {series: 'flotilla_backup_lag_seconds{job="f"}', values: '%s'}
            promql_expr_test:
              - expr: count(ALERTS{alertstate="firing", alertname="FlotillaBackupBehind"})
                eval_time: 20m
                exp_samples: [%s]
        """;
    String fires = "{labels: '{}', value: 1}";
    evaluate(
        one.formatted("10x30", "5+60x30", fires)
            + one.formatted("10x30", "0x30", fires)
            + one.formatted("3600x30", "5+60x30", "")
            + one.formatted("10x30", "5x18 90000 5x10", "") // A new metadata leader.
            + one.formatted("0x30", "0x30", ""));
  }

  @Test
  void lossesStopsShorterWindowsAndLateStandbysFire() throws Exception {
    String one =
        """
          - interval: 1m
            input_series:
              - {series: 'flotilla_%s{job="f"}', values: '%dx30'}
            promql_expr_test:
              - expr: count(ALERTS{alertstate="firing", alertname="Flotilla%s"})
                eval_time: 20m
                exp_samples: [%s]
        """;
    String fires = "{labels: '{}', value: 1}";
    evaluate(
        one.formatted("backup_lost_objects", 1, "BackupDamaged", fires)
            + one.formatted("backup_loss_age_seconds", 60, "BackupDamaged", fires)
            + one.formatted("backup_loss_age_seconds", 0, "BackupDamaged", "")
            + one.formatted("backup_loss_age_seconds", 90_000, "BackupDamaged", "")
            + one.formatted("backup_stopped_seconds", 400, "BackupStopped", fires)
            + one.formatted("backup_next_keep_seconds", 60, "BackupWindowShrinks", fires)
            + one.formatted("standby_lag_seconds", 400, "StandbyBehind", fires)
            + one.formatted("standby_lag_seconds", 5, "StandbyBehind", ""));
  }

  @Test
  void openEventsAlertWhenTheyHoldATopicOrAreRemovedButNotWhenALeaderMoves() throws IOException {
    String one =
        """
          - interval: 1m
            input_series:
              - {series: 'flotilla_work_retention_used_ratio{job="f", group="g"}', values: '%s'}
              - {series: 'flotilla_work_expired_events{job="f", group="g", n="1"}', values: '%s'}
              - {series: 'flotilla_work_expired_events{job="f", group="g", n="2"}', values: '%s'}
            promql_expr_test:
              - expr: count(ALERTS{alertstate="firing", alertname="Flotilla%s"})
                eval_time: 150m
                exp_samples: [%s]
        """;
    String fires = "{labels: '{}', value: 1}";
    evaluate(
        one.formatted("1.1x160", "0x160", "0x160", "TopicHeld", fires)
            + one.formatted("0.9x160", "0x160", "0x160", "TopicHeld", "")
            + one.formatted("0x160", "0x130 3x30", "0x160", "EventsExpiring", fires)
            + one.formatted("0.5x160", "0x20 3x140", "0x160", "EventsExpiring", "") // Long ago.
            + one.formatted("0.5x160", "3x130 0x30", "0x132 3x30", "EventsExpiring", ""));
  }

  @Test
  void cleanupAlertsWhenItIsStuckButNotWhileItCatchesUp() throws IOException {
    String one =
        """
          - interval: 1m
            input_series:
              - {series: 'flotilla_%s{job="f"}', values: '%s'}
            promql_expr_test:
              - expr: count by (task) (ALERTS{alertname="FlotillaCleanupBehind"})
                eval_time: 7h
                exp_samples: [%s]
        """;
    String task = "{labels: '{task=\"%s\"}', value: 1}";
    String free = "\n      - {series: 'flotilla_disk_free_bytes{job=\"f\"}', values: '1e9x500'}";
    String withDisk = one.replace("input_series:", "input_series:" + free);
    evaluate(
        one.formatted("retention_failed_partitions", "1x500", task.formatted("retention"))
            + withDisk.formatted("store_garbage_bytes", "3e9x500", task.formatted("store"))
            + withDisk.formatted("store_garbage_bytes", "1e9x500", "")
            + one.formatted("compaction_backlog_bytes", "0+1e8x500", task.formatted("compaction"))
            + one.formatted("compaction_backlog_bytes", "9e10-1e8x500", "")
            + one.formatted("compaction_backlog_bytes", "0x300 9e10x200", "")
            + one.formatted("backup_maintenance_lag_seconds", "9e4x500", task.formatted("segments"))
            + one.formatted("backup_uncollected_seconds", "9e4x500", "")
            + one.formatted("backup_uncollected_seconds", "3e5x500", task.formatted("bucket")));
  }

  @Test
  void aFaultOfANodeAlertsButAnOperatorsMarkDoesNot() throws IOException {
    String one =
        """
        - interval: 1m
          input_series:
            - {series: 'flotilla_node_degraded{job="f", node="3", reason="%s"}', values: '1x5'}
          promql_expr_test:
            - expr: count by (node, reason) (ALERTS{alertname="FlotillaNodeDegraded"})
              eval_time: 3m
              exp_samples: [%s]
        """;
    evaluate(
        one.formatted("hung_disk", "{labels: '{node=\"3\", reason=\"hung_disk\"}', value: 1}")
            + one.formatted("marked", ""));
  }

  @Test
  void aTransactionThatStaysAlertsAcrossLeadersButCheckpointsOfMinutesDoNot() throws IOException {
    String one =
        """
          - interval: 1m
            input_series:
              - {series: 'flotilla_transaction_oldest_seconds{job="f", node="1"}', values: '%s'}
              - {series: 'flotilla_transaction_oldest_seconds{job="f", node="2"}', values: '%s'}
            promql_expr_test:
              - expr: count(ALERTS{alertstate="firing", alertname="FlotillaTransactionOld"})
                eval_time: 8m
                exp_samples: [%s]
        """;
    evaluate(
        one.formatted("0+60x4 0x4", "0x4 300+60x4", "{labels: '{}', value: 1}")
            + one.formatted("0+60x4 0+60x4", "0x9", ""));
  }

  /** The other rules would run for each simulated minute, without any series to read. */
  private static List<JsonNode> rulesWithInput(String tests) throws IOException {
    return Shipped.rules().stream()
        .filter(rule ->
            METRIC.matcher(rule.toString()).results().anyMatch(m -> tests.contains(m.group())))
        .toList();
  }

  private void evaluate(String tests) throws IOException {
    Tools.assume("Prometheus", "promtool --version");
    Path test = folder.resolve("test.yaml");
    Path rules = folder.resolve("rules.yaml");
    var group = Map.of("name", "flotilla", "rules", rulesWithInput(tests));
    JsonMapper.shared().writeValue(rules, Map.of("groups", List.of(group)));
    Files.writeString(
        test, "rule_files: ['" + rules + "']\nevaluation_interval: 1m\ntests:\n" + tests);
    Script.in(folder).run(SOON, "promtool", "test", "rules", test.toString()).succeeded();
  }
}
