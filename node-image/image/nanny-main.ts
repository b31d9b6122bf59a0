/** Run by the Dockerfile: `node nanny-main.ts <etcd.json> <out> <version>` makes nanny.mjs, its shell scripts and sbom.cdx.json. */

import { readFile, writeFile } from 'node:fs/promises';
import { join, relative } from 'node:path';
import { bundleNanny } from '../bundle.ts';
import { nodeVersion } from './node.ts';
import { sbom } from './sbom.ts';

const [etcd = '', out = '', version = ''] = process.argv.slice(2);
const root = join(import.meta.dirname, '../..');
const json = async (file: string) => JSON.parse(await readFile(file, 'utf8'));
const inputs = await bundleNanny(join(out, 'nanny.mjs'));
const document = sbom({
  name: 'etcd-nanny',
  version,
  nodeVersion,
  bundled: inputs.map((file) => relative(root, file)),
  lock: await json(join(root, 'package-lock.json')),
  etcd: await json(etcd),
});
await writeFile(join(out, 'sbom.cdx.json'), `${JSON.stringify(document, undefined, 1)}\n`);
