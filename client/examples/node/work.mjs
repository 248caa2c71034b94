// node work.mjs SERVER TOPIC GROUP   processes events one at a time, as a worker of a work group.
import { setTimeout } from 'node:timers/promises';
import { status } from '@grpc/grpc-js';
import { WorkRequest, WorkServiceClient } from 'flotilla-proto';
import { credentials, options } from './connection.mjs';

/** Your work goes here. If it throws, the event is retried. @param {import('flotilla-proto').LeasedEvent} leased */
async function handle({ received, deliveryAttempt }) {
  const value = new TextDecoder('utf-8', { fatal: true }).decode(received?.event?.value);
  console.log(`${received?.event?.key} ${value} (attempt ${deliveryAttempt})`);
}

const [server, topic, group] = process.argv.slice(2);
const client = new WorkServiceClient(server, credentials(server), options);
for (;; await setTimeout(1000)) {
  const stream = client.work();
  stream.write(WorkRequest.create({ join: { group, topics: [topic] } }));
  try {
    for await (const response of stream) {
      for (const leased of response.delivery?.events ?? []) {
        const ackIds = [leased.ackId];
        const failed = (/** @type {unknown} */ error) => ({ nack: { ackIds, reason: String(error) } });
        stream.write(WorkRequest.create(await handle(leased).then(() => ({ ack: { ackIds } }), failed)));
      }
    }
  } catch (/** @type {any} */ end) {
    if (end.code !== status.UNAVAILABLE && end.code !== status.ABORTED) throw end;
    console.error(`joining again in a second: ${end.details}`);
  }
}
