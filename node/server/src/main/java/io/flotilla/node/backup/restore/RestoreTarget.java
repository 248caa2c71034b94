package io.flotilla.node.backup.restore;

import io.flotilla.node.backup.format.BackupFolder;
import io.flotilla.node.core.metadata.MetadataImage;
import io.flotilla.node.model.FlotillaException;
import io.flotilla.proto.internal.v1.DamagedObject;
import io.flotilla.proto.state.v1.AlterRestore;
import io.flotilla.proto.state.v1.AlterTopic;
import io.flotilla.proto.state.v1.AppendOutcome;
import io.flotilla.proto.state.v1.CreateTopic;
import io.flotilla.proto.state.v1.DeleteTopic;
import io.flotilla.proto.state.v1.PartitionCommand;
import java.util.List;
import java.util.Map;

/**
 * The cluster that a restore fills, as its metadata leader sees it. Thread-safe. The calls block
 * until {@link #image} shows their result, and throw a FlotillaException if they fail.
 */
public interface RestoreTarget {

  MetadataImage image();

  /** Commits commands on the leaders of their partitions, those of one partition in order. */
  List<AppendOutcome> commit(List<PartitionCommand> commands);

  void alter(AlterRestore change);

  /** Creates topics independently. Returns the errors, by the names of their topics. */
  Map<String, FlotillaException> createTopics(List<CreateTopic> topics);

  /** Creates the hidden topic of the coordinators, unless it exists. */
  void createCoordinators();

  void alterTopic(AlterTopic change);

  void deleteTopic(DeleteTopic topic);

  /** The bytes that all disks can still take; Long.MAX_VALUE if that is not known. */
  long spareBytes();

  /**
   * A restore could not read an object. If this cluster's backup has written it, it is replaced.
   */
  void damaged(BackupFolder folder, DamagedObject object);
}
