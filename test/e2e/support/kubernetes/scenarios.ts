/** The events that the suite kube-apiserver takes an API server through. */
export const kubernetesScenarios = [
  'resize: every member replaced',
  'switch to native gRPC: every member replaced',
  'a certificate revoked, with native gRPC',
  'a follower lost',
  'the leader lost',
  'fleet patch: every member replaced',
  'patch to the next minor: every member replaced',
  'members 3 → 5',
  'members 5 → 3',
  'another CA',
  'the old CA retired',
  'two of three lost with their disks',
  'restore in place',
  'hibernate and wake',
  'control plane slow for two minutes',
] as const;

export type KubernetesScenario = (typeof kubernetesScenarios)[number];
