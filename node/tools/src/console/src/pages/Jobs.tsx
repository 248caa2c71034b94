// The running and failing jobs of a work group, on its page.
import { useSignal } from '@preact/signals';
import { Redrive, RetryEvents, SkipEvent } from '../actions/ResolveFailing';
import { here, usePage } from '../api';
import { ago, number, when } from '../format';
import { href } from '../router';
import type { JobsPage, JobRow, GroupPage } from '../types';
import { Status } from '../ui/Status';
import { Table, type Column } from '../ui/Table';
import { Waiting } from '../ui/Waiting';

type Kind = 'failing' | 'running';

/** An open dialog. It keeps its event while the list changes. */
type Open = { skip: false; row: JobRow | null } | { skip: true; row: JobRow };

export function Jobs({ group }: { group: GroupPage }) {
  const open = useSignal<Open | null>(null);
  const redrives = useSignal(false);
  const { name, work, mayRead } = group;
  if (!work) return null;
  const dialog = open.value;
  const close = () => (open.value = null);
  const list = (kind: Kind) =>
    mayRead ? (
      <List name={name} kind={kind} onOpen={(wanted) => (open.value = wanted)} />
    ) : (
      <p class="muted">Listing them needs the right to read the group.</p>
    );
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
        {here.value?.actions && mayRead && (
          <div class="buttons">
            {work.deadLettered > 0 && (
              <button type="button" onClick={() => (redrives.value = true)}>
                Send dead letters back…
              </button>
            )}
            {work.parked > 0 && (
              <button type="button" onClick={() => (open.value = { skip: false, row: null })}>
                Retry all parked…
              </button>
            )}
          </div>
        )}
      </div>
      {work.failing > 0 && list('failing')}
      <h2>Running jobs</h2>
      <p class="muted">
        {number(work.running)} running, {number(work.ready)} ready for a worker
      </p>
      {work.running > 0 && list('running')}
      {dialog && !dialog.skip && <RetryEvents group={name} row={dialog.row} onClose={close} />}
      {redrives.value && <Redrive group={name} onClose={() => (redrives.value = false)} />}
      {dialog?.skip && <SkipEvent group={name} row={dialog.row} onClose={close} />}
    </>
  );
}

function List({ name, kind, onOpen }: { name: string; kind: Kind; onOpen: (wanted: Open) => void }) {
  const state = usePage<JobsPage>(kind, { name });
  const columns = kind === 'failing' ? FAILING : RUNNING;
  const buttons: Column<JobRow> = {
    head: 'Actions',
    right: true,
    cell: (row) => (
      <>
        <button type="button" class="quiet" onClick={() => onOpen({ skip: false, row })}>
          Retry
        </button>
        <button type="button" class="danger quiet" onClick={() => onOpen({ skip: true, row })}>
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
            label={kind === 'failing' ? 'Failing events' : 'Running jobs'}
            columns={here.value?.actions ? [...columns, buttons] : columns}
            rows={rows}
            rowKey={(row) => `${row.topic}/${row.partition}/${row.offset}`}
            empty="None in the topics that you may read."
          />
          {more && (
            <p class="muted">
              These are the first {number(rows.length)}. <code>flotilla group jobs</code> lists more.
            </p>
          )}
        </>
      )}
    </Waiting>
  );
}

function next({ state, nextMs, deadLetterError }: JobRow) {
  if (state === 'PARKED') return <Status tone="warn">parked</Status>;
  if (state === 'DEAD_LETTERING') return <Status tone={deadLetterError ? 'bad' : 'calm'}>dead letter</Status>;
  if (state === 'RUNNING') return 'running';
  return nextMs ? when(nextMs) : 'now';
}

function why({ briefReason, reason, deadLetterError }: JobRow) {
  const brief = deadLetterError ? `not copied: ${deadLetterError}; ${briefReason}` : briefReason;
  if (briefReason === reason) return <span class="prose">{brief}</span>;
  return (
    <details class="prose">
      <summary>{brief}</summary>
      <pre tabIndex={0}>{reason}</pre>
    </details>
  );
}

const JOB: Column<JobRow>[] = [
  {
    head: 'Event',
    cell: ({ topic, partition, offset }) => (
      <a class="whole" href={href(['topics', topic], { partition, from: 'offset', at: offset })}>
        {topic}-{partition}@{offset}
      </a>
    ),
  },
  { head: 'Key', cell: ({ key }) => (key === null ? <span class="muted">-</span> : <span class="prose">{key}</span>) },
];

const RUNNING: Column<JobRow>[] = [
  ...JOB,
  { head: 'Attempt', right: true, cell: ({ attempts }) => number(attempts + 1) },
  { head: 'Worker', cell: ({ worker }) => <span class="prose">{worker}</span> },
  { head: 'Started', cell: ({ startedMs }) => ago(startedMs) },
];

const FAILING: Column<JobRow>[] = [
  ...JOB,
  { head: 'Attempts', right: true, cell: ({ attempts }) => number(attempts) },
  { head: 'Next try', cell: (row) => <span class="whole">{next(row)}</span> },
  { head: 'Reason', cell: why },
];
