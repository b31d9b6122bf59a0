import type { KeyObject } from 'node:crypto';
import { join, resolve } from 'node:path';
import { type Command, InvalidArgumentError } from 'commander';
import {
  chosenEndpoints,
  credentialFilesIn,
  type EndpointChoice,
  type PresentConnection,
} from '../../contracts/api/connection/connection.ts';
import { type ConnectionFormat, formats } from '../../contracts/api/connection/formats.ts';
import type { KeyPath } from '../../contracts/api/connection/key-path.ts';
import type { SecretsInput } from '../../contracts/api/connection/kubernetes-objects.ts';
import { shellWord } from '../../contracts/api/shell-word.ts';
import { clientCaBundle } from '../../contracts/spec/client-cas.ts';
import { type ClientRequest, issueClient, writeClient, writePrivate } from '../credentials/client-files.ts';
import type { Api } from '../deployment/api.ts';
import { clockTime } from '../output/format.ts';
import { toYaml } from '../output/yaml-output.ts';
import type { CommandContext } from '../terminal/context.ts';

export interface ObjectNames {
  readonly name?: string;
  readonly namespace?: string;
}

/** An RFC 1123 label, which Kubernetes requires of namespaces and accepts as a name and as the value of a label. */
function objectName(text: string): string {
  if (/^[a-z0-9]([a-z0-9-]{0,61}[a-z0-9])?$/.test(text)) return text;
  throw new InvalidArgumentError(
    'It must be 1 to 63 lower-case letters, digits or hyphens, and must not begin or end with a hyphen.',
  );
}

export const withObjectNames = (command: Command): Command =>
  command
    .option(
      '--name <name>',
      'name of the cluster or DataStore in Kubernetes (default: the tenant)',
      objectName,
    )
    .option('--namespace <name>', "namespace of the Secrets (default: the system's usual one)", objectName);

/** Kamaji reads RSA keys in PKCS#1, and other keys in PKCS#8 (`ParsePrivateKeyBytes` in internal/crypto/crypto.go). */
export const signerOf = (certificate: string, key: KeyObject): SecretsInput['signer'] => ({
  certificate: clientCaBundle([certificate]),
  key: key.export({ format: 'pem', type: key.asymmetricKeyType === 'rsa' ? 'pkcs1' : 'pkcs8' }).toString(),
});

export interface SecretsRequest extends ObjectNames {
  readonly format: ConnectionFormat;
  readonly endpoints: EndpointChoice;
  readonly client: ClientRequest;
  readonly out?: string | undefined;
  readonly serverDir?: string | undefined;
  readonly signer?: SecretsInput['signer'];
  readonly keys?: KeyPath | undefined;
}

/** Issues a certificate, and prints or writes the Kubernetes objects and the settings of a format that has Secrets. */
export async function deliverSecrets(
  { world, print, progress }: CommandContext,
  api: Api,
  connection: PresentConnection,
  request: SecretsRequest,
): Promise<void> {
  const format = formats[request.format];
  const { objects, defaultNamespace, settingsFor, mountPath = '' } = format.kubernetes!;
  const { name = connection.tenantId, namespace = defaultNamespace, signer, serverDir = mountPath } = request;
  const endpoints = chosenEndpoints(connection, request.endpoints);
  const issued = await issueClient(world, api, connection.tenantId, request.client);
  const { caBundle: ca, certificate, privateKey: key = '', user, notAfter } = issued;
  const manifests = objects({ name, namespace, endpoints, ca, certificate, key, signer });
  const yaml = manifests.map(toYaml).join('\n---\n');
  const settings = format.settings({
    connection,
    endpoints,
    files: credentialFilesIn(serverDir),
    name,
    keys: request.keys,
  });
  progress(
    `The certificate for "${user}" is valid until ${clockTime(notAfter, world.now())}. ` +
      'To renew it, run this command again and apply the Secrets.',
  );
  const document = { ...connection, endpoints, user, notAfter, settings };
  if (request.out === undefined) {
    const comment = [`Add to ${settingsFor}:`, ...settings.trimEnd().split('\n')].map((line) => `# ${line}`);
    print({ ...document, manifests }, () => [...comment, ...yaml.split('\n')]);
    return;
  }
  const out = resolve(world.cwd, request.out);
  const files = await writeClient(out, issued);
  const [manifestsFile, written] = [join(out, 'secrets.yaml'), join(out, format.file)];
  await writePrivate(manifestsFile, `${yaml}\n`);
  await writePrivate(written, settings);
  print({ ...document, files, written, manifestsFile }, () => [
    `Wrote the credentials to ${out}. Next steps:`,
    `  kubectl apply -f ${shellWord(manifestsFile)}`,
    `  Add ${written} to ${settingsFor}.`,
  ]);
}
