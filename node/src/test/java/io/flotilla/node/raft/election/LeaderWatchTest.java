package io.flotilla.node.raft.election;

import static org.assertj.core.api.Assertions.assertThatCode;

import io.flotilla.node.raft.group.AddressBook;
import java.lang.reflect.Proxy;
import java.util.List;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.thirdparty.io.grpc.Attributes;
import org.junit.jupiter.api.Test;

/** The leader watch does not disturb the shutdown of a node. */
class LeaderWatchTest {

  @Test
  void aConnectionThatClosesAfterTheWatchHasEndedIsIgnored() {
    LeaderWatch watch = new LeaderWatch(new AddressBook(List.of()));
    watch.start(unused());
    watch.close();

    // If this threw, gRPC would never consider the connection or its server closed.
    assertThatCode(() -> watch.filter().transportTerminated(Attributes.EMPTY))
        .doesNotThrowAnyException();
  }

  private static RaftServer unused() {
    return (RaftServer)
        Proxy.newProxyInstance(
            RaftServer.class.getClassLoader(),
            new Class<?>[] {RaftServer.class},
            (proxy, method, arguments) -> {
              if (method.getName().equals("getGroupIds")) {
                return List.of(); // As it starts.
              }
              throw new AssertionError("nobody looks after the end");
            });
  }
}
