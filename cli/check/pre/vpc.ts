import { isGatewayService } from '../../../lib/aws-services.ts';
import type { ExistingVpc } from '../../../lib/existing-vpc.ts';
import { plural } from '../../output/format.ts';
import { type Outcome, ok, problem, warning } from '../finding.ts';
import type { SubnetView, VpcView } from './read-vpc.ts';

export interface VpcInput {
  readonly vpcId: string;
  readonly vpc: VpcView | undefined;
  readonly account: string;
  readonly region: string;
  /** The VPC of the first cell, if that is deployed. */
  readonly deployedIn: string | undefined;
}

export function judgeVpc({ vpcId, vpc, account, region, deployedIn }: VpcInput): Outcome {
  if (vpc === undefined)
    return problem(
      `account ${account} has no VPC ${vpcId} in ${region}`,
      `Check the Region and the setting vpcId: aws ec2 describe-vpcs --region ${region}`,
    );
  if (deployedIn !== undefined && deployedIn !== vpcId)
    return problem(
      `the deployment runs in ${deployedIn}, and its members cannot move to ${vpcId}`,
      'Restore the previous network settings, or create a second deployment with another deploymentName.',
    );
  // AWS PrivateLink Guide, "Shared subnets": a participant cannot create endpoints, and each cell needs one.
  if (vpc.owner !== account)
    return problem(
      `${vpcId} is shared by account ${vpc.owner}, and only its owner can create the endpoint of the join API`,
      `Deploy in account ${vpc.owner}, or choose a VPC of this account.`,
    );
  // Route 53 Developer Guide, "Considerations when working with a private hosted zone".
  if (vpc.dnsAttributesOff.length > 0)
    return problem(
      `private DNS names do not resolve in ${vpcId} without ${vpc.dnsAttributesOff.join(' and ')}`,
      vpc.dnsAttributesOff
        .map((name) => name.replace(/[A-Z]/g, (letter) => `-${letter.toLowerCase()}`))
        .map((flag) => `aws ec2 modify-vpc-attribute --vpc-id ${vpcId} --${flag} --region ${region}`)
        .join(' && '),
    );
  const custom = vpc.dnsServers.filter((server) => server !== 'AmazonProvidedDNS');
  if (custom.length > 0)
    return warning(
      `${vpcId} uses its own DNS servers (${custom.join(', ')}), which may not resolve private hosted zones`,
      `Make sure that they forward the domains "internal" and "amazonaws.com" to the VPC's Route 53 Resolver.`,
    );
  return ok(`${vpcId}, with DNS resolution and DNS hostnames`);
}

export interface SubnetsInput {
  readonly wanted: ExistingVpc;
  /** All subnets of the VPC. */
  readonly subnets: readonly SubnetView[];
  /** How many tenants of three members are planned. */
  readonly tenants: number;
  /** Cells that are not deployed yet. */
  readonly newCells: number;
  /** The addresses that the cells' load balancers and proxies need in each subnet. */
  readonly ofEndpoints: number;
}

export function judgeSubnets({ wanted, subnets, tenants, newCells, ofEndpoints }: SubnetsInput): Outcome {
  const chosen = wanted.subnets.flatMap(({ subnetId }) => subnets.find(({ id }) => id === subnetId) ?? []);
  const missing = wanted.subnets
    .map(({ subnetId }) => subnetId)
    .filter((id) => !chosen.some((one) => one.id === id));
  if (missing.length > 0)
    return problem(
      `${wanted.vpcId} has no subnet ${missing.join(', ')}`,
      `Check the setting subnetIds: aws ec2 describe-subnets --filters Name=vpc-id,Values=${wanted.vpcId}`,
    );
  const zones = chosen.map(({ zone }) => zone);
  if (new Set(zones).size < 3)
    return problem(
      `the subnets are in ${zones.join(', ')}, so one zone's outage could stop a tenant`,
      'Set subnetIds to subnets in three different zones.',
    );
  if (wanted.subnets.some(({ zone }, index) => zone !== zones[index]))
    return problem(
      'the setting "zones" does not list the zones of the subnets in the order of "subnetIds"',
      `Put this into "context" of cdk.json: "zones": ${JSON.stringify(zones)}`,
    );

  // In each subnet, a new cell takes one address for its functions and one for the join API's endpoint. Each tenant
  // takes one for a member, and a second one during a restore, when the old and the new cluster both run.
  const interfaces = wanted.endpoints.filter((service) => !isGatewayService(service)).length;
  const fixed = ofEndpoints + (newCells === 0 ? 0 : 2 * newCells + interfaces);
  const [fullest] = chosen.toSorted((a, b) => a.freeAddresses - b.freeAddresses) as [SubnetView];
  const fit = Math.max(0, Math.floor((fullest.freeAddresses - fixed) / 2));
  const says = `free addresses in the fullest subnet, ${fullest.id}: ${fullest.freeAddresses}, enough for ${plural(fit, 'tenant')}`;
  if (fit >= tenants) return ok(says);
  const remedy = `Free addresses or choose larger subnets: each needs ${fixed + 2 * tenants} for ${plural(tenants, 'tenant')}.`;
  return fit === 0 ? problem(says, remedy) : warning(`${says}, not for ${tenants}`, remedy);
}
