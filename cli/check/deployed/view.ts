import { rootCertificates } from '../../credentials/unrestricted.ts';
import type { Api } from '../../deployment/api.ts';
import { deletedDataNote } from '../../deployment/list-deleted.ts';
import { listTenants, type TenantList } from '../../deployment/list-tenants.ts';
import { CliError } from '../../system/errors.ts';
import type { World } from '../../system/world.ts';
import { toCannotCheck } from '../aws/ask.ts';
import type { DeployedView } from './checks.ts';
import { readParts } from './reader.ts';

function cannotCheck(error: unknown): never {
  throw error instanceof CliError ? toCannotCheck(error) : error;
}

export function deployedView(world: World, api: Api): DeployedView {
  const { url, region, awsEndpoint: endpoint, credentials } = api.target;
  let tenants: Promise<TenantList> | undefined;
  return {
    url,
    parts: readParts({ region, endpoint, credentials }, world.now),
    tenants() {
      tenants ??= listTenants(api).catch(cannotCheck);
      return tenants;
    },
    rootCertificates: (tenantId) => rootCertificates(api, tenantId).catch(cannotCheck),
    deletedData: () => deletedDataNote(api),
    now: world.now,
  };
}
