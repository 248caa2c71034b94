// node publish.mjs SERVER TOPIC KEY VALUE...   publishes each value under the key, once.
import { setTimeout } from 'node:timers/promises';
import { promisify } from 'node:util';
import { status } from '@grpc/grpc-js';
import { OpenProducerRequest, ProducerServiceClient, PublishRequest } from 'flotilla-proto';
import { credentials, options } from './connection.mjs';
import { reason } from './reasons.mjs';

/** Repeats a request that may or may not have arrived. */
async function withRetries(/** @type {Function} */ method, /** @type {object} */ request) {
  for (let attempt = 1; ; attempt++, await setTimeout(1000)) {
    try {
      return await promisify(method).call(client, request, { deadline: Date.now() + 10_000 });
    } catch (/** @type {any} */ error) {
      if (attempt === 60 || ![status.UNAVAILABLE, status.DEADLINE_EXCEEDED, status.CANCELLED].includes(error.code)) {
        console.error(reason(error) ?? 'no response', error.message);
        process.exit(1);
      }
      console.error(`trying again in a second: ${error.details}`);
    }
  }
}

const [server, topic, key, ...values] = process.argv.slice(2);
const client = new ProducerServiceClient(server, credentials(server), options);
const events = values.map((value) => ({ key: Buffer.from(key), value: Buffer.from(value) }));
const { producer } = await withRetries(client.openProducer, OpenProducerRequest.create());
// With sequence numbers, a request can be retried: its events are stored once, and the response is the same.
// The next request would begin at firstSequence: events.length.
const response = await withRetries(client.publish, PublishRequest.create({ topic, events, producer, firstSequence: 0 }));
for (const { partition, offset } of response.positions) console.log(`${topic}-${partition}@${offset}`);
client.close();
