import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { GetObjectCommand, PutObjectCommand, S3Client } from '@aws-sdk/client-s3';
import { GetCallerIdentityCommand, STSClient } from '@aws-sdk/client-sts';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import type { CloudContext } from '../../local/aws/service.ts';
import { CredentialStore } from '../../local/iam/credentials.ts';
import { Iam } from '../../local/iam/iam.ts';
import { writeCloudFile } from '../../local/runtime/state.ts';
import { createModule as createS3 } from '../../local/services/s3/index.ts';
import { openCnames, withCnames } from '../../local/services/servicediscovery/cnames.ts';
import { createSts } from '../../local/services/sts/index.ts';
import { forwardToPeer } from '../../local/sites/forward.ts';
import { linkPeers, peerAssembly, peerOf } from '../../local/sites/peer.ts';
import { openSite } from '../../local/sites/settings.ts';
import { startCloud } from './services/cloud.ts';
import { accountId, startEndpoint, user } from './support/endpoint.ts';
import { writeAssembly } from './support/small-cloud.ts';

let folder: string;
let first: string;
let second: string;
const cleanUps: (() => Promise<unknown>)[] = [];

/** Leaves the file that a start of a local cloud writes. */
function started(stateDir: string, region: string, running?: { port: number }): void {
  mkdirSync(stateDir, { recursive: true });
  const file = { url: 'http://127.0.0.1', apiUrl: 'http://127.0.0.1', port: 0, region, accountId, ...user };
  writeCloudFile(stateDir, { ...file, ...(running && { ...running, pid: process.pid }) });
}

beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'nanny-sites-'));
  [first, second] = [join(folder, 'first'), join(folder, 'second')];
  started(first, 'us-east-1');
  started(second, 'us-west-2');
  linkPeers(second, 'us-west-2', first);
});
afterEach(async () => {
  for (const cleanUp of cleanUps.splice(0)) await cleanUp();
  rmSync(folder, { recursive: true, force: true });
});

describe('settings', () => {
  function stateWith(settings: Record<string, string>): string {
    const stateDir = join(folder, 'third');
    openSite(stateDir, { settings }).save();
    started(stateDir, 'eu-west-1');
    return stateDir;
  }

  test('later starts keep the settings and the Region, and an empty value removes a setting', () => {
    const stateDir = stateWith({ cells: '2', maxTenants: '5' });
    expect(openSite(stateDir, {})).toMatchObject({
      region: 'eu-west-1',
      settings: { cells: '2', maxTenants: '5' },
    });
    expect(openSite(stateDir, { settings: { cells: '3', maxTenants: '' } }).settings).toEqual({ cells: '3' });
  });

  test('the settings of a failed start are forgotten', () => {
    const stateDir = stateWith({});
    openSite(stateDir, { settings: { typo: '1' } });
    expect(openSite(stateDir, {}).settings).toEqual({});
  });

  test.each([
    [{ region: 'us-east-1' }, /is in eu-west-1, not in us-east-1/],
    [{ region: 'Oregon' }, /"Oregon" is not a Region/],
    [{ settings: { deploymentName: 'other' } }, /created with deploymentName=standby/],
    [{ settings: { zones: 'a,b,c' } }, /created without zones/],
    [{ settings: { cells: '2' } }, /has addresses for one cell, not for 2/],
    [{ settings: { vpcCidr: '10.0.0.0/16' } }, /does not take the setting vpcCidr/],
  ])('%j is refused for an existing state', (given, message) => {
    const stateDir = stateWith({ deploymentName: 'standby' });
    expect(() => openSite(stateDir, given)).toThrow(message);
  });
});

describe('peers', () => {
  test('know each other, until the state of one is created again', () => {
    expect([peerOf(first), peerOf(second)]).toEqual([second, first]);
    rmSync(first, { recursive: true });
    started(first, 'us-east-1');
    expect([peerOf(first), peerOf(second)]).toEqual([undefined, undefined]);
  });

  test('must be local clouds in different Regions', () => {
    expect(() => linkPeers(second, 'us-west-2', folder)).toThrow(/is not the state directory/);
    expect(() => linkPeers(second, 'us-west-2', second)).toThrow(/is in us-west-2 too/);
  });

  test("a stack in the peer's Region outlives its setting and the state of its deployment", () => {
    const app = join(first, 'cdk.out');
    const stacks = () => peerAssembly(second, 'us-west-2')?.stacks.map(({ name }) => name);
    writeAssembly(app, {}, {}, { stackName: 'copy' });
    expect(stacks()).toBeUndefined();
    const manifest = JSON.parse(readFileSync(join(app, 'manifest.json'), 'utf8'));
    manifest.artifacts.app.environment = 'aws://unknown-account/us-west-2';
    writeFileSync(join(app, 'manifest.json'), JSON.stringify(manifest));
    expect(stacks()).toEqual(['copy']);
    writeAssembly(app, {}, {}, { stackName: 'other' });
    expect(stacks()).toEqual(['copy']);
    rmSync(first, { recursive: true });
    expect(stacks()).toEqual(['copy']);
  });

  test("a call that is signed for the peer's Region is answered by the peer, while it runs", async () => {
    const credentials = new CredentialStore({ accountId });
    const iam = new Iam({ accountId, region: 'us-west-2' });
    const { services } = createSts({ accountId: 'of-the-peer' }, { iam, credentials });
    const far = await startEndpoint(services, { credentials, iam, region: 'us-west-2' });
    const near = await startEndpoint(services, {
      forward: (region, call) => forwardToPeer(first, region, call),
    });
    cleanUps.push(far.close, near.close);
    const call = (region: string) =>
      new STSClient({ endpoint: near.url, region, credentials: user, maxAttempts: 1 }).send(
        new GetCallerIdentityCommand({}),
      );
    await expect(call('us-west-2')).rejects.toThrow(/us-west-2 .* is not running/);
    started(second, 'us-west-2', { port: Number(new URL(far.url).port) });
    await call('us-west-2');
    expect([near, far].map(({ faults }) => faults.calls({ since: 0 }).length)).toEqual([0, 1]);
    await expect(call('eu-west-1')).rejects.toThrow(/this cloud is us-east-1, not eu-west-1/);
  });

  test('a CNAME record follows its target at either site', () => {
    const records = openCnames(second);
    Object.assign(records.state, {
      'a.example.com': 'a.first',
      'b.example.com': 'b.second',
      'c.example.com': 'gone',
    });
    records.save();
    writeFileSync(join(first, 'hosts'), '127.0.0.1 localhost\n127.20.0.4 a.first\n127.20.64.4 a.first\n');
    expect(Object.fromEntries(withCnames(second, new Map([['b.second', ['127.21.0.4']]])))).toEqual({
      'b.second': ['127.21.0.4'],
      'a.example.com': ['127.20.0.4', '127.20.64.4'],
      'b.example.com': ['127.21.0.4'],
    });
  });
});

describe('replication', () => {
  const VersioningConfiguration = { Status: 'Enabled' };
  const ReplicationConfiguration = {
    Role: 'arn:aws:iam::111122223333:role/replication',
    Rules: [
      {
        Filter: { Prefix: '' },
        DeleteMarkerReplication: { Status: 'Disabled' },
        Destination: { Bucket: 'arn:aws:s3:::copy' },
      },
    ],
  };

  async function s3At(stateDir: string, bucket: object, delayMs = (_key: string) => 0) {
    const create = (context: CloudContext) => createS3({ ...context, assumeRole: vi.fn() }, { delayMs });
    const cloud = await startCloud(create, { stateDir });
    await cloud.provision('AWS::S3::Bucket', 'Bucket', { VersioningConfiguration, ...bucket });
    return { cloud, s3: new S3Client({ ...cloud.client, forcePathStyle: true }) };
  }

  test('an object waits for its destination and its time, and needs the permissions of the role', async () => {
    const source = await s3At(first, { BucketName: 'source', ReplicationConfiguration }, (key) =>
      key === 'late' ? 3_600_000 : 0,
    );
    source.cloud.denied = ({ action, resource }) =>
      action === 's3:ReplicateObject' && resource.endsWith('/denied');
    for (const Key of ['late', 'denied', 'due'])
      await source.s3.send(new PutObjectCommand({ Bucket: 'source', Key, Body: `content of ${Key}` }));
    await source.cloud.stop({ keepState: true });

    const copy = await s3At(second, { BucketName: 'copy' });
    cleanUps.push(copy.cloud.stop);
    const read = async (Key: string) =>
      (await copy.s3.send(new GetObjectCommand({ Bucket: 'copy', Key }))).Body!.transformToString();
    expect(await vi.waitFor(() => read('due'), 10_000)).toBe('content of due');
    for (const key of ['late', 'denied']) await expect(read(key)).rejects.toThrow(/does not exist/);
  });

  test('an object that is older than the rule is replicated only by a batch job', async () => {
    const { cloud, s3 } = await s3At(first, { BucketName: 'source' });
    cleanUps.push(cloud.stop);
    const put = (Key: string) => s3.send(new PutObjectCommand({ Bucket: 'source', Key, Body: Key }));
    const read = (Key: string) => s3.send(new GetObjectCommand({ Bucket: 'copy', Key }));
    const bucket = (properties: object) =>
      cloud.provision('AWS::S3::Bucket', 'Bucket', { VersioningConfiguration, ...properties });
    await put('old');
    await bucket({ BucketName: 'copy' });
    await bucket({ BucketName: 'source', ReplicationConfiguration });
    await put('new');
    await vi.waitFor(() => read('new'), 10_000);
    await expect(read('old')).rejects.toThrow(/does not exist/);

    const ManifestGenerator = { S3JobManifestGenerator: { SourceBucket: 'arn:aws:s3:::source' } };
    const Create = JSON.stringify({
      parameters: { RoleArn: ReplicationConfiguration.Role, ManifestGenerator },
    });
    await cloud.provision('Custom::BatchReplication', 'Job', { Create });
    await cloud.module.start?.();
    await vi.waitFor(() => read('old'), 10_000);
  });
});
