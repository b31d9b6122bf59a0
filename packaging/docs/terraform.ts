/** The Terraform provider's description of the spec, and its reference page. */
import { readFileSync } from 'node:fs';
import { defaultOf, type FieldName, fieldsOfSpec, specFields } from '../../contracts/spec/spec.ts';
import { code, fillPage, table, withoutLinks } from './markdown.ts';
import { choicesOf, type JsonSchema, sentSchemas, variantsOf } from './spec-schemas.ts';

/** The type of `Field` in terraform/internal/spec/fields.go, and the limits for the reference. */
interface Shape {
  readonly type: 'string' | 'integer' | 'boolean' | 'set' | 'map' | 'object' | 'objects';
  readonly enum?: readonly unknown[] | undefined;
  readonly minimum?: number | undefined;
  readonly maximum?: number | undefined;
  readonly parts?: readonly (Shape & { name: string; apiName: string; required: boolean })[];
}

const snakeCase = (name: string): string =>
  name.replace(/[KMG]iB|[A-Z]/g, (word) => `_${word.toLowerCase()}`);

/** @throws Error for a schema that the provider cannot represent */
function shapeOf(name: string, schemas: readonly JsonSchema[]): Shape {
  const variants = schemas.flatMap(variantsOf);
  const { type, items, properties, additionalProperties, minimum, maximum } = variants[0]!;
  const allowed = choicesOf(variants);
  if (type === 'string' || type === 'boolean') return { type, enum: allowed };
  if (type === 'integer' || (type === 'number' && allowed?.every(Number.isInteger)))
    return { type: 'integer', enum: allowed, minimum, maximum };
  if (items?.type === 'string') return { type: 'set', enum: items.enum };
  if (additionalProperties && additionalProperties.type === 'string') return { type: 'map' };
  if (additionalProperties) return { ...shapeOf(name, [additionalProperties]), type: 'objects' };
  if (properties === undefined) throw new Error(`The Terraform provider has no type for the field ${name}.`);
  // Terraform has no unions, so the variants become one object.
  const names = new Set(variants.flatMap((variant) => Object.keys(variant.properties ?? {})));
  const parts = [...names].map((part) => ({
    name: snakeCase(part),
    apiName: part,
    required: variants.every(({ required }) => required?.includes(part)),
    ...shapeOf(
      `${name}.${part}`,
      variants.flatMap((variant) => variant.properties?.[part] ?? []),
    ),
  }));
  return { type: 'object', parts };
}

function defaultsOf(name: FieldName): { default?: unknown; defaultByVolume?: Record<string, unknown> } {
  if (typeof specFields[name].default !== 'function') return { default: defaultOf(name) };
  const volumes = specFields.volume.schema.options;
  return {
    defaultByVolume: Object.fromEntries(volumes.map((volume) => [volume, defaultOf(name, { volume })])),
  };
}

function fields() {
  const sent = sentSchemas();
  return fieldsOfSpec.map(([name, { about, clearable, inParts, formerDefault }]) => ({
    name: snakeCase(name),
    apiName: name,
    description: withoutLinks(about),
    ...shapeOf(name, [sent[name]]),
    clearable,
    inParts,
    keptIfOmitted: formerDefault !== undefined || undefined,
    ...defaultsOf(name),
  }));
}

/** The provider leaves the check of values to the API. */
const withoutLimits = (key: string, value: unknown) =>
  ['enum', 'minimum', 'maximum'].includes(key) ? undefined : value;

export const terraformFields = (): string => `${JSON.stringify(fields(), withoutLimits, 2)}\n`;

function valuesText({ type, enum: choices, minimum, maximum, parts }: Shape): string {
  if (parts)
    return `${type === 'objects' ? 'map of objects' : 'object'} with ${parts.map((part) => `${code(part.name)} (${valuesText(part)})`).join(', ')}`;
  const listed = choices?.map((choice) => code(JSON.stringify(choice))).join(', ');
  if (type === 'set' || type === 'map') return `${type} of ${listed ?? 'strings'}`;
  return listed ?? (minimum === undefined ? type : `${minimum} to ${maximum}`);
}

function hcl(value: unknown): string {
  if (typeof value !== 'object' || Array.isArray(value)) return JSON.stringify(value);
  const parts = Object.entries(value!).map(([name, part]) => `${snakeCase(name)} = ${hcl(part)}`);
  return parts.length === 0 ? '{}' : `{ ${parts.join(', ')} }`;
}

export function terraformPage(): string {
  const rows = fields().map((field) => [
    code(field.name),
    valuesText(field),
    field.default === undefined
      ? (new Map(fieldsOfSpec).get(field.apiName)?.defaultText ?? '')
      : code(hcl(field.default)),
  ]);
  const page = readFileSync(new URL('../../docs/reference/terraform.md', import.meta.url), 'utf8');
  return fillPage(page, { spec: table(['Argument', 'Values', 'Default'], rows) });
}
