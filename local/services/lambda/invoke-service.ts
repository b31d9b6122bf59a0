import type { InvokeResult } from '../../aws/invoker.ts';
import { AwsError, type CloudContext, type RawRequest, type RawService } from '../../aws/service.ts';

export interface InvokeServiceDeps {
  readonly context: Pick<CloudContext, 'accountId' | 'region'>;
  /** @throws Error when there is no such function */
  readonly functionArnOf: (nameOrArn: string) => string;
  readonly invokeLater: (functionArn: string, event: unknown, trace?: string) => void;
  readonly invoke: (functionArn: string, event: unknown) => Promise<InvokeResult>;
}

/** Lambda's wire protocol (restJson1), as far as functions of this project call each other: Invoke. */
export function invokeService({ functionArnOf, invokeLater, invoke }: InvokeServiceDeps): RawService {
  const target = ({ method, path }: Pick<RawRequest, 'method' | 'path'>): string => {
    const [, name] = /^\/2015-03-31\/functions\/([^/]+)\/invocations$/.exec(path) ?? [];
    if (method !== 'POST' || name === undefined)
      throw new AwsError(
        'UnknownOperationException',
        `The local cloud has no lambda:${method} ${path}.`,
        404,
      );
    try {
      return functionArnOf(decodeURIComponent(name));
    } catch (error) {
      throw new AwsError('ResourceNotFoundException', (error as Error).message, 404);
    }
  };
  return {
    kind: 'raw',
    name: 'lambda',
    describe: (request) => ({
      operation: 'Invoke',
      authorizations: [{ action: 'lambda:InvokeFunction', resource: target(request) }],
    }),
    async handle(request) {
      const { 'x-amz-invocation-type': type = 'RequestResponse', 'x-amzn-trace-id': trace } = request.headers;
      const event = JSON.parse(request.body.toString() || 'null');
      if (type === 'Event') {
        invokeLater(target(request), event, trace);
        return { status: 202 };
      }
      if (type !== 'RequestResponse') {
        throw new AwsError(
          'InvalidParameterValueException',
          `The local cloud has no invocation type ${type}.`,
        );
      }
      const result = await invoke(target(request), event);
      return {
        status: 200,
        headers: {
          'content-type': 'application/json',
          ...(!result.ok && { 'x-amz-function-error': 'Unhandled' }),
        },
        body: JSON.stringify((result.ok ? result.payload : result.error) ?? null),
      };
    },
    renderError: (error) => ({
      status: error.status,
      headers: { 'content-type': 'application/json', 'x-amzn-errortype': error.code },
      body: JSON.stringify({ Type: 'User', message: error.message }),
    }),
  };
}
