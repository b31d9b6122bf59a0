import type { EcsState, TaskDefinition } from './model.ts';

/** Converts the state that an earlier release has written. */
export function migrateState(state: EcsState): void {
  Object.assign(state, { snapshots: state.snapshots ?? {} });
  // Release 0.1 tagged a volume with the cell's id alone. The cluster of its task names the deployment.
  for (const { tags, taskArn } of Object.values(state.volumes)) {
    const cell = tags.find(({ key, value }) => key === 'etcd-nanny:cell' && !value.includes('/'));
    const cluster = state.clusters[taskArn.replace(/:task\/([^/]+)\/.*/, ':cluster/$1')];
    const deployment = cluster?.tags.find(({ key }) => key === 'etcd-nanny:deployment');
    if (cell && deployment) Object.assign(cell, { value: `${deployment.value}/${cell.value}` });
  }
}

const joinUrlsOf = ({ containerDefinitions }: TaskDefinition) =>
  containerDefinitions.flatMap(({ environment }) =>
    environment.filter(({ name }) => name === 'NANNY_JOIN_URL'),
  );

/**
 * The tasks of the first releases call the join API by a name without its VPC endpoint, which no longer resolves. They get
 * the name in this new definition of the same cell.
 */
export function migrateJoinUrls(state: EcsState, registered: TaskDefinition): void {
  const stored = Object.values(state.taskDefinitions).flatMap(({ definition }) => joinUrlsOf(definition));
  for (const { value } of joinUrlsOf(registered))
    for (const old of stored) if (old.value === value.replace(/-vpce-\w+/, '')) old.value = value;
}
