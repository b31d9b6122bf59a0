import type { ClientRecord } from '../../../model/record/certificates.ts';

/** What a renewer, a process that renews a client's certificate, reports about the certificate in its directory. */
export interface Use {
  readonly serialNumber: string;
  readonly isInUse: boolean;
  /** The renewer's name. */
  readonly holder?: string | undefined;
}

const mostHolders = 100;

/**
 * The record of one of the user's certificates after the report. The reported certificate is `pending` until the client
 * has loaded it. The renewer then becomes one of its `holders`, and ceases to be a holder of any other certificate.
 */
export function withUse(client: ClientRecord, { serialNumber, isInUse, holder }: Use): ClientRecord {
  const isReported = client.serialNumber === serialNumber;
  if (!isInUse) return isReported ? { ...client, pending: true } : client;
  const { pending, holders: before = [], ...rest } = client;
  const others = before.filter((each) => each !== holder);
  const holders = isReported && holder ? [...others, holder].sort().slice(0, mostHolders) : others;
  return { ...rest, ...(pending && !isReported && { pending }), ...(holders.length > 0 && { holders }) };
}
