/** Summarizes the templates as text for review, with whatever several resources share listed once. */
import { readable } from '../../../local/aws/readable.ts';
import type { Json, Synthesized } from '../synth.ts';
import { type Fact, filled, plain, section, setting } from './text.ts';

type Templates = Synthesized['templates'];

/** Every property is listed except these, so a new property appears in the summary by itself. */
const omitted: readonly RegExp[] = [
  // Text and charts for people.
  /Description$|^(PolicyName|DashboardBody)$/,
  // A hash, which changes with the code.
  /^Code$/,
  // suites/conventions.ts checks the tags.
  /Tags$/,
  // These have sections of their own.
  /^(AssumeRolePolicyDocument|KeyPolicy|Policy|Policies|Environment)$/,
];

const list = <T>(value: T | T[] = []): T[] => (Array.isArray(value) ? value : [value]);
const shortName = (stack: string): string => stack.replace('etcd-nanny-', '');

interface Listed {
  readonly stack: string;
  /** The logical id without its hash, and with the stack if another stack has the same id. */
  readonly owner: string;
  readonly resource: Json;
}

function resourcesOf(templates: Templates): Listed[] {
  const all = Object.entries<Json>(templates).flatMap(([stack, { Resources }]) =>
    Object.entries(readable(Resources)).map(([id, resource]) => ({
      stack: shortName(stack),
      owner: plain(id),
      resource,
    })),
  );
  return all.map((each) => {
    const isAmbiguous = all.some(({ stack, owner }) => owner === each.owner && stack !== each.stack);
    return isAmbiguous ? { ...each, owner: `${each.owner} (${each.stack})` } : each;
  });
}

function statementsOf(owner: string, document: Json): Fact[] {
  return list<Json>(document?.Statement).map(({ Sid, Effect, Action, ...others }) => {
    const details = Object.keys(others)
      .sort()
      .map((key) => `\n${setting(key, others[key])}`);
    const text = `${Effect} ${list(Action).join(', ')}${Sid ? ` (${Sid})` : ''}${details.join('')}`;
    return { owner, text: text.replaceAll('\n', '\n  ').replaceAll(`<${owner}.Arn>`, '<itself>') };
  });
}

/** Every policy statement, with its resources, conditions and principals. */
function access(resources: readonly Listed[]): string {
  const attachedTo = (targets: (properties: Json) => Json) =>
    resources.flatMap(({ stack, resource: { Properties = {} } }) =>
      list<string>(Properties.PolicyDocument && targets(Properties)).flatMap((reference) => {
        const name = plain(reference).replace(/^<|>$/g, '');
        const ambiguous = resources.find(({ owner }) => owner === `${name} (${stack})`);
        return statementsOf(ambiguous?.owner ?? name, Properties.PolicyDocument);
      }),
    );
  const embedded = (documents: (properties: Json) => Json) =>
    resources.flatMap(({ owner, resource: { Properties = {} } }) =>
      list(documents(Properties)).flatMap((document) => statementsOf(owner, document)),
    );
  return [
    section(
      'Trust policies',
      embedded((role) => role.AssumeRolePolicyDocument),
    ),
    section('Permissions of roles', [
      ...attachedTo((policy) => policy.Roles),
      ...embedded((role) => role.Policies?.map((policy: Json) => policy.PolicyDocument)),
    ]),
    section('Resource policies', [
      ...attachedTo((policy) =>
        policy.Roles ? [] : (policy.Queues ?? policy.Topics ?? policy.Bucket ?? '?'),
      ),
      ...embedded((resource) => resource.KeyPolicy ?? resource.Policy),
    ]),
  ].join('\n');
}

/** Some values are JSON in a string. */
const parsed = (value: Json): Json =>
  typeof value === 'string' && value.startsWith('{"') ? JSON.parse(value) : value;

const settingsIn = (values: Json): string[] =>
  Object.entries(values)
    .filter(([name]) => !omitted.some((pattern) => pattern.test(name)))
    .map(([name, value]) => setting(name, parsed(value)));

/** One input of an alarm on metric math. */
function metricLine({ MetricStat, ...query }: Json): Json {
  if (MetricStat === undefined) return query;
  const { Metric, Stat, Period } = MetricStat;
  const dimensions = list<Json>(Metric.Dimensions).map(({ Name, Value }) => ` ${Name}=${Value}`);
  const returned = query.ReturnData === false ? '' : ', returned';
  return `${query.Id} = ${Stat}(${Metric.Namespace} ${Metric.MetricName}${dimensions.join('')}) per ${Period} s${returned}`;
}

function settingsOf({ stack, resource }: Listed): string[] {
  const { Type, Properties = {}, DependsOn, Metadata: _, ...attributes } = resource;
  // A custom resource waits for most of its stack, which suites/cells.ts and suites/control-plane.ts check. The CDK makes
  // each function wait for its role.
  const waits = Type.startsWith('Custom::') ? [] : list<string>(DependsOn).filter((id) => !/Role/.test(id));
  return settingsIn({
    ...Properties,
    ...attributes,
    ...(Properties.Metrics && { Metrics: Properties.Metrics.map(metricLine) }),
    ...(waits.length > 0 && { DependsOn: waits }),
    Stack: stack,
  });
}

/** A section for each type: the settings that all of its resources share, and then the others of each resource. */
function settings(resources: readonly Listed[]): string {
  const types = [...Map.groupBy(resources, ({ resource }) => resource.Type as string)];
  const sections = types.map(([type, ofType]) => {
    const all = ofType.map((each) => ({ owner: each.owner, texts: settingsOf(each).sort() }));
    const isCommon = (text: string) => all.length > 1 && all.every(({ texts }) => texts.includes(text));
    const common = all[0]!.texts.filter(isCommon).map((text) => ({ owner: '(all)', text }));
    const own = all.map(({ owner, texts }) => {
      const others = texts.filter((text) => !isCommon(text));
      return { owner, text: filled(others, '; ') || '(nothing else)' };
    });
    return section(type, [...common, ...own]);
  });
  return sections.sort().join('\n');
}

function environment(resources: readonly Listed[]): string {
  const facts = resources.flatMap(({ owner, resource }) =>
    settingsIn(resource.Properties?.Environment?.Variables ?? {}).map((text) => ({ owner, text })),
  );
  return section('Environment variables', facts);
}

/** The outputs for references between stacks are left out, because the references are listed. */
function outputs(templates: Templates): string {
  const facts = Object.entries<Json>(templates).flatMap(([stack, { Outputs = {} }]) =>
    Object.entries<Json>(readable(Outputs))
      .filter(([name]) => !name.startsWith('PublishOutput') && name !== 'SharedOutputs')
      .map(([name, output]) => ({
        owner: shortName(stack),
        text: setting(name, output.Export ? output : output.Value),
      })),
  );
  return section('Outputs', facts);
}

/** The text of each file in this folder. */
export function summarize(templates: Templates): Record<string, string> {
  const resources = resourcesOf(templates);
  // A policy is listed only through its statements.
  let rest = resources.filter(({ resource }) => resource.Properties?.PolicyDocument === undefined);
  const take = (types: RegExp): string => {
    const taken = rest.filter(({ resource }) => types.test(resource.Type));
    rest = rest.filter((each) => !taken.includes(each));
    return settings(taken);
  };
  return {
    'access.txt': `${access(resources)}\n${take(/^AWS::IAM::|::Permission$/)}`,
    'alarms.txt': take(/^AWS::(CloudWatch|SNS)::/),
    'functions.txt': `${take(/^AWS::(Lambda|SQS|Events)::|^Custom::/)}\n${environment(resources)}`,
    'network.txt': take(/^AWS::(EC2|Route53|ServiceDiscovery|ApiGateway\w*)::/),
    'storage-and-tasks.txt': take(/./),
    'outputs.txt': outputs(templates),
  };
}
