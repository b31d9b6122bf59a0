// The names, limits and checks on which the CLI has to agree with the control plane.

export { clientUserSchema } from '../../contracts/spec/users.ts';
export { tenantTag } from '../adapters/tags.ts';
export { keptValues } from '../api-kit/declaration.ts';
export { problemsOf } from '../api-kit/issues.ts';
export { errorLimits, maxBodyBytes, maxDepth, maxDryRunChanges, shortened } from '../api-kit/limits.ts';
export { changedFields, readSpec } from '../api-kit/spec-input.ts';
export { chooseVersion } from '../api-kit/versions.ts';
export { reclaimShare } from '../features/1-cluster/space/observe.ts';
export { minorOf } from '../features/1-cluster/versions/version-rules.ts';
export {
  copyDrillsSchema,
  copyLagLimitSeconds,
  drillsKey,
  heartbeatKey,
  heartbeatSchema,
  isUnverified,
  recoveredSuffix,
} from '../features/2-records/backup/copy.ts';
export { chooseBackup } from '../features/2-records/backup/plan/choose.ts';
export { authoritiesOf, certificatesIn } from '../features/2-records/certificates/ca.ts';
export { clientTtl, userSegment } from '../features/2-records/certificates/client-user.ts';
export { inputsOf } from '../features/2-records/restore-source/plan/prepare.ts';
export { initializationRate } from '../features/4-lifecycle/handover/disk-loading.ts';
export { describeFingerprint, differenceOf } from '../features/4-lifecycle/migration/fingerprint.ts';
export { waves } from '../features/5-oversight/fleet/rollout.ts';
export {
  alarmKinds,
  alarmName,
  alarmNamePrefix,
  testAlarmName,
  warningKind,
} from '../features/5-oversight/monitoring/alarms.ts';
export { isEchoName } from '../features/5-oversight/monitoring/echo-alarms.ts';
export { fenceOf, isFence } from '../model/migration-fence.ts';
export {
  describeDeparture,
  describeSuccessor,
  identityLimits,
  successorOf,
} from '../model/record/migration.ts';
