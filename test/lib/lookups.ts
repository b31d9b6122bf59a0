import { inputsType } from '../../lambdas/functions/inputs/inputs.ts';
import { sharedOutputsName } from '../../lib/sharing-stack.ts';

// biome-ignore lint/suspicious/noExplicitAny: CloudFormation as it is
type Json = any;

/** CloudFormation has throttled a stack with 75 (aws/aws-cdk#38010). Only a control plane of three cells needs this many. */
const mostLookups = 11;

/** Each occurrence of `Fn::GetStackOutput`, as `<stack> <output>`. */
export function lookupsIn(value: Json): string[] {
  if (typeof value !== 'object' || value === null) return [];
  const lookup = value['Fn::GetStackOutput'];
  return lookup ? [`${lookup.StackName} ${lookup.OutputName}`] : Object.values(value).flatMap(lookupsIn);
}

/**
 * A line for each output that a template looks up twice, and one if it has too many lookups. Shared outputs that do not
 * fit into one response take a second lookup.
 */
export function lookupProblems(template: Json): string[] {
  const lookups = lookupsIn(template);
  const repeated = new Set(
    lookups.filter(
      (lookup, index) => lookups.indexOf(lookup) < index && !lookup.endsWith(` ${sharedOutputsName}`),
    ),
  );
  return [
    ...[...repeated].map((lookup) => `${lookup} is looked up more than once`),
    ...(lookups.length > mostLookups ? [`${lookups.length} lookups`] : []),
  ];
}

/** What an inputs resource returns under a name: its value, or a lookup of the shared output by itself. */
function inputOf({ Values = {}, Shared, Names = [] }: Json, name: string): Json {
  if (!Names.includes(name)) return Values[name];
  const { StackName, Region } = Shared['Fn::GetStackOutput'];
  return { 'Fn::GetStackOutput': { StackName, Region, OutputName: name } };
}

/** The template without its inputs resources, and with their values in the place of their attributes. */
export function withoutInputs(template: Json): Json {
  const isInputs = (id: string): boolean => template.Resources[id]?.Type === inputsType;
  function inline(value: Json): Json {
    if (Array.isArray(value)) return value.map(inline);
    if (typeof value !== 'object' || value === null) return value;
    const [id, name] = value['Fn::GetAtt'] ?? [];
    if (isInputs(id)) {
      const input = inputOf(template.Resources[id].Properties, name);
      if (input === undefined) throw new Error(`${id} has no value ${name}.`);
      return inline(input);
    }
    return Object.fromEntries(
      Object.entries<Json>(value).map(([key, item]) => [
        key,
        key === 'DependsOn' && Array.isArray(item) ? item.filter((each) => !isInputs(each)) : inline(item),
      ]),
    );
  }
  const resources = Object.entries(template.Resources).filter(([id]) => !isInputs(id));
  return inline({ ...template, Resources: Object.fromEntries(resources) });
}
