import { awsTimeouts } from '../../contracts/api/aws-timeouts.ts';
import type { AwsCredentials } from './world.ts';

/** How to reach AWS, or the local cloud or emulator in its place. */
export interface AwsAccess {
  readonly region: string;
  /** @default AWS's own endpoint in the Region */
  readonly endpoint?: string | undefined;
  readonly credentials: () => Promise<AwsCredentials>;
}

/** If AWS does not answer, a request ends after seconds, not minutes. */
export const requestHandler = awsTimeouts({ connectMs: 5_000, answerMs: 20_000 });
/** For requests that copy or read a whole snapshot. */
export const transferHandler = awsTimeouts({ connectMs: 5_000, answerMs: 600_000 });

/** Settings of every AWS client. */
export const clientOf = ({ region, endpoint, credentials }: AwsAccess) => ({
  region,
  credentials,
  maxAttempts: 3,
  requestHandler,
  ...(endpoint !== undefined && { endpoint }),
});
