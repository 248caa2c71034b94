// node consumer.mjs SERVER TOPIC GROUP   processes events one at a time, as a member of a group.
import { setTimeout } from 'node:timers/promises';
import { status } from '@grpc/grpc-js';
import { ConsumeRequest, GroupConsumerServiceClient, StartFrom } from 'flotilla-proto';
import { credentials, options } from './connection.mjs';
/** @import { ConsumeResponse, ReceivedEvent } from 'flotilla-proto' */

const PERMANENT = [status.INVALID_ARGUMENT, status.FAILED_PRECONDITION];
const [FIRST_DELAY_MS, LAST_DELAY_MS] = [200, 10_000];

/**
 * Your work goes here. It may get an event again after a crash or a lost connection.
 * @param {string} topic
 * @param {ReceivedEvent} received
 */
async function handle(topic, { partition, offset, event }) {
  const [key, value] = [event?.key, event?.value].map((bytes) => new TextDecoder('utf-8', { fatal: true }).decode(bytes));
  console.log(`${topic}-${partition}@${offset}: ${key} ${value}`);
}

/** One stream. An event is acknowledged only on the stream that delivered it. */
async function consume() {
  const stream = client.consume();
  stream.write(ConsumeRequest.create({ join }));
  let current = Promise.resolve();
  const leave = () => current.then(() => stream.end()); // The node commits, removes the member, and ends the stream.
  stopping.signal.addEventListener('abort', leave);
  try {
    for await (const response of /** @type {AsyncIterable<ConsumeResponse>} */ (stream)) {
      logResponse(response);
      const { topic = '', events = [] } = response.delivery ?? {};
      for (const received of events) {
        if (stopping.signal.aborted) break;
        const { partition, offset } = received;
        current = handle(topic, received).then(
          () => void stream.write(ConsumeRequest.create({ ack: { processed: [{ topic, partition, offset }] } })),
          (error) => {
            log('ERROR', `cannot handle ${topic}-${partition}@${offset}:`, error);
            process.exitCode = 1;
            stop(); // A later acknowledgement would cover this event.
          },
        );
        await current;
      }
    }
  } finally {
    stopping.signal.removeEventListener('abort', leave);
  }
}

/** @param {ConsumeResponse} response */
function logResponse({ joined, missing, lost, acked, delivery }) {
  if (joined) {
    log('INFO', `joined group ${group} on ${server}`);
    delayMs = FIRST_DELAY_MS;
  }
  for (const { topic } of missing?.topics ?? []) log('WARNING', `waiting for topic ${topic}`);
  for (const outcome of [lost, ...(acked?.results ?? []), ...(delivery?.skipped ?? [])]) {
    if (outcome?.failure) log('WARNING', outcome.failure.message);
  }
}

/** @param {unknown[]} parts */
function log(...parts) {
  console.error(new Date().toISOString(), ...parts);
}

function stop() {
  log('INFO', 'stopping');
  stopping.abort();
}

const [server, topic, group] = process.argv.slice(2);
if (!group) throw new Error('usage: node consumer.mjs SERVER TOPIC GROUP');
const client = new GroupConsumerServiceClient(server, credentials(server), options);
const join = { group, topics: [topic], start: { kind: StartFrom.START_FROM_EARLIEST }, maxUnackedEvents: 50 };
const stopping = new AbortController();
let delayMs = FIRST_DELAY_MS;
process.on('SIGTERM', stop).on('SIGINT', stop);

while (!stopping.signal.aborted) {
  try {
    await consume();
  } catch (/** @type {any} */ end) {
    if (typeof end.code !== 'number') throw end;
    log('WARNING', `cannot consume from ${server}: ${end.details}`);
    if (PERMANENT.includes(end.code)) process.exit(1);
    const waiting = setTimeout(delayMs * (0.5 + Math.random() / 2), null, { signal: stopping.signal });
    await waiting.catch(() => {}); // It fails only when the consumer stops.
    delayMs = Math.min(delayMs * 2, LAST_DELAY_MS);
  }
}
client.close();
log('INFO', 'stopped');
