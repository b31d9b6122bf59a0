import { describeContract } from './contract.ts';
import { SimulatedTestbed } from './simulated-testbed.ts';

// test/e2e/nanny-contract.e2e.test.ts runs the same tests on real nannies and etcd.
describeContract(async () => new SimulatedTestbed());
