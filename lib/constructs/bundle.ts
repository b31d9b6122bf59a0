import { cpSync, existsSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { AssetHashType, DockerImage } from 'aws-cdk-lib';
import * as lambda from 'aws-cdk-lib/aws-lambda';
import { functionBundles } from '../function-bundles.ts';

/**
 * handler.ts of a folder below lambdas/functions/ as one ESM file, index.mjs, with its source map. NodejsFunction would
 * start `npx` and esbuild for each function in each synthesis, which takes several times as long.
 * @param files the texts of further files, by name
 */
export function bundledCode(folder: string, files: Readonly<Record<string, string>> = {}): lambda.Code {
  // In the installed package the bundled function is where a checkout has its source.
  const isBundled = existsSync(path.join(folder, 'index.mjs'));
  const added = Object.entries(files);
  if (isBundled && added.length === 0) return lambda.Code.fromAsset(folder);
  return lambda.Code.fromAsset(folder, {
    assetHashType: AssetHashType.OUTPUT,
    bundling: {
      image: DockerImage.fromRegistry('never-used'),
      // The CDK reuses an asset of the same folder and options (AssetStaging), also in another stage with other files.
      ...(added.length > 0 && { environment: files }),
      local: {
        tryBundle(outputDir) {
          cpSync(isBundled ? folder : bundleOf(folder), outputDir, { recursive: true });
          for (const [name, text] of added) writeFileSync(path.join(outputDir, name), text);
          return true;
        },
      },
    },
  });
}

const bundleOf = (folder: string): string =>
  path.join(functionBundles(path.resolve(folder, '../../..')), path.basename(folder));
