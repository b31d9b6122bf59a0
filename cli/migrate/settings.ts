import { isUnsafe, minorOf } from '../../contracts/etcd/versions.ts';
import { requestLimits } from '../../contracts/spec/etcd-fields.ts';
import { sizeClasses, sizesInOrder, specFields, type TenantSpec } from '../../contracts/spec/spec.ts';
import { sizeFor } from '../programs/kubernetes-size.ts';
import type { SourceFacts } from './check.ts';

const mebibyte = 2 ** 20;

/**
 * The spec of a tenant that accepts whatever the source accepts. The user's own settings take precedence.
 * @param offeredMinors of the deployment
 */
export function specForSource(
  facts: SourceFacts,
  offeredMinors: readonly string[],
  wanted: Readonly<Record<string, unknown>>,
): { spec: Record<string, unknown>; warnings: string[] } {
  const kubernetes = facts.kubernetes && sizeFor(facts.kubernetes);
  const dataMiB = facts.bytes / mebibyte;
  const { default: usualQuota, schema: quotas } = specFields.quotaMiB;
  const neededMiB = Math.max(2 * dataMiB, (facts.quotaBytes ?? 0) / mebibyte, kubernetes?.quotaMiB ?? 0);
  const quotaMiB = Math.min(quotas.maxValue!, Math.max(usualQuota, 1024 * Math.ceil(neededMiB / 1024)));
  const smallest = sizesInOrder.indexOf(kubernetes?.size ?? specFields.size.default);
  const minor = minorOf(facts.version);
  const spec = {
    // An upgrade is a separate step, with its own way back.
    ...(offeredMinors.includes(minor) && { version: minor }),
    size: sizesInOrder.slice(smallest).find((size) => 2 * dataMiB <= sizeClasses[size].memory) ?? '4xlarge',
    quotaMiB,
    // The disk must hold 2.2 times the quota, plus 0.5 GiB.
    storageGiB: Math.max(
      wanted.volume === 'ephemeral' ? 21 : 10,
      kubernetes?.storageGiB ?? 0,
      Math.ceil((2.2 * Number(wanted.quotaMiB ?? quotaMiB)) / 1024 + 0.5),
    ),
    maxRequestKiB: within(requestLimits.maxRequestKiB, facts.maxRequestKiB),
    maxTxnOps: within(requestLimits.maxTxnOps, facts.maxTxnOps),
    ...(kubernetes && { autoCompaction: { mode: 'off' }, grpc: 'native' }),
    ...wanted,
  };
  return { spec, warnings: [...(kubernetes?.warnings ?? []), ...lowerLimits(facts, spec)] };
}

/** The old tenant's spec. A release that this deployment does not offer becomes the newest one of its minor. */
export const specForMove = (
  old: TenantSpec,
  offered: readonly string[],
  wanted: Readonly<Record<string, unknown>>,
) => ({
  ...old,
  version: offered.includes(old.version) && !isUnsafe(old.version) ? old.version : minorOf(old.version),
  ...wanted,
  backup: { ...old.backup, ...(wanted.backup as object | undefined) },
});

const within = ({ least, most }: { least: number; most: number }, value: number): number =>
  Math.min(most, Math.max(least, value));

const lowerLimits = (
  facts: SourceFacts,
  spec: Pick<TenantSpec, 'maxRequestKiB' | 'maxTxnOps' | 'quotaMiB'>,
): string[] => [
  ...((facts.quotaBytes ?? 0) > spec.quotaMiB * mebibyte
    ? [`The source has a larger quota than the tenant's ${spec.quotaMiB} MiB.`]
    : []),
  ...(facts.maxRequestKiB > spec.maxRequestKiB
    ? [`The source accepts requests above ${spec.maxRequestKiB} KiB, which the tenant will refuse.`]
    : []),
  ...(facts.maxTxnOps > spec.maxTxnOps
    ? [
        `The source accepts transactions of more than ${spec.maxTxnOps} operations, which the tenant will refuse.`,
      ]
    : []),
];
