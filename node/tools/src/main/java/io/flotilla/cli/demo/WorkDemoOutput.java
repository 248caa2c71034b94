package io.flotilla.cli.demo;

import io.flotilla.cli.demo.DemoWorkers.Sent;
import io.flotilla.cli.output.Table;
import io.flotilla.cli.output.Text;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/** The result of the demo of work groups. */
record WorkDemoOutput(
    long published, long sent, long deadLettered, long lost, long repeated, List<User> users)
    implements DemoAction.Result {

  /** What one user got. */
  record User(String name, List<Integer> arrived, boolean inOrder) {}

  static WorkDemoOutput of(List<Sent> sent, List<Sent> deadLetters) {
    List<User> users = new ArrayList<>();
    long lost = 0;
    for (String name : DemoWorkCommand.USERS) {
      List<Integer> arrived =
          sent.stream().filter(each -> each.user().equals(name)).map(Sent::number).toList();
      users.add(new User(name, arrived, arrived.equals(arrived.stream().sorted().toList())));
      lost +=
          IntStream.rangeClosed(1, DemoWorkCommand.EACH)
              .filter(n -> !arrived.contains(n) && !deadLetters.contains(new Sent(name, n)))
              .count();
    }
    long distinct = sent.stream().distinct().count();
    return new WorkDemoOutput(
        (long) users.size() * DemoWorkCommand.EACH,
        distinct,
        deadLetters.stream().distinct().count(),
        lost,
        sent.size() - distinct,
        users);
  }

  private long outOfOrder() {
    return users.stream().filter(user -> !user.inOrder()).count();
  }

  @Override
  public boolean success() {
    return lost == 0 && deadLettered == 1 && outOfOrder() == 0;
  }

  @Override
  public List<String> text() {
    Table<User> table =
        new Table<User>()
            .text("USER", User::name)
            .text("IN ORDER", user -> user.inOrder() ? "yes" : "NO")
            .text("ARRIVED", user -> Text.join(" ", user.arrived()));
    List<String> lines = new ArrayList<>(table.render(users, false));
    if (repeated > 0) {
      lines.add("Delivery is at least once: an event whose ack was lost is sent again.");
    }
    lines.add(
        "demo: published=%d sent=%d dead-lettered=%d lost=%d out-of-order=%d repeated=%d"
            .formatted(published, sent, deadLettered, lost, outOfOrder(), repeated));
    return lines;
  }
}
