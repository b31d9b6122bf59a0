import { systemMachine } from '../../../node-image/binaries/machine.ts';
import { buildClient } from './build.ts';

/** The load generator of the benchmarks. @returns its path */
export const putsClient = (): Promise<string> =>
  buildClient({ name: 'puts', takes: 'about a minute' }, systemMachine(process.env));
