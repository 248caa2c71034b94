// The scheduled events of a topic, on its page.
import { useSignal } from '@preact/signals';
import { CancelScheduled, ReplaceScheduled } from '../actions/ChangeScheduled';
import { here, usePage } from '../api';
import { bytes, number, when } from '../format';
import type { ScheduledRow } from '../types';
import { Table, type Column } from '../ui/Table';
import { Waiting } from '../ui/Waiting';

export function Scheduled({ topic }: { topic: string }) {
  const state = usePage<{ rows: ScheduledRow[]; more: boolean }>('scheduled', { name: topic });
  const open = useSignal<{ Change: typeof CancelScheduled; row: ScheduledRow } | null>(null);
  const dialog = open.value;
  const buttons: Column<ScheduledRow> = {
    head: 'Actions',
    right: true,
    cell: (row) => (
      <>
        <button type="button" class="quiet" onClick={() => (open.value = { Change: ReplaceScheduled, row })}>
          Replace
        </button>
        <button type="button" class="danger quiet" onClick={() => (open.value = { Change: CancelScheduled, row })}>
          Cancel
        </button>
      </>
    ),
  };
  return (
    <Waiting of={state.value}>
      {({ rows, more }) => (
        <>
          <Table
            label="Scheduled events"
            columns={here.value?.actions ? [...COLUMNS, buttons] : COLUMNS}
            rows={rows}
            rowKey={({ id, keyBase64 }) => `${keyBase64} ${id}`}
            empty="No event is scheduled."
          />
          {more && (
            <p class="muted">
              These are the next {number(rows.length)}. <code>flotilla scheduled list</code> lists more.
            </p>
          )}
          {dialog && <dialog.Change topic={topic} row={dialog.row} onClose={() => (open.value = null)} />}
        </>
      )}
    </Waiting>
  );
}

const COLUMNS: Column<ScheduledRow>[] = [
  { head: 'Due', cell: ({ dueMs }) => when(dueMs) },
  { head: 'Id', cell: ({ id }) => <span class="prose">{id}</span> },
  { head: 'Key', cell: ({ key }) => (key === null ? <span class="muted">-</span> : <span class="prose">{key}</span>) },
  { head: 'Size', right: true, cell: (row) => bytes(row.bytes) },
  { head: 'Revision', right: true, cell: ({ revision }) => revision },
  { head: 'User', cell: ({ user }) => user || <span class="muted">-</span> },
];
