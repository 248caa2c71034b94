// node publish.mjs SERVER TOPIC KEY VALUE...   publishes each value under the key, once.
import { OpenProducerRequest, ProducerServiceClient, PublishRequest } from 'flotilla-proto';
import { call, credentials, options } from './connection.mjs';
import { reason } from './reasons.mjs';

const [server, topic, key, ...values] = process.argv.slice(2);
const client = new ProducerServiceClient(server, credentials(server), options);
const events = values.map((value) => ({ key: Buffer.from(key), value: Buffer.from(value) }));
try {
  const { producer } = await call(client, 'openProducer', OpenProducerRequest.create());
  // With sequence numbers, a request can be retried: its events are stored once, and the response is the same.
  // The next request would begin at firstSequence: events.length.
  const response = await call(client, 'publish', PublishRequest.create({ topic, events, producer, firstSequence: 0 }));
  for (const { partition, offset } of response.positions) console.log(`${topic}-${partition}@${offset}`);
} catch (/** @type {any} */ error) {
  console.error(reason(error) ?? 'no response', error.message);
  process.exit(1);
}
client.close();
