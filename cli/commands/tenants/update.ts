import { requestFor } from '../../../client/api/request.ts';
import type { SpecInput } from '../../../contracts/api/requests/spec-input.ts';
import { withoutFullStop } from '../../../contracts/lib/full-stop.ts';
import type { Labels } from '../../../contracts/spec/labels.ts';
import { warnOfSoleMember } from '../../cost/sole-member.ts';
import { withClientCaFiles } from '../../options/client-ca-files.ts';
import { addsLabels } from '../../options/labels.ts';
import { specOf, withSpecOptions } from '../../options/spec-options.ts';
import { type Changed, follow, type PaceOptions, progressLine, withPace } from '../../options/waiting.ts';
import { examples, notes } from '../../output/help-text.ts';
import { UsageError } from '../../system/errors.ts';
import { type ConfirmOptions, withYes } from '../../terminal/confirm.ts';
import {
  type ConfirmedRequest,
  confirmChange,
  hasLaterWork,
  planOf,
  type Wish,
} from '../../terminal/confirm-change.ts';
import type { CommandContext } from '../../terminal/context.ts';
import type { Define } from '../../terminal/define.ts';
import { warnOfDeprecated } from '../../terminal/deprecations.ts';

interface UpdateOptions extends PaceOptions, ConfirmOptions {
  readonly deletionProtection?: boolean;
  readonly label?: Labels | 'none';
}

const describeProtection = (tenantId: string, isOn: boolean): string =>
  `Deletion protection is ${isOn ? 'on' : 'off'}: "${tenantId}" ${isOn ? 'cannot' : 'can'} be deleted now.`;

export function defineUpdate(define: Define): void {
  define<UpdateOptions>(
    'update <tenant>',
    (command) =>
      withPace(withYes(withSpecOptions(command, 'update')), 'all members have the new settings')
        .description('change any setting of a tenant')
        .addHelpText(
          'after',
          examples(
            'update acme --deletion-protection',
            'update acme --members 5 --size medium --wait',
            'update acme --window "sat,sun 03:30 2h"',
            'update acme --autoscale small..large --auto-quota 4GiB',
          ),
        )
        .addHelpText(
          'after',
          notes(
            'The options of "nanny scale" and "nanny resize", and --version, start an operation. All others take effect immediately. To combine --version with a scale or resize, add --wait: the version changes last.',
            '--label keeps the other labels of the tenant, unless "--label none" comes first. To remove individual labels, use "nanny label".',
          ),
        ),
    async (context, options, tenantId) => {
      const typed = specOf('update', options);
      if (typed === undefined) {
        throw new UsageError(
          'Specify what to change, such as --size medium or --deletion-protection. For all options: nanny update --help',
        );
      }
      const wish = wishOf(await withClientCaFiles(context.world, typed), options);
      const plan = await planOf(await context.api(), tenantId, wish);
      if (plan && hasLaterWork(plan) && !options.wait) {
        throw new UsageError(
          'Nothing was changed. The version changes in an operation of its own, after the scale or resize. Add --wait to run both, or change the version separately.',
        );
      }
      const requests = await confirmChange(context, tenantId, wish, plan, options);
      const lines: string[] = [];
      let changed: Changed | undefined;
      for (const request of requests) {
        const labelChanges = changed ? undefined : wish.labelChanges;
        const { answer, line } = await send(context, tenantId, request, labelChanges, options);
        if ('version' in request.spec) warnOfDeprecated(context, [answer.tenant.spec.version]);
        lines.push(line);
        changed = answer;
      }
      const { deletionProtection } = options;
      context.print(changed, () => [
        ...lines,
        ...(deletionProtection === undefined ? [] : [describeProtection(tenantId, deletionProtection)]),
      ]);
    },
  );
}

function wishOf(spec: SpecInput, { label }: UpdateOptions): Wish {
  const { labels, ...others } = spec;
  return {
    action: 'change',
    ...(labels && addsLabels(label) ? { spec: others, labelChanges: labels } : { spec }),
  };
}

/** Sends one request, and with --wait follows its operation. */
async function send(
  context: CommandContext,
  tenantId: string,
  { spec, query }: ConfirmedRequest,
  labelChanges: Wish['labelChanges'],
  options: UpdateOptions,
): Promise<{ answer: Changed; line: string }> {
  const api = await context.api();
  const body = { spec, ...(labelChanges && { labelChanges }), ...(options.fast && { fast: true }) };
  const { status, body: answer } = await api.exchange(requestFor('patchTenant', { tenantId, query, body }));
  const { endedAt, message } = answer.operation;
  if (endedAt !== undefined)
    return { answer, line: `Tenant "${tenantId}": ${status === 200 ? 'nothing to change' : message}.` };
  warnOfSoleMember(context, answer);
  // A change of authentication takes only a moment, so it is always followed.
  const isUpdate = answer.operation.kind === 'update';
  if (!options.wait && !isUpdate) return { answer, line: progressLine(answer.operation) };
  context.progress(`Changing "${tenantId}"`);
  const operation = await follow(context, api, answer.operation, options);
  const tenant = await api.call('getTenant', { tenantId });
  const line = isUpdate
    ? `Tenant "${tenantId}": ${withoutFullStop(message)}.`
    : `The ${operation.kind} of "${tenantId}" has succeeded.`;
  return { answer: { ...answer, tenant, operation }, line };
}
