import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { versionToRun } from '../../../contracts/etcd/substitute.ts';
import { ControlPlaneError } from '../../../contracts/lib/errors.ts';

/**
 * The program of this version or, if the image lacks it, of the newest later patch release. An image has only one
 * etcdutl for each minor version, and drops old patch releases while tenants and backups may still name them.
 * @throws ControlPlaneError when the image has neither
 */
export function findProgram(etcdDir: string, version: string, name: 'etcd' | 'etcdutl'): string {
  const installed = existsSync(etcdDir) ? readdirSync(etcdDir) : [];
  const withProgram = installed.filter((each) => existsSync(join(etcdDir, each, name)));
  const chosen = versionToRun(version, withProgram);
  if (chosen !== undefined) return join(etcdDir, chosen, name);
  throw new ControlPlaneError(
    'no-such-version',
    `This node image carries no ${name} ${version} (${etcdDir} has: ${installed.join(', ') || 'nothing'}). Deploy a node image with this version, or give the tenant another.`,
  );
}
