import { Aws } from 'aws-cdk-lib';

/** For a service that is known to say on whose behalf it calls. */
export const forThisAccount = { StringEquals: { 'aws:SourceAccount': Aws.ACCOUNT_ID } };

/**
 * For a service that may not send `aws:SourceAccount`, where a plain `StringEquals` would refuse every call. Use it only
 * where something else keeps other accounts out, such as `iam:PassRole`, which works within one account only.
 */
export const notForOtherAccounts = { StringEqualsIfExists: { 'aws:SourceAccount': Aws.ACCOUNT_ID } };
