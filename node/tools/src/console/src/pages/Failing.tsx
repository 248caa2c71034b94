// The failing events of a work group, on its page.
import { useSignal } from '@preact/signals';
import { RetryEvents, SkipEvent } from '../actions/ResolveFailing';
import { here, usePage } from '../api';
import { number, when } from '../format';
import { href } from '../router';
import type { FailingPage, FailingRow, GroupPage } from '../types';
import { Status } from '../ui/Status';
import { Table, type Column } from '../ui/Table';
import { Waiting } from '../ui/Waiting';

/** An open dialog. It keeps its event while the list changes. */
type Open = { skip: false; row: FailingRow | null } | { skip: true; row: FailingRow };

export function Failing({ group }: { group: GroupPage }) {
  const open = useSignal<Open | null>(null);
  const { name, work, mayRead } = group;
  if (!work) return null;
  const dialog = open.value;
  const close = () => (open.value = null);
  return (
    <>
      <div class="bar">
        <div class="title">
          <h2>Failing events</h2>
          <p>
            {number(work.failing)} failing, {number(work.parked)} of them parked · since the last reset {number(work.deadLettered)}{' '}
            dead-lettered, {number(work.skipped)} skipped, {number(work.expired)} expired
          </p>
        </div>
        {here.value?.actions && mayRead && work.parked > 0 && (
          <div class="buttons">
            <button type="button" onClick={() => (open.value = { skip: false, row: null })}>
              Retry all parked…
            </button>
          </div>
        )}
      </div>
      {work.failing > 0 &&
        (mayRead ? (
          <List name={name} onOpen={(wanted) => (open.value = wanted)} />
        ) : (
          <p class="muted">Listing them needs the right to read the group.</p>
        ))}
      {dialog && !dialog.skip && <RetryEvents group={name} row={dialog.row} onClose={close} />}
      {dialog?.skip && <SkipEvent group={name} row={dialog.row} onClose={close} />}
    </>
  );
}

function List({ name, onOpen }: { name: string; onOpen: (wanted: Open) => void }) {
  const state = usePage<FailingPage>('failing', { name });
  const buttons: Column<FailingRow> = {
    head: 'Actions',
    right: true,
    cell: (row) => (
      <>
        <button type="button" class="quiet" disabled={row.state === 'LEASED'} onClick={() => onOpen({ skip: false, row })}>
          Retry
        </button>
        <button type="button" class="danger quiet" disabled={row.state === 'LEASED'} onClick={() => onOpen({ skip: true, row })}>
          Skip
        </button>
      </>
    ),
  };
  return (
    <Waiting of={state.value}>
      {({ rows, more }) => (
        <>
          <Table
            label="Failing events"
            columns={here.value?.actions ? [...COLUMNS, buttons] : COLUMNS}
            rows={rows}
            rowKey={(row) => `${row.topic}/${row.partition}/${row.offset}`}
            empty="None in the topics that you may read."
          />
          {more && (
            <p class="muted">
              These are the first {number(rows.length)}. <code>flotilla group failing</code> lists more.
            </p>
          )}
        </>
      )}
    </Waiting>
  );
}

function next({ state, nextMs, deadLetterError }: FailingRow) {
  if (state === 'PARKED') return <Status tone="warn">parked</Status>;
  if (state === 'DEAD_LETTERING') return <Status tone={deadLetterError ? 'bad' : 'calm'}>dead letter</Status>;
  if (state === 'LEASED') return 'running';
  return nextMs ? when(nextMs) : 'now';
}

const COLUMNS: Column<FailingRow>[] = [
  {
    head: 'Event',
    cell: ({ topic, partition, offset }) => (
      <a class="whole" href={href(['topics', topic], { partition, from: 'offset', at: offset })}>
        {topic}-{partition}@{offset}
      </a>
    ),
  },
  { head: 'Key', cell: ({ key }) => (key === null ? <span class="muted">-</span> : <span class="prose">{key}</span>) },
  { head: 'Attempts', right: true, cell: ({ attempts }) => number(attempts) },
  { head: 'Next try', cell: (row) => <span class="whole">{next(row)}</span> },
  {
    head: 'Reason',
    cell: ({ reason, deadLetterError }) => <span class="prose">{deadLetterError ? `not copied: ${deadLetterError}; ${reason}` : reason}</span>,
  },
];
