import type * as z from 'zod';

/** New values for some fields of a part. `undefined` removes a field. */
export type PartChange<Part> = { readonly [Field in keyof Part]?: Part[Field] | undefined };

/**
 * The function that writes one feature's part of the tenant record. Only that feature may call it
 * (test/layout.test.ts). A part without fields is left out of the record.
 */
export function writerOf<Name extends string, Part extends object>(name: Name, _schema: z.ZodType<Part>) {
  return <Tenant extends { readonly [Key in Name]?: Part | undefined }>(
    tenant: Tenant,
    change: PartChange<Part>,
  ): Tenant => {
    const { [name]: before, ...rest } = tenant;
    const fields = Object.entries({ ...before, ...change }).filter(([, value]) => value !== undefined);
    return (fields.length === 0 ? rest : { ...rest, [name]: Object.fromEntries(fields) }) as Tenant;
  };
}

/** For a field that is absent while it has no entries. */
export const unlessEmpty = <T extends object>(entries: T): T | undefined =>
  Object.keys(entries).length === 0 ? undefined : entries;

/** The record without an optional part. */
export function without<Tenant extends object>(tenant: Tenant, name: keyof Tenant): Tenant {
  const { [name]: _part, ...rest } = tenant;
  return rest as Tenant;
}

/** Texts that the record keeps in lists are cut to this length, because its item has a size limit. */
export const keptTextLength = 300;
