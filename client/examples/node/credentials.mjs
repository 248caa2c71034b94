// Credentials for the consumer examples: uses FLOTILLA_TOKEN and the CA in GRPC_DEFAULT_SSL_ROOTS_FILE_PATH,
// or else the server's saved login, as publish.mjs does, or else no TLS and no token.
import fs from 'node:fs';
import grpc from '@grpc/grpc-js';

export function credentials(server) {
  if (process.env.FLOTILLA_TOKEN) return secured(null, () => process.env.FLOTILLA_TOKEN);
  const config = process.env.XDG_CONFIG_HOME || `${process.env.HOME}/.config`;
  const login = `${config}/flotilla/logins/${server.replace(/^localhost:/, '127.0.0.1:').replace(':', '_')}`;
  if (!fs.lstatSync(`${login}/ca.pem`, { throwIfNoEntry: false })) return grpc.credentials.createInsecure();
  const ca = fs.readFileSync(`${login}/ca.pem`);
  return secured(ca, () => {
    const token = fs.readFileSync(`${login}/token`, 'utf8').trim();
    if (!fs.readFileSync(`${login}/ca.pem`).includes(ca)) throw new Error(`${login} has another CA now`);
    return token;
  });
}

// Reads the token for each call, because a saved token may be renewed.
function secured(ca, token) {
  const headers = () => grpc.Metadata.fromHttp2Headers({ authorization: `Bearer ${token()}` });
  const user = grpc.credentials.createFromMetadataGenerator((call, done) => done(null, headers()));
  return grpc.credentials.combineChannelCredentials(grpc.credentials.createSsl(ca), user);
}
