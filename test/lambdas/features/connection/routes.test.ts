import { beforeEach, describe, expect, test } from 'vitest';
import { createWorld, type World } from '../../api/world.ts';

let world: World;
beforeEach(async () => {
  world = createWorld();
  await world.send('PUT', '/v1/tenants/acme', {});
  await world.finishCreation('acme');
});

describe('connection', () => {
  test('is a document, or a client configuration as text', async () => {
    const json = await world.send('GET', '/v1/tenants/acme/connection');
    // Exactly these fields: functions of stacks with an EtcdTenant of 0.1.0 refuse any other.
    expect(json.body).toEqual({
      tenantId: 'acme',
      endpoints: ['https://acme.etcd-nanny.internal:2379'],
      dnsName: 'acme.etcd-nanny.internal',
      caBundle: expect.stringContaining('BEGIN CERTIFICATE'),
      clusterId: 'c1c1',
    });
    const flags = await world.send('GET', '/v1/tenants/acme/connection?format=kube-apiserver&dir=/etc/etcd/');
    expect(flags.headers.get('content-type')).toMatch(/^text\/plain/);
    expect(flags.text).toBe(
      '--etcd-servers=https://acme.etcd-nanny.internal:2379\n--etcd-cafile=/etc/etcd/ca.pem\n' +
        '--etcd-certfile=/etc/etcd/client.pem\n--etcd-keyfile=/etc/etcd/client-key.pem\n' +
        '--etcd-readycheck-timeout=5s\n--lease-reuse-duration-seconds=10\n',
    );
  });

  test("lists the members' present addresses only when asked to", async () => {
    const addresses = ['https://10.0.0.7:2379', 'https://10.0.1.7:2379', 'https://10.0.2.7:2379'];
    const json = await world.send('GET', '/v1/tenants/acme/connection?endpoints=members');
    expect(json.body.endpoints).toEqual(addresses);
    const text = await world.send('GET', '/v1/tenants/acme/connection?endpoints=members&format=env');
    expect(text.text).toContain(`ETCDCTL_ENDPOINTS=${addresses.join(',')}\n`);
  });
});
