import { etcdVersions } from '../contracts/etcd/versions.ts';

/** What a new tenant of a trial gets unless its spec says otherwise. */
export const trialTenant = { members: 1, size: 'micro' } as const;

export const trialEgress = 'nat-instance';

/** Output of the control-plane stack. It exists only in a trial. */
export const trialOutput = 'Trial';

/** The defaults that `trial` gives to other settings. With one version of etcd, the image is built in a fraction of the time. */
export const trialDefaults = (given: {
  readonly vpcId?: unknown;
  readonly defaultEtcdVersion?: unknown;
}) => ({
  ephemeral: true,
  etcdVersions: [given.defaultEtcdVersion ?? etcdVersions.default],
  ...(given.vpcId === undefined && { egress: trialEgress }),
});
