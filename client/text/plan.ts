/** What the CLI and the console read from the API's plan of a change. */
import { listed } from '../../contracts/api/amounts.ts';
import type { Answer } from '../api/request.ts';

type Plan = Pick<Answer<'Plan'>, 'effects'>;

export const needsConfirmation = ({ effects }: Plan): boolean =>
  effects.some((effect) => effect.needsConfirmation);

export const isWarning = ({ code, needsConfirmation }: Plan['effects'][number]): boolean =>
  needsConfirmation || code === 'interrupts-clients';

/** The control plane does not know which protocol or name a user connects with, so this names all of them. */
export async function clientsToCheck(
  { effects }: Plan,
  readCertificates: () => Promise<Answer<'CredentialsList'> | undefined>,
): Promise<string[]> {
  if (!effects.some(({ code }) => code === 'interrupts-clients')) return [];
  const { certificates = [] } = (await readCertificates()) ?? {};
  const users = [...new Set(certificates.filter(({ withdrawn }) => !withdrawn).map(({ user }) => user))];
  return users.length === 0
    ? []
    : [`Check the clients of these users, which have valid certificates: ${listed(users, 10)}.`];
}
