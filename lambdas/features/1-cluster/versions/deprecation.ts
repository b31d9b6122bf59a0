import * as z from 'zod';
import { deprecationOf, deprecationText } from '../../../../contracts/etcd/versions.ts';
import { compareVersions } from '../../../../contracts/lib/version-order.ts';

export const deprecationSchema = z.strictObject({
  /** The oldest deprecated version that a member runs or the spec names. */
  version: z.string(),
  reason: z.string(),
  /**
   * The command that patches the tenant. null if there is a `prerequisite`, or if the spec already names a version that is
   * not deprecated.
   */
  command: z.string().nullable(),
  /** What to do first, if the deployment lacks the version that replaces this one. */
  prerequisite: z.string().optional(),
  /** All of this as a text for people. */
  message: z.string(),
});

export type TenantDeprecation = z.infer<typeof deprecationSchema>;

/**
 * @param wanted the version in the spec
 * @param running the versions that the members have reported
 * @param howToAdd the steps that add a version to the deployment, or undefined if it has that version
 */
export function tenantDeprecation(
  tenantId: string,
  wanted: string,
  running: readonly string[],
  howToAdd: (version: string) => string | undefined = () => undefined,
): TenantDeprecation | undefined {
  const [oldest] = [wanted, ...running].sort(compareVersions).flatMap((each) => deprecationOf(each) ?? []);
  if (oldest === undefined) return undefined;
  const { version, reason } = oldest;
  const isOnlyInSpec = running.length > 0 && !running.includes(version);
  const finding = isOnlyInSpec
    ? `${deprecationText(oldest)} The spec names it, and the members run ${[...new Set(running)].join(' and ')}.`
    : deprecationText(oldest);
  const successor = deprecationOf(wanted)?.successor;
  if (successor === undefined)
    return {
      version,
      reason,
      command: null,
      message: `${finding} The change to ${wanted} has not finished.`,
    };
  const command = `nanny upgrade ${tenantId} --version ${successor}`;
  const steps = howToAdd(successor);
  if (steps === undefined)
    return { version, reason, command, message: `${finding} To patch the tenant: ${command}` };
  const prerequisite = `This deployment lacks etcd ${successor}. ${steps}.`;
  const message = `${finding} ${prerequisite} Then patch the tenant: ${command}`;
  return { version, reason, command: null, prerequisite, message };
}
