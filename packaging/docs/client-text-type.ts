import { takesText } from '../../contracts/api/values/fields.ts';

/** The names of all properties in a JSON schema, at any depth. */
function namesIn(schema: unknown): string[] {
  if (typeof schema !== 'object' || schema === null) return [];
  const { properties = {} } = schema as { readonly properties?: object };
  return [...Object.keys(properties), ...Object.values(schema).flatMap(namesIn)];
}

/** The client's type for a body in which values may be text, as contracts/api/values/fields.ts reads it. */
export function orTextType(schemas: Readonly<Record<string, unknown>>): string {
  const names = Object.entries(schemas).flatMap(([id, schema]) =>
    id.endsWith('Request') ? namesIn(schema) : [],
  );
  // A restore point is a string anyway, and other fields named `to` take no text.
  const fields = [...new Set(names)].filter((name) => takesText(name) && name !== 'to').sort();
  return `type TextField =
${fields.map((name) => `  | '${name}'`).join('\n')};

/** A body in which values may be written as on the command line, such as \`storageGiB: '20 GB'\`. */
export type OrText<T> = T extends readonly unknown[]
  ? T
  : {
      [K in keyof T]:
        | OrText<T[K]>
        | (K extends TextField ? string : never)
        | (K extends 'autoCompaction' ? number : never);
    };`;
}
