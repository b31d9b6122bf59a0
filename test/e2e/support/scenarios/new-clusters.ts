import { expect } from 'vitest';
import type { TestCloud } from '../cloud/cloud.ts';
import { until } from '../cloud/until.ts';
import { isHealthy } from './operating.ts';

/** The ways in which a tenant of three members gets a new cluster. Each returns when that cluster takes writes. */
export function newClusters(cloud: () => TestCloud, tenantId: string) {
  const run = async (command: string, ...args: string[]) =>
    expect(await cloud().cli(command, tenantId, ...args, '--wait')).toMatchObject({ code: 0 });
  const recover = async (count: number) => {
    const { members, clusterId } = await cloud().tenant(tenantId);
    const stop = ({ name: member }) => cloud().cloud.hurt.act({ do: 'stop-task', member, hard: true });
    await Promise.all(members.slice(0, count).map(stop));
    const serves = async () => {
      const now = await cloud().tenant(tenantId);
      return now.clusterId !== clusterId && now.members.some(({ healthy }) => healthy);
    };
    await until('a new cluster', serves, { deadlineMs: 300_000 });
  };
  const ways = {
    'a recovery from the surviving member': () => recover(2),
    'a recovery after the loss of all members': () => recover(3),
    'a restore in place': () => run('restore', '--to', 'newest', '--yes'),
    'a wake': async (asleep = async () => {}) => {
      await run('hibernate');
      await asleep();
      await run('wake');
    },
  };
  const whole = async () => {
    const isWhole = async () => {
      const tenant = await cloud().tenant(tenantId);
      return tenant.phase === 'available' && tenant.members.length === 3 && isHealthy(tenant);
    };
    await until('three healthy members', isWhole, { deadlineMs: 300_000 });
    await run('backup');
  };
  return { ways, whole };
}
