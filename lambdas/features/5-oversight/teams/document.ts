import * as z from 'zod';
import { sizeSchema } from '../../../../contracts/spec/spec.ts';
import { teamSchema } from '../../../model/team.ts';

const resources = { vcpu: z.number(), storageGiB: z.int() };

export const teamDocumentSchema = teamSchema.extend({
  usage: z
    .strictObject({
      tenants: z.int(),
      ...resources,
      largestSize: sizeSchema.nullable().describe('Null without tenants.'),
    })
    .describe('What counts against the limits. A limit that is absent from `limits` does not exist.'),
  cost: z
    .strictObject({ usdPerMonth: z.number(), region: z.string(), pricesAsOf: z.string() })
    .describe(
      "An estimate for its tenants as they are now, at the list prices of `region`. It leaves out the deployment's fixed cost, writes, kept snapshots, Object Lock and a copy of the backups.",
    ),
  tenants: z
    .array(z.strictObject({ tenantId: z.string(), ...resources, size: sizeSchema, usdPerMonth: z.number() }))
    .describe(
      'The share of each tenant, by name. `size` is the upper bound of `autoscale`, if that is larger.',
    ),
  unreadable: z
    .array(z.string())
    .describe('Tenants whose records cannot be read. They count only in `usage.tenants`.'),
});

export type TeamDocument = z.infer<typeof teamDocumentSchema>;

export const teamListSchema = z.strictObject({ items: z.array(teamDocumentSchema) });
