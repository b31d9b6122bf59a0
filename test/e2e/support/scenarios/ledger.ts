import type { MemberDocument } from '../../../../lambdas/api-kit/tenant-document.ts';
import { EtcdClient } from '../../../../node-image/src/etcd/client.ts';
import { issueCredentials } from '../cloud/clients.ts';
import type { TestCloud } from '../cloud/cloud.ts';
import { look } from '../cloud/look.ts';
import { recordsOf } from '../cloud/record.ts';
import { until } from '../cloud/until.ts';
import { type Load, startLoad } from '../load/load.ts';
import { expectNothingLost } from '../load/nothing-lost.ts';
import { calm } from '../recovery-times/times.ts';
import { forgetMitigation, isResponsive } from './mitigation.ts';

export interface Trial {
  readonly leader: MemberDocument;
  readonly follower: MemberDocument;
  readonly other: MemberDocument;
  readonly load: Load;
  /** A client of this member alone. */
  clientOf(member: MemberDocument): EtcdClient;
}

let trials = 0;

/**
 * Runs a fault against a healthy tenant of three members while a client keeps a ledger of its writes. Then it clears
 * the fault, and expects that every member has every acknowledged write and that all answers were linearizable. Writes
 * may fail during the fault: the client keeps sending some of them to the affected member.
 */
export async function withLedger(
  cloud: TestCloud,
  tenantId: string,
  fault: (trial: Trial) => Promise<void>,
): Promise<void> {
  const { caBundle: ca, certificate: cert, privateKey: key } = await issueCredentials(cloud, tenantId);
  const clients: EtcdClient[] = [];
  const clientOf = ({ clientUrl }: MemberDocument) => {
    clients.push(new EtcdClient(clientUrl!, { ca, cert, key }));
    return clients.at(-1)!;
  };
  /** The record can lag behind, so each member has to answer a linearizable read and name the recorded leader. */
  const healthy = () =>
    until(
      `every member of ${tenantId} to serve`,
      async () => {
        if ((await recordsOf(cloud).read(tenantId)).slowness) await forgetMitigation(cloud, tenantId);
        await look(cloud, tenantId);
        if (!(await isResponsive(cloud, tenantId))) return false;
        const { members } = await calm(cloud, tenantId);
        const [leader, follower, other] = members.toSorted((a, b) => Number(b.isLeader) - Number(a.isLeader));
        for (const client of members.map(clientOf)) {
          await client.call('range', { key: Buffer.from('any') }, 2_000);
          if ((await client.status(2_000)).leader !== leader!.etcdId) return false;
        }
        return members.length === 3 && { leader: leader!, follower: follower!, other: other! };
      },
      { deadlineMs: 180_000, everyMs: 1_000 },
    );
  let load: Load | undefined;
  try {
    const members = await healthy();
    load = await startLoad(cloud, tenantId, { prefix: `trial-${++trials}/` });
    await load.goesOn();
    try {
      await fault({ ...members, load, clientOf });
    } finally {
      await cloud.cloud.hurt.act({ do: 'heal' });
    }
    await healthy();
    await load.goesOn();
    await expectNothingLost(load, () => true);
  } finally {
    await load?.stop().catch(() => {});
    for (const client of clients) client.close();
  }
}
