// How the readers here connect: with FLOTILLA_TOKEN to a secured cluster, without it to an open one.
// They trust the CA in GRPC_DEFAULT_SSL_ROOTS_FILE_PATH.
import grpc from '@grpc/grpc-js';

const token = process.env.FLOTILLA_TOKEN;
const headers = grpc.Metadata.fromHttp2Headers({ authorization: `Bearer ${token}` });
const user = grpc.credentials.createFromMetadataGenerator((call, done) => done(null, headers));

export const credentials = token
  ? grpc.credentials.combineChannelCredentials(grpc.credentials.createSsl(), user)
  : grpc.credentials.createInsecure();
