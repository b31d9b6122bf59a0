import * as z from 'zod';
import { dnsChangeSchema } from '../dns-change.ts';
import { writerOf } from '../part.ts';

export const dnsSchema = z.strictObject({
  /** Cloud Map service of the tenant. */
  serviceId: z.string().optional(),
  /** Unfinished changes of DNS records, by member. An entry can outlive its member. */
  changes: z.record(z.string(), dnsChangeSchema).optional(),
});

type WithDns = { readonly dns?: z.infer<typeof dnsSchema> | undefined };

export const withDns = writerOf('dns', dnsSchema);

export const withDnsName = <T extends WithDns>(tenant: T, serviceId: string): T =>
  withDns(tenant, { serviceId });

export const withoutDnsName = <T extends WithDns>(tenant: T): T =>
  withDns(tenant, { serviceId: undefined, changes: undefined });
