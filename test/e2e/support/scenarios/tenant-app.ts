/**
 * A CDK app as a user with an etcd-nanny deployment in their account would write it. It runs as a program, as under the
 * CDK CLI; the variable TENANT_APP holds this round's settings (`TenantApp`).
 */
import { App, CfnOutput, CustomResource, Duration, Stack } from 'aws-cdk-lib';
import * as ec2 from 'aws-cdk-lib/aws-ec2';
import * as iam from 'aws-cdk-lib/aws-iam';
import * as lambda from 'aws-cdk-lib/aws-lambda';
import { EtcdTenant, type EtcdTenantProps } from 'etcd-nanny';

export interface TenantApp {
  readonly tenant: EtcdTenantProps;
  /** The construct's ID. @default shop */
  readonly id?: string;
  /** Folder of a function that fails every creation: a part of the app that does not come up. */
  readonly broken?: string;
  /** For a deployment with a private API. */
  readonly inVpc?: boolean;
}

const {
  tenant,
  id = 'shop',
  broken,
  inVpc,
} = JSON.parse(process.env.TENANT_APP ?? '{"tenant":{}}') as TenantApp;
const app = new App();
const stack = new Stack(app, 'shop');
const importVpc = () =>
  ec2.Vpc.fromVpcAttributes(stack, 'Vpc', {
    vpcId: 'vpc-00000000000000001',
    availabilityZones: ['us-east-1a'],
    privateSubnetIds: ['subnet-00000000000000001'],
  });
const etcd = new EtcdTenant(stack, id, { ...tenant, ...(inVpc && { privateApi: { vpc: importVpc() } }) });
const reader = new iam.Role(stack, 'Reader', {
  assumedBy: new iam.ServicePrincipal('ecs-tasks.amazonaws.com'),
});
etcd.grantRead(reader);

if (broken !== undefined) {
  const failing = new lambda.Function(stack, 'Broken', {
    code: lambda.Code.fromAsset(broken),
    handler: 'index.handler',
    runtime: lambda.Runtime.NODEJS_24_X,
    timeout: Duration.minutes(1),
  });
  const resource = new CustomResource(stack, 'Part', {
    resourceType: 'Custom::Part',
    serviceToken: failing.functionArn,
  });
  resource.node.addDependency(etcd);
}

new CfnOutput(stack, 'Endpoints', { value: etcd.endpoints });
new CfnOutput(stack, 'DnsEndpoint', { value: etcd.dnsEndpoint });
new CfnOutput(stack, 'ClusterId', { value: etcd.clusterId });
new CfnOutput(stack, 'Secret', { value: etcd.secret.secretArn });
new CfnOutput(stack, 'ReaderRole', { value: reader.roleArn });
app.synth();
