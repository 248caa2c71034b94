import { useSignal } from '@preact/signals';
import { act } from '../api';
import { shell } from '../format';
import type { FailingRow } from '../types';
import { Confirm, Dialog } from '../ui/Dialog';

interface Props<Row> {
  group: string;
  row: Row;
  onClose: () => void;
}

const place = ({ topic, partition, offset }: FailingRow) => `${topic}-${partition}@${offset}`;
const words = ({ topic, partition, offset }: FailingRow) => `${shell(topic)} ${partition}@${offset}`;
const event = ({ topic, topicId, partition, offset }: FailingRow) => ({ topic, topicId, partition, offset });

/** Without a row: all parked events. */
export function RetryEvents({ group, row, onClose }: Props<FailingRow | null>) {
  const wish = { group, ...(row ? event(row) : { allParked: true }) };
  return (
    <Dialog
      title={row ? `Retry ${place(row)}` : `Retry all parked events of ${group}`}
      verb="Retry"
      command={`flotilla group retry ${shell(group)} ${row ? words(row) : '--all-parked'}`}
      run={async () => (await act<{ message: string }>('retry-events', wish)).message}
      onClose={onClose}
    >
      <p>The next free worker gets {row ? 'the event' : 'each event'}, with all of its attempts.</p>
    </Dialog>
  );
}

export function SkipEvent({ group, row, onClose }: Props<FailingRow>) {
  const typed = useSignal('');
  const wish = { group, ...event(row), confirm: typed.value };
  return (
    <Dialog
      title={`Skip ${place(row)}`}
      verb="Skip permanently"
      danger
      command={`flotilla group skip ${shell(group)} ${words(row)} --yes`}
      ready={typed.value === group}
      run={async () => (await act<{ message: string }>('skip-event', wish)).message}
      onClose={onClose}
    >
      <p>This group will never process the event, and its key goes on. The topic keeps the event.</p>
      <Confirm name={group} typed={typed} />
    </Dialog>
  );
}
