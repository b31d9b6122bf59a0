// Creates the new tenant of a restore `into` another name, or into the name of its deleted source.

import { chooseVersion } from '../../../../../contracts/api/requests/choose-version.ts';
import { InvalidRequestError } from '../../../../../contracts/lib/errors.ts';
import type { Context } from '../../../../api-kit/endpoint.ts';
import { createFromBackup, type FromBackup, teamsOfCopy } from '../../../../api-kit/new-tenant.ts';
import { record } from '../../../../api-kit/operations.ts';
import { placeIn } from '../../../../api-kit/placement.ts';
import { inheritedVersion, requireSafeVersion } from '../../../../api-kit/versions.ts';
import { specForCopy } from '../../../1-cluster/operations/deferred.ts';
import type { CloneSource } from './deleted-tenant.ts';

type Copy = Pick<FromBackup, 'tenantId' | 'succession'>;

/** @throws InvalidRequestError if the version is not offered, ApiError if it is unsafe */
export const copyOf = (
  context: Context,
  source: CloneSource,
  into: string,
  version: string | undefined,
): Copy => ({
  tenantId: into,
  succession: {
    kind: into === source.tenantId ? 'restore' : 'clone',
    source,
    stated: { version: cloneVersion(context, source, version) },
    ...teamsOfCopy(context.deps, source.tenantId, into),
  },
});

function cloneVersion({ deps }: Context, source: CloneSource, version: string | undefined): string {
  if (version === undefined) return inheritedVersion(deps.versions, specForCopy(source).version);
  const choice = chooseVersion(deps.versions, version);
  if (!choice.ok)
    throw new InvalidRequestError(choice.message, [{ field: 'version', message: choice.message }]);
  return requireSafeVersion(deps.versions, choice.version);
}

export const whyThatCell = (from: string): string =>
  `A clone must be in the same cell as the backups of "${from}"`;

export async function clone(
  context: Context,
  { tenantId: from, cell, spec, former }: CloneSource,
  copy: Copy,
  request: Pick<FromBackup, 'restore' | 'message' | 'details'>,
) {
  const { deps } = context;
  const into = copy.tenantId;
  const { tenant, operation } = await createFromBackup(context, {
    ...copy,
    ...request,
    async place() {
      await placeIn(deps, cell, into, spec.members, whyThatCell(from));
      return cell;
    },
  });
  const { operationId } = operation;
  // The timeline of a deleted source is closed, and a later tenant of its name has nothing to do with the clone.
  if (from !== into && former === undefined && (await deps.store.get(from)) !== undefined)
    await record(
      context,
      { tenantId: from, operationId },
      'seen',
      `A clone of this tenant is being created: ${into}.`,
    );
  return { tenant, operation };
}
