// node work.mjs SERVER TOPIC GROUP   runs jobs one at a time, as a worker of a work group.
import { ReceiveRequest, SettleRequest, WorkServiceClient } from 'flotilla-proto';
import { call, credentials, options } from './connection.mjs';

/** Your work goes here. If it throws, the job is retried. @param {import('flotilla-proto').Job} job */
async function handle({ received, deliveryAttempt }) {
  const value = new TextDecoder('utf-8', { fatal: true }).decode(received?.event?.value);
  console.log(`${received?.event?.key} ${value} (attempt ${deliveryAttempt})`);
}

const [server, topic, group] = process.argv.slice(2);
const client = new WorkServiceClient(server, credentials(server), options);
for (;;) { // The lease must cover the call's timeout plus the job.
  const { jobs } = await call(client, 'receive', ReceiveRequest.create({ group, topics: [topic], leaseMs: 60_000 }));
  for (const job of jobs) {
    const answer = await handle(job).then(
      () => ({ ack: [job.receipt] }),
      (error) => ({ nack: [{ receipt: job.receipt, reason: String(error).slice(0, 4000) }] }));
    await call(client, 'settle', SettleRequest.create({ group, ...answer }));
  }
}
