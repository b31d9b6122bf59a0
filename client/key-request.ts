import { createKeyAndRequest } from '../contracts/pki/request.ts';

export interface KeyRequest {
  /** PKCS#8 in PEM. Keep it, and never send it to the API. */
  readonly privateKey: string;
  /** PKCS#10 in PEM, for the field `csr` of a request for a certificate. */
  readonly csr: string;
}

/** Generates an EC P-256 key in this process, and a certificate request for it. */
export async function createKeyRequest(): Promise<KeyRequest> {
  const { key, csr } = createKeyAndRequest('client');
  return { privateKey: key, csr };
}
