import { usePage } from '../api';
import { bytes, number, plural, short } from '../format';
import type { NodeRow, NodesPage, ReplicaSum } from '../types';
import { Disk } from '../ui/Disk';
import { ClusterChanges } from '../ui/ClusterChanges';
import { NodeState } from '../ui/NodeState';
import { Status } from '../ui/Status';
import { Table, type Column } from '../ui/Table';
import { Waiting } from '../ui/Waiting';
import { Zone } from '../ui/Zone';

export function Nodes() {
  const state = usePage<NodesPage>('nodes');
  return <Waiting of={state.value}>{(page) => <Whole page={page} />}</Waiting>;
}

const NODES: Column<NodeRow>[] = [
  {
    head: 'Node',
    cell: (node) => (
      <span>
        <b>{node.id}</b> {node.metadataLeader && <span class="tag">leads the metadata</span>}
        {node.observer && <span class="tag">observes the metadata</span>}
      </span>
    ),
  },
  { head: 'State', cell: (node) => <NodeState node={node} /> },
  {
    head: 'Address',
    cell: (node) => (
      <>
        <code>{node.address}</code>
        {node.kafka.map(({ listener, address }) => (
          <div key={listener}>
            <code>{address}</code> <span class="tag">{listener === 'main' ? 'Kafka' : `Kafka, ${listener}`}</span>
          </div>
        ))}
      </>
    ),
  },
  { head: 'Rack', cell: (node) => node.rack || '-' },
  { head: 'Version', cell: (node) => node.version },
  { head: 'Disk', right: true, cell: (node) => <Disk node={node} /> },
  { head: 'Disk size', right: true, cell: (node) => (node.diskTotal ? bytes(node.diskTotal) : '-') },
];

const RAFT: Column<ReplicaSum>[] = [
  { head: 'Node', cell: ({ node }) => node },
  { head: 'Leads', right: true, cell: ({ leads }) => number(leads) },
  { head: 'Follows', right: true, cell: ({ follows }) => number(follows) },
  {
    head: 'Neither',
    right: true,
    cell: ({ other }) => (other ? <Status tone="warn">{number(other)}</Status> : '0'),
  },
  { head: 'Events behind leaders', right: true, cell: ({ lagEvents }) => short(lagEvents) },
  { head: 'Highest term', right: true, cell: ({ termMax }) => number(termMax) },
  { head: 'Elections', right: true, cell: ({ elections }) => (elections === null ? '-' : number(elections)) },
  { head: 'Became leader', right: true, cell: ({ leaderships }) => (leaderships === null ? '-' : number(leaderships)) },
];

function Whole({ page }: { page: NodesPage }) {
  const up = page.nodes.filter((node) => node.up).length;
  return (
    <>
      <div class="bar">
        <div class="title">
          <h1>Nodes</h1>
          <p>
            {number(up)} of {plural(page.nodes.length, 'node')} up ·{' '}
            {page.metadataLeader ? `node ${page.metadataLeader} leads the metadata` : 'nobody leads the metadata'}, term{' '}
            {number(page.metadataTerm)}, revision {number(page.revision)} · feature level {page.featureLevel}
          </p>
        </div>
      </div>
      <Table label="Nodes" columns={NODES} rows={page.nodes} rowKey={(node) => node.id} empty="None." />
      {page.nodes
        .filter((node) => node.degraded)
        .map((node) => (
          <p key={node.id}>
            <Status tone="warn">degraded</Status> Node {node.id}: {node.degraded}
          </p>
        ))}
      {page.supportedFeatureLevel > page.featureLevel && (
        <p>
          All nodes support feature level {page.supportedFeatureLevel}. To enable it, run <code>flotilla cluster upgrade</code>. After
          that, no node can be rolled back.
        </p>
      )}
      {page.runningMoves.length + page.stuckMoves.length > 0 && <h2>Replicas that move or catch up</h2>}
      {page.stuckMoves.map((move) => (
        <p key={move}>
          <Status tone="warn">stuck</Status> {move}
        </p>
      ))}
      {page.runningMoves.map((move) => (
        <p key={move}>{move}</p>
      ))}
      <h2>Raft: replicas of partitions</h2>
      <Table label="Raft replicas by node" columns={RAFT} rows={page.replicas} rowKey={({ node }) => node} empty="None." />
      <p class="muted">
        Elections that replicas started, and how often they became leader, since the node started. If these numbers keep growing while
        no node starts or stops, a node is too slow or the network loses packets. Leadership returns to the preferred node automatically,
        some seconds after that node is back (raft.balance-hold). Each partition’s term is on its topic’s page.
      </p>
      <h2>
        Elections and other changes <Zone />
      </h2>
      <ClusterChanges list={page.changes} />
    </>
  );
}
