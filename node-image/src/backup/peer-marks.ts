import * as z from 'zod';
import type { TimeMark } from '../../../contracts/backup/time-marks.ts';
import { askNanny } from '../admin/other-nanny.ts';
import type { EtcdClient } from '../etcd/client.ts';
import type { ClientTls } from '../etcd/grpc.ts';

const timeoutMs = 1_500;
const answerSchema = z.object({
  marks: z.array(z.object({ revision: z.int(), reachedAt: z.int(), currentAt: z.int() })),
});

/**
 * Asks all other members when the revisions `from` to `to` were current (`GET /v1/marks`). These time marks fill the
 * periods in which this member could not read. Members that do not answer are skipped.
 */
export async function marksOfPeers(
  own: { readonly ip: string; readonly etcd: Pick<EtcdClient, 'members'>; readonly tls: ClientTls },
  from: number,
  to: number,
): Promise<TimeMark[]> {
  const { members } = await own.etcd.members(false, timeoutMs).catch(() => ({ members: [] }));
  const urls = members.flatMap(({ clientUrls }) => URL.parse(clientUrls[0] ?? '') ?? []);
  const answers = await Promise.allSettled(
    urls
      .filter(({ hostname }) => hostname !== own.ip)
      .map(async ({ href }) => {
        const { body } = await askNanny(href, `/v1/marks?from=${from}&to=${to}`, own.tls, timeoutMs);
        return answerSchema.parse(JSON.parse(body)).marks;
      }),
  );
  return answers.flatMap((answer) => (answer.status === 'fulfilled' ? answer.value : []));
}
