import { chooseVersion } from '../../../../../contracts/api/requests/choose-version.ts';
import { isWord, readVersion } from '../../../../../contracts/api/values/spec-values.ts';
import { minorOf } from '../../../../../contracts/etcd/versions.ts';
import { orUnreadable, UnreadableRecordError } from '../../../../../contracts/lib/errors.ts';
import { compareVersions } from '../../../../../contracts/lib/version-order.ts';
import type { ApiDeps } from '../../../../api-kit/deps.ts';
import { ApiError } from '../../../../api-kit/problem.ts';
import { requireTenant } from '../../../../api-kit/tenant-access.ts';
import { type Rollout, taskDefinitionsOf } from '../rollout.ts';
import type { Wanted } from '../tenant.ts';

export const versionText =
  'An exact version, a minor version for its newest release, or `latest` for the newest release of the minor version that all tenants run.';

interface Asked {
  readonly version: string;
  readonly canary?: readonly string[] | undefined;
  readonly ignoreWindows?: boolean | undefined;
}

/**
 * The target of a fleet patch. A preview and the patch itself accept and refuse the same requests.
 * @throws ApiError `version-refused`, NotFoundError for a canary
 */
export async function wantedBy(deps: ApiDeps, asked: Asked): Promise<Wanted & Pick<Rollout, 'canary'>> {
  const requested = isWord(asked.version, 'latest') ? await minorInUse(deps) : readVersion(asked.version);
  const choice = chooseVersion(deps.versions, requested);
  if (!choice.ok) throw new ApiError('version-refused', `The fleet cannot be patched: ${choice.message}.`);
  const { version } = choice;
  const canary = [...new Set(asked.canary ?? [])];
  for (const tenantId of canary) {
    const { spec } = await requireTenant(deps, tenantId);
    if (minorOf(spec.version) === minorOf(version)) continue;
    throw new ApiError(
      'version-refused',
      `Tenant "${tenantId}" runs ${spec.version}: a fleet patch to ${version} never changes the minor version. Choose another canary.`,
    );
  }
  return {
    version,
    canary,
    taskDefinitions: taskDefinitionsOf(deps.cells),
    ...(asked.ignoreWindows && { ignoreWindows: true }),
  };
}

/** One request has time to read this many records. */
const mostRead = 500;
const readAtOnce = 100;

/**
 * Resolves `latest` to the one minor version that all tenants run, and refuses if there are several. A fleet patch
 * never changes the minor version, so a patch to the newest release would skip the tenants on older minor versions and
 * still seem to succeed.
 */
async function minorInUse({ store, versions }: ApiDeps): Promise<string> {
  const refuse = (why: string) =>
    new ApiError(
      'version-refused',
      `"latest" is unclear, because ${why}. Patch one minor version at a time.`,
    );
  const minors = new Set<string>();
  let cursor: string | undefined;
  for (let read = 0; read === 0 || cursor !== undefined; read += readAtOnce) {
    if (read >= mostRead) throw refuse(`the deployment has more than ${mostRead} tenants`);
    const page = await store.list({ limit: readAtOnce, ...(cursor !== undefined && { cursor }) });
    for (const tenant of await Promise.all(page.items.map((name) => orUnreadable(store.get(name))))) {
      if (tenant && !(tenant instanceof UnreadableRecordError)) minors.add(minorOf(tenant.spec.version));
    }
    cursor = page.cursor;
  }
  const sorted = [...minors].sort((a, b) => compareVersions(`${a}.0`, `${b}.0`));
  if (sorted.length > 1) throw refuse(`the tenants run etcd ${sorted.join(' and ')}`);
  return sorted[0] ?? minorOf(versions.default);
}
