import type { NodeRow } from '../types';
import { Status } from './Status';

/** Whether a node answers, and whether it is degraded or being drained. */
export function NodeState({ node }: { node: NodeRow }) {
  if (!node.up) {
    return <Status tone="bad">no answer</Status>;
  }
  if (node.degraded && !node.draining) {
    return <Status tone="warn">degraded</Status>;
  }
  return node.draining ? <Status tone="warn">{node.replicas ? 'draining' : 'drained'}</Status> : <Status tone="ok">up</Status>;
}
