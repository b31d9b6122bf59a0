import { Stack } from 'aws-cdk-lib';
import * as apigateway from 'aws-cdk-lib/aws-apigateway';
import * as iam from 'aws-cdk-lib/aws-iam';
import type * as lambda from 'aws-cdk-lib/aws-lambda';
import { Construct } from 'constructs';
import { privateStage } from '../../contracts/api/access/stage.ts';
import { acknowledge } from '../acknowledge.ts';

export interface PrivateApiProps {
  readonly name: string;
  readonly handler: lambda.IFunction;
  /** The resource policy, as JSON. */
  readonly policy: object;
  readonly throttle: { readonly rateLimit: number; readonly burstLimit: number };
}

/**
 * The tenant API as a private REST API, because an HTTP API cannot be private. LocalStack's
 * `test_create_execute_api_vpc_endpoint`, which is validated on AWS, calls such an API through an endpoint. The
 * endpoints are only named in the policy, so they may be in other accounts (aws-samples/aws-cross-account-private-api-demo).
 */
export class PrivateApi extends Construct {
  readonly apiId: string;
  /** Without a slash at the end. */
  readonly url: string;

  constructor(scope: Construct, id: string, { name, handler, policy, throttle }: PrivateApiProps) {
    super(scope, id);
    // A changed policy takes effect only with a new deployment, whose logical ID the CDK derives from the policy too.
    const api = new apigateway.RestApi(this, 'Api', {
      restApiName: name,
      description: 'etcd-nanny: private tenant API',
      endpointTypes: [apigateway.EndpointType.PRIVATE],
      policy: iam.PolicyDocument.fromJson(policy),
      cloudWatchRole: false,
      deployOptions: {
        stageName: privateStage,
        throttlingRateLimit: throttle.rateLimit,
        throttlingBurstLimit: throttle.burstLimit,
      },
    });
    // The stack has the output ApiUrl instead.
    api.node.tryRemoveChild('Endpoint');
    // A test invocation from API Gateway's console would skip the authorization.
    const integration = new apigateway.LambdaIntegration(handler, { allowTestInvoke: false });
    const method = api.root
      .resourceForPath('/v1/{proxy+}')
      .addMethod('ANY', integration, { authorizationType: apigateway.AuthorizationType.IAM });
    const { region, urlSuffix } = Stack.of(this);
    this.apiId = api.restApiId;
    this.url = `https://${this.apiId}.execute-api.${region}.${urlSuffix}/${privateStage}`;

    acknowledge(api, 'The api function checks each request against its zod schema.', 'AwsSolutions-APIG2');
    acknowledge(
      api.deploymentStage,
      'REST APIs write logs through one role per account and Region, which is not ours to set; the api function logs ' +
        'every call with its caller. Only the listed VPC endpoints reach the API, so it has no web ACL.',
      'AwsSolutions-APIG1',
      'AwsSolutions-APIG3',
      'AwsSolutions-APIG6',
    );
    acknowledge(
      method,
      'IAM authorizes the callers, so a Cognito user pool does not apply.',
      'AwsSolutions-COG4',
    );
  }
}
