import { isDeepStrictEqual } from 'node:util';
import { releaseGuardType } from '../../lambdas/functions/guard/release.ts';
import { AwsError, type ResourceProvider, type TemplateResource } from '../aws/service.ts';
import type { Assembly } from './assembly.ts';
import { type CustomResources, isCustom } from './custom-resources.ts';
import { metadataTypes } from './network.ts';
import type { StackResource, StackStore } from './stack-state.ts';

/**
 * Custom resources of the cloud's own stacks. Their functions can only run once all other resources are provisioned, so
 * no resource may refer to their attributes.
 */
export class OwnCustomResources {
  #items: TemplateResource[] = [];
  readonly #store: StackStore;
  readonly #custom: CustomResources;

  constructor(options: { store: StackStore; custom: CustomResources }) {
    this.#store = options.store;
    this.#custom = options.custom;
  }

  provider(assembly: Assembly): ResourceProvider {
    const types = assembly.stacks.flatMap(({ template }) =>
      Object.values((template.Resources ?? {}) as Record<string, { Type: string }>).map(({ Type }) => Type),
    );
    return {
      types: [...new Set(types)].filter((type) => isCustom(type) && !(type in metadataTypes)),
      provision: async (resource) => {
        this.#items.push(resource);
        return { ref: `${resource.logicalId}-not-known-at-start` };
      },
    };
  }

  /** Called once all functions run. Like a deployment, it changes only what is new or has changed. @throws Error */
  async apply(): Promise<void> {
    const isRestart = Object.keys(this.#store.own).length > 0;
    for (const { type, stack, logicalId, properties } of this.#items) {
      const key = `${stack}/${logicalId}`;
      const before = this.#store.own[key];
      if (before && isDeepStrictEqual(before.properties, properties)) continue;
      // A restart gives every function and member the present code, so no release is too old for it.
      const isMoot = isRestart && type === releaseGuardType;
      const request = {
        requestType: before ? 'Update' : 'Create',
        stack,
        logicalId,
        type,
        properties,
        ...(before ? { physicalId: before.ref, oldProperties: before.properties } : {}),
      } as const;
      const { physicalId } = isMoot ? { physicalId: 'not-asked' } : await this.#custom.send(request);
      this.#store.own[key] = { properties, ref: physicalId };
      this.#store.save();
    }
  }

  /** The physical ID that the resource's function has answered with. */
  refOf(stack: string, logicalId: string): string | undefined {
    return this.#store.own[`${stack}/${logicalId}`]?.ref;
  }

  /** Records the custom resources that a stack has after an update. */
  replace(stack: string, resources: readonly StackResource[]): void {
    this.#items = this.#items.filter((item) => item.stack !== stack);
    for (const { type, logicalId, properties, ref } of resources) {
      if (!isCustom(type) || type in metadataTypes) continue;
      this.#items.push({ type, stack, logicalId, properties });
      this.#store.own[`${stack}/${logicalId}`] = { properties, ref };
    }
    this.#store.save();
  }

  has(stack: string): boolean {
    return this.#items.some((item) => item.stack === stack);
  }

  /**
   * Sends Delete to the custom resources of one of the cloud's own stacks, as the first step of a deletion. Nothing
   * else is deleted: the stack itself goes with the state of the cloud.
   * @throws AwsError when one of them refuses
   */
  async rehearseDelete(stack: string): Promise<void> {
    for (const { type, logicalId, properties } of this.#items
      .filter((item) => item.stack === stack)
      .toReversed()) {
      const { ref } = this.#store.own[`${stack}/${logicalId}`]!;
      const request = { stack, logicalId, type, properties };
      try {
        await this.#custom.send({ ...request, requestType: 'Delete', physicalId: ref });
      } catch (error) {
        throw new AwsError(
          'DeletionFailed',
          `Stack ${stack} would not be deleted: ${(error as Error).message}`,
        );
      }
      const { physicalId } = await this.#custom.send({ ...request, requestType: 'Create' });
      this.#store.own[`${stack}/${logicalId}`] = { properties, ref: physicalId };
      this.#store.save();
    }
    // The same function's resources in later stacks build on those that were deleted for a moment.
    const tokens = this.#items.flatMap((item) => (item.stack === stack ? item.properties.ServiceToken : []));
    const later = this.#items.slice(this.#items.findLastIndex((item) => item.stack === stack) + 1);
    for (const { type, stack: other, logicalId, properties } of later)
      if (tokens.includes(properties.ServiceToken))
        await this.#custom.send({ requestType: 'Create', stack: other, logicalId, type, properties });
  }
}
