import { cpSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TestCloud } from '../e2e/support/cloud/cloud.ts';
import { timelineOf } from '../e2e/support/cloud/timeline.ts';
import type { LoadRecord } from '../e2e/support/load/load.ts';
import { ledgerKey } from './clients.ts';

/** Saves what is needed to investigate a run. docs/development/soak.md describes the files. */
export async function saveEvidence(
  folder: string,
  cloud: TestCloud,
  tenantId: string,
  { history, revisions, answeredAt, failed }: LoadRecord,
  output: readonly string[],
): Promise<void> {
  mkdirSync(folder, { recursive: true });
  const save = (file: string, lines: readonly string[]) =>
    writeFileSync(join(folder, file), lines.map((line) => `${line}\n`).join(''));
  save('run.txt', output);
  save(
    'history.jsonl',
    history.map((entry) => JSON.stringify(entry)),
  );
  save(
    'ledger.jsonl',
    [...revisions].map(([number, revision]) =>
      JSON.stringify({ key: ledgerKey(number), revision, acknowledgedAt: answeredAt.get(number) }),
    ),
  );
  save('failed-writes.txt', failed);
  cpSync(join(cloud.stateDir, 'logs'), join(folder, 'logs'), { recursive: true });
  // The API may be part of the failure.
  const orError = (lines: Promise<string[]>) => lines.catch((error: unknown) => [String(error)]);
  const tenant = cloud.tenant(tenantId).then((document) => [JSON.stringify(document, null, 2)]);
  save('tenant.json', await orError(tenant));
  const timeline = timelineOf(cloud, tenantId).then((events) =>
    events.map(({ at, kind, rule, message }) => `${at} ${kind}${rule ? ` (${rule})` : ''} ${message}`),
  );
  save('timeline.txt', await orError(timeline));
}
