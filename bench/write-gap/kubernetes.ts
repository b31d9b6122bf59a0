import { join } from 'node:path';
import type { TestCloud } from '../../test/e2e/support/cloud/cloud.ts';
import { until } from '../../test/e2e/support/cloud/until.ts';
import { printedFlags } from '../../test/e2e/support/kubernetes/api-server.ts';
import { launchControllerManager } from '../../test/e2e/support/kubernetes/controller-manager.ts';
import { launchKubeApiserver } from '../../test/e2e/support/kubernetes/kube-apiserver.ts';
import { toClear } from '../clear.ts';
import { tenantId } from './tenant.ts';

const leasePath = '/apis/coordination.k8s.io/v1/namespaces/kube-system/leases/kube-controller-manager';

/** Runs kube-apiserver on the tenant, and kube-controller-manager with its default leader election. */
export async function startKubernetes(cloud: TestCloud) {
  const server = await launchKubeApiserver(cloud, (folder) =>
    printedFlags(cloud, tenantId, join(folder, 'etcd')),
  );
  const stopServer = toClear(() => server.stop());
  const manager = await launchControllerManager(server, { leaderElect: true });
  const stopManager = toClear(() => manager.stop());
  /** @returns who holds the lease after its next renewal, and since when */
  async function leader(): Promise<string> {
    const since = Date.now();
    return until('kube-controller-manager to renew its lease', async () => {
      if (!manager.isRunning()) return 'none';
      const { spec } = await server.api.call('GET', leasePath);
      return Date.parse(spec.renewTime) > since && `${spec.holderIdentity} ${spec.acquireTime}`;
    });
  }
  const first = await leader();
  return {
    hasKeptLeadership: async () => first === (await leader()) && manager.isRunning(),
    stop: () => stopManager().then(stopServer),
  };
}
