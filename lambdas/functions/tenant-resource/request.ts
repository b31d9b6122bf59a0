import * as z from 'zod';
import { specInputSchema, withDropped } from '../../../contracts/api/requests/spec-input.ts';
import { isSameValue } from '../../../contracts/lib/same-value.ts';
import { tenantIdSchema } from '../../../contracts/spec/names.ts';
import { clientUserSchema, rootUser } from '../../../contracts/spec/users.ts';
import { type CustomResourceEvent, customResourceEventSchema } from '../../model/custom-resource.ts';
import { type Ask, isNew, type WantedTenant } from './plan.ts';

/** Which credentials are kept in which secret. */
export const wantedCredentialsSchema = z.object({
  TenantId: tenantIdSchema,
  SecretArn: z.string().min(1),
  User: clientUserSchema.optional(),
  CredentialsDays: z.coerce.number().int().min(1).max(365),
  CommonName: z.stringbool().default(true),
});
export type WantedCredentials = z.infer<typeof wantedCredentialsSchema>;

const propertiesSchema = wantedCredentialsSchema.extend({
  Spec: z.record(z.string(), z.unknown()).default({}),
  Adopt: z.stringbool().default(false),
  FinalBackup: z.stringbool().default(true),
  Retained: z.stringbool().default(false),
  TimeoutMinutes: z.coerce.number().int().min(1).max(55).default(50),
});

/** What the schedule sends. */
export const renewalSchema = z.strictObject({ Renew: wantedCredentialsSchema });

/** A CloudFormation event with the progress of an earlier invocation. */
export const tenantEventSchema = z.object({
  event: customResourceEventSchema,
  progress: z.object({
    startedAt: z.string(),
    created: z.boolean().optional(),
    operationId: z.string().optional(),
    answer: z.enum(['agreed', 'accepted', 'busy', 'protected']).optional(),
    effects: z.array(z.string()).optional(),
    id: z.string().optional(),
  }),
});

export interface Request {
  readonly ask: Ask;
  readonly credentials: WantedCredentials;
}

/** @throws z.ZodError when the resource was not made by the construct */
export function readRequest(event: CustomResourceEvent): Request {
  const properties = propertiesSchema.parse(event.ResourceProperties);
  const { Spec, Adopt, FinalBackup, Retained, TimeoutMinutes, ...credentials } = properties;
  const stated = reviveSpec(Spec);
  const wanted: WantedTenant = {
    tenantId: properties.TenantId,
    spec: stated,
    adopt: Adopt,
    finalBackup: FinalBackup,
    retained: Retained,
    timeoutMs: TimeoutMinutes * 60_000,
  };
  if (event.RequestType === 'Create') return { ask: { kind: 'create', wanted: wanted }, credentials };
  const physicalId = event.PhysicalResourceId;
  if (event.RequestType === 'Delete')
    return { ask: { kind: 'delete', wanted: wanted, physicalId }, credentials };
  const ask: Ask = { kind: 'update', wanted: wanted, physicalId };
  if (isNew(ask)) return { ask, credentials };
  if (isPackageUpgrade(event))
    return { ask: { ...ask, wanted: { ...wanted, spec: {}, keepUsers: true } }, credentials };
  const former = reviveSpec((event.OldResourceProperties.Spec ?? {}) as Record<string, unknown>);
  return { ask: { ...ask, wanted: { ...wanted, spec: withDropped(stated, former) } }, credentials };
}

/** An upgrade of the package alone causes such an update, which must not undo changes that were made by other means. */
function isPackageUpgrade(event: Extract<CustomResourceEvent, { RequestType: 'Update' }>): boolean {
  const [old, current] = [event.OldResourceProperties, event.ResourceProperties];
  // Release 0.7 wrote root for an omitted user.
  const stated = ({ Retained: _, User = rootUser, ...others }: typeof old) => ({ ...others, User });
  return !isSameValue(old, current) && isSameValue(stated(old), stated(current));
}

/** CloudFormation turns numbers and booleans into strings. This turns them back, unless the field takes the string. */
function reviveSpec(spec: Readonly<Record<string, unknown>>): Record<string, unknown> {
  const shape: Readonly<Record<string, z.ZodType>> = specInputSchema.shape;
  return Object.fromEntries(
    Object.entries(spec).map(([name, value]) => [
      name,
      shape[name]?.safeParse(value).success ? value : revive(value),
    ]),
  );
}

function revive(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(revive);
  if (typeof value === 'object' && value !== null)
    return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, revive(item)]));
  if (value === 'true' || value === 'false') return value === 'true';
  return typeof value === 'string' && /^\d+$/.test(value) ? Number(value) : value;
}
