// node publish.mjs SERVER TOPIC KEY VALUE...   publishes each value under the key.
import fs from 'node:fs';
import grpc from '@grpc/grpc-js';
import loader from '@grpc/proto-loader';

const [server, topic, key, ...values] = process.argv.slice(2);
const protos = new URL('../../../proto/src/main/proto', import.meta.url).pathname;
const definition = loader.loadSync('flotilla/v1/producer_service.proto', {includeDirs: [protos], defaults: true});
const { ProducerService } = grpc.loadPackageDefinition(definition).flotilla.v1;

// The saved login, if `flotilla up --secure` or `flotilla login` has made one: a CA and a token.
const config = process.env.XDG_CONFIG_HOME || `${process.env.HOME}/.config`;
const login = `${config}/flotilla/logins/${server.replace(/^localhost:/, '127.0.0.1:').replace(':', '_')}`;
const saved = fs.lstatSync(`${login}/ca.pem`, { throwIfNoEntry: false }); // A broken link must fail.
const tls = saved && grpc.credentials.createSsl(fs.readFileSync(`${login}/ca.pem`));
const headers = new grpc.Metadata();
if (tls) headers.set('authorization', `Bearer ${fs.readFileSync(`${login}/token`, 'utf8').trim()}`);

const client = new ProducerService(server, tls || grpc.credentials.createInsecure());
const events = values.map((value) => ({ key: Buffer.from(key), value: Buffer.from(value) }));
client.Publish({ topic, events }, headers, { deadline: Date.now() + 10_000 }, (error, answer) => {
  if (error) return console.error(error.message), process.exit(1);
  for (const { partition, offset } of answer.positions) console.log(`${topic}-${partition}@${offset}`);
  client.close();
});
