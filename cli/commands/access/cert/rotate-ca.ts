import type { TenantDocument } from '../../../../client/api/documents.ts';
import { requestFor } from '../../../../client/api/request.ts';
import { disruptiveActions } from '../../../../client/text/disruptive.ts';
import { submit, type WaitOptions, withWaiting } from '../../../options/waiting.ts';
import { examples, notes } from '../../../output/help-text.ts';
import { UsageError } from '../../../system/errors.ts';
import { type ConfirmOptions, confirm, withYes } from '../../../terminal/confirm.ts';
import type { Define } from '../../../terminal/define.ts';

export function defineCertRotateCa(define: Define): void {
  define<WaitOptions & ConfirmOptions & { retireOldNow?: boolean; finish?: boolean; reason?: string }>(
    'rotate-ca <tenant>',
    (command) =>
      withWaiting(
        withYes(command),
        'every member trusts the new CA (with --finish or --retire-old-now: only the new CA)',
      )
        .description("replace the tenant's certificate authority (CA)")
        .option('--finish', 'end a rotation whose clients all use new certificates')
        .option(
          '--retire-old-now',
          'reject all existing certificates within minutes; use if the CA key leaked',
        )
        .option('--reason <text>', 'reason to record in the timeline')
        .addHelpText(
          'after',
          examples(
            'cert rotate-ca acme --wait',
            'cert rotate-ca acme --finish --wait',
            'cert rotate-ca acme --retire-old-now --reason "key leaked"',
          ),
        )
        .addHelpText(
          'after',
          notes(
            'etcd restarts, which briefly interrupts a tenant with one member. Clients switch first: they receive the new CA with their next certificate (nanny cert issue). Restart each client with the new ca.pem, because most read it only at startup. Members switch when the last old client certificate has expired or is revoked, or when you run --finish. "nanny get" lists the clients that still need a restart.',
            'With --retire-old-now, all clients, also those of a rotation in progress, are locked out until they have a new certificate and the new ca.pem.',
          ),
        ),
    async (context, options, tenantId) => {
      const { retireOldNow = false, finish, reason } = options;
      if (retireOldNow && finish) throw new UsageError('Give either --finish or --retire-old-now.');
      if (finish) await confirm(context, 'finish-rotation', `Remove the old CA of "${tenantId}"?`, options);
      const body = { retireOldNow, ...(finish && { finish }), ...(reason !== undefined && { reason }) };
      if (retireOldNow) await confirm(context, 'retire-ca', `Retire the CA of "${tenantId}" now?`, options);
      return submit(
        context,
        options,
        tenantId,
        requestFor('rotateCertificateAuthority', { tenantId, body }),
        {
          doing: 'Rotating the certificate authority of',
          ...(retireOldNow && { effect: () => disruptiveActions['retire-ca'].effect }),
          done: ({ certificateAuthority }) => describeRotation(tenantId, certificateAuthority?.rotation),
        },
      );
    },
  );
}

type Rotation = NonNullable<TenantDocument['certificateAuthority']>['rotation'];

function describeRotation(tenantId: string, rotation: Rotation | undefined): string {
  if (rotation?.refusedBy) {
    const { addresses, askedAgainAt } = rotation.refusedBy;
    return (
      `Clients of "${tenantId}" at ${addresses.join(', ')} trust only the old certificate authority, so it stays in use.\n` +
      `Restart them with the new ca.pem. The rotation is retried after ${askedAgainAt}. To retry now: nanny cert rotate-ca ${tenantId}`
    );
  }
  return rotation?.oldTrustedUntil
    ? `Tenant "${tenantId}" has a new certificate authority; the old one is trusted until ${rotation.oldTrustedUntil} at least.\n` +
        `Before then, restart every client with a new certificate and the new ca.pem. Then "nanny cert rotate-ca ${tenantId} --finish" ends the rotation early. This step is done`
    : `Tenant "${tenantId}" trusts only the new certificate authority`;
}
