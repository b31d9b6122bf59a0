import { RemovalPolicy, Stack } from 'aws-cdk-lib';
import { AccessLogFormat } from 'aws-cdk-lib/aws-apigateway';
import * as apigatewayv2 from 'aws-cdk-lib/aws-apigatewayv2';
import { HttpIamAuthorizer, HttpJwtAuthorizer } from 'aws-cdk-lib/aws-apigatewayv2-authorizers';
import { HttpLambdaIntegration } from 'aws-cdk-lib/aws-apigatewayv2-integrations';
import type * as lambda from 'aws-cdk-lib/aws-lambda';
import * as logs from 'aws-cdk-lib/aws-logs';
import { Construct } from 'constructs';
import type { JwtConfig } from '../config.ts';

export interface TenantApiProps {
  readonly handler: lambda.IFunction;
  readonly logRetentionDays: number;
  /** @default callers sign with SigV4, and IAM says which paths they may call */
  readonly jwt?: JwtConfig | undefined;
}

/**
 * The Common Log Format. The CDK's default has `$context.resourcePath` instead of `$context.path`, and an HTTP API
 * leaves that empty (elastic/integrations#7150).
 */
const accessLogFormat = AccessLogFormat.custom(
  '$context.identity.sourceIp $context.identity.caller $context.identity.user [$context.requestTime] ' +
    '"$context.httpMethod $context.path $context.protocol" $context.status $context.responseLength $context.requestId',
);

/**
 * The public HTTP API. It forwards only authenticated calls. The api function validates paths and bodies, and checks
 * which tenants a token may access.
 */
export class TenantApi extends Construct {
  readonly api: apigatewayv2.HttpApi;
  readonly accessLog: logs.ILogGroup;

  constructor(scope: Construct, id: string, props: TenantApiProps) {
    super(scope, id);
    this.api = new apigatewayv2.HttpApi(this, 'Api', {
      apiName: `${Stack.of(this).stackName}-tenants`,
      description: 'etcd-nanny: tenant API',
      createDefaultStage: false,
    });
    this.api.addRoutes({
      path: '/v1/{proxy+}',
      methods: [apigatewayv2.HttpMethod.ANY],
      integration: new HttpLambdaIntegration('Function', props.handler),
      authorizer: props.jwt
        ? new HttpJwtAuthorizer('Jwt', props.jwt.issuer, { jwtAudience: props.jwt.audience })
        : new HttpIamAuthorizer(),
    });
    const kept = { retention: props.logRetentionDays, removalPolicy: RemovalPolicy.DESTROY };
    // Earlier releases wrote to this group. It keeps their lines until these expire; a name would replace it.
    new logs.LogGroup(this, 'AccessLog', kept);
    // AWS adds each group outside this prefix to one resource policy of the account, and the stage fails when that
    // policy is full (aws-samples/amazon-cognito-passwordless-auth#91).
    const logGroupName = `/aws/vendedlogs/${Stack.of(this).stackName}/api-access`;
    const accessLog = new logs.LogGroup(this, 'VendedAccessLog', { ...kept, logGroupName });
    this.accessLog = accessLog;
    new apigatewayv2.HttpStage(this, 'Stage', {
      httpApi: this.api,
      stageName: '$default',
      autoDeploy: true,
      throttle: { rateLimit: 100, burstLimit: 200 },
      accessLogSettings: {
        destination: new apigatewayv2.LogGroupLogDestination(accessLog),
        format: accessLogFormat,
      },
    });
  }
}
