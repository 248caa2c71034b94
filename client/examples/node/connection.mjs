// Connects with TLS if FLOTILLA_CA_FILE or FLOTILLA_TOKEN is set, or if the server has a saved login.
import fs from 'node:fs';
import os from 'node:os';
import { setTimeout } from 'node:timers/promises';
import { promisify } from 'node:util';
import grpc from '@grpc/grpc-js';

export const options = {
  'grpc.keepalive_time_ms': 10_000, // Pings detect a node that hangs.
  'grpc.keepalive_timeout_ms': 5_000,
  'grpc.max_reconnect_backoff_ms': 5_000,
  'grpc.max_receive_message_length': 20 << 20,
};

/** @param {string} server */
export function credentials(server) {
  const { FLOTILLA_CA_FILE: caFile, FLOTILLA_TOKEN: token } = process.env;
  if (caFile || token) {
    const ca = caFile ? fs.readFileSync(caFile) : null;
    return token ? withToken(ca, () => token) : grpc.credentials.createSsl(ca);
  }
  const config = process.env.XDG_CONFIG_HOME || `${process.env.HOME || os.userInfo().homedir}/.config`;
  const login = `${config}/flotilla/logins/${server.replace(/^localhost:/, '127.0.0.1:').replace(':', '_')}`;
  // With lstat, a broken link is an error, and not a reason to connect without TLS.
  if (!fs.lstatSync(`${login}/ca.pem`, { throwIfNoEntry: false })) return grpc.credentials.createInsecure();
  const ca = fs.readFileSync(`${login}/ca.pem`);
  return withToken(ca, () => {
    const saved = fs.readFileSync(`${login}/token`, 'utf8').trim();
    if (!fs.readFileSync(`${login}/ca.pem`).includes(ca)) throw new Error(`${login} has another CA now`);
    return saved;
  });
}

/**
 * @param {Buffer | null} ca
 * @param {() => string} token is read for each call, because a saved token may be renewed
 */
function withToken(ca, token) {
  const headers = () => grpc.Metadata.fromHttp2Headers({ authorization: `Bearer ${token()}` });
  const user = grpc.credentials.createFromMetadataGenerator((call, done) => done(null, headers()));
  return grpc.credentials.combineChannelCredentials(grpc.credentials.createSsl(ca), user);
}

/** Repeats a request that may or may not have arrived. */
export async function call(/** @type {any} */ client, /** @type {string} */ method, /** @type {object} */ request) {
  for (;; await setTimeout(1000)) {
    try {
      return await promisify(client[method]).call(client, request, { deadline: Date.now() + 10_000 });
    } catch (/** @type {any} */ error) {
      if (!['UNAVAILABLE', 'DEADLINE_EXCEEDED', 'CANCELLED'].includes(grpc.status[error.code])) throw error;
      console.error(`trying again in a second: ${error.details}`);
    }
  }
}
