import { tmpdir } from 'node:os';
import { serverModule } from '../../contracts/etcd/patches.ts';
import { minorOf, newestOfMinor } from '../../contracts/etcd/versions.ts';
import { ControlPlaneError } from '../../contracts/lib/errors.ts';
import type { Machine } from './machine.ts';

/**
 * Lists etcd's releases, without pre-releases, through the module proxy that `go` is configured to use.
 *
 * @param supported the list must have a release of each of these versions' minors, or it is rejected as incomplete
 * @throws ControlPlaneError if the list is unavailable or incomplete
 */
export async function upstreamReleases(machine: Machine, supported: readonly string[]): Promise<string[]> {
  const go = await machine.which('go');
  if (go === undefined) throw unavailable('go is not on PATH. Install Go 1.26 or later.');
  // Prints the module path and then its versions, separated by spaces: https://go.dev/ref/mod#go-list-m
  const { code, stdout, stderr } = await machine.exec(go, ['list', '-m', '-versions', serverModule], {
    // The result must not depend on the user's current module, workspace or GOFLAGS.
    cwd: tmpdir(),
    env: { GOFLAGS: '', GOWORK: 'off' },
    timeoutMs: 60_000,
  });
  const advice = 'Check that `go env GOPROXY` names a reachable, up-to-date module proxy.';
  if (code !== 0) throw unavailable(`${stderr.trim() || `go exited with code ${code}`}\n${advice}`);
  const releases = stdout
    .toString('utf8')
    .split(/\s+/)
    .flatMap((word) => /^v(\d+\.\d+\.\d+)$/.exec(word)?.[1] ?? []);
  // An empty or partial list would otherwise be reported as "up to date".
  const missing = [...new Set(supported.map(minorOf))].filter((minor) => !newestOfMinor(minor, releases));
  if (missing.length > 0) {
    throw unavailable(`go listed no release of ${serverModule} for ${missing.join(', ')}.\n${advice}`);
  }
  return releases;
}

function unavailable(reason: string): ControlPlaneError {
  return new ControlPlaneError('etcd-releases-unavailable', `Cannot list etcd's releases: ${reason}`);
}
