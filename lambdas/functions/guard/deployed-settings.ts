// Reads the permanent settings from deployed templates. The templates of every release show them in the same way.

/** The settings that a stack fixes, as text. */
export type PermanentSettings = Readonly<Record<string, string>>;

export interface Template {
  readonly Resources: Readonly<
    Record<string, { readonly Type: string; readonly Properties?: Readonly<Record<string, unknown>> }>
  >;
}

export const notSet = 'not set';
export const anyDays = 'any number of days';
/** Stands for an ID that is known only during a deploy. */
export const fromOtherStack = 'from another stack';

const isText = (value: unknown): value is string => typeof value === 'string';

/** The order of subnets does not matter. */
export const idsText = (ids: readonly unknown[]): string =>
  ids.every(isText) ? ids.toSorted().join() : fromOtherStack;

/** Omits the tags that every namespace has, and those whose values are known only during a deploy. */
export const tagsText = (tags: readonly (readonly [string, unknown])[]): string =>
  tags
    .filter(([key, value]) => isText(key) && isText(value) && !key.startsWith('etcd-nanny:'))
    .map((tag) => tag.join('='))
    .sort()
    .join() || notSet;

const all = ({ Resources }: Template, type: string, prefix = '') =>
  Object.entries(Resources).flatMap(([id, { Type, Properties = {} }]) =>
    Type === type && id.startsWith(prefix) ? [Properties] : [],
  );

function inState(template: Template): PermanentSettings {
  const [bucket] = all(template, 'AWS::S3::Bucket');
  return { backupObjectLockDays: bucket?.ObjectLockEnabled ? anyDays : notSet };
}

function inNetwork(template: Template): PermanentSettings {
  const [vpc] = all(template, 'AWS::EC2::VPC');
  if (vpc === undefined) {
    const [endpoint] = all(template, 'AWS::EC2::VPCEndpoint', 'EndpointsExecuteApi');
    return { vpcId: idsText([endpoint?.VpcId]), subnetIds: idsText([endpoint?.SubnetIds].flat()) };
  }
  const zones = [1, 2, 3]
    .flatMap((number) => all(template, 'AWS::EC2::Subnet', `VpcmembersSubnet${number}`))
    .map((subnet) => subnet.AvailabilityZoneId ?? subnet.AvailabilityZone);
  return {
    vpcId: notSet,
    vpcCidr: String(vpc.CidrBlock),
    zones: zones.every(isText) ? zones.join() : notSet,
  };
}

function inFleet(template: Template): PermanentSettings {
  const [namespace] = all(template, 'AWS::ServiceDiscovery::PrivateDnsNamespace');
  const tags = (namespace?.Tags ?? []) as readonly { Key: string; Value: unknown }[];
  return { namespaceTags: tagsText(tags.map(({ Key, Value }) => [Key, Value])) };
}

/** All cells get their networks and namespaces from the same settings, so those of the first cell suffice. */
export const settingsIn = { state: inState, network: inNetwork, fleet: inFleet } as const;

export type GuardedStack = keyof typeof settingsIn;
