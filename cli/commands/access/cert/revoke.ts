import { resolve } from 'node:path';
import { requestFor } from '../../../../client/api/request.ts';
import { forgetClients } from '../../../credentials/client-files.ts';
import { submit, type WaitOptions, withWaiting } from '../../../options/waiting.ts';
import { examples, notes } from '../../../output/help-text.ts';
import { CliError, UsageError } from '../../../system/errors.ts';
import { readInput } from '../../../system/read-input.ts';
import { type ConfirmOptions, confirm, withYes } from '../../../terminal/confirm.ts';
import type { CommandContext } from '../../../terminal/context.ts';
import type { Define } from '../../../terminal/define.ts';

export function defineCertRevoke(define: Define): void {
  define<WaitOptions & ConfirmOptions & { user?: string; reason?: string }>(
    'revoke <tenant> [certificate]',
    (command) =>
      withWaiting(withYes(command), 'all connections that use the certificate are closed')
        .description('revoke a client certificate, given as a serial number or a file')
        .option('--user <name>', 'revoke all current certificates of this user')
        .option('--reason <text>', 'reason to record in the timeline')
        .addHelpText(
          'after',
          examples(
            'cert revoke acme 5f0c9e4b7a61d2c8804e1f3a95b7d026 --wait',
            'cert revoke acme ./alice/client.pem --reason "laptop stolen"',
            'cert revoke acme --user alice --wait',
          ),
        )
        .addHelpText(
          'after',
          notes(
            'The other certificates of the same key are revoked too, and the key is not signed again.',
            'Members reject new connections within seconds. They then restart one at a time, because etcd does not close existing connections.',
            '"nanny cert list" shows the serial numbers. To revoke all certificates, use "nanny cert rotate-ca --retire-old-now".',
          ),
        ),
    async (context, { user, reason, ...options }, tenantId, certificate) => {
      if ((certificate === undefined) === (user === undefined)) {
        throw new UsageError(
          `Specify one of a serial number, a certificate file or --user <name>. To list the certificates: nanny cert list ${tenantId}`,
        );
      }
      const which = certificate === undefined ? { user } : await identifyCertificate(context, certificate);
      const body = { ...which, ...(reason !== undefined && { reason }) };
      const what =
        user === undefined ? `certificate ${certificate} and its key` : `all certificates of user "${user}"`;
      await confirm(context, 'revoke', `Revoke ${what} for "${tenantId}"?`, options);
      await submit(context, options, tenantId, requestFor('withdrawCredentials', { tenantId, body }), {
        doing: 'Revoking client certificates of',
        done: (_tenant, { certificates }) =>
          `Tenant "${tenantId}" rejects ${user === undefined ? 'the revoked certificate' : `the revoked certificates of user "${user}"`} (${certificates.map(({ serialNumber }) => serialNumber).join(', ')})`,
        effect: ({ certificates }) =>
          `Revoking ${certificates.map((each) => `${each.serialNumber} of user "${each.user}"`).join(', ')}. The revocation is complete when the operation has succeeded.`,
        async note({ certificates, unlistedUntil }) {
          const serialNumbers = certificates.map(({ serialNumber }) => serialNumber);
          await forgetClients(await context.api(), tenantId, serialNumbers);
          return unlistedUntil === null
            ? undefined
            : `Warning: user "${user}" may have certificates that are not on the list and stay valid until ${unlistedUntil}. ` +
                `Revoke each by its file, or revoke all certificates: nanny cert rotate-ca ${tenantId} --retire-old-now`;
        },
      });
    },
  );
}

const serialNumber = /^(?:[0-9a-f]{2}:?)+$/i;

/** Reads a serial number or a file name. Only the certificates in a file are sent, never its keys. */
async function identifyCertificate(
  { world }: CommandContext,
  text: string,
): Promise<{ serialNumber: string } | { certificate: string }> {
  const file = resolve(world.cwd, text);
  let content: Buffer;
  try {
    content = await readInput(file, 'pem');
  } catch (cause) {
    if (serialNumber.test(text)) {
      return { serialNumber: text.replaceAll(':', '').replace(/^0+/, '').toLowerCase() };
    }
    throw new CliError(
      `"${text}" is neither a hexadecimal serial number nor a readable file: ${(cause as Error).message}`,
      { cause },
    );
  }
  const { blocksIn, toPem } = await import('../../../credentials/pem.ts');
  const certificates = blocksIn(content).filter(({ label }) => label === 'CERTIFICATE');
  if (certificates.length > 0) return { certificate: certificates.map(toPem).join('') };
  throw new UsageError(`${file} contains no certificate. Nothing was sent.`);
}
