package io.flotilla.node.broker.work;

import static java.util.Objects.requireNonNull;

import io.flotilla.node.broker.group.LeaderOffsetCalls;
import io.flotilla.node.broker.group.OffsetRouting;
import io.flotilla.node.broker.request.StatusMapper;
import io.flotilla.node.broker.stream.AdmittedStream;
import io.flotilla.node.broker.stream.OpenStreams;
import io.flotilla.node.broker.stream.RequestStream;
import io.flotilla.node.broker.stream.StreamCall;
import io.flotilla.node.partition.Partition;
import io.flotilla.proto.internal.v1.Attach;
import io.flotilla.proto.internal.v1.LeaseEventsRequest;
import io.flotilla.proto.internal.v1.LeaseEventsResponse;
import io.flotilla.proto.state.v1.OffsetCommand;
import io.flotilla.proto.state.v1.OffsetState;
import io.flotilla.proto.v1.GoAway;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The leader's side of a worker's stream. It claims each partition for the work group if needed,
 * and then passes the messages between the worker's node and the partition's dispatcher. That node
 * bounds both. Runs entirely on its serial executor.
 */
final class LeaseCall extends StreamCall<LeaseEventsResponse>
    implements RequestStream<LeaseEventsRequest> {
  private static final Duration CLAIM_MAX = Duration.ofSeconds(10);

  /** The estimated heap of an attachment, and of a dispatcher with few keys. */
  private static final long PARTITION_BYTES = (4 << 10) + DispatcherMemory.OWN_KEY_BYTES;

  /** The worker in one partition and epoch. */
  private final class Attachment implements Consumer<LeaseEventsResponse> {
    final LeaseEventsRequest address;
    @Nullable RunningDispatcher dispatcher;

    Attachment(LeaseEventsRequest first) {
      address =
          LeaseEventsRequest.newBuilder()
              .setPartitionId(first.getPartitionId())
              .setEpoch(first.getEpoch())
              .build();
    }

    @Override
    public void accept(LeaseEventsResponse response) {
      serial.execute(() -> writer.send(response));
    }

    void detach() {
      if (dispatcher != null) {
        dispatcher.receive(this, address.toBuilder().setDetach(true).build());
      }
    }
  }

  private final Dispatchers dispatchers;
  private final ReadAhead requests;
  private final Map<Long, Attachment> attachments = new HashMap<>();

  LeaseCall(Dispatchers dispatchers, AdmittedStream<LeaseEventsResponse> stream) {
    super(stream);
    this.dispatchers = dispatchers;
    this.requests = new ReadAhead(transport, charged, serial);
  }

  RequestStream<LeaseEventsRequest> begin() {
    register();
    serial.execute(requests::ask);
    return this;
  }

  @Override
  public void onNext(LeaseEventsRequest request) {
    requests.handle(
        () -> {
          if (!writer.ended()) {
            take(request);
            requests.ask();
          }
        });
  }

  private void take(LeaseEventsRequest request) {
    Attachment known = attachments.get(request.getPartitionId());
    if (known != null && (request.hasAttach() || request.getDetach())) {
      attachments.remove(request.getPartitionId());
      charged.release(PARTITION_BYTES);
      known.detach();
    } else if (known != null
        && known.dispatcher != null
        && known.address.getEpoch() == request.getEpoch()) {
      known.dispatcher.receive(known, request);
    }
    if (request.hasAttach()) {
      charged.reserve(PARTITION_BYTES);
      Attachment fresh = new Attachment(request);
      attachments.put(request.getPartitionId(), fresh);
      var unused =
          CompletableFuture.completedFuture(request)
              .thenCompose(this::claim)
              .whenComplete(
                  (partition, fault) ->
                      serial.execute(() -> claimed(fresh, request, partition, fault)));
    }
  }

  /** Completes when the partition has the work group in the worker's generation. */
  private CompletableFuture<Partition> claim(LeaseEventsRequest request) {
    Attach attach = request.getAttach();
    Partition partition = dispatchers.node.router().led(request.getPartitionId());
    OffsetState row = partition.committedOffsets().get(attach.getGroup());
    if (row != null
        && row.hasWork()
        && row.getGeneration() == attach.getGeneration()
        && row.getWork().getUnordered() == attach.getUnordered()) {
      return CompletableFuture.completedFuture(partition);
    }
    OffsetCommand.Builder claim =
        OffsetCommand.newBuilder()
            .setGroup(attach.getGroup())
            .setGeneration(attach.getGeneration())
            .setBornGeneration(attach.getBornGeneration());
    claim.getClaimBuilder().getWorkBuilder().setUnordered(attach.getUnordered());
    var update = new OffsetRouting.OffsetUpdate(partition.id(), claim.build(), attach.getStart());
    return LeaderOffsetCalls.propose(
            partition, update.by(attach.getOwner()), context.asking(CLAIM_MAX))
        .thenApply(claimed -> partition);
  }

  private void claimed(
      Attachment attachment,
      LeaseEventsRequest request,
      @Nullable Partition partition,
      @Nullable Throwable fault) {
    if (!attachment.equals(attachments.get(request.getPartitionId()))) {
      return;
    }
    if (partition == null) {
      writer.send(
          RunningDispatcher.failure(request, StatusMapper.rejection(requireNonNull(fault))));
    } else {
      attachment.dispatcher =
          dispatchers.of(partition, request.getAttach().getGroup(), context.user());
      attachment.dispatcher.chargeTo(context.user());
      attachment.dispatcher.receive(attachment, request);
    }
  }

  @Override
  public void onCompleted() {
    serial.execute(this::complete);
  }

  @Override
  protected void pump() {
    writer.drain();
  }

  @Override
  protected void goAway(GoAway goAway) {
    fail(OpenStreams.end(goAway));
  }

  @Override
  protected void cleanUp() {
    unregister();
    attachments.values().forEach(Attachment::detach);
    attachments.clear();
  }
}
