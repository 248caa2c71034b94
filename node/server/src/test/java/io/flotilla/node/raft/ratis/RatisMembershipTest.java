package io.flotilla.node.raft.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.flotilla.node.config.FreePorts;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.protocol.TransferLeadershipRequest;
import org.apache.ratis.protocol.exceptions.ReconfigurationTimeoutException;
import org.apache.ratis.server.DivisionInfo;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.statemachine.impl.BaseStateMachine;
import org.apache.ratis.util.NetUtils;
import org.apache.ratis.util.TimeDuration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The rules of Ratis for a change of members, which shape the steps of {@code MemberRepair}. Each
 * test has two plain Ratis servers: the only member of a group, and one that waits to be added.
 */
class RatisMembershipTest {

  private static final Duration IN_TIME = Duration.ofSeconds(20);
  private static final RaftGroupId GROUP = RaftGroupId.randomId();
  private static final RaftPeer SILENT = peer("silent", 1); // Nothing listens at this port.

  @TempDir Path folder;
  private final RaftPeer first = peer("first", FreePorts.take());
  private final RaftPeer second = peer("second", FreePorts.take());
  private RaftServer leader;
  private RaftServer joiner;

  @BeforeEach
  void start() throws IOException {
    leader = started(first, List.of(first));
    joiner = started(second, List.of());
    await().atMost(IN_TIME).until(() -> info().isLeaderReady());
  }

  @AfterEach
  void close() throws IOException {
    leader.close();
    joiner.close();
  }

  @Test
  void asManyNewVotersAsKeptOnesAreRefusedExceptFromOneToTwo() throws IOException {
    requireRejected(changeTo(second), "changes a majority");
    requireRejected(changeTo(first, second, SILENT), "changes a majority");

    assertThat(changeTo(first, second)).succeedsWithin(IN_TIME).matches(RaftClientReply::isSuccess);

    requireRejected(changeTo(first, SILENT), "changes a majority");
    assertThat(members()).containsExactlyInAnyOrder(first, second);
  }

  @Test
  void aSilentNewMemberBlocksOtherChangesAndHandOversUntilItsChangeFails() throws Exception {
    CompletableFuture<RaftClientReply> change = changeTo(first, SILENT);
    await("the leader calls the new member")
        .atMost(IN_TIME)
        .until(() -> info().getRoleInfoProto().getLeaderInfo().getFollowerInfoCount() == 1);

    requireRejected(changeTo(first, second), "already in progress");
    assertThat(handOverTo(SILENT).getException())
        .hasMessageContaining("reconfiguration in progress");

    assertThat(change)
        .failsWithin(IN_TIME)
        .withThrowableThat()
        .withCauseInstanceOf(ReconfigurationTimeoutException.class);
    assertThat(members()).containsExactly(first);
    assertThat(changeTo(first, second)).succeedsWithin(IN_TIME).matches(RaftClientReply::isSuccess);
  }

  private static void requireRejected(CompletableFuture<RaftClientReply> change, String why) {
    assertThat(change).failsWithin(IN_TIME).withThrowableThat().withMessageContaining(why);
  }

  private CompletableFuture<RaftClientReply> changeTo(RaftPeer... next) throws IOException {
    SetConfigurationRequest.Arguments change =
        SetConfigurationRequest.Arguments.newBuilder()
            .setMode(SetConfigurationRequest.Mode.COMPARE_AND_SET)
            .setServersInCurrentConf(members())
            .setServersInNewConf(List.of(next))
            .build();
    return leader.setConfigurationAsync(
        new SetConfigurationRequest(ClientId.randomId(), first.getId(), GROUP, 1, change));
  }

  private RaftClientReply handOverTo(RaftPeer next) throws IOException {
    return leader.transferLeadership(
        new TransferLeadershipRequest(
            ClientId.randomId(), first.getId(), GROUP, 1, next.getId(), IN_TIME.toMillis()));
  }

  private List<RaftPeer> members() throws IOException {
    return List.copyOf(leader.getDivision(GROUP).getRaftConf().getCurrentPeers());
  }

  private DivisionInfo info() throws IOException {
    return leader.getDivision(GROUP).getInfo();
  }

  private RaftServer started(RaftPeer self, List<RaftPeer> members) throws IOException {
    RaftProperties p = new RaftProperties();
    RaftServerConfigKeys.setStorageDir(
        p, List.of(folder.resolve(self.getId().toString()).toFile()));
    if (!members.isEmpty()) { // The only member need not wait for its election.
      RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMin(p, millis(50));
      RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMax(p, millis(100));
    }
    RaftServerConfigKeys.Rpc.setTimeoutMin(p, millis(1_000));
    RaftServerConfigKeys.Rpc.setTimeoutMax(p, millis(1_500));
    GrpcConfigKeys.Server.setHost(p, "127.0.0.1");
    GrpcConfigKeys.Server.setPort(p, NetUtils.createSocketAddr(self.getAddress()).getPort());
    RaftServer server =
        RaftServer.newBuilder()
            .setServerId(self.getId())
            .setGroup(RaftGroup.valueOf(GROUP, members))
            .setStateMachine(new BaseStateMachine())
            .setProperties(p)
            .build();
    server.start();
    return server;
  }

  private static TimeDuration millis(long millis) {
    return TimeDuration.valueOf(millis, TimeUnit.MILLISECONDS);
  }

  private static RaftPeer peer(String id, int port) {
    return RaftPeer.newBuilder().setId(id).setAddress("127.0.0.1:" + port).build();
  }
}
