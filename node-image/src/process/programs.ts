import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { ControlPlaneError } from '../../../contracts/lib/errors.ts';
import { compareVersions } from '../../../contracts/lib/version-order.ts';

/**
 * An image has only one etcdutl for each minor. It serves the other patches too, because patch releases of one minor
 * version have the same data format (etcd, "Upgrading etcd clusters": patch releases are exchanged one member at a
 * time).
 * @throws ControlPlaneError when the image does not carry this version
 */
export function findProgram(etcdDir: string, version: string, name: 'etcd' | 'etcdutl'): string {
  const installed = existsSync(etcdDir) ? readdirSync(etcdDir) : [];
  const minor = version.slice(0, version.lastIndexOf('.') + 1);
  const others = installed.filter((other) => other.startsWith(minor)).sort((a, b) => compareVersions(b, a));
  const from = name === 'etcd' || !installed.includes(version) ? [version] : [version, ...others];
  const program = from.map((one) => join(etcdDir, one, name)).find((path) => existsSync(path));
  if (program !== undefined) return program;
  throw new ControlPlaneError(
    'no-such-version',
    `This node image carries no ${name} ${version} (${etcdDir} has: ${installed.join(', ') || 'nothing'}). Deploy a node image with this version, or give the tenant another.`,
  );
}
