import { describe, expect, it, onTestFinished } from 'vitest';
import { flat, type Json, lastingContext, synthesizeAnew, synthesizeUnchecked } from '../synth.ts';

let shared: ReturnType<typeof synthesizeUnchecked> | undefined;
const deployment = () => {
  shared ??= synthesizeUnchecked({
    ...lastingContext,
    egress: 'nat-instance',
    destroyWithTenants: true,
    maxTenants: 200,
  });
  return shared;
};

describe('the Cloud Map namespace', () => {
  it('keeps the tags of release 0.1.0, because CloudFormation cannot update them', async () => {
    const [namespace] = (await deployment()).of('AWS::ServiceDiscovery::PrivateDnsNamespace');
    expect(namespace?.Properties.Tags).toEqual([
      { Key: 'etcd-nanny:deployment', Value: 'prod' },
      { Key: 'etcd-nanny:project', Value: 'etcd-nanny' },
      { Key: 'etcd-nanny:stack', Value: 'prod-c1-fleet' },
      { Key: 'etcd-nanny:version', Value: '0.1.0' },
    ]);
  });
});

describe('an account whose default EBS key is customer managed', () => {
  it('lets ECS use the key for volumes, and only through EC2', async () => {
    const policy = (await deployment())
      .of('AWS::IAM::Policy')
      .find(({ Properties }) => Properties.Roles[0].Ref.startsWith('RolesInfrastructure'));
    const statements: Json[] = flat(policy?.Properties.PolicyDocument.Statement ?? []);
    const conditionOf = (action: string) =>
      statements.find(({ Action }) => [Action].flat().includes(action))?.Condition;
    const forVolumes = {
      StringEquals: { 'kms:ViaService': 'ec2.<AWS::Region>.amazonaws.com' },
      'ForAnyValue:StringEquals': { 'kms:EncryptionContextKeys': 'aws:ebs:id' },
    };
    expect(statements.flatMap(({ Action }) => Action).sort()).toEqual([
      'kms:CreateGrant',
      'kms:DescribeKey',
      'kms:GenerateDataKeyWithoutPlaintext',
      'kms:ReEncryptFrom',
      'kms:ReEncryptTo',
    ]);
    for (const action of ['GenerateDataKeyWithoutPlaintext', 'ReEncryptFrom', 'ReEncryptTo'])
      expect(conditionOf(`kms:${action}`)).toEqual(forVolumes);
    expect(conditionOf('kms:CreateGrant')).toEqual({
      ...forVolumes,
      Bool: { 'kms:GrantIsForAWSResource': 'true' },
    });
  });
});

describe('the NAT instance', () => {
  it('can have a cheaper type', async () => {
    const app = await synthesizeUnchecked({
      ...lastingContext,
      egress: 'nat-instance',
      natInstanceType: 't4g.nano',
    });
    expect(app.of('AWS::EC2::Instance')[0]?.Properties.InstanceType).toBe('t4g.nano');
  });

  it('installs cfn-signal, which some images lack', async () => {
    const [nat] = (await deployment()).of('AWS::EC2::Instance');
    expect(flat(nat?.Properties.UserData)['Fn::Base64']).toMatch(/dnf install -y [\w -]*aws-cfn-bootstrap/);
  });
});

describe('destroyWithTenants', () => {
  it("retains exactly the alarms that tenants' composite alarms refer to", async () => {
    const retained = (await deployment())
      .of('AWS::CloudWatch::Alarm')
      .filter(({ DeletionPolicy }) => DeletionPolicy === 'Retain');
    expect(retained.map(({ Properties }) => Properties.AlarmName).sort()).toEqual(
      (await deployment())
        .of('AWS::CloudWatch::Alarm')
        .map(({ Properties }) => Properties.AlarmName)
        .filter((name) => /-echo/.test(name))
        .sort(),
    );
    expect(retained.map(({ Properties }) => Properties.AlarmName)).toEqual(
      expect.arrayContaining(['prod-c1-storm-echo-1', 'prod-c1-zone-echo-1']),
    );
  });
});

describe('a deploy from Windows', () => {
  it('builds the image without the option --output, which crashes the CDK CLI there', async () => {
    const { platform } = process;
    const runOn = (value: string) => void Object.defineProperty(process, 'platform', { value });
    onTestFinished(() => runOn(platform));
    runOn('win32');
    const { images } = await synthesizeAnew(
      { imageCompression: 'zstd' },
      { rules: false, change: () => runOn(platform) },
    );
    expect(images.map(({ source }) => source.dockerOutputs)).toEqual([undefined]);
  });
});
