import { get } from 'node:https';
import { ports, withPort } from '../../../../contracts/etcd/addresses.ts';
import { EtcdClient } from '../../../../node-image/src/etcd/client.ts';
import type { KeyPair } from '../cloud/clients.ts';

/** Whether each member of a tenant with native gRPC serves this certificate: first over gRPC, then over HTTP. */
export function servedOnBothPorts(endpoints: readonly string[], credentials: KeyPair): Promise<boolean[]> {
  const tls = { ca: credentials.caBundle, cert: credentials.certificate, key: credentials.privateKey };
  const overGrpc = (url: string) => {
    const client = new EtcdClient(url, tls);
    return client
      .status(5_000)
      .then(
        () => true,
        () => false,
      )
      .finally(() => client.close());
  };
  const overHttp = (url: string) =>
    new Promise<boolean>((resolve) => {
      get(`${withPort(url, ports.http)}/version`, { ...tls, agent: false }, (answer) =>
        resolve(answer.resume().statusCode === 200),
      ).on('error', () => resolve(false));
    });
  return Promise.all([...endpoints.map(overGrpc), ...endpoints.map(overHttp)]);
}
