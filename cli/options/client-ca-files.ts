import { createPrivateKey, type KeyObject, X509Certificate } from 'node:crypto';
import { resolve } from 'node:path';
import { clientCaProblem, expiryProblem } from '../../contracts/api/pki/client-cas.ts';
import type { Block } from '../credentials/pem.ts';
import { CliError, UsageError } from '../system/errors.ts';
import { readInput } from '../system/read-input.ts';
import type { World } from '../system/world.ts';

type Surroundings = Pick<World, 'cwd' | 'now'>;

/** pem.ts loads the certificate library, which takes longer than the rest of a command's start. */
async function pemBlocks({ cwd }: Surroundings, file: string): Promise<(Block & { readonly pem: string })[]> {
  const { blocksIn, toPem } = await import('../credentials/pem.ts');
  const bytes = await readInput(resolve(cwd, file), 'pem').catch((cause: Error) => {
    throw new CliError(`${file} cannot be read: ${cause.message}`, { cause });
  });
  return blocksIn(bytes).map((block) => ({ ...block, pem: toPem(block) }));
}

/**
 * The CA certificates in a file, in PEM. Nothing else that the file holds is ever sent.
 * @throws CliError that names what is wrong with the file
 */
export async function readClientCas(place: Surroundings, file: string): Promise<string[]> {
  const blocks = await pemBlocks(place, file);
  const cas = blocks.filter(({ label }) => label === 'CERTIFICATE').map(({ pem }) => pem);
  if (cas.length === 0) {
    const hasKey = blocks.some(({ label }) => label.endsWith('PRIVATE KEY'));
    const content = hasKey ? "a private key, not the CA's certificate" : 'no certificate in PEM or DER';
    throw new UsageError(`${file} holds ${content}. Nothing was sent.`);
  }
  for (const pem of cas) {
    const problem = clientCaProblem(pem) ?? expiryProblem(pem, place.now());
    if (problem !== undefined) throw new UsageError(`Nothing was sent. A certificate in ${file} ${problem}`);
  }
  return [...new Set(cas)];
}

/** Replaces the file names that `--client-ca` has put into a spec with the certificates in those files. */
export async function withClientCaFiles(
  place: Surroundings,
  spec: Record<string, unknown>,
): Promise<Record<string, unknown>> {
  if (!Array.isArray(spec.clientCas)) return spec;
  const read = await Promise.all(spec.clientCas.map((file: string) => readClientCas(place, file)));
  return { ...spec, clientCas: [...new Set(read.flat())] };
}

/** @throws CliError unless the file holds an unencrypted private key */
export async function readCaKey(place: Surroundings, file: string): Promise<KeyObject> {
  const block = (await pemBlocks(place, file)).find(({ label }) => label.endsWith('PRIVATE KEY'));
  if (block === undefined) throw new UsageError(`${file} holds no private key in PEM or DER.`);
  for (const type of ['pkcs8', 'pkcs1', 'sec1'] as const) {
    try {
      return createPrivateKey({ key: Buffer.from(block.der), format: 'der', type });
    } catch {
      // The key may have the next encoding.
    }
  }
  throw new UsageError(
    `The private key in ${file} is encrypted or damaged. To decrypt it: openssl pkey -in ${file} -out ca-key.pem`,
  );
}

/** The certificate among `cas` that belongs to the key. */
export const caOfKey = (cas: readonly string[], key: KeyObject): string | undefined =>
  cas.find((pem) => new X509Certificate(pem).checkPrivateKey(key));
