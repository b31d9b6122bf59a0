/** The types and limits of the spec's fields as callers send them, from the OpenAPI document. */
import type { FieldName } from '../../contracts/spec/spec.ts';
import { openApiDocument } from '../../lambdas/functions/api/openapi.ts';

export interface JsonSchema {
  readonly type?: string;
  readonly const?: unknown;
  readonly enum?: readonly unknown[];
  readonly minimum?: number;
  readonly maximum?: number;
  readonly items?: JsonSchema;
  readonly properties?: Readonly<Record<string, JsonSchema>>;
  readonly additionalProperties?: JsonSchema | false;
  readonly required?: readonly string[];
  readonly oneOf?: readonly JsonSchema[];
  readonly anyOf?: readonly JsonSchema[];
}

export function sentSchemas(): Readonly<Record<FieldName, JsonSchema>> {
  const schemas = openApiDocument().components.schemas as Record<string, JsonSchema>;
  return schemas.CreateRequest!.properties!.spec!.properties as Record<FieldName, JsonSchema>;
}

/** The alternatives of a union except null, or the schema itself. */
export const variantsOf = (schema: JsonSchema): JsonSchema[] =>
  (schema.anyOf ?? schema.oneOf ?? [schema]).filter(({ type }) => type !== 'null');

/** The allowed values, if the schemas list them. */
export function choicesOf(variants: readonly JsonSchema[]): unknown[] | undefined {
  const choices = variants.flatMap((variant) => variant.enum ?? variant.const ?? []);
  return choices.length > 0 ? choices : undefined;
}
