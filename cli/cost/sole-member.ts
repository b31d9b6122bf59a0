import type { Answer } from '../../client/api/request.ts';
import { idleWorkload, sumOf, tenantLines } from '../../contracts/api/cost/tenant.ts';
import { defaultOf, type SizeClass, sizeClasses } from '../../contracts/spec/spec.ts';
import type { CommandContext } from '../terminal/context.ts';

/** The size whose three members are offered as the cheap alternative. */
const cheapSize = 'mini';

function price(members: number, size: SizeClass): string {
  const disks = { volume: 'ebs', storageGiB: defaultOf('storageGiB') as number } as const;
  return `$${Math.round(sumOf(tenantLines({ ...idleWorkload, ...disks, members, size })))}`;
}

/** What a tenant with one member of this size risks, and what three members cost according to `nanny cost`. */
export function soleMemberNotice(size: SizeClass): { risk: string; cost: string } {
  const isLarger = sizeClasses[size].cpu > sizeClasses[cheapSize].cpu;
  const cheaper = isLarger ? `, or ${price(3, cheapSize)} with three of size ${cheapSize}` : '';
  return {
    risk: 'A single member tolerates no failure. If its task or host fails, the tenant is down for minutes, and the recovery may need your approval. If its disk is lost too, so are the newest writes. "nanny docs recovery-times" has the measured times.',
    cost: `An idle tenant with default disks costs about ${price(1, size)} a month with one member of size ${size}, and ${price(3, size)} with three${cheaper}. Three members survive the loss of one.`,
  };
}

/** Warns if the accepted request creates a tenant with one member, or scales a tenant to one. */
export function warnOfSoleMember(
  context: CommandContext,
  { tenant, operation }: Answer<'TenantAndOperation'>,
): void {
  const { members, size } = tenant.spec;
  const setsMembers = ['create', 'scale'].includes(operation.kind) && operation.endedAt === undefined;
  // A newer control plane may have sizes that this CLI cannot price.
  if (members !== 1 || !setsMembers || !Object.hasOwn(sizeClasses, size)) return;
  const { risk, cost } = soleMemberNotice(size);
  context.progress(`Warning: ${risk}`);
  context.progress(`${cost} To add members: nanny scale ${tenant.tenantId} --members 3`);
}
