import { startKubeApiserver } from './support/kubernetes/kube-apiserver.ts';
import { kubernetesSuite } from './support/kubernetes/suite.ts';

/**
 * A few scenarios against a real kube-apiserver. The kube-apiserver suite has all scenarios and also checks
 * how long an election takes. This suite only checks that writes resume, because the machine may be busy.
 */
const busyElectionMs = 20_000;

kubernetesSuite(
  startKubeApiserver,
  [
    'switch to native gRPC: every member replaced',
    'a certificate revoked, with native gRPC',
    'a follower lost',
    'the leader lost',
  ],
  busyElectionMs,
);
