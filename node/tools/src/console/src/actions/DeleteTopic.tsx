import { useSignal } from '@preact/signals';
import { act } from '../api';
import { plural, shell } from '../format';
import type { TopicRow } from '../types';
import { Confirm, Dialog } from '../ui/Dialog';

interface Props {
  topic: TopicRow;
  id: string;
  onClose: () => void;
  onDone: () => void;
}

export function DeleteTopic({ topic, id, onClose, onDone }: Props) {
  const typed = useSignal('');
  // The page keeps updating; the action is for the topic that the dialog was opened for.
  const topicId = useSignal(id).value;
  const { name } = topic;
  const run = async () => {
    const { message } = await act<{ message: string }>('delete-topic', { name, topicId, confirm: typed.value });
    onDone();
    return message;
  };
  return (
    <Dialog
      title={`Delete topic ${name}`}
      verb="Delete permanently"
      danger
      command={`flotilla topic delete ${shell(name)} --yes`}
      ready={typed.value === name}
      run={run}
      onClose={onClose}
    >
      <p>
        {plural(topic.partitions, 'partition')} with {plural(topic.events, 'event')} will be permanently deleted on all nodes.
        {topic.scheduled > 0 && ` That includes all that is scheduled: ${plural(topic.scheduled, 'more event')}.`} The groups’ committed offsets for this topic are deleted too. Only a backup can bring them back.
      </p>
      <Confirm name={name} typed={typed} />
    </Dialog>
  );
}
