import * as z from 'zod';

/**
 * The request that CloudFormation sends to a custom resource, and the response that it expects at ResponseURL.
 * CloudFormation turns every scalar property into a string.
 */
const common = {
  ResponseURL: z.string().min(1),
  StackId: z.string().min(1),
  RequestId: z.string().min(1),
  LogicalResourceId: z.string().min(1),
  ResourceType: z.string(),
  ResourceProperties: z.record(z.string(), z.unknown()),
};

export const customResourceEventSchema = z.discriminatedUnion('RequestType', [
  z.object({ RequestType: z.literal('Create'), ...common }),
  z.object({
    RequestType: z.literal('Update'),
    ...common,
    PhysicalResourceId: z.string(),
    OldResourceProperties: z.record(z.string(), z.unknown()),
  }),
  z.object({ RequestType: z.literal('Delete'), ...common, PhysicalResourceId: z.string() }),
]);

export type CustomResourceEvent = z.infer<typeof customResourceEventSchema>;

export interface CustomResourceAnswer {
  readonly status: 'SUCCESS' | 'FAILED';
  readonly physicalId: string;
  /** Why it failed, or the effects of a change; the first thing that people see in the stack's events. */
  readonly reason?: string;
  /** The attributes for `Fn::GetAtt`. Never put a secret here: every caller that may describe the stack can see it. */
  readonly data?: Readonly<Record<string, string>>;
}

/** CloudFormation takes at most 4096 bytes for the whole answer, so a longer reason is cut. */
const maxReason = 1000;

export const customResourceResponse = (
  event: Pick<CustomResourceEvent, 'StackId' | 'RequestId' | 'LogicalResourceId'>,
  { status, physicalId, reason, data }: CustomResourceAnswer,
): Record<string, unknown> => ({
  Status: status,
  Reason: (reason ?? 'Done').slice(0, maxReason),
  PhysicalResourceId: physicalId,
  StackId: event.StackId,
  RequestId: event.RequestId,
  LogicalResourceId: event.LogicalResourceId,
  ...(data ? { Data: data } : {}),
});
