import { ControlPlaneError } from '../../../contracts/lib/errors.ts';
import { withDns } from '../model/members.ts';
import type { NameRegistry } from '../ports.ts';
import type { Outcome, Performers } from './perform.ts';

/** The steps that change the tenant's DNS records. A transient failure of Cloud Map causes no back-off. */
export function namePerformers({ names }: { readonly names: NameRegistry }) {
  return {
    'register-names': ({ members }, { tenant, now }) =>
      inCloudMap(async () => {
        const serviceId = tenant.nameServiceId;
        await Promise.all(
          members.map(async (name) => {
            const member = tenant.members[name];
            if (serviceId !== undefined && member?.state === 'voting')
              await names.register(serviceId, name, member.ip);
          }),
        );
        return {
          message: `Added DNS records: ${members.join(', ')}.`,
          recordsWhatExists: true,
          mutate: (stored) => withDns(stored, members, true, now),
        };
      }),

    'deregister-names': ({ members }, { tenant: { nameServiceId }, now }) =>
      inCloudMap(async () => {
        if (nameServiceId !== undefined)
          await Promise.all(members.map((name) => names.deregister(nameServiceId, name)));
        return {
          message: `Removed DNS records: ${members.join(', ')}.`,
          recordsWhatExists: true,
          mutate: (stored) => withDns(stored, members, false, now),
        };
      }),
  } satisfies Performers;
}

async function inCloudMap(change: () => Promise<Outcome>): Promise<Outcome> {
  try {
    return await change();
  } catch (error) {
    if (!(error instanceof ControlPlaneError && error.retryable)) throw error;
    return { message: error.message, notYet: error.message, namesFailed: error.message };
  }
}
