import { afterAll, beforeAll, describe } from 'vitest';
import { alarms } from './alarms.ts';
import { damage } from './damage.ts';
import { disks } from './disks.ts';
import { hashes } from './hashes.ts';
import { membership } from './membership.ts';
import { Operator } from './operator.ts';
import type { Scene } from './scene.ts';
import { sealing } from './sealing.ts';
import type { Testbed } from './testbed.ts';

const topics = {
  'membership and learners': membership,
  sealing,
  alarms,
  hashes,
  'copies of damaged data': damage,
  'starting from a disk': disks,
};

/**
 * What the control plane may assume about a nanny and its etcd. Each topic has a testbed of its own, and its tests
 * continue from each other. Paths of Go files are those of etcd 3.6, below `server/`.
 */
export function describeContract(open: () => Promise<Testbed>): void {
  for (const [title, tests] of Object.entries(topics)) {
    describe(title, () => {
      const scene = {} as Scene;
      beforeAll(async () => {
        const bed = await open();
        Object.assign(scene, { bed, nannies: bed.nannies, operator: new Operator(bed) });
      });
      afterAll(() => scene.bed?.close());
      tests(scene);
    });
  }
}
