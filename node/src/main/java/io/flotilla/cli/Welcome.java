package io.flotilla.cli;

import java.util.List;

/** The ten lines that {@code flotilla} prints without arguments. */
final class Welcome {

  static final List<String> LINES =
      List.of(
          "Flotilla: a clustered event broker, replicated by Raft.",
          "",
          "  see it      flotilla demo",
          "  start       flotilla up --dev                      (keep it open; then, elsewhere:)",
          "  publish     echo hello | flotilla publish orders   (creates it, with --dev)",
          "  subscribe   flotilla subscribe orders --from earliest",
          "  find        flotilla search orders --where value~hello",
          "  look        flotilla cluster describe",
          "",
          "flotilla --help lists all commands; each has examples in its own --help.");

  private Welcome() {}
}
