import type { TenantStore } from '../../engine/ports/tenant-store.ts';
import type { CellRegistry } from '../../model/cell-registration.ts';

/** The guard stack is deployed before all others, so its checks find the deployment by the names of its stacks. */
export interface DeploymentReader {
  readonly stacks: {
    /** Undefined unless the stack has been created. */
    template(stackName: string): Promise<unknown>;
    output(stackName: string, name: string): Promise<string>;
  };
  openTable(tableName: string): {
    readonly store: Pick<TenantStore, 'idsInCell' | 'get'>;
    readonly registry: Pick<CellRegistry, 'list'>;
  };
}
