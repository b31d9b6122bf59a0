import { allPages } from '../../../client/api/client.ts';
import { requestFor } from '../../../client/api/request.ts';
import { recoveredSuffix } from '../../../contracts/api/backups/copy.ts';
import type { Api } from '../../deployment/api.ts';
import { bucketOption } from '../../options/values.ts';
import { CliError, UsageError } from '../../system/errors.ts';

export async function chooseBucket(api: Api, given: string | undefined): Promise<string> {
  if (given !== undefined) return bucketOption(given);
  const { items } = await api.call('listSources');
  // Old versions are used only on request.
  const current = items.filter((name) => !items.some((other) => name === `${other}${recoveredSuffix}`));
  if (current.length === 1) return current[0]!;
  throw items.length === 0
    ? new CliError(
        "This deployment has no access to another deployment's bucket. Deploy it with -c restoreSources=<bucket>.",
      )
    : new UsageError(`Specify one of these buckets: ${items.join(', ')}.`);
}

export async function listSource(api: Api, bucket: string) {
  const pages = await allPages(api, requestFor('listSourceTenants', { bucket }));
  return {
    items: pages.flatMap(({ items }) => items),
    unreadable: pages.flatMap(({ unreadable }) => unreadable),
  };
}
