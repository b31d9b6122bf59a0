// biome-ignore lint/suspicious/noExplicitAny: CloudFormation as it is
export type Json = any;

/** By resource type: properties whose change replaces the resource. */
export type ReplacedBy = Readonly<Record<string, readonly string[]>>;

/** The parts of a stack that an upgrade must not break. */
export interface KeptStack {
  /** By logical id: type, and the values of the properties in `ReplacedBy`. */
  readonly resources: Readonly<Record<string, readonly [type: string, values: Json]>>;
  readonly outputs: readonly string[];
}

export interface ReleasedTemplates {
  readonly replacedBy: ReplacedBy;
  readonly deployments: readonly {
    /** Settings that it was synthesized with. */
    readonly context: Readonly<Record<string, unknown>>;
    readonly stacks: Readonly<Record<string, KeptStack>>;
  }[];
}

const valuesOf = ({ Properties = {} }: Json, names: readonly string[] = []): Json =>
  Object.fromEntries(names.filter((name) => name in Properties).map((name) => [name, Properties[name]]));

export const keptOf = ({ Resources, Outputs = {} }: Json, replacedBy: ReplacedBy): KeptStack => ({
  resources: Object.fromEntries(
    Object.entries<Json>(Resources).map(([id, resource]) => [
      id,
      [resource.Type, valuesOf(resource, replacedBy[resource.Type])] as const,
    ]),
  ),
  outputs: Object.keys(Outputs),
});

/**
 * Types that a deploy may replace: they hold no data, and nothing outside their stack names them. Each change of a task
 * definition makes a new revision, and the one before stays (MemberTask).
 */
const renewable = [
  'AWS::ApiGateway::Deployment',
  'AWS::CDK::Metadata',
  'AWS::CloudWatch::Dashboard',
  'AWS::ECS::TaskDefinition',
  'AWS::IAM::ManagedPolicy',
  'AWS::IAM::Policy',
  'AWS::Lambda::Permission',
];

/** Resources that a deploy of the new templates would remove or replace, a line each. */
export function lostBy(
  before: Readonly<Record<string, KeptStack>>,
  now: Readonly<Record<string, Json>>,
  replacedBy: ReplacedBy,
): string[] {
  return Object.entries(before).flatMap(([stack, { resources }]) =>
    Object.entries(resources).flatMap(([id, [type, values]]) => {
      if (renewable.includes(type)) return [];
      const resource = now[stack]?.Resources[id];
      if (resource?.Type !== type) return [`${stack}: ${id} (${type}) is gone`];
      const today = valuesOf(resource, replacedBy[type]);
      return (replacedBy[type] ?? [])
        .filter((property) => JSON.stringify(today[property]) !== JSON.stringify(values[property]))
        .map((property) => `${stack}: ${id} (${type}) is replaced, because of its ${property}`);
    }),
  );
}
