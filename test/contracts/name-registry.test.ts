import { ServiceDiscoveryClient } from '@aws-sdk/client-servicediscovery';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { ControlPlaneError, TransientError } from '../../contracts/lib/errors.ts';
import { CloudMapNameRegistry } from '../../lambdas/adapters/cloud-map-name-registry.ts';
import type { NameRegistry } from '../../lambdas/engine/ports/dns.ts';
import type { Cell } from '../../lambdas/model/cell.ts';
import { Faults } from '../../local/chaos/faults.ts';
import { createModule } from '../../local/services/servicediscovery/index.ts';
import { InMemoryNameRegistry } from '../fakes/in-memory-name-registry.ts';
import { startCloud, type TestCloud } from '../local/services/cloud.ts';
import { testCell } from './cell.ts';

/** Waits for the end of the operation that a call has started. */
async function ended(names: NameRegistry, call: Promise<string | undefined>) {
  const id = (await call)!;
  return vi.waitUntil(() => names.result(id), { timeout: 10_000, interval: 10 });
}

interface Setup {
  readonly names: NameRegistry;
  readonly cell: Cell;
  failNext(): void;
}

/** Long enough for a second call to arrive before the operation ends. */
const operationMs = () => 300;

function nameRegistryContract(world: () => Setup): void {
  it('creates the DNS service once, however often it is requested', async () => {
    const { names, cell } = world();
    const first = await names.ensureService(cell, 'twice');
    expect(await names.ensureService(cell, 'twice')).toEqual(first);
    expect(await names.ensureService(cell, 'other')).not.toEqual(first);
  });

  it('lists the members that are registered, the newest address of each', async () => {
    const { names, cell } = world();
    const { serviceId } = await names.ensureService(cell, 'acme');
    await ended(names, names.register(serviceId, 'maaaaaaaa', '10.0.0.1'));
    await ended(names, names.register(serviceId, 'mbbbbbbbb', '10.0.1.1'));
    await ended(names, names.register(serviceId, 'maaaaaaaa', '10.0.0.2'));
    expect(await names.listInstances(serviceId)).toEqual({ maaaaaaaa: '10.0.0.2', mbbbbbbbb: '10.0.1.1' });
    await ended(names, names.deregister(serviceId, 'maaaaaaaa'));
    await ended(names, names.deregister(serviceId, 'maaaaaaaa'));
    expect(await names.listInstances(serviceId)).toEqual({ mbbbbbbbb: '10.0.1.1' });
  });

  it('names the operation in progress instead of starting a second one, of either kind', async () => {
    const { names, cell } = world();
    const { serviceId } = await names.ensureService(cell, 'racing');
    const first = await names.register(serviceId, 'maaaaaaaa', '10.0.0.1');
    const meanwhile = await Promise.all([
      names.register(serviceId, 'maaaaaaaa', '10.0.0.1'),
      names.deregister(serviceId, 'maaaaaaaa'),
      names.result(first),
      names.listInstances(serviceId),
    ]);
    expect(meanwhile).toEqual([first, first, undefined, {}]);
    expect(await ended(names, Promise.resolve(first))).toEqual({ state: 'registered' });
    expect(await ended(names, names.deregister(serviceId, 'maaaaaaaa'))).toEqual({ state: 'deregistered' });
  });

  it('reports why an accepted operation has failed', async () => {
    const { names, cell, failNext } = world();
    const { serviceId } = await names.ensureService(cell, 'failing');
    failNext();
    expect(await ended(names, names.register(serviceId, 'maaaaaaaa', '10.0.0.1'))).toEqual({
      state: 'failed',
      problem: expect.stringContaining('INTERNAL_FAILURE'),
    });
    expect(await names.listInstances(serviceId)).toEqual({});
  });

  it('has no operation for a member that was never registered, and no result for an unknown operation', async () => {
    const { names, cell } = world();
    const { serviceId } = await names.ensureService(cell, 'empty');
    expect(await names.deregister(serviceId, 'maaaaaaaa')).toBeUndefined();
    expect(await names.result('unknown')).toBeUndefined();
  });

  it('keeps a DNS service that still has members', async () => {
    const { names, cell } = world();
    const { serviceId } = await names.ensureService(cell, 'busy');
    await ended(names, names.register(serviceId, 'maaaaaaaa', '10.0.0.1'));
    await expect(names.deleteService(serviceId)).rejects.toThrow(TransientError);
    await ended(names, names.deregister(serviceId, 'maaaaaaaa'));
    await names.deleteService(serviceId);
    await names.deleteService(serviceId);
    expect(await names.listInstances(serviceId)).toEqual({});
    expect(await names.deregister(serviceId, 'maaaaaaaa')).toBeUndefined();
  });

  it('registers nothing under a deleted DNS service', async () => {
    const { names } = world();
    await expect(names.register('srv-gone', 'maaaaaaaa', '10.0.0.1')).rejects.toThrow(ControlPlaneError);
  });
}

describe('NameRegistry in memory', () => {
  const failures: string[] = [];
  const clock = { at: (ms: number, run: () => void) => setTimeout(run, ms) };
  const names = new InMemoryNameRegistry({ clock, operationMs: () => 20, failure: () => failures.pop() });
  nameRegistryContract(() => ({
    names,
    cell: testCell(),
    failNext: () => failures.push('INTERNAL_FAILURE'),
  }));
});

describe('NameRegistry in Cloud Map', () => {
  const namespace = [
    'AWS::ServiceDiscovery::PrivateDnsNamespace',
    'Names',
    { Name: 'etcd.internal' },
  ] as const;
  const faults = new Faults();
  const failNext = () => faults.add({ match: {}, action: { type: 'fail-late' }, times: 1 });
  let cloud: TestCloud;
  let cell: Cell;
  let names: NameRegistry;
  beforeAll(async () => {
    cloud = await startCloud((context) => createModule(context, { faults, operationMs }));
    cell = testCell({ namespaceId: (await cloud.provision(...namespace)).ref });
    names = new CloudMapNameRegistry({ client: new ServiceDiscoveryClient(cloud.client) });
  });
  afterAll(() => cloud.stop());
  nameRegistryContract(() => ({ names, cell, failNext }));

  it('gives a recreated DNS service its old id', async () => {
    const first = await names.ensureService(cell, 'again');
    await names.deleteService(first.serviceId);
    expect(await names.ensureService(cell, 'again')).toEqual(first);
  });

  it('lists more members than fit on a page', async () => {
    const { serviceId } = await names.ensureService(cell, 'many');
    for (let n = 100; n < 205; n++) await names.register(serviceId, `m00000${n}`, `10.0.0.${n}`);
    await expect
      .poll(async () => Object.keys(await names.listInstances(serviceId)), { timeout: 10_000 })
      .toHaveLength(105);
  });

  it('asks IAM for the DNS records too, because Cloud Map writes them as its caller', async () => {
    const { serviceId } = await names.ensureService(cell, 'acme');
    cloud.asked.length = 0;
    await names.register(serviceId, 'mcccccccc', '10.0.2.1');
    expect(cloud.asked.map(({ action }) => action)).toEqual([
      'servicediscovery:RegisterInstance',
      'route53:ChangeResourceRecordSets',
    ]);
  });

  it('keeps DNS records and finishes operations across a restart', async () => {
    const { serviceId } = await names.ensureService(cell, 'lasting');
    await ended(names, names.register(serviceId, 'maaaaaaaa', '10.0.0.9'));
    const unfinished = names.register(serviceId, 'mbbbbbbbb', '10.0.1.9');
    await unfinished;
    await cloud.stop({ keepState: true });
    cloud = await startCloud(createModule, { stateDir: cloud.stateDir });
    const { ref } = await cloud.provision(...namespace);
    expect(ref).toBe(cell.namespaceId);
    names = new CloudMapNameRegistry({ client: new ServiceDiscoveryClient(cloud.client) });
    expect(await names.ensureService(cell, 'lasting')).toEqual({ serviceId });
    expect(await ended(names, unfinished)).toEqual({ state: 'registered' });
    expect(await names.listInstances(serviceId)).toEqual({ maaaaaaaa: '10.0.0.9', mbbbbbbbb: '10.0.1.9' });
  });
});
