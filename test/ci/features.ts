/** Which features a file belongs to, and which jobs test each of them first: docs/development/testing.md#what-ci-runs. */

/**
 * The jobs that a change of a feature runs first. The features are the folders in the layers of lambdas/features, and
 * names for the other parts of the project.
 */
export const mainJobs: Readonly<Record<string, readonly string[]>> = {
  availability: ['unattended'],
  backup: ['backup-restore', 'backup-drill'],
  cancellation: ['scale'],
  certificates: ['native-grpc'],
  connection: ['connect', 'clients'],
  consistency: ['sampled-hashes'],
  creation: ['create'],
  deletion: ['create'],
  disks: ['backup-disks'],
  dns: ['create'],
  fleet: ['fleet'],
  handover: ['handover', 'model'],
  health: ['kill'],
  inheritance: ['backup-clone', 'failover', 'migrate-tenant'],
  insights: ['history'],
  membership: ['scale', 'patch'],
  migration: ['migrate-brief', 'migrate-tenant'],
  monitoring: ['alarms'],
  notification: ['unattended'],
  operations: ['autoscale'],
  patch: ['patch', 'downgrade'],
  quorum: ['remediate'],
  rebuild: ['rebuild', 'failover'],
  repair: ['remediate'],
  restore: ['backup-restore'],
  'restore-source': ['backup-restore'],
  sizing: ['autoscale'],
  slowness: ['slow-members'],
  space: ['remediate-space'],
  status: ['kill'],
  teams: ['teams'],
  triage: ['remediate'],
  usage: ['teams'],
  users: ['users', 'exhaustive-access', 'access-model'],
  versions: ['downgrade'],
  worker: ['backup-drill'],
  zones: ['zone-outage'],

  api: ['bad-input', 'any-request', 'five-clients'],
  cli: ['package'],
  console: ['console'],
  'control-plane': ['simulation'],
  deployment: ['exhaustive-lib', 'cfn-lint', 'iam-replay', 'released-state'],
  engine: ['exhaustive-creation', 'exhaustive-repair', 'crash'],
  image: ['container-runtime', 'image', 'image-arm64'],
  kubernetes: ['kubernetes-undo'],
  'local-cloud': ['restart'],
  nanny: ['nanny-contract'],
  packaging: ['package', 'packaged-cli'],
  terraform: ['terraform-unit', 'terraform', 'terraform-plans', 'five-clients'],
  tooling: ['scripts'],
};

export const allFeatures = Object.keys(mainJobs).sort();

/** The features of the files whose paths begin like this, in addition to those that a path names. */
const featuresByPath: Readonly<Record<string, readonly string[]>> = {
  'lambdas/': ['control-plane'],
  'lambdas/adapters/': ['engine'],
  'lambdas/adapters/pki/': ['certificates'],
  'lambdas/api-kit/': ['api'],
  'lambdas/functions/alarms/': ['monitoring'],
  'lambdas/functions/copy/': ['rebuild'],
  'lambdas/functions/guard/': ['deployment'],
  'lambdas/functions/join/': ['membership', 'certificates'],
  'lambdas/functions/shared/': ['engine'],
  'lambdas/functions/sweep/': ['engine', 'repair'],
  'lambdas/functions/tenant-resource/': ['deployment'],
  'lambdas/model/': ['engine'],
  'lambdas/reconciler/': ['engine'],
  'lambdas/safety/': ['engine'],
  'lambdas/without-api/': ['cli', 'rebuild'],

  'node-image/': ['nanny'],
  'node-image/Dockerfile': ['image'],
  'node-image/etcd-build/': ['image', 'versions'],
  'node-image/generated/': ['image'],
  'node-image/src/admin/': ['users'],
  'node-image/src/authors/': ['insights'],
  'node-image/src/disk/': ['restore', 'disks'],
  'node-image/src/hash/': ['consistency'],
  'node-image/src/member/': ['membership', 'patch'],
  'node-image/src/observe/': ['health', 'slowness'],
  'node-image/src/pki/': ['certificates'],
  'node-image/src/process/': ['repair'],
  'node-image/src/snapshot/': ['backup'],
  'node-image/src/wal/': ['handover'],
  'node-image/src/work/': ['worker'],

  'contracts/': ['control-plane'],
  'contracts/api/': ['cli'],
  'contracts/api/backups/': ['backup'],
  'contracts/api/cost/': ['usage'],
  'contracts/api/pki/': ['certificates'],
  'contracts/bolt/': ['restore'],
  'contracts/delta/': ['backup'],
  'contracts/etcd/': ['nanny', 'versions'],
  'contracts/pki/': ['certificates'],
  'contracts/s3/': ['backup'],
  'contracts/spec/': ['api', 'terraform'],
  'contracts/wire/': ['nanny'],

  'bin/': ['cli', 'deployment'],
  'client/': ['cli', 'console'],
  'cli/credentials/': ['certificates'],
  'cli/data/': ['insights'],
  'cli/data/undo/': ['kubernetes'],
  'cli/kubectl/': ['kubernetes'],
  'cli/local/': ['local-cloud'],
  'cli/migrate/': ['migration'],
  'cli/programs/': ['connection'],
  'cli/purge/': ['deletion'],
  'cli/recover/': ['rebuild'],
  'cli/snapshot/': ['restore'],

  'bench/': ['tooling'],
  'cdk.json': ['deployment'],
  'examples/': ['packaging'],
  'lib/': ['deployment'],
  'local/': ['local-cloud'],
  package: ['packaging', 'deployment'],
  'test/e2e/runner/': ['tooling'],
  'test/fakes/': ['control-plane'],
};

/** A file belongs to each feature after which it or one of its folders is named, and to those of `featuresByPath`. */
export function featuresOf(file: string): string[] {
  if (file.endsWith('.md')) return [];
  const named = file.startsWith('test/') ? [] : file.replace(/\.[^/]*$/, '').split('/');
  const listed = Object.entries(featuresByPath).flatMap(([path, all]) => (file.startsWith(path) ? all : []));
  return [...new Set([...named.filter((name) => allFeatures.includes(name)), ...listed])];
}
