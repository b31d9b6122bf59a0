import type { TenantDocument } from '../../client/api/documents.ts';
import { keptValues } from '../../contracts/api/requests/declaration.ts';
import type { SpecInput } from '../../contracts/api/requests/spec-input.ts';

const causes = { repair: 'A repair', autoscale: 'Autoscaling', 'fleet-patch': 'A fleet patch' } as const;

/** Tells why the tenant does not get some declared values. */
export function keptLines(
  declared: SpecInput,
  tenant: Pick<TenantDocument, 'tenantId' | 'spec' | 'adjustments'>,
): string[] {
  return Object.entries(keptValues(declared, tenant)).map(([field, value]) => {
    const name = field as keyof NonNullable<typeof tenant.adjustments>;
    return `${causes[tenant.adjustments![name]!.cause]} has changed ${name} of "${tenant.tenantId}", so ${value} applies instead of ${declared[name]}. Use "nanny update" to override it.`;
  });
}
