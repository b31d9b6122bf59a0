import { isDeepStrictEqual } from 'node:util';
import { inputsType } from '../lambdas/functions/inputs/inputs.ts';
import { isShared, sharedOutputsName } from './sharing-stack.ts';

interface Lookup {
  readonly StackName: string;
  readonly OutputName: string;
}

type Resources = Readonly<Record<string, unknown>>;

export interface Reader {
  /** The properties that every inputs resource has. */
  readonly service: object;
  /** The stack's own Region, as its template writes it. */
  readonly region: unknown;
  /** The names of the stacks that have shared outputs. */
  readonly sharingStacks: readonly string[];
}

/** So many names and ARNs fit into the 4 KB of a custom resource's response (test/lib/suites/lookups.ts). */
const outputsPerResource = 16;

/**
 * Properties that identify their resource, and in which released templates have a lookup. CloudFormation plans a
 * replacement when the form of such a reference changes, even for the same value (aws/aws-cdk#38829).
 */
const identifying = ['Vpc', 'EventSourceArn', 'ServiceToken'];

/** `prod-c1-fleet` becomes `InputsFromProdC1Fleet`, and its second resource `InputsFromProdC1FleetPart2`. */
function inputsIdOf(stackName: string, part: number): string {
  const name = stackName.replaceAll(/(?:^|-+)(.?)/g, (_, first: string) => first.toUpperCase());
  return `InputsFrom${name}${part > 1 ? `Part${part}` : ''}`;
}

const keyOf = ({ StackName, OutputName }: Lookup): string => `${StackName} ${OutputName}`;

/** The lookup that a value consists of, if it reads a named stack in this Region. */
function lookupOf(value: object, region: unknown): Lookup | undefined {
  if (!('Fn::GetStackOutput' in value)) return undefined;
  const { StackName, OutputName, ...where } = value['Fn::GetStackOutput'] as Record<string, unknown>;
  const isNamed = typeof StackName === 'string' && typeof OutputName === 'string';
  return isNamed && isDeepStrictEqual(where, { Region: region }) ? { StackName, OutputName } : undefined;
}

/** A copy of the resources in which each lookup is replaced, unless `replace` returns undefined. */
function mapLookups(
  resources: Resources,
  region: unknown,
  replace: (lookup: Lookup, property: string) => object | undefined,
): Resources {
  function map(value: unknown, property: string): unknown {
    if (Array.isArray(value)) return value.map((item) => map(item, property));
    if (typeof value !== 'object' || value === null) return value;
    const lookup = lookupOf(value, region);
    if (lookup) return replace(lookup, property) ?? value;
    return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, map(item, key)]));
  }
  return map(resources, '') as Resources;
}

const canShare = ({ StackName, OutputName }: Lookup, { sharingStacks }: Reader): boolean =>
  sharingStacks.includes(StackName) && isShared(OutputName);

/**
 * The lookups that inputs resources take over. Repeated ones come first, so that they stay in the first resource for
 * their stack, where released templates have them.
 */
function lookupsToMove(resources: Resources, reader: Reader): Lookup[] {
  const seen = new Set<string>();
  const repeated = new Map<string, Lookup>();
  const shared = new Map<string, Lookup>();
  mapLookups(resources, reader.region, (lookup, property) => {
    const key = keyOf(lookup);
    if (seen.has(key)) repeated.set(key, lookup);
    else if (canShare(lookup, reader) && !identifying.includes(property)) shared.set(key, lookup);
    seen.add(key);
    return undefined;
  });
  return [...new Map([...repeated, ...shared]).values()];
}

/** The lookups of each inputs resource, by its logical ID. */
function groupByResource(lookups: readonly Lookup[]): Map<string, Lookup[]> {
  const counts = new Map<string, number>();
  const groups = new Map<string, Lookup[]>();
  for (const lookup of lookups) {
    const count = (counts.get(lookup.StackName) ?? 0) + 1;
    counts.set(lookup.StackName, count);
    const id = inputsIdOf(lookup.StackName, Math.ceil(count / outputsPerResource));
    groups.set(id, [...(groups.get(id) ?? []), lookup]);
  }
  return groups;
}

/** It reads all shared outputs with one lookup, and each other output with its own. */
function inputsResource(lookups: readonly Lookup[], reader: Reader): object {
  const written = ({ StackName, OutputName }: Lookup) => ({
    'Fn::GetStackOutput': { StackName, Region: reader.region, OutputName },
  });
  const shared = lookups.filter((lookup) => canShare(lookup, reader));
  const others = lookups.filter((lookup) => !canShare(lookup, reader));
  return {
    Type: inputsType,
    Properties: {
      ...reader.service,
      ...(shared[0] && {
        Shared: written({ StackName: shared[0].StackName, OutputName: sharedOutputsName }),
        Names: shared.map(({ OutputName }) => OutputName),
      }),
      ...(others.length > 0 && {
        Values: Object.fromEntries(others.map((lookup) => [lookup.OutputName, written(lookup)])),
      }),
    },
  };
}

/**
 * Moves lookups into inputs resources, whose attributes have the names of the outputs: those of shared outputs, and
 * any other that occurs more than once.
 */
export function lookUpOnce(resources: Resources, reader: Reader): Resources {
  const groups = [...groupByResource(lookupsToMove(resources, reader))];
  const attributes = new Map(
    groups.flatMap(([id, lookups]) =>
      lookups.map((lookup) => [keyOf(lookup), { 'Fn::GetAtt': [id, lookup.OutputName] }] as const),
    ),
  );
  return {
    ...mapLookups(resources, reader.region, (lookup) => attributes.get(keyOf(lookup))),
    ...Object.fromEntries(groups.map(([id, lookups]) => [id, inputsResource(lookups, reader)])),
  };
}
