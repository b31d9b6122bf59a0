import { createHash } from 'node:crypto';
import * as z from 'zod';
import { requestFor } from '../../../client/api/request.ts';
import { ControlPlaneError, messageOf } from '../../../contracts/lib/errors.ts';
import type { Log } from '../../../contracts/lib/log.ts';
import { ApiRefusal } from '../../adapters/tenant-api-client.ts';
import type { CustomResourceAnswer, CustomResourceEvent } from '../../model/custom-resource.ts';
import { accessSchema } from './client-user.ts';
import { type CredentialsDeps, keepCredentials, storedIn, type Where } from './credentials.ts';
import { lookUp } from './look-up.ts';
import { observe } from './observe.ts';
import { claim, type OwnershipDeps, reasonToKeep, releaseTenant } from './ownership.ts';
import { put, remove, unprotect } from './perform.ts';
import {
  type Ask,
  hasMade,
  isNew,
  isRefused,
  type Observed,
  type Progress,
  plan,
  refusedId,
  type Whose,
} from './plan.ts';
import { readRequest, type WantedCredentials } from './request.ts';
import { foundSchema, whoseIs } from './whose.ts';

export interface RunDeps extends CredentialsDeps, OwnershipDeps {
  readonly log: Log;
  readonly remainingMs: () => number;
}

export type RunResult =
  | { readonly kind: 'answer'; readonly answer: CustomResourceAnswer }
  /** This invocation is about to time out; continue in a new one. */
  | { readonly kind: 'continue'; readonly progress: Progress };

const pollMs = { first: 500, most: 10_000 } as const;
/** With less time left, the work continues in a new invocation. This is enough for one iteration and one call. */
const reserveMs = 90_000;

/** Works on one event of CloudFormation until it can be answered, or until this invocation's time is nearly over. */
export async function run(
  event: CustomResourceEvent,
  begun: Progress | undefined,
  deps: RunDeps,
): Promise<RunResult> {
  const { log, clock } = deps;
  const startedAt = clock.now().toISOString();
  const fallback =
    'PhysicalResourceId' in event ? event.PhysicalResourceId : refusedId(event.LogicalResourceId);
  let progress: Progress = begun ?? { startedAt };
  let ask: Ask | undefined;
  try {
    if (
      'PhysicalResourceId' in event &&
      event.RequestType === 'Delete' &&
      isRefused(event.PhysicalResourceId)
    )
      return succeed(event.PhysicalResourceId);
    const request = readRequest(event);
    ask = request.ask;
    let pause: number = pollMs.first;
    for (;;) {
      const step = await advance(event, ask, progress, request.credentials, deps);
      if ('answer' in step) return step;
      if (step.why !== undefined) {
        log.info('waiting', { tenantId: ask.wanted.tenantId, why: step.why });
        await clock.sleep(pause);
        pause = Math.min(pause * 1.5, pollMs.most);
      } else pause = pollMs.first;
      progress = step.progress;
      if (deps.remainingMs() < reserveMs) return { kind: 'continue', progress };
    }
  } catch (error) {
    if (!(error instanceof ControlPlaneError)) log.error('the resource failed', { error });
    return fail(reasonOf(error), ask, progress, fallback, deps);
  }
}

const reasonOf = (error: unknown): string => {
  if (error instanceof z.ZodError)
    return `The function cannot read an event of CloudFormation or an answer of the API: ${z.prettifyError(error)}`;
  return messageOf(error);
};

interface Step {
  readonly progress: Progress;
  /** The reason to wait before the next iteration. */
  readonly why?: string;
}

/** One iteration: observes, plans and makes one move. @throws ControlPlaneError if the API refuses */
async function advance(
  event: CustomResourceEvent,
  ask: Ask,
  before: Progress,
  credentials: WantedCredentials,
  deps: RunDeps,
): Promise<Step | Extract<RunResult, { kind: 'answer' }>> {
  let progress = before;
  try {
    const seen = await observe(ask, progress, deps.api);
    if (isNew(ask) && !progress.created && hasMade(seen, progress, deps.roleName))
      progress = { ...progress, created: true };
    const { tenant } = seen;
    const whose = await ownerOf(ask, tenant, progress, credentials, deps);
    if (whose === 'own' && tenant !== undefined) progress = { ...progress, id: tenant.id };
    const keptBecause = ask.kind === 'delete' ? await reasonToKeep(event, tenant, deps) : undefined;
    const move = plan(ask, { ...seen, whose, keptBecause }, progress, deps.roleName, deps.clock.now());
    switch (move.do) {
      case 'put':
        return { progress: await put(ask, progress, deps) };
      case 'delete':
        return { progress: await remove(ask, progress, deps.api) };
      case 'release':
        deps.log.info(move.note, { tenantId: ask.wanted.tenantId });
        await releaseTenant(event, move.tenantId, tenant!, deps);
        return succeed(move.tenantId);
      case 'unprotect':
        return { progress: await unprotect(ask, progress, deps.api) };
      case 'wait':
        return { progress, why: move.why };
      case 'refuse-update':
        return await refuseUpdate(event, move.reason, credentials, deps);
      case 'fail':
        return await fail(move.reason, ask, progress, refusedId(ask.wanted.tenantId), deps);
      case 'finish':
        if (move.note) deps.log.info(move.note, { tenantId: ask.wanted.tenantId });
        return await finish(event, ask, tenant, progress, credentials, deps);
    }
  } catch (error) {
    const isTransient = error instanceof ControlPlaneError && error.retryable;
    const late = deps.clock.now().getTime() > Date.parse(progress.startedAt) + ask.wanted.timeoutMs;
    if (!isTransient || late) throw error;
    return { progress, why: error.message };
  }
}

/** Whether the tenant that a resource already has is still the stack's own. Undefined for a new resource. */
async function ownerOf(
  ask: Ask,
  tenant: Observed['tenant'],
  progress: Progress,
  credentials: WantedCredentials,
  deps: RunDeps,
): Promise<Whose | undefined> {
  if (tenant === undefined || isNew(ask)) return undefined;
  if (progress.id !== undefined) return progress.id === tenant.id ? 'own' : 'other';
  const tenantId = ask.kind === 'delete' ? ask.physicalId : ask.wanted.tenantId;
  const stored = await storedIn(deps.vault, credentials.SecretArn);
  return whoseIs(tenantId, tenant, stored, deps);
}

async function finish(
  event: CustomResourceEvent,
  ask: Ask,
  tenant: Observed['tenant'],
  progress: Progress,
  credentials: WantedCredentials,
  deps: RunDeps,
) {
  if (ask.kind === 'delete') return succeed(ask.physicalId);
  const { tenantId } = ask.wanted;
  const { where, written } = await keepCredentials(credentials, deps, tenant!);
  if (written) deps.log.info('secret written', { tenantId, what: written });
  // Last, because the rollback of a failed adoption does not reach the tenant.
  await claim(event, ask, tenant!, progress, deps);
  const { kind, answer } = succeedWith(tenantId, where, credentials);
  return {
    kind,
    answer: progress.effects?.length ? { ...answer, reason: progress.effects.join(' ') } : answer,
  };
}

/**
 * CloudFormation rolls back a failed update by another update, with the old and new properties swapped (README of
 * aws-cdk-lib/custom-resources, "When there are errors"). If that failed too, the stack could no longer be updated.
 * @throws ControlPlaneError unless the event is that rollback
 */
async function refuseUpdate(
  event: CustomResourceEvent,
  reason: string,
  credentials: WantedCredentials,
  { vault }: RunDeps,
) {
  const refusal = new ControlPlaneError('moved', reason);
  const stored = await storedIn(vault, credentials.SecretArn);
  if (stored === undefined || event.RequestType !== 'Update') throw refusal;
  const isRollback = stored.refusedUpdate === digestOf(event.OldResourceProperties);
  const refusedUpdate = isRollback ? undefined : digestOf(event.ResourceProperties);
  await vault.write(credentials.SecretArn, JSON.stringify({ ...stored, refusedUpdate }));
  if (!isRollback) throw refusal;
  return succeedWith(event.PhysicalResourceId, stored, credentials);
}

const digestOf = (properties: object): string =>
  createHash('sha256')
    .update(JSON.stringify(Object.entries(properties).sort()))
    .digest('hex');

function succeedWith(tenantId: string, where: Where, credentials: WantedCredentials) {
  return succeed(tenantId, {
    TenantId: tenantId,
    Endpoints: where.endpoints,
    DnsEndpoint: where.dnsEndpoint,
    DnsName: where.dnsName,
    ClusterId: where.clusterId,
    SecretArn: credentials.SecretArn,
  });
}

/**
 * Deletes the tenant that a failed request created. After a Create, CloudFormation sends a Delete for the physical id.
 * After a rename it may not, so the tenant is deleted here.
 */
async function fail(
  reason: string,
  ask: Ask | undefined,
  progress: Progress,
  fallback: string,
  deps: RunDeps,
): Promise<Extract<RunResult, { kind: 'answer' }>> {
  const answer = (physicalId: string) =>
    ({ kind: 'answer', answer: { status: 'FAILED', physicalId, reason } }) as const;
  deps.log.warn('failed', { tenantId: ask?.wanted.tenantId, reason });
  if (ask === undefined) return answer(fallback);
  if (ask.kind === 'create')
    return answer(progress.created ? ask.wanted.tenantId : refusedId(ask.wanted.tenantId));
  if (isNew(ask) && progress.created) {
    const leftover = {
      kind: 'delete',
      wanted: { ...ask.wanted, finalBackup: false },
      physicalId: ask.wanted.tenantId,
    } as const;
    await remove(leftover, progress, deps.api).catch((error: unknown) =>
      deps.log.error('could not delete the tenant that a failed rename created', { error }),
    );
  }
  return answer(ask.physicalId);
}

const succeed = (
  physicalId: string,
  data?: Record<string, string>,
): Extract<RunResult, { kind: 'answer' }> => ({
  kind: 'answer',
  answer: { status: 'SUCCESS', physicalId, ...(data ? { data } : {}) },
});

/** The scheduled daily check. It does nothing if the tenant is gone. */
export async function renew(
  wanted: WantedCredentials,
  deps: CredentialsDeps & Pick<RunDeps, 'log' | 'roleName'>,
): Promise<void> {
  const { TenantId: tenantId } = wanted;
  try {
    const found = await lookUp(deps.api, requestFor('getTenant', { tenantId }));
    const tenant = found === undefined ? undefined : foundSchema.extend({ spec: accessSchema }).parse(found);
    const stored = await storedIn(deps.vault, wanted.SecretArn);
    const whose = tenant && (await whoseIs(tenantId, tenant, stored, deps));
    if (whose !== 'own') {
      const reason =
        whose === undefined
          ? 'there is no such tenant'
          : 'another tenant has the name, or it is not certain that the tenant belongs to this stack';
      deps.log.warn('no credentials renewed', { tenantId, reason });
      return;
    }
    const { written } = await keepCredentials(wanted, deps, tenant!);
    deps.log.info(written ? 'secret written' : 'credentials are good', {
      tenantId: wanted.TenantId,
      what: written,
    });
  } catch (error) {
    if (!(error instanceof ApiRefusal) || !['not-found', 'deleting'].includes(error.code)) throw error;
    deps.log.warn('no credentials renewed', { tenantId: wanted.TenantId, reason: error.message });
  }
}
