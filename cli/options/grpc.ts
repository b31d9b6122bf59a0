import { Option } from 'commander';
import type { TenantSpec } from '../../contracts/spec/spec.ts';
import { routes } from '../../lambdas/api-client/generated/routes.ts';
import type { Api } from '../deployment/api.ts';
import { CliError } from '../system/errors.ts';
import type { Changed } from './waiting.ts';

export interface GrpcOption {
  readonly grpc?: TenantSpec['grpc'];
}

/** For commands that set up a tenant for a gRPC client. */
export const grpcOption = (): Option =>
  new Option('--grpc <mode>', 'gRPC server of a new tenant (default: native)').choices(['native', 'shared']);

/** Creates a tenant with native gRPC, unless the user has chosen otherwise or its etcd cannot offer it. */
export async function createForGrpc(
  api: Api,
  tenantId: string,
  spec: object,
  { grpc }: GrpcOption,
): Promise<Changed> {
  const put = (wanted: object) =>
    api.call(routes.putTenant({ tenantId, query: { ifAbsent: 'true' }, body: { spec: wanted } }));
  return put({ ...spec, grpc: grpc ?? 'native' }).catch((error: unknown) => {
    // Some versions of etcd do not allow it.
    const isRefused = error instanceof CliError && error.problems.some(({ field }) => field === 'spec.grpc');
    if (grpc === undefined && isRefused) return put(spec);
    throw error;
  });
}
