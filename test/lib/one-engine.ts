/**
 * The CDK checks templates with one engine of CloudFormation's rules. If an app has a resource type that the engine was
 * not made for, the CDK makes another one, which takes seconds (aws-cdk-lib, cloudformation-validate-plugin.js). So the
 * first engine is made for all types of all apps of the tests.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { App, CloudFormationValidatePlugin } from 'aws-cdk-lib';

/** If one is missing, the tests take longer and nothing else. */
const types = {
  'AWS::ApiGateway': 'Deployment Method Resource RestApi Stage',
  'AWS::ApiGatewayV2': 'Api Authorizer Integration Route Stage',
  'AWS::CloudWatch': 'Alarm CompositeAlarm Dashboard',
  'AWS::DynamoDB': 'Table',
  'AWS::EC2':
    'EIP FlowLog Instance InternetGateway NatGateway Route RouteTable SecurityGroup SecurityGroupIngress Subnet SubnetRouteTableAssociation VPC VPCEndpoint VPCGatewayAttachment',
  'AWS::ECS': 'Cluster Service TaskDefinition',
  'AWS::Events': 'Rule',
  'AWS::IAM': 'InstanceProfile Policy Role',
  'AWS::KMS': 'Key',
  'AWS::Lambda': 'EventSourceMapping Function Permission',
  'AWS::Logs': 'LogGroup',
  'AWS::Route53': 'HostedZone RecordSet',
  'AWS::S3': 'Bucket BucketPolicy',
  'AWS::SNS': 'Subscription Topic TopicPolicy',
  'AWS::SQS': 'Queue QueuePolicy',
  'AWS::SSM': 'Parameter',
  'AWS::SecretsManager': 'Secret',
  'AWS::ServiceDiscovery': 'PrivateDnsNamespace',
  Custom: 'EtcdTenant NetworkRelease TenantGuard',
};

const folder = mkdtempSync(join(tmpdir(), 'nanny-rules-'));
const templatePath = join(folder, 'all-types.json');
const all = Object.entries(types).flatMap(([service, names]) =>
  names.split(' ').map((name) => `${service}::${name}`),
);
const Resources = Object.fromEntries(all.map((Type, n) => [`Resource${n}`, { Type }]));
writeFileSync(templatePath, JSON.stringify({ Resources }));
CloudFormationValidatePlugin._singletonInstance().validate({
  appConstruct: new App({ outdir: folder }),
  templatePaths: [templatePath],
  stackTemplates: [{ templatePath, stackConstructPath: '', accountId: undefined, region: undefined }],
});
rmSync(folder, { recursive: true });
