import { isDeepStrictEqual } from 'node:util';
import { inputsType } from '../lambdas/inputs/inputs.ts';

interface Lookup {
  readonly StackName: string;
  readonly OutputName: string;
}

type Resources = Readonly<Record<string, unknown>>;

/** `prod-c1-fleet` becomes `InputsFromProdC1Fleet`. */
const inputsIdOf = (stackName: string): string =>
  `InputsFrom${stackName.replaceAll(/(?:^|-+)(.?)/g, (_, first: string) => first.toUpperCase())}`;

/**
 * Moves each lookup that occurs more than once into an inputs resource, one for each stack that is read. Its attributes
 * have the names of the outputs. A lookup that occurs once stays as it is written.
 * @param service the properties that every inputs resource has
 * @param region the stack's own Region, as its template writes it
 */
export function lookUpOnce(resources: Resources, service: object, region: unknown): Resources {
  /** A copy of a value in which `replace` has been applied to each lookup of a named stack in this Region. */
  function mapLookups(value: unknown, replace: (lookup: Lookup, written: object) => object): unknown {
    if (Array.isArray(value)) return value.map((item) => mapLookups(item, replace));
    if (typeof value !== 'object' || value === null) return value;
    if (!('Fn::GetStackOutput' in value))
      return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, mapLookups(item, replace)]));
    const { StackName, OutputName, ...where } = value['Fn::GetStackOutput'] as Record<string, unknown>;
    const isNamed = typeof StackName === 'string' && typeof OutputName === 'string';
    return isNamed && isDeepStrictEqual(where, { Region: region })
      ? replace({ StackName, OutputName }, value)
      : value;
  }

  const [seen, repeated] = [new Set<string>(), new Set<string>()];
  mapLookups(resources, (lookup, written) => {
    const key = JSON.stringify(lookup);
    (seen.has(key) ? repeated : seen).add(key);
    return written;
  });
  const inputs = new Map<string, Record<string, object>>();
  const rewritten = mapLookups(resources, (lookup, written) => {
    if (!repeated.has(JSON.stringify(lookup))) return written;
    const id = inputsIdOf(lookup.StackName);
    inputs.set(id, { ...inputs.get(id), [lookup.OutputName]: written });
    return { 'Fn::GetAtt': [id, lookup.OutputName] };
  }) as Resources;
  const added = [...inputs].map(([id, Values]) => [
    id,
    { Type: inputsType, Properties: { ...service, Values } },
  ]);
  return { ...rewritten, ...Object.fromEntries(added) };
}
