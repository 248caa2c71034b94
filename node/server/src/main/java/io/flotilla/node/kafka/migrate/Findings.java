package io.flotilla.node.kafka.migrate;

import io.flotilla.migration.MigrationPlan.Finding;
import io.flotilla.migration.MigrationPlan.Level;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Collects findings, and merges those that differ only in their subject. Confined. */
final class Findings {
  private record Kind(Level level, String problem, String advice) {}

  private final Map<Kind, Set<String>> subjects = new LinkedHashMap<>();

  void add(Level level, String subject, String problem, String advice) {
    subjects
        .computeIfAbsent(new Kind(level, problem, advice), any -> new LinkedHashSet<>())
        .add(subject);
  }

  List<Finding> worstFirst() {
    List<Finding> all = new ArrayList<>();
    subjects.forEach(
        (kind, who) ->
            all.add(new Finding(kind.level, kind.problem, kind.advice, List.copyOf(who))));
    all.sort(Comparator.comparing(Finding::level));
    return all;
  }
}
