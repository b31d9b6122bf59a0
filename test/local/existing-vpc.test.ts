import { beforeEach, describe, expect, it } from 'vitest';
import { addExistingVpc } from '../../local/cloudformation/existing-vpc.ts';
import { ResourceRegistry } from '../../local/cloudformation/registry.ts';
import { checkEndpoint } from '../../local/cloudformation/vpc-endpoints.ts';

const endpoint = (logicalId: string, more: object = {}) => ({
  type: 'AWS::EC2::VPCEndpoint',
  stack: 'network',
  logicalId,
  ref: `vpce-${logicalId}`,
  properties: {
    VpcId: 'vpc-a',
    SubnetIds: ['subnet-a'],
    ServiceName: 'com.amazonaws.us-east-1.ecs',
    PrivateDnsEnabled: true,
    ...more,
  },
});

describe('an endpoint in a VPC that exists before the stacks', () => {
  let registry: ResourceRegistry;
  beforeEach(() => {
    registry = new ResourceRegistry();
    addExistingVpc(
      registry,
      { vpcId: 'vpc-a', subnets: [{ subnetId: 'subnet-a', zone: 'us-east-1a' }] },
      '127.20.0.0/16',
    );
  });

  it('is refused if the VPC or a subnet does not exist', () => {
    expect(() => checkEndpoint(registry, endpoint('one', { VpcId: 'vpc-b' }))).toThrow(
      /'vpc-b' does not exist/,
    );
    expect(() => checkEndpoint(registry, endpoint('one', { SubnetIds: ['subnet-b'] }))).toThrow(
      /'subnet-b' does not exist/,
    );
  });

  it('is refused as the 21st gateway endpoint of the Region', () => {
    const gateway = (n: number) =>
      endpoint(`gateway${n}`, { VpcEndpointType: 'Gateway', PrivateDnsEnabled: false });
    for (let n = 1; n < 20; n += 1) registry.add(gateway(n));
    expect(() => checkEndpoint(registry, gateway(20))).not.toThrow();
    registry.add(gateway(20));
    expect(() => checkEndpoint(registry, gateway(21))).toThrow(/maximum number of VPC endpoints/);
    expect(() => checkEndpoint(registry, endpoint('interface'))).not.toThrow();
  });

  it('is refused if it and another endpoint of the service both have private DNS', () => {
    registry.add(endpoint('one'));
    expect(() => checkEndpoint(registry, endpoint('two'))).toThrow(/conflicting DNS domain/);
    expect(() => checkEndpoint(registry, endpoint('two', { PrivateDnsEnabled: false }))).not.toThrow();
    expect(() => checkEndpoint(registry, endpoint('one'))).not.toThrow();
  });
});
