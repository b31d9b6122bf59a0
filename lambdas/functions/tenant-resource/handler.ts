import { randomBytes } from 'node:crypto';
import * as z from 'zod';
import { CloudFormationStacks } from '../../adapters/cloudformation-stacks.ts';
import { respond } from '../../adapters/custom-resource-responder.ts';
import { jsonLog } from '../../adapters/json-log.ts';
import { continueIn } from '../../adapters/lambda-continuation.ts';
import { createPki } from '../../adapters/pki/x509-pki.ts';
import { SecretsManagerVault } from '../../adapters/secrets-manager-vault.ts';
import { systemClock } from '../../adapters/system-clock.ts';
import { signedApiClient } from '../../adapters/tenant-api-client.ts';
import { envSchema } from './env.ts';
import { handle, type Invocation } from './handle.ts';

const env = envSchema.extend({ AWS_REGION: z.string() }).parse(process.env);
const clock = systemClock;
const pki = createPki({ clock });

/** Requests are signed for the API's Region, which need not be this function's. */
const regionOf = (url: string): string | undefined => /\.execute-api\.([a-z0-9-]+)\./.exec(url)?.[1];

const deps = {
  api: signedApiClient({ baseUrl: env.API_URL, region: regionOf(env.API_URL) ?? env.AWS_REGION }),
  vault: new SecretsManagerVault(),
  stacks: new CloudFormationStacks(),
  clock,
  log: jsonLog({ clock, fields: { function: 'tenant-resource' } }),
  createKey: (user: string) => pki.createClientKey(user),
  createPassword: () => randomBytes(24).toString('base64url'),
  roleName: env.ROLE_NAME,
  respond,
  continueIn,
};

export const handler = (event: unknown, context: Invocation): Promise<void> => handle(event, context, deps);
