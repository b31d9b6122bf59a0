import { type Assembly, readAssembly, type StackTemplate, stacksIn } from './assembly.ts';
import { Deployer, type DeployerOptions } from './deployer.ts';
import type { OwnCustomResources } from './own-custom-resources.ts';
import type { Outputs } from './provision.ts';
import type { ResourceRegistry } from './registry.ts';
import type { Stack } from './stack-state.ts';

export interface UpdateHooks {
  readonly afterStack?: (stack: Stack) => Promise<void>;
}

export interface OwnStacksParts
  extends Pick<DeployerOptions, 'accountId' | 'region' | 'handler' | 'assets' | 'now'> {
  readonly assembly: Assembly;
  readonly stood: Outputs;
  readonly registry: ResourceRegistry;
  readonly own: OwnCustomResources;
}

/** The cloud's own stacks, which can be updated while their functions and tasks run, as by `cdk deploy --all`. */
export class OwnStacks {
  readonly #parts: OwnStacksParts;
  readonly #templates: Map<string, StackTemplate>;
  readonly #updated: Record<string, Stack> = {};

  constructor(parts: OwnStacksParts) {
    this.#parts = parts;
    this.#templates = new Map(parts.assembly.stacks.map((stack) => [stack.name, stack]));
  }

  templates(): StackTemplate[] {
    return [...this.#templates.values()];
  }

  list(): Stack[] {
    return this.templates().map((template) => this.#updated[template.name] ?? this.#asStarted(template));
  }

  /**
   * Deploys the stacks of a synthesized app in their order, and stops at the first that fails. The next start of the
   * cloud provisions the app that it is started with.
   * @throws AwsError DeploymentFailed
   */
  async update(directory: string, { afterStack }: UpdateHooks = {}): Promise<void> {
    const { stood, own, region, assets } = this.#parts;
    const assembly = stacksIn(region, readAssembly(directory));
    for (const [key, folder] of assembly.assets) assets.set(key, folder);
    for (const template of this.templates()) this.#updated[template.name] ??= this.#asStarted(template);
    const store = {
      stacks: this.#updated,
      save() {},
      assets: () => ({}),
      keepAsset: (_: string, at: string) => at,
    };
    const deployer = new Deployer({ ...this.#parts, ...stood, store });
    for (const template of assembly.stacks) {
      await deployer.deploy(template);
      const stack = this.#updated[template.name] as Stack;
      this.#templates.set(stack.name, template);
      stood.outputs.set(stack.name, new Map(Object.entries(stack.outputs)));
      own.replace(stack.name, stack.resources);
      await afterStack?.(stack);
    }
  }

  #asStarted({ name, template }: StackTemplate): Stack {
    const { registry, stood, own } = this.#parts;
    return {
      name,
      status: 'CREATE_COMPLETE',
      resources: registry.ofStack(name).map(({ logicalId, type, properties, ref, attributes = {} }) => ({
        logicalId,
        type,
        properties,
        attributes,
        ref: own.refOf(name, logicalId) ?? ref,
        deletionPolicy: template.Resources[logicalId].DeletionPolicy,
        updateReplacePolicy: template.Resources[logicalId].UpdateReplacePolicy,
      })),
      outputs: Object.fromEntries(stood.outputs.get(name) ?? []),
      events: [],
    };
  }
}
