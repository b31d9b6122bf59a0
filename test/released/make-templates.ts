/**
 * Makes `templates-<release>.json.gz` in this folder: what an upgrade must not change in that release's templates. It
 * needs a checkout of the release (see `make.ts`): `node test/released/make-templates.ts ../released 0.8`
 *
 * The resource schemas of the CDK CLI, which `cdk diff` uses, tell whose change replaces a resource.
 */
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { gunzipSync, gzipSync } from 'node:zlib';
import { withoutInputs } from '../lib/lookups.ts';
import {
  existingVpcContext,
  fullContext,
  lastingContext,
  otherContext,
  secondSiteContext,
} from '../lib/synth.ts';
import { type Json, keptOf } from './templates.ts';

const [folder, release] = process.argv.slice(2);
if (!folder || !release) throw new Error('Give the folder of the checkout and the name of its release.');
const checkout = resolve(folder);
const { buildApp } = await import(pathToFileURL(join(checkout, 'lib/build-app.ts')).href);

function templatesOf(context: object): Record<string, Json> {
  const outdir = mkdtempSync(join(tmpdir(), 'released-templates-'));
  try {
    buildApp({ context: { ...context, 'aws:cdk:bundling-stacks': [] }, outdir }).synth();
    const suffix = '.template.json';
    return Object.fromEntries(
      readdirSync(outdir)
        .filter((file) => file.endsWith(suffix))
        .map((file) => [
          file.slice(0, -suffix.length),
          withoutInputs(JSON.parse(readFileSync(join(outdir, file), 'utf8'))),
        ]),
    );
  } finally {
    rmSync(outdir, { recursive: true, force: true });
  }
}

const schemas = JSON.parse(
  gunzipSync(readFileSync(join(import.meta.dirname, '../../node_modules/aws-cdk/db.json.gz'))).toString(),
).schema.resource.entities as { cloudFormationType: string; properties: Record<string, Json> }[];
const deployments = [lastingContext, fullContext, otherContext, existingVpcContext, secondSiteContext].map(
  (context) => ({
    context,
    templates: templatesOf(context),
  }),
);
const types = new Set(
  deployments.flatMap(({ templates }) =>
    Object.values(templates).flatMap(({ Resources }) =>
      Object.values<Json>(Resources).map(({ Type }) => Type),
    ),
  ),
);
const replacedBy = Object.fromEntries(
  schemas
    .filter(({ cloudFormationType }) => types.has(cloudFormationType))
    .map(({ cloudFormationType, properties }) => [
      cloudFormationType,
      Object.keys(properties).filter((name) => ['yes', 'maybe'].includes(properties[name].causesReplacement)),
    ]),
);
const released = {
  replacedBy,
  deployments: deployments.map(({ context, templates }) => ({
    context,
    stacks: Object.fromEntries(
      Object.entries(templates).map(([stack, template]) => [stack, keptOf(template, replacedBy)]),
    ),
  })),
};
writeFileSync(
  join(import.meta.dirname, `templates-${release}.json.gz`),
  gzipSync(JSON.stringify(released), { level: 9 }),
);
