// A group's page: its lag in one sentence, then its partitions, members and history.
import { useSignal } from '@preact/signals';
import { DeleteGroup } from '../actions/DeleteGroup';
import { PauseGroup } from '../actions/PauseGroup';
import { ResetGroup } from '../actions/ResetGroup';
import { here, usePage } from '../api';
import { ago, duration, number, plural, rate, short, when } from '../format';
import { go, href, query } from '../router';
import type { GroupPage, GroupPartitionRow, MemberRow } from '../types';
import { Chart } from '../ui/Chart';
import { Pager } from '../ui/Pager';
import { GroupState, Status } from '../ui/Status';
import { Table, type Column } from '../ui/Table';
import { Waiting } from '../ui/Waiting';
import { Zone } from '../ui/Zone';
import { Jobs } from './Jobs';

export function Group({ name }: { name: string }) {
  const state = usePage<GroupPage>('group', { name, page: query.value.get('page') ?? '' });
  return (
    <>
      <p class="crumbs">
        <a href={href(['groups'])}>Consumer groups</a> /
      </p>
      <Waiting of={state.value}>{(page) => <Whole page={page} />}</Waiting>
    </>
  );
}

/** A chart with fewer points is not useful. */
const POINTS_MIN = 4;

function members({ kind, memberCount, generation, assignor }: GroupPage) {
  if (kind === 'CONSUMER') return `${plural(memberCount, 'member')}, generation ${generation}, assignor ${assignor}`;
  return `${kind === 'WORK' ? 'work group' : 'unordered work group'} with ${plural(memberCount, 'worker')}`;
}

function Whole({ page }: { page: GroupPage }) {
  const open = useSignal<'' | 'reset' | 'delete' | 'pause' | 'resume'>('');
  return (
    <>
      <div class="bar">
        <div class="title">
          <h1>{page.sentence}</h1>
          <p>
            <GroupState group={page} /> · {members(page)}
            {page.coordinator ? `, coordinated by node ${page.coordinator}` : ', no coordinator'} · processes{' '}
            {rate(page.consumed)} of {rate(page.published)} published
          </p>
        </div>
        {here.value?.actions && (
          <div class="buttons">
            {page.work && (
              <button type="button" onClick={() => (open.value = page.work?.paused ? 'resume' : 'pause')}>
                {page.work.paused ? 'Resume…' : 'Pause…'}
              </button>
            )}
            <button type="button" onClick={() => (open.value = 'reset')}>
              Reset…
            </button>
            <button type="button" class="danger quiet" onClick={() => (open.value = 'delete')}>
              Delete
            </button>
          </div>
        )}
      </div>
      {page.problems.map(({ because, hint }) => (
        <div class="finding below">
          <p>{because}</p>
          <p>
            <b>Do:</b> {hint}
          </p>
        </div>
      ))}
      {page.history.length > POINTS_MIN && (
        <Chart
          title="Behind"
          times={page.history.map(({ atMs }) => atMs / 1_000)}
          series={[{ name: 'oldest waiting event', values: page.history.map(({ lagMs }) => lagMs / 1_000), color: '--accent' }]}
          show={(value) => duration(value * 1_000)}
        />
      )}
      <Jobs group={page} />
      <h2>Partitions</h2>
      <Table
        label="Partitions of the group"
        columns={page.work ? WORK_PARTITIONS : PARTITIONS}
        rows={page.partitions.rows}
        rowKey={(row) => `${row.topic}/${row.partition}`}
        empty="It has no partitions and has committed nothing."
      />
      <Pager of={page.partitions} noun="partitions" />
      <h2>{page.work ? 'Workers' : 'Members'}</h2>
      <Table
        label="Members"
        columns={page.work ? WORKERS : MEMBERS}
        rows={page.members}
        rowKey={(member) => member.id}
        empty="No members. Its offsets can be reset now."
      />
      <h2>
        History <Zone />
      </h2>
      {page.changes.length === 0 && <p class="muted">No recorded changes.</p>}
      <ol class="changes">
        {page.changes.map((change) => (
          <li key={change.generation + change.what}>
            <time dateTime={new Date(change.atMs).toISOString()}>{when(change.atMs)}</time>
            {change.what} <span class="muted">generation {change.generation}</span>
          </li>
        ))}
      </ol>
      {(open.value === 'pause' || open.value === 'resume') && (
        <PauseGroup group={page.name} resume={open.value === 'resume'} onClose={() => (open.value = '')} />
      )}
      {open.value === 'reset' && <ResetGroup group={page} onClose={() => (open.value = '')} />}
      {open.value === 'delete' && (
        <DeleteGroup group={page} onClose={() => (open.value = '')} onDone={() => go(href(['groups']))} />
      )}
    </>
  );
}

function oldest({ topic, partition, committed, oldestMs }: GroupPartitionRow) {
  if (!oldestMs) return <span class="muted">-</span>;
  const link = href(['topics', topic], { partition, from: 'offset', at: committed ?? 0 });
  return <a href={link}>{ago(oldestMs)}</a>;
}

const PARTITION: Column<GroupPartitionRow> = {
  head: 'Partition',
  cell: ({ topic, partition }) => (
    <a href={href(['topics', topic], { partition })}>
      {topic}-{partition}
    </a>
  ),
};

const PARTITIONS: Column<GroupPartitionRow>[] = [
  PARTITION,
  { head: 'Owner', cell: ({ name, member }) => name || member || <span class="muted">nobody</span> },
  { head: 'Committed', right: true, cell: ({ committed }) => (committed === null ? '-' : number(committed)) },
  { head: 'End', right: true, cell: ({ end }) => (end === null ? '-' : number(end)) },
  { head: 'Events behind', right: true, cell: ({ lagEvents }) => (lagEvents === null ? '-' : short(lagEvents)) },
  {
    head: 'Behind',
    right: true,
    cell: ({ lagMs, problem }) => (lagMs === null ? <Status tone="warn">{problem ?? 'not known'}</Status> : duration(lagMs)),
  },
  { head: 'Processing rate', right: true, cell: ({ consumed }) => (consumed === null ? '-' : rate(consumed)) },
  { head: 'Oldest waiting', right: true, cell: oldest },
];

const WORK_PARTITIONS: Column<GroupPartitionRow>[] = [
  PARTITION,
  { head: 'Open', right: true, cell: ({ lagEvents }) => (lagEvents === null ? '-' : short(lagEvents)) },
  { head: 'Leased', right: true, cell: ({ leased }) => number(leased) },
  { head: 'Failing', right: true, cell: ({ failing }) => number(failing) },
  { head: 'Parked', right: true, cell: ({ parked }) => number(parked) },
  ...PARTITIONS.filter(({ head }) => head === 'Behind' || head === 'Processing rate'),
];

const MEMBERS: Column<MemberRow>[] = [
  { head: 'Member', cell: ({ name, id }) => <span title={id}>{name}</span> },
  { head: 'Host', cell: ({ host }) => host },
  { head: 'Node', cell: ({ node }) => (node ? `node ${node}` : <Status tone="warn">connection lost</Status>) },
  {
    head: 'Partitions',
    right: true,
    cell: ({ partitions, revoking }) => number(partitions) + (revoking ? `, ${number(revoking)} being revoked` : ''),
  },
  { head: 'Events behind', right: true, cell: ({ lagEvents }) => short(lagEvents) },
  { head: 'Since', cell: ({ joinedMs }) => when(joinedMs) },
];

/** Workers own no partitions. */
const WORKERS: Column<MemberRow>[] = [
  { head: 'Worker', cell: ({ id }) => id },
  ...MEMBERS.filter(({ head }) => head === 'Host' || head === 'Node' || head === 'Since'),
];
