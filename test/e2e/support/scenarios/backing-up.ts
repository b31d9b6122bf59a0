import type { z } from 'zod';
import type { backupListSchema } from '../../../../lambdas/features/2-records/backup/routes/backups.ts';
import type { restoreAnswerSchema } from '../../../../lambdas/features/4-lifecycle/restore/routes/restore.ts';
import type { Operation } from '../../../../lambdas/model/operation.ts';
import type { RestoreReport } from '../../../../lambdas/model/record/restore-source.ts';
import type { TestCloud } from '../cloud/cloud.ts';
import { until } from '../cloud/until.ts';

export type RestoreAnswer = z.infer<typeof restoreAnswerSchema>;
type BackupList = z.infer<typeof backupListSchema>;

/** Helpers shared by the backup and restore suites. */
export interface BackingUp {
  list(): Promise<BackupList>;
  /** Takes a full snapshot now. */
  full(): Promise<Operation>;
  /** Waits until everything up to a revision is in the bucket. */
  shipped(revision: number): Promise<void>;
  ask(body: Readonly<Record<string, unknown>>): Promise<RestoreAnswer>;
  /** Requests a restore, waits for its end and prints the operation's message. */
  restore(body: Readonly<Record<string, unknown>>): Promise<RestoreReport>;
}

export function backingUp(cloud: () => TestCloud, tenantId: string): BackingUp {
  const path = `/v1/tenants/${tenantId}`;
  const post = <T>(where: string, body?: object) =>
    cloud().api.call<T>({ method: 'POST', path: `${path}${where}`, ...(body && { body }) });
  const list = () => cloud().api.call<BackupList>({ method: 'GET', path: `${path}/backups` });
  const ask = (body: object) => post<RestoreAnswer>('/restore', body);
  return {
    list,
    ask,
    async full() {
      const { operation } = await post<{ operation: Operation }>('/backups');
      return cloud().ended(operation);
    },
    async shipped(revision) {
      // A dry run that does not have to wait reports the newest revision in the bucket.
      await until(
        `revision ${revision} of ${tenantId} to be in the bucket`,
        async () => {
          const { estimate } = await ask({ to: 'newest', dryRun: true, acceptSuspect: true });
          return !estimate.waitsForBackups && estimate.revision >= revision;
        },
        { everyMs: 500 },
      );
    },
    async restore(body) {
      const { operation } = await ask(body);
      const { report, message, tenantId: into } = await cloud().ended(operation!, 240_000);
      console.log(`${into}: ${message}`);
      if (report === undefined) throw new Error(`The ${operation!.kind} of ${into} has no report.`);
      return report;
    },
  };
}
