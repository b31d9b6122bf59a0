import { isIP } from 'node:net';
import { hostOf } from '../lib/host.ts';

/** The location of a bucket's objects, without a trailing slash. */
export interface BucketAddress {
  readonly origin: string;
  /** `/bucket` when the bucket is part of the path. */
  readonly pathPrefix: string;
}

/**
 * As in the AWS SDKs, the bucket is part of the host name. It goes into the path if a host name cannot carry it (an IP
 * address, a bucket with dots, which no wildcard certificate covers).
 * @param endpoint AWS_ENDPOINT_URL_S3 or AWS_ENDPOINT_URL, if set
 */
export function bucketAddress(bucket: string, region: string, endpoint: string | undefined): BucketAddress {
  const suffix = region.startsWith('cn-') ? 'amazonaws.com.cn' : 'amazonaws.com';
  const base = new URL(endpoint ?? `https://s3.${region}.${suffix}`);
  const host = hostOf(base);
  const path = base.pathname.replace(/\/$/, '');
  if (isIP(host) !== 0 || host === 'localhost' || bucket.includes('.')) {
    return { origin: base.origin, pathPrefix: `${path}/${bucket}` };
  }
  return { origin: `${base.protocol}//${bucket}.${base.host}`, pathPrefix: path };
}
