import * as z from 'zod';
import { specInputSchema } from '../../../../contracts/api/requests/spec-input.ts';
import { InvalidRequestError } from '../../../../contracts/lib/errors.ts';
import { resumeOperation } from '../../../api-kit/earlier-attempt.ts';
import { type Context, endpoint } from '../../../api-kit/endpoint.ts';
import { newOperation, recordRequest, requestReconcile } from '../../../api-kit/operations.ts';
import { placeIn, placeTenant } from '../../../api-kit/placement.ts';
import { plainBody } from '../../../api-kit/plain-body.ts';
import { ApiError } from '../../../api-kit/problem.ts';
import { requireAccepted } from '../../../api-kit/refusals.ts';
import { credentialsAnswerSchema } from '../../../api-kit/schemas.ts';
import { announce } from '../../../api-kit/start-operation.ts';
import { changeTenant, documentOf, requireTenant } from '../../../api-kit/tenant-access.ts';
import { withRevocation } from '../../../features/1-cluster/operations/revocation.ts';
import { clientsAuthority } from '../../../features/2-records/certificates/ca.ts';
import { noteExpiries } from '../../../features/2-records/certificates/routes/credentials.ts';
import {
  adoptClients,
  adoptPki,
  packTransfer,
  type Transfer,
  unpackTransfer,
  withTransfer,
} from '../../../features/2-records/certificates/routes/transfer.ts';
import {
  inherit,
  inheritedSpec,
  type Succession,
} from '../../../features/4-lifecycle/inheritance/inherit.ts';
import {
  changeMigration,
  migrationAnswers,
  migrationRefusals,
  requireMigrating,
} from '../../../features/4-lifecycle/migration/routes/migration.ts';
import { migrationSourceSchema, oldTenantSchema, withMigration } from '../../../model/record/migration.ts';
import { leavesTeam } from '../../../model/team.ts';
import { readPutBody } from './put-body.ts';
import { createTenant } from './put-tenant.ts';

// A CA key gives more than root's access to the data. So these routes lie outside the tenant's path, like a failover's.

const caTransferSchema = z.strictObject({
  /** The CA with its private key, the revocation list, the list of client certificates, and the users with the hashes of their passwords. The format is not public. */
  ca: z.string(),
});

export const exportCa = endpoint({
  method: 'post',
  path: '/v1/moves/{tenantId}/ca',
  operationId: 'exportCa',
  schemaNames: { response: 'ExportedCa' },
  access: { role: 'administrator', scope: 'deployment' },
  summary: "Get a tenant's CA, with its private key, and its users for a move",
  description: 'The timeline records the caller.',
  answers: { 200: { description: 'The CA', schema: caTransferSchema } },
  refusals: [404, 409, 422],
  async handle({ params: { tenantId } }, context) {
    const tenant = await requireTenant(context.deps, tenantId);
    requireAccepted(tenant, 'update');
    if (tenant.pki === undefined) requireAccepted(tenant, 'issue');
    const ca = await packTransfer(context.deps, tenant);
    await recordRequest(
      context,
      tenantId,
      `The CA and its key were exported for a move by ${context.caller.arn}`,
    );
    return { status: 200, isSecret: true, body: { ca } };
  },
});

const moveCertificateBodySchema = z.strictObject({ csr: z.string().max(16_384) });
const moveCertificateSchema = credentialsAnswerSchema.pick({ certificate: true, caBundle: true });

/** Longer than a command runs. */
const moveCertificateSeconds = 12 * 3_600;

export const issueForMove = endpoint({
  method: 'post',
  path: '/v1/moves/{tenantId}/credentials',
  operationId: 'issueForMove',
  schemaNames: { request: 'MoveCertificateRequest', response: 'MoveCertificate' },
  access: { role: 'administrator', scope: 'deployment' },
  summary: 'Issue a certificate for root with which a move reaches the old tenant',
  description:
    'It is valid for 12 hours, and is not on the list of certificates. Unlike the other routes for certificates, this one works after the cutover. The timeline records the caller.',
  body: plainBody(moveCertificateBodySchema),
  answers: { 200: { description: 'The certificate', schema: moveCertificateSchema } },
  refusals: [404, 409, 413, 415, 422],
  async handle({ params: { tenantId }, body: { csr } }, context) {
    const { deps, caller } = context;
    const { pki, departure } = await requireTenant(deps, tenantId);
    if (pki === undefined || departure === undefined)
      throw new ApiError('conflict', `No cutover of a move of "${tenantId}" has begun.`);
    const { certificate: ca, caKey } = clientsAuthority(pki);
    const authority = { certificate: ca, key: await deps.keyVault.decrypt(tenantId, 'ca', caKey) };
    const { certificate, serialNumber } = await deps.pki.signClient(
      authority,
      'root',
      csr,
      moveCertificateSeconds,
      { tenantId },
    );
    await recordRequest(
      context,
      tenantId,
      `Client certificate ${serialNumber} issued for user "root" for the move, requested by ${caller.arn}`,
      'certificate-issued',
    );
    return { status: 200, body: { certificate, caBundle: pki.caBundle } };
  },
});

const returnBodySchema = caTransferSchema.extend({});

export const returnCertificates = endpoint({
  method: 'put',
  path: '/v1/moves/{tenantId}/ca',
  operationId: 'returnCertificates',
  access: { role: 'administrator', scope: 'deployment' },
  summary: 'Add the certificates that the new tenant of an aborted move has issued or revoked',
  description: "The body is the new tenant's answer to `exportCa`. The CA of the old tenant stays the same.",
  body: plainBody(returnBodySchema),
  answers: migrationAnswers,
  refusals: migrationRefusals,
  async handle({ params: { tenantId }, body }, context) {
    const { deps } = context;
    const transfer = requireTransfer(body.ca);
    const operation = newOperation(
      context,
      tenantId,
      'withdraw',
      'Client certificates revoked during an aborted move',
    );
    const { tenant } = await changeTenant(deps, tenantId, (newest) => {
      requireAccepted(newest, 'revoke');
      if (!transfer.authorities.some(({ certificate }) => newest.pki!.caBundle.includes(certificate.trim())))
        throw new ApiError('conflict', `The CA of one of the two tenants has been replaced.`);
      const merged = withTransfer(newest, transfer, deps.clock.now());
      return merged.pki!.revoked === newest.pki!.revoked
        ? merged
        : withRevocation(merged, operation, deps.clock.now());
    });
    if (
      [tenant.operation, ...(tenant.deferred ?? [])].some(
        (each) => each?.operationId === operation.operationId,
      )
    )
      await announce(context, tenant, operation);
    await adoptClients(deps, tenant, transfer);
    await noteExpiries(deps, tenant);
    // The sweep gives the members the revocations, and the backup function saves them in the bucket.
    await Promise.all([requestReconcile(deps, tenant, 'sweep'), requestReconcile(deps, tenant, 'backup')]);
    return { status: 200, body: await documentOf(deps, tenant) };
  },
});

function requireTransfer(ca: string): Transfer {
  const transfer = unpackTransfer(ca);
  if (transfer !== undefined) return transfer;
  const message = 'must be the answer of exportCa, from a deployment of the same release';
  throw new InvalidRequestError(`The CA ${message}.`, [{ field: 'ca', message }]);
}

const arrivalBodySchema = caTransferSchema.extend({
  oldTenant: oldTenantSchema,
  /** As for `putTenant`. These three fields are used only if the tenant does not exist yet. */
  spec: specInputSchema.optional(),
  migrateFrom: migrationSourceSchema.extend({ bytes: z.int().min(1) }).optional(),
  /** By default the emptiest open cell, and another than the old tenant's if there is one. */
  cell: z.string().max(32).optional(),
});

type Arrival = z.infer<typeof arrivalBodySchema>;

export const putArrival = endpoint({
  method: 'put',
  path: '/v1/moves/{tenantId}/arrival',
  operationId: 'putArrival',
  schemaNames: { request: 'ArrivalRequest' },
  access: { role: 'administrator', scope: 'deployment' },
  summary: 'Create the new tenant of a move',
  description:
    'Like `putTenant` with `migrateFrom`, but the tenant gets the users from `exportCa`, and the CA unless it leaves its team. Send it again once the old ' +
    'tenant is held, to add the certificates that were issued or revoked in between. It is refused if the spec or the users of the old tenant have changed.',
  body: plainBody(arrivalBodySchema),
  answers: migrationAnswers,
  refusals: [403, ...migrationRefusals],
  async resume({ params }, context) {
    await resumeOperation(context, params.tenantId);
    // The rest of the request can be repeated.
    return undefined;
  },
  async handle({ params: { tenantId }, body }, context) {
    const { deps } = context;
    const transfer = requireTransfer(body.ca);
    if (body.migrateFrom && !(await deps.store.get(tenantId)))
      await create(context, tenantId, body, transfer);
    const document = await changeMigration(context, tenantId, (tenant, { oldTenant, hasOwnCa }, now) => {
      requireMigrating(tenant);
      if (oldTenant?.id !== body.oldTenant.id)
        throw new ApiError('already-exists', `Tenant "${tenantId}" already exists, and has another source.`);
      requireUnchanged(transfer, oldTenant, `Begin again: nanny migrate abort ${tenantId}`);
      if (hasOwnCa) return undefined;
      const { caBundle, rollover } = transfer.pki;
      if (tenant.pki?.caBundle === caBundle && tenant.pki.rollover?.phase === rollover?.phase)
        return { tenant: withTransfer(tenant, transfer, now) };
      const message = `The CA of "${oldTenant.tenantId}" has been rotated since the move was prepared. Begin again: nanny migrate abort ${tenantId}`;
      throw new ApiError('conflict', message);
    });
    const tenant = await requireTenant(deps, tenantId);
    if (!tenant.migration?.hasOwnCa) await adoptClients(deps, tenant, transfer);
    return { status: 200, body: document };
  },
});

async function create(context: Context, tenantId: string, body: Arrival, transfer: Transfer): Promise<void> {
  const { deps } = context;
  const { spec, migrateFrom, oldTenant } = body;
  const { value, problems } = readPutBody({ spec, migrateFrom }, deps);
  if (problems.length > 0) {
    const all = problems.map(({ field, message }) => `${field} ${message}`).join('; ');
    throw new InvalidRequestError(`This deployment does not accept the spec: ${all}.`, problems);
  }
  requireUnchanged(transfer, oldTenant, 'Run the command again.');
  const { access, team, pki, authorities } = transfer;
  const old = { ...value.spec, ...access?.spec, clientCas: team?.clientCas ?? [] };
  const { auth = old.auth, users = old.users } = value.input;
  const succession: Succession = {
    kind: 'move',
    source: {
      spec: old,
      users: access?.users,
      pki: await adoptPki(deps, tenantId, pki, authorities),
    },
    stated: { ...value.spec, auth, users },
    leavesTeam: leavesTeam(team, deps.teams, tenantId),
  };
  const wanted = { ...value, spec: inheritedSpec(succession), input: { ...value.input, auth } };
  await createTenant(tenantId, wanted, context, {
    place: (members) => place(context, tenantId, members, body),
    complete(own) {
      const tenant = inherit(own, { ...succession, stated: own.spec }, deps.clock.now());
      return withMigration(tenant, { oldTenant, ...(tenant.pki === undefined && { hasOwnCa: true }) });
    },
  });
}

/**
 * The new tenant inherits the users once, and can then get requests of its own. So it must not take over from an old tenant
 * whose users have changed since. A held tenant accepts no such change.
 * @throws ApiError `conflict`
 */
function requireUnchanged(
  { access }: Transfer,
  { tenantId, generation }: Arrival['oldTenant'],
  advice: string,
): void {
  if (access === undefined) return;
  if (access.generation !== generation)
    throw new ApiError(
      'conflict',
      `The spec or the users of "${tenantId}" have changed since the move began. ${advice}`,
    );
  if (access.isChanging)
    throw new ApiError(
      'conflict',
      `A change of the users of "${tenantId}" has not ended yet. Try again when it has.`,
    );
}

async function place({ deps }: Context, tenantId: string, members: number, { cell, oldTenant }: Arrival) {
  if (cell === undefined) {
    const old = await deps.store.get(oldTenant.tenantId);
    const left = old && old.id === oldTenant.id ? old.cell : undefined;
    const others = deps.cells.filter(({ id, closed }) => id !== left && !closed);
    return placeTenant(others.length > 0 ? { ...deps, cells: others } : deps, tenantId, members);
  }
  const chosen = deps.cells.find(({ id }) => id === cell);
  if (chosen === undefined) {
    const message = `must be one of ${deps.cells.map(({ id }) => id).join(', ')}`;
    throw new InvalidRequestError(`There is no cell "${cell}": it ${message}.`, [{ field: 'cell', message }]);
  }
  await placeIn(deps, cell, tenantId, members, 'The move names this cell');
  return chosen;
}
