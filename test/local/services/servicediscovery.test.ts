import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  CreateServiceCommand,
  DeleteServiceCommand,
  DeregisterInstanceCommand,
  DiscoverInstancesCommand,
  GetOperationCommand,
  GetServiceCommand,
  ListServicesCommand,
  RegisterInstanceCommand,
  ServiceDiscoveryClient,
} from '@aws-sdk/client-servicediscovery';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import type { CloudContext } from '../../../local/aws/service.ts';
import { createModule } from '../../../local/services/servicediscovery/index.ts';
import { startCloud, type TestCloud } from './cloud.ts';

async function succeeded(
  client: ServiceDiscoveryClient,
  { OperationId }: { OperationId?: string | undefined },
) {
  const status = async () => (await client.send(new GetOperationCommand({ OperationId }))).Operation?.Status;
  await expect.poll(status, { timeout: 10_000 }).toBe('SUCCESS');
}

/** Calls that the name registry does not need but clients and people use. The others are tested in test/contracts. */
describe('Cloud Map', () => {
  let cloud: TestCloud;
  let client: ServiceDiscoveryClient;
  let NamespaceId: string;
  beforeAll(async () => {
    cloud = await startCloud((context) => createModule(context, { operationMs: () => 500 }));
    client = new ServiceDiscoveryClient({ ...cloud.client, disableHostPrefix: true });
    const type = 'AWS::ServiceDiscovery::PrivateDnsNamespace';
    const namespace = await cloud.provision(type, 'Names', { Name: 'etcd.internal' });
    expect(namespace.attributes).toMatchObject({
      Id: namespace.ref,
      HostedZoneId: expect.stringMatching(/^Z/),
    });
    NamespaceId = namespace.ref;
  });
  afterAll(() => cloud.stop());

  const DnsConfig = { DnsRecords: [{ Type: 'A' as const, TTL: 10 }] };
  const create = (Name: string, over = {}) =>
    client.send(new CreateServiceCommand({ Name, NamespaceId, DnsConfig, ...over }));
  const register = (ServiceId: string, ip: string) =>
    client.send(
      new RegisterInstanceCommand({
        ServiceId,
        InstanceId: 'mabcdefgh',
        Attributes: { AWS_INSTANCE_IPV4: ip },
      }),
    );

  it('lets clients discover the instances of a name', async () => {
    const { Service } = await create('acme');
    const { OperationId } = await register(Service!.Id!, '10.0.0.1');
    await succeeded(client, { OperationId });
    const { Operation } = await client.send(new GetOperationCommand({ OperationId }));
    expect(Operation).toMatchObject({ Status: 'SUCCESS', Type: 'REGISTER_INSTANCE' });
    const found = await client.send(
      new DiscoverInstancesCommand({ NamespaceName: 'etcd.internal', ServiceName: 'acme' }),
    );
    expect(found.Instances).toMatchObject([
      { InstanceId: 'mabcdefgh', Attributes: { AWS_INSTANCE_IPV4: '10.0.0.1' } },
    ]);
    const described = await client.send(new GetServiceCommand({ Id: Service!.Id! }));
    expect(described.Service).toMatchObject({ Name: 'acme', InstanceCount: 1 });
    expect(described.Service?.CreateDate).toBeInstanceOf(Date);
  });

  it('lists the DNS records of one namespace', async () => {
    await create('bravo');
    const listed = await client.send(
      new ListServicesCommand({ Filters: [{ Name: 'NAMESPACE_ID', Values: [NamespaceId] }] }),
    );
    expect(listed.Services?.map(({ Name }) => Name).sort()).toEqual(['acme', 'bravo']);
    const elsewhere = new ListServicesCommand({ Filters: [{ Name: 'NAMESPACE_ID', Values: ['ns-other'] }] });
    expect((await client.send(elsewhere)).Services).toEqual([]);
  });

  it.each([
    ['NamespaceNotFound', () => create('acme', { NamespaceId: 'ns-none' })],
    ['InvalidInput', () => create('not a label')],
    ['InvalidInput', () => create('acme-')],
    ['OperationNotFound', () => client.send(new GetOperationCommand({ OperationId: 'none' }))],
    ['InvalidInput', () => create('wrong', { DnsConfig: { DnsRecords: [{ Type: 'SRV', TTL: 10 }] } })],
    ['ServiceAlreadyExists', () => create('ACME')],
    ['ServiceNotFound', () => register('srv-none', '10.0.0.1')],
  ])('answers %s as AWS does', async (name, call) => {
    await expect(call()).rejects.toMatchObject({ name });
  });

  it('refuses a second operation on an instance, and the deletion of its service', async () => {
    const Id = (await create('delta')).Service!.Id!;
    const { OperationId } = await register(Id, '10.0.0.1');
    await expect(register(Id, '10.0.0.2')).rejects.toMatchObject({
      name: 'DuplicateRequest',
      DuplicateOperationId: OperationId,
      message: `Another operation of type RegisterInstance and id ${OperationId} is in progress`,
    });
    await expect(client.send(new DeleteServiceCommand({ Id }))).rejects.toMatchObject({
      name: 'ResourceInUse',
    });
  });

  it('deregisters an instance again, but not one that was never registered', async () => {
    const ServiceId = (await create('echo')).Service!.Id!;
    const deregister = () =>
      client.send(new DeregisterInstanceCommand({ ServiceId, InstanceId: 'mabcdefgh' }));
    await expect(deregister()).rejects.toMatchObject({ name: 'InstanceNotFound' });
    await succeeded(client, await register(ServiceId, '10.0.0.1'));
    await succeeded(client, await deregister());
    await succeeded(client, await deregister());
  });

  it('refuses an instance without an address', async () => {
    const ServiceId = (await create('foxtrot')).Service!.Id!;
    const command = new RegisterInstanceCommand({
      ServiceId,
      InstanceId: 'mabcdefgh',
      Attributes: { a: 'b' },
    });
    await expect(client.send(command)).rejects.toMatchObject({
      name: 'InvalidInput',
      message: 'Required attribute(s) AWS_INSTANCE_IPV4 are missing.',
    });
  });

  it('refuses an instance whose address is not an IPv4 address', async () => {
    const { Service } = await create('charlie');
    await expect(register(Service!.Id!, 'not-an-ip')).rejects.toMatchObject({ name: 'InvalidInput' });
  });
});

describe('DNS resolution on this machine', () => {
  const name = 'acme.etcd.internal';

  it('that cannot be written are reported once, and the cloud keeps running', async () => {
    const stateDir = mkdtempSync(join(tmpdir(), 'nanny-hosts-'));
    onTestFinished(() => rmSync(stateDir, { recursive: true, force: true }));
    mkdirSync(join(stateDir, 'hosts'));
    const said: string[] = [];
    const cloud = await startCloud(
      (context) => createModule(context, { hostsFile: stateDir, say: (line) => said.push(line) }),
      { stateDir },
    );
    const client = new ServiceDiscoveryClient({ ...cloud.client, disableHostPrefix: true });
    const type = 'AWS::ServiceDiscovery::PrivateDnsNamespace';
    const { ref } = await cloud.provision(type, 'Names', { Name: 'etcd.internal' });
    const DnsConfig = { DnsRecords: [{ Type: 'A' as const, TTL: 10 }] };
    const create = new CreateServiceCommand({ Name: 'acme', NamespaceId: ref, DnsConfig });
    expect((await client.send(create)).Service?.Name).toBe('acme');
    expect(said).toEqual([
      expect.stringMatching(/"nanny local run" miss changes of addresses: EISDIR/),
      expect.stringMatching(/cannot be changed \(EISDIR.*nanny local run/),
    ]);
    await cloud.stop();
  });

  it('are in the hosts files as soon as an instance is registered, and out of them as soon as it is not', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'nanny-hosts-'));
    const hostsFile = join(folder, 'hosts');
    writeFileSync(hostsFile, '127.0.0.1 localhost\n');
    const said: string[] = [];
    const make = (context: CloudContext) =>
      createModule(context, { hostsFile, say: (line) => said.push(line) });
    const cloud = await startCloud(make);
    onTestFinished(() => {
      for (const made of [folder, cloud.stateDir]) rmSync(made, { recursive: true, force: true });
    });
    const client = new ServiceDiscoveryClient({ ...cloud.client, disableHostPrefix: true });
    const addresses = () =>
      [hostsFile, join(cloud.stateDir, 'hosts')].map((file) =>
        readFileSync(file, 'utf8')
          .split('\n')
          .filter((line) => line.includes(name))
          .map((line) => line.split(' ')[0]),
      );
    const type = 'AWS::ServiceDiscovery::PrivateDnsNamespace';
    const { ref } = await cloud.provision(type, 'Names', { Name: 'etcd.internal' });
    const DnsConfig = { DnsRecords: [{ Type: 'A' as const, TTL: 10 }] };
    const create = new CreateServiceCommand({ Name: 'acme', NamespaceId: ref, DnsConfig });
    const ServiceId = (await client.send(create)).Service?.Id;
    const members = { mone: '127.43.0.4', mtwo: '127.43.1.4' };
    for (const [InstanceId, ip] of Object.entries(members)) {
      const Attributes = { AWS_INSTANCE_IPV4: ip };
      await succeeded(
        client,
        await client.send(new RegisterInstanceCommand({ ServiceId, InstanceId, Attributes })),
      );
    }
    expect(addresses()).toEqual([Object.values(members), Object.values(members)]);
    await succeeded(
      client,
      await client.send(new DeregisterInstanceCommand({ ServiceId, InstanceId: 'mone' })),
    );
    expect(addresses()).toEqual([[members.mtwo], [members.mtwo]]);
    expect(said).toEqual([expect.stringContaining(`${hostsFile} has them until the cloud stops`)]);

    await cloud.stop({ keepState: true });
    expect(readFileSync(hostsFile, 'utf8')).toBe('127.0.0.1 localhost\n');
    // The other file keeps its addresses, so a program that still runs can continue when the cloud comes back.
    expect(addresses()).toEqual([[], [members.mtwo]]);
  });
});
