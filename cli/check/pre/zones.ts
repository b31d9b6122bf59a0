import { interfaceServices, isGatewayService } from '../../../lib/aws-services.ts';
import type { Config } from '../../../lib/config.ts';
import { note, type Outcome, ok, problem, warning } from '../finding.ts';

/** An Availability Zone as this account sees it. */
export interface Zone {
  /** The same in every account, such as `euw1-az1`. */
  readonly id: string;
  /** The name in this account, such as `eu-west-1a`. */
  readonly name: string;
  readonly isAvailable: boolean;
  /** Whether the zone has ARM machines, on which members run. */
  readonly hasArm: boolean;
  /** Services whose interface endpoints the cell needs, but the zone does not have. */
  readonly lacks: readonly string[];
}

/**
 * Regions where only these zones have Fargate (ECS developer guide, "Supported Regions for Amazon ECS on AWS Fargate").
 */
const zonesOfFargate: Readonly<Record<string, readonly string[]>> = {
  'us-west-1': ['usw1-az1', 'usw1-az3'],
  'ap-northeast-1': ['apne1-az1', 'apne1-az2', 'apne1-az4'],
  'cn-north-1': ['cnn1-az1', 'cnn1-az2'],
};

/**
 * Interface endpoints of a cell: lib/constructs/cell-endpoints.ts. Each cell has one for the join API (`execute-api`).
 */
export const endpointServices = ({ egress, existingVpc }: Config): readonly string[] => [
  ...(egress === 'endpoints' ? interfaceServices : []),
  ...(existingVpc?.endpoints.filter((service) => !isGatewayService(service)) ?? []),
  'execute-api',
];

/** Why members cannot run in a zone, if they cannot. */
function zoneProblem({ id, isAvailable, hasArm, lacks }: Zone, region: string): string | undefined {
  if (!isAvailable) return 'is not available';
  if (!hasArm) return 'has no ARM machines';
  if (zonesOfFargate[region]?.includes(id) === false) return 'has no Fargate';
  return lacks.length > 0 ? `has no endpoint for ${lacks.join(', ')}` : undefined;
}

export interface ZonesInput {
  readonly region: string;
  readonly zones: readonly Zone[];
  /** The setting `zones`. */
  readonly wanted: readonly string[] | undefined;
  /** A deployment exists already, and keeps its zones. */
  readonly isDeployed: boolean;
  /** The zones are those of the user's subnets. */
  readonly inExistingVpc: boolean;
}

/** Judges whether members can run in three zones, and gives the zones' ids to copy. */
export function judgeZones({ region, zones, wanted, isDeployed, inExistingVpc }: ZonesInput): Outcome {
  const fit = zones
    .filter((zone) => zoneProblem(zone, region) === undefined)
    .sort((a, b) => (a.id < b.id ? -1 : 1));
  const others = zones.flatMap((zone) => {
    const why = zoneProblem(zone, region);
    return why === undefined ? [] : [`${zone.id} ${why}`];
  });
  const because = others.length > 0 ? ` (${others.join('; ')})` : '';
  const setting = `"zones": ${JSON.stringify(fit.slice(0, 3).map(({ id }) => id))}`;
  if (isDeployed) return note('the existing deployment keeps its zones');
  if (fit.length < 3)
    return problem(
      `${region} has ${fit.length} of the three zones that members need${because}`,
      'Choose another Region, such as us-east-1, us-west-2, eu-west-1 or ap-southeast-2: AWS_REGION=<region>.',
    );
  const ids = fit.map(({ id }) => id).join(', ');
  if (wanted === undefined) {
    // The Region has only three zones, so CloudFormation can choose no others.
    if (zones.length === 3) return ok(`${ids}; to name them: ${setting}`);
    return warning(
      `the setting "zones" is missing, and CloudFormation may choose zones other than ${ids}${because}`,
      `Before the first deploy, put this into "context" of cdk.json: ${setting}`,
    );
  }
  const bad = wanted.flatMap((one) => {
    const zone = zones.find(({ id, name }) => id === one || name === one);
    const why = zone === undefined ? `is not a zone of ${region}` : zoneProblem(zone, region);
    return why === undefined ? [] : [`${one} ${why}`];
  });
  if (bad.length > 0)
    return problem(
      bad.join('; '),
      inExistingVpc
        ? `Choose subnets in three of these zones: ${fit.map(({ name }) => name).join(', ')}`
        : `Set other zones in "context" of cdk.json: ${setting}`,
    );
  return ok(wanted.join(', '));
}
