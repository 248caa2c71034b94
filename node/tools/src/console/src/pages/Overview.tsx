// The cluster's health, traffic and problems on one page.
import { usePage } from '../api';
import { duration, number, plural, rate, short, when } from '../format';
import { href } from '../router';
import type { BackupPanel, GroupRow, Health, NodeRow, OverviewPage, Point, TopicRow } from '../types';
import { Command } from '../ui/Dialog';
import { Disk } from '../ui/Disk';
import { ClusterChanges } from '../ui/ClusterChanges';
import { Spark } from '../ui/Spark';
import { NodeState } from '../ui/NodeState';
import { GroupState, Status, TONES } from '../ui/Status';
import { Table, type Column } from '../ui/Table';
import { Waiting } from '../ui/Waiting';
import { Zone } from '../ui/Zone';

export function Overview() {
  const state = usePage<OverviewPage>('overview');
  return <Waiting of={state.value}>{(page) => <Whole page={page} />}</Waiting>;
}

const SYMBOL = { OK: '✓', WARN: '!', BAD: '✗' };

function checks({ fail, warn }: OverviewPage['doctor']): string {
  if (fail + warn === 0) return 'All checks passed';
  return [fail > 0 && `${plural(fail, 'check')} failed`, warn > 0 && plural(warn, 'warning')].filter(Boolean).join(', ') + ': what to do';
}

function Headline({ health, doctor }: { health: Health; doctor: OverviewPage['doctor'] }) {
  return (
    <section class={`headline ${health.level.toLowerCase()}`} aria-live="polite">
      <h1>
        <span class="symbol" aria-hidden="true">
          {SYMBOL[health.level]}
        </span>
        {health.sentence}
      </h1>
      {health.more.map((line) => (
        <p key={line}>{line}</p>
      ))}
      <p>
        <a href={href(['doctor'])}>{checks(doctor)}</a>
      </p>
    </section>
  );
}

function Whole({ page }: { page: OverviewPage }) {
  return (
    <>
      <Headline health={page.health} doctor={page.doctor} />
      {page.topics === 0 ? <FirstSteps /> : <Numbers page={page} />}
      <Backup panel={page.backup} />
      <div class="columns">
        <section>
          <h2>
            <a href={href(['nodes'])}>Nodes</a>
          </h2>
          <Table label="Nodes" columns={NODES} rows={page.nodes} rowKey={(node) => node.id} empty="None." />
        </section>
        <section>
          <h2>
            <a href={href(['topics'], { sort: 'rate' })}>Busiest topics</a>
          </h2>
          <Table
            label="Busiest topics"
            columns={TOPICS}
            rows={page.busiest}
            rowKey={(topic) => topic.name}
            empty="No topics yet."
          />
        </section>
        <section>
          <h2>
            <a href={href(['groups'])}>Groups furthest behind</a>
          </h2>
          <Table
            label="Groups furthest behind"
            columns={GROUPS}
            rows={page.worst}
            rowKey={(group) => group.name}
            empty="No consumer groups yet."
          />
        </section>
        <section>
          <h2>
            What happened <Zone />
          </h2>
          <ClusterChanges list={page.changes} />
        </section>
      </div>
    </>
  );
}

function Backup({ panel }: { panel: BackupPanel }) {
  return (
    <section class="backup" aria-label="Backup">
      <h2>Backup</h2>
      {panel.lines.map(({ result, text }) => (
        <Status key={text} tone={TONES[result]}>
          {text}
        </Status>
      ))}
      {panel.url && (
        <span class="muted">
          {panel.fromMs > 0 && `Back to ${when(panel.fromMs)}, in `}
          <code>{panel.url}</code>
        </span>
      )}
    </section>
  );
}

function FirstSteps() {
  return (
    <section class="steps">
      <h2>Begin with three commands</h2>
      <Command text="flotilla topic create orders --partitions 3" />
      <Command text="flotilla publish orders --key 1 --value 'first order'" />
      <Command text="flotilla subscribe orders --from earliest" />
      <p>
        Or create a topic <a href={href(['topics'], { do: 'create' })}>here</a>.
      </p>
    </section>
  );
}

function Numbers({ page: { history } }: { page: OverviewPage }) {
  const times = history.map(({ atMs }) => atMs);
  const figure = (name: string, of: (point: Point) => number, show: (value: number) => string) => {
    const values = history.map(of);
    return <Figure name={name} value={show(values.at(-1) ?? 0)} times={times} values={values} />;
  };
  return (
    <section class="numbers" aria-label="The last hour">
      {figure('Published', (point) => point.published, rate)}
      {figure('Processed by groups', (point) => point.consumed, rate)}
      {figure("Worst group's lag", (point) => point.lagMs, duration)}
      {figure('Unhealthy partitions', (point) => point.unhealthy, number)}
    </section>
  );
}

function Figure({ name, value, times, values }: { name: string; value: string; times: number[]; values: number[] }) {
  return (
    <div class="figure">
      <span class="name">{name}</span>
      <span class="value">{value}</span>
      <Spark times={times} values={values} label={`${name} over the last hour, now ${value}`} />
    </div>
  );
}

const NODES: Column<NodeRow>[] = [
  { head: 'Node', cell: (node) => node.id },
  { head: 'State', cell: (node) => <NodeState node={node} /> },
  { head: 'Leads', right: true, cell: (node) => number(node.leaders) },
  { head: 'Disk', right: true, cell: (node) => <Disk node={node} /> },
];

const TOPICS: Column<TopicRow>[] = [
  { head: 'Topic', cell: (topic) => <a href={href(['topics', topic.name])}>{topic.name}</a> },
  { head: 'Published', right: true, cell: (topic) => rate(topic.perSecond) },
  { head: 'Events', right: true, cell: (topic) => short(topic.events) },
];

const GROUPS: Column<GroupRow>[] = [
  { head: 'Group', cell: (group) => <a href={href(['groups', group.name])}>{group.name}</a> },
  { head: 'State', cell: (group) => <GroupState group={group} /> },
  { head: 'Behind', right: true, cell: (group) => (group.lagMs === null ? '…' : duration(group.lagMs)) },
  { head: 'Events', right: true, cell: (group) => (group.lagEvents === null ? '…' : short(group.lagEvents)) },
];
