import { messageOf } from '../../../contracts/lib/errors.ts';
import type { CustomResourceAnswer, CustomResourceEvent } from '../../model/custom-resource.ts';

/**
 * Answers for a custom resource that may refuse a deploy.
 *
 * A rollback must not be refused, so the physical ID names what was accepted. After a refusal, the rollback asks for that
 * again. After a success, the new ID makes the update a replacement (CloudFormation user guide, "Update request for
 * CloudFormation custom resources", PhysicalResourceId), and a replacement is rolled back by deleting the new resource.
 *
 * @param physicalId names what this deploy asks for
 * @param refusal returns the reason to refuse it, if there is one
 */
export async function guardDeploy(
  event: CustomResourceEvent,
  physicalId: string,
  refusal: () => Promise<string | undefined>,
): Promise<CustomResourceAnswer> {
  const currentId = event.RequestType === 'Create' ? physicalId : event.PhysicalResourceId;
  const isSettled =
    event.RequestType === 'Delete' || (event.RequestType === 'Update' && currentId === physicalId);
  if (isSettled) return { status: 'SUCCESS', physicalId: currentId };
  const reason = await refusal();
  return reason === undefined
    ? { status: 'SUCCESS', physicalId }
    : { status: 'FAILED', physicalId: currentId, reason };
}

/** Turns the error of a check into its refusal. */
export const refuseBecause =
  (problem: string) =>
  (error: unknown): string =>
    `${problem}, so nothing was changed: ${messageOf(error)}`;
