import { cpSync, existsSync } from 'node:fs';
import path from 'node:path';
import { AssetHashType, DockerImage } from 'aws-cdk-lib';
import * as lambda from 'aws-cdk-lib/aws-lambda';
import { functionBundles } from '../function-bundles.ts';

/**
 * handler.ts of a folder below lambdas/ as one ESM file, index.mjs, with its source map. NodejsFunction would start `npx`
 * and esbuild for each function in each synthesis, which takes several times as long.
 */
export function bundledCode(folder: string): lambda.Code {
  // In the installed package the bundled function is where a checkout has its source.
  if (existsSync(path.join(folder, 'index.mjs'))) return lambda.Code.fromAsset(folder);
  return lambda.Code.fromAsset(folder, {
    assetHashType: AssetHashType.OUTPUT,
    bundling: {
      image: DockerImage.fromRegistry('never-used'),
      local: {
        tryBundle(outputDir) {
          const bundles = functionBundles(path.resolve(folder, '../..'));
          cpSync(path.join(bundles, path.basename(folder)), outputDir, { recursive: true });
          return true;
        },
      },
    },
  });
}
