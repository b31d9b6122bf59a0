import { beforeAll } from 'vitest';
import { defaultVersion } from '../../contracts/etcd/versions.ts';
import { etcdVersionsAtHand } from '../node-image/src/support/versions.ts';
import { describeContract } from '../simulation/contract/contract.ts';
import { RealTestbed } from '../simulation/contract/real-testbed.ts';

beforeAll(async () => void (await etcdVersionsAtHand()));

// test/simulation/contract/contract.test.ts runs the same tests on the simulation.
describeContract(() => RealTestbed.open(defaultVersion));
