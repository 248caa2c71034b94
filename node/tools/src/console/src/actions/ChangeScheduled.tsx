import { useSignal } from '@preact/signals';
import { act } from '../api';
import { shell } from '../format';
import type { ScheduledRow } from '../types';
import { Dialog, Field } from '../ui/Dialog';

interface Props {
  topic: string;
  row: ScheduledRow;
  onClose: () => void;
}

const change = async (wish: object) => (await act<{ message: string }>('change-scheduled', wish)).message;
const keyWords = (key: string | null) => (key === null ? '' : ` --key ${shell(key)}`);

export function CancelScheduled({ topic, row: { id, key, keyBase64, revision }, onClose }: Props) {
  return (
    <Dialog
      title={`Cancel event ${id}`}
      verb="Never publish it"
      danger
      command={`flotilla scheduled cancel ${shell(topic)} ${shell(id)}${keyWords(key)} --revision ${revision}`}
      run={() => change({ topic, id, keyBase64, revision })}
      onClose={onClose}
    >
      <p>The event is deleted, unless it was published meanwhile.</p>
    </Dialog>
  );
}

export function ReplaceScheduled({ topic, row, onClose }: Props) {
  const { id, key, keyBase64 } = row;
  const value = useSignal('');
  const due = useSignal(new Date(row.dueMs).toISOString());
  const dueMs = Date.parse(due.value);
  const revision = String(BigInt(row.revision) + 1n);
  return (
    <Dialog
      title={`Replace event ${id}`}
      verb="Replace"
      command={`flotilla publish ${shell(topic)}${keyWords(key)} --value ${shell(value.value)} --at ${shell(due.value)} --id ${shell(id)} --revision ${revision}`}
      ready={value.value !== '' && !Number.isNaN(dueMs)}
      run={() => change({ topic, id, keyBase64, revision, value: value.value, dueMs })}
      onClose={onClose}
    >
      <Field label="Value" hint="The old value and headers are dropped. If the old event was published meanwhile, this one follows.">
        <textarea name="value" value={value.value} onInput={(event) => (value.value = event.currentTarget.value)} />
      </Field>
      <Field label="Due" hint="Such as 2030-11-22T10:00:00Z. A past time means now.">
        <input name="due" value={due.value} onInput={(event) => (due.value = event.currentTarget.value)} />
      </Field>
    </Dialog>
  );
}
