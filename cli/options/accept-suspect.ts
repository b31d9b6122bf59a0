import { Option } from 'commander';

export interface SuspectOptions {
  readonly acceptSuspect?: boolean;
}

export const acceptSuspectOption = (what = 'use a suspect backup'): Option =>
  new Option('--accept-suspect', `${what}, although it may hold wrong values`);
