import pMap from 'p-map';
import type { TenantDocument } from '../../../client/api/documents.ts';
import { listed } from '../../../contracts/api/amounts.ts';
import { note, type Outcome, ok, warning } from '../finding.ts';

export type RootCertificates = readonly { readonly requestedBy: string }[];

/** Reports the clients that no user's permissions restrict. Certificates of root are no fault: Kubernetes needs one. */
export async function judgeAccess(
  all: readonly TenantDocument[],
  rootCertificates: (tenantId: string) => Promise<RootCertificates>,
): Promise<Outcome> {
  const tenants = all.filter(({ phase }) => phase !== 'deleting' && phase !== 'moved');
  if (tenants.length === 0) return note('no tenants');
  const open = tenants.filter(({ spec }) => spec.auth === 'off').map(({ tenantId }) => tenantId);
  const holders = await pMap(
    tenants.filter(({ spec, certificateAuthority }) => spec.auth === 'on' && certificateAuthority),
    async ({ tenantId }) => {
      const callers = new Set((await rootCertificates(tenantId)).map(({ requestedBy }) => requestedBy));
      return callers.size === 0 ? [] : [`${tenantId} (${listed([...callers].sort(), 3)})`];
    },
    { concurrency: 8 },
  ).then((lists) => lists.flat());
  const ofRoot = holders.length === 0 ? '' : `; root has valid certificates in ${listed(holders)}`;
  if (open.length === 0) return ok(`on in every tenant${ofRoot}`);
  return warning(
    `off in ${listed(open)}, where every client is an administrator${ofRoot}`,
    `Prepare the clients as the guide says, and turn it on: nanny update ${open[0]} --auth on`,
  );
}
