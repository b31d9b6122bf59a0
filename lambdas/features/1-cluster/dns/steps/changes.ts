import { ControlPlaneError } from '../../../../../contracts/lib/errors.ts';
import type { NameRegistry } from '../../../../engine/ports/dns.ts';
import type { Handlers, Outcome, StepContext } from '../../../../engine/step-handler.ts';
import type { DnsChanges } from '../../../../engine/steps/members.ts';
import type { TenantRecord } from '../../../../model/record/tenant.ts';
import { withDnsChange, withDnsChangeNoted, withDnsResult } from '../dns-records.ts';

/**
 * The steps that start a change of the tenant's DNS records. reconciler/dns-results.ts records the result. A transient
 * failure of Cloud Map causes no back-off.
 */
export function nameHandlers({ names }: { readonly names: NameRegistry }) {
  return {
    'register-names': (step, context) =>
      startChanges('Adding', step, context, (serviceId, name) => {
        const member = context.tenant.members[name];
        if (member?.state !== 'voting') throw new Error(`${name} is not a voter, so it gets no DNS record.`);
        return names.register(serviceId, name, member.ip);
      }),

    'deregister-names': async (step, context) => ({
      ...(await startChanges('Removing', step, context, (serviceId, name) =>
        names.deregister(serviceId, name),
      )),
      invalidates: 'names',
    }),
  } satisfies Handlers;
}

/**
 * The step runs twice: it first saves the changes, and then calls Cloud Map. A crash after the call therefore never
 * leaves a change that the tenant record does not show.
 *
 * @param call returns the id of Cloud Map's operation, or undefined if there is no DNS record to remove
 */
async function startChanges(
  verb: string,
  { members, isNoted }: DnsChanges,
  { tenant, now }: StepContext,
  call: (serviceId: string, name: string) => Promise<string | undefined>,
): Promise<Outcome> {
  const serviceId = tenant.dns?.serviceId;
  if (serviceId === undefined) throw new Error('The tenant has no DNS name.');
  const report = { message: `${verb} DNS records: ${members.join(', ')}.`, event: 'none' } as const;
  if (!isNoted) return { ...report, mutate: (stored) => members.reduce(withDnsChangeNoted, stored) };
  return inCloudMap(async () => {
    const calls = await Promise.all(members.map(async (name) => ({ name, id: await call(serviceId, name) })));
    const withCallResult = (stored: TenantRecord, { name, id }: (typeof calls)[number]): TenantRecord =>
      id === undefined
        ? withDnsResult(stored, name, { state: 'deregistered' }, now)
        : withDnsChange(stored, name, {
            ...stored.dns?.changes?.[name],
            operation: { id, acceptedAt: now.toISOString() },
          });
    return { ...report, recordsWhatExists: true, mutate: (stored) => calls.reduce(withCallResult, stored) };
  });
}

/** Reports a transient failure as an unavailable source, so that it holds up only the steps that need Cloud Map. */
export async function inCloudMap(change: () => Promise<Outcome>): Promise<Outcome> {
  try {
    return await change();
  } catch (error) {
    if (!(error instanceof ControlPlaneError && error.retryable)) throw error;
    return { message: error.message, notYet: error.message, namesFailed: error.message };
  }
}
