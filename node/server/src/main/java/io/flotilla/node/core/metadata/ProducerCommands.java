package io.flotilla.node.core.metadata;

import io.flotilla.node.model.FlotillaException;
import io.flotilla.node.model.Owners;
import io.flotilla.node.store.Table;
import io.flotilla.node.store.WriteBatch;
import io.flotilla.proto.state.v1.AllocateProducerIds;
import io.flotilla.proto.state.v1.MetadataCounters;
import io.flotilla.proto.state.v1.MetadataOutcome;
import io.flotilla.proto.state.v1.NamedProducerState;
import io.flotilla.proto.state.v1.OpenNamedProducer;
import io.flotilla.proto.types.v1.ErrorReason;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Applies commands that give out the serial numbers of producer ids. Confined to the apply thread.
 */
record ProducerCommands(MetadataState state) {

  void allocate(AllocateProducerIds command, WriteBatch batch, MetadataOutcome.Builder outcome) {
    int count = command.getCount();
    if (count < 1 || count > MetadataLimits.PRODUCER_IDS_PER_COMMAND_MAX) {
      throw FlotillaException.invalid(
          count
              + " producer ids were requested; allowed are 1 to "
              + MetadataLimits.PRODUCER_IDS_PER_COMMAND_MAX);
    }
    respond(take(count, batch), batch, outcome);
  }

  /** Returns the name's serial number with the next epoch, and fences other instances. */
  void open(OpenNamedProducer command, WriteBatch batch, MetadataOutcome.Builder outcome) {
    String name = command.getName();
    int chars = name.codePointCount(0, name.length());
    if (chars < 1 || chars > MetadataLimits.PRODUCER_NAME_CHARS_MAX) {
      throw FlotillaException.invalid(
          "a producer name has "
              + chars
              + " characters, not 1 to "
              + MetadataLimits.PRODUCER_NAME_CHARS_MAX);
    }
    byte[] row = batch.get(Table.METADATA, MetadataKeys.producerName(name));
    NamedProducerState known =
        row == null ? null : MetadataReader.parse(NamedProducerState.parser(), row);
    if (known == null) {
      requireCapacity(command.getOwner());
    }
    NamedProducerState next =
        (known == null || command.getHeldEpoch() > known.getEpoch()
                ? first(known, command, batch)
                : next(known, command, batch))
            .setName(name)
            .setOwner(command.getOwner())
            .setInstance(command.getInstance())
            .build();
    state.putProducer(known, next, batch);
    respond(next.getSerial(), batch, outcome.setProducerEpoch(next.getEpoch()));
  }

  private void respond(long serial, WriteBatch batch, MetadataOutcome.Builder outcome) {
    outcome.setProducerSerial(serial).setProducerKey(state.producers().key(serial));
    state.raiseRevision(batch);
  }

  private void requireCapacity(long owner) {
    List<NamedProducerState> all = state.producers().named();
    if (!Owners.hasCapacity(
        owner,
        all.size(),
        MetadataLimits.PRODUCER_NAMES_MAX,
        all.stream().mapToLong(NamedProducerState::getOwner))) {
      // Not THROTTLED, which clients retry: waiting frees no name.
      throw new FlotillaException(
          ErrorReason.ERROR_REASON_STREAM_LIMIT,
          "the cluster has "
              + all.size()
              + " of at most "
              + MetadataLimits.PRODUCER_NAMES_MAX
              + " producer names, and the caller has its share of "
              + all.stream().filter(one -> one.getOwner() == owner).count()
              + ": use an existing name, or no name");
    }
  }

  /**
   * For a new name, and after the metadata has lost epochs. Partitions may still know those, so the
   * serial number is new. The epoch is the held one, so that a retry finds nothing lost.
   */
  private NamedProducerState.Builder first(
      @Nullable NamedProducerState known, OpenNamedProducer command, WriteBatch batch) {
    return NamedProducerState.newBuilder()
        .setSerial(take(1, batch))
        .setEpoch(command.getHeldEpoch())
        .setLostSerial(known == null ? 0 : known.getSerial());
  }

  /** A name keeps its serial number where it can, so that partitions keep one row for it. */
  private NamedProducerState.Builder next(
      NamedProducerState known, OpenNamedProducer command, WriteBatch batch) {
    boolean sameInstance =
        command.getInstance() != 0 && command.getInstance() == known.getInstance();
    if (command.getReopen() && !sameInstance) {
      throw new FlotillaException(
          ErrorReason.ERROR_REASON_PRODUCER_FENCED,
          "another instance has opened the producer \"" + known.getName() + "\"");
    }
    if (known.getEpoch() == Integer.MAX_VALUE) {
      return NamedProducerState.newBuilder().setSerial(take(1, batch));
    }
    NamedProducerState.Builder next = known.toBuilder().setEpoch(known.getEpoch() + 1);
    ProducerImage producers = state.producers();
    boolean old = known.getSerial() < producers.freshSerial();
    if (sameInstance
        && producers.key(known.getSerial()) != 0
        && !(old && command.getAllPartitions())) {
      return next;
    }
    if (old || known.getOwner() != command.getOwner()) {
      next.setSerial(take(1, batch));
    }
    return next.setFirstEpoch(next.getEpoch());
  }

  private long take(int count, WriteBatch batch) {
    MetadataCounters counters = state.counters();
    long first = counters.getNextProducerSerial();
    state.setCounters(counters.toBuilder().setNextProducerSerial(first + count).build(), batch);
    return first;
  }
}
