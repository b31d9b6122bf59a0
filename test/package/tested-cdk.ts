import manifest from '../../package.json' with { type: 'json' };

/**
 * The CDK's packages in the versions that the tests use, as arguments of `npm install`. The manual names these versions,
 * because the newest CLI that a registry offers may be too old for its newest library.
 */
export const testedCdk = (['aws-cdk', 'aws-cdk-lib', 'constructs'] as const)
  .map((name) => `${name}@${manifest.devDependencies[name]}`)
  .join(' ');
