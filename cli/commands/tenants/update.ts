import type { TenantDocument } from '../../../client/api/documents.ts';
import { requestFor } from '../../../client/api/request.ts';
import { changedFields, type SpecInput } from '../../../contracts/api/requests/spec-input.ts';
import type { Labels } from '../../../contracts/spec/labels.ts';
import { sequentialRequests } from '../../apply/plan.ts';
import { warnOfSoleMember } from '../../cost/sole-member.ts';
import { withClientCaFiles } from '../../options/client-ca-files.ts';
import { addsLabels } from '../../options/labels.ts';
import { specOf, withSpecOptions } from '../../options/spec-options.ts';
import { type Changed, follow, type PaceOptions, progressLine, withPace } from '../../options/waiting.ts';
import { examples, notes } from '../../output/help-text.ts';
import { UsageError } from '../../system/errors.ts';
import { type ConfirmOptions, withYes } from '../../terminal/confirm.ts';
import { askToChange, findTenant, warnOfCutOff, warnOfShortening } from '../../terminal/confirm-change.ts';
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
      const spec: SpecInput = await withClientCaFiles(context.world, typed);
      const api = await context.api();
      const before = await findTenant(api, tenantId);
      const requests = before === undefined ? [spec] : requestsFor(spec, before);
      if (requests.length > 1 && !options.wait) {
        throw new UsageError(
          'Nothing was changed. The version changes in an operation of its own, after the scale or resize. Add --wait to run both, or change the version separately.',
        );
      }
      if (before !== undefined) await confirmRisks(context, before, spec, options);
      const lines: string[] = [];
      let changed: Changed | undefined;
      for (const request of requests) {
        const { answer, line } = await send(context, tenantId, request, options);
        if ('version' in request) warnOfDeprecated(context, [answer.tenant.spec.version]);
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

function requestsFor(spec: SpecInput, { spec: current, operation, aside = [] }: TenantDocument): SpecInput[] {
  const names = changedFields(spec, current);
  const { version, ...others } = spec;
  if (version !== undefined && names.includes('version'))
    return sequentialRequests(spec, names).length > 1 ? [others, { version }] : [spec];
  // Sending the current version would replace the members that run an older image, which is the job of "nanny upgrade".
  return [operation, ...aside].some((each) => each?.kind === 'patch') ? [spec] : [others];
}

async function confirmRisks(
  context: CommandContext,
  tenant: TenantDocument,
  spec: SpecInput,
  options: ConfirmOptions,
): Promise<void> {
  const api = await context.api();
  const cutsOff = await warnOfCutOff(context, api, tenant, spec);
  const shortens = await warnOfShortening(context, api, tenant.tenantId, spec);
  const opens = spec.auth === 'off' && tenant.spec.auth === 'on';
  if (opens)
    context.progress('Warning: without authentication, every client can read all keys and remove members.');
  if (cutsOff || shortens || opens) await askToChange(context, 'Change it?', options, shortens || opens);
}

/** Sends one request, and with --wait follows its operation. */
async function send(
  context: CommandContext,
  tenantId: string,
  spec: SpecInput,
  options: UpdateOptions,
): Promise<{ answer: Changed; line: string }> {
  const api = await context.api();
  const { labels, ...others } = spec;
  const change = labels && addsLabels(options.label) ? { spec: others, labelChanges: labels } : { spec };
  const body = { ...change, ...(options.fast && { fast: true }) };
  const { status, body: answer } = await api.exchange(requestFor('patchTenant', { tenantId, body }));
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
    ? `Tenant "${tenantId}": ${message}.`
    : `The ${operation.kind} of "${tenantId}" has succeeded.`;
  return { answer: { tenant, operation }, line };
}
