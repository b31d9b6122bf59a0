import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TestCloud } from '../cloud/cloud.ts';

/** Log lines about a tenant with `page: true`. On AWS, a CloudWatch alarm pages an operator for them. */
export const pagesOf = (cloud: TestCloud, tenantId: string): string[] =>
  logLinesOf(cloud, tenantId).filter((line) => line.includes('"page":true'));

/** The functions' lines. The logs of tasks, in a subfolder, are large and have none. */
export function logLinesOf({ stateDir }: TestCloud, tenantId: string): string[] {
  const folder = join(stateDir, 'logs');
  return readdirSync(folder)
    .filter((file) => file.endsWith('.log'))
    .flatMap((file) => readFileSync(join(folder, file), 'utf8').split('\n'))
    .filter((line) => line.includes(`"tenantId":"${tenantId}"`));
}
