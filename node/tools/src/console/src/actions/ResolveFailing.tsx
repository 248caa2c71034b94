import { useSignal } from '@preact/signals';
import { act } from '../api';
import { shell } from '../format';
import type { JobRow } from '../types';
import { Confirm, Dialog, Field } from '../ui/Dialog';

interface Props<Row> {
  group: string;
  row: Row;
  onClose: () => void;
}

const place = ({ topic, partition, offset }: JobRow) => `${topic}-${partition}@${offset}`;
const words = ({ topic, partition, offset, worker }: JobRow) => `${shell(topic)} ${partition}@${offset}${worker && ' --end-lease'}`;
const event = ({ topic, topicId, partition, offset, worker }: JobRow) => ({ topic, topicId, partition, offset, endLease: worker !== '' });
const warning = (row: JobRow | null) => row?.worker && <p class="fault">This ends the lease of {row.worker}, which may go on running it.</p>;

/** Without a row: all parked events. */
export function RetryEvents({ group, row, onClose }: Props<JobRow | null>) {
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
      {warning(row)}
    </Dialog>
  );
}

export function Redrive({ group, onClose }: { group: string; onClose: () => void }) {
  const topic = useSignal('');
  return (
    <Dialog
      title={`Send dead letters back to ${group}`}
      verb="Send back"
      command={`flotilla group redrive ${shell(group)} --from ${shell(topic.value)}`}
      ready={topic.value !== ''}
      run={async () => (await act<{ message: string }>('redrive', { group, topic: topic.value })).message}
      onClose={onClose}
    >
      <Field label="Dead-letter topic" hint="Only this group gets the events again, and each only once.">
        <input name="topic" value={topic.value} onInput={(event) => (topic.value = event.currentTarget.value)} />
      </Field>
    </Dialog>
  );
}

export function SkipEvent({ group, row, onClose }: Props<JobRow>) {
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
      {warning(row)}
      <Confirm name={group} typed={typed} />
    </Dialog>
  );
}
