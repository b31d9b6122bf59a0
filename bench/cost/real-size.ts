import { randomBytes } from 'node:crypto';
import { createPki } from '../../lambdas/adapters/pki/x509-pki.ts';
import type { Pki } from '../../lambdas/model/record/certificates.ts';
import type { TenantRecord } from '../../lambdas/model/record/tenant.ts';

/** The bytes that KMS adds to a plaintext. */
const ciphertextOverhead = 160;

/**
 * DynamoDB bills by size, and the fakes' certificates are too short.
 * @returns a function that puts real certificates into a record
 */
export async function realCertificates(): Promise<(record: TenantRecord) => TenantRecord> {
  const pki = createPki({ clock: { now: () => new Date() } });
  const ca = await pki.createAuthority('acme');
  const leaf = await pki.createControlPlaneLeaf(ca, 'acme');
  const encrypted = (key: string): string => randomBytes(key.length + ciphertextOverhead).toString('base64');
  const real: Pick<Pki, 'caBundle' | 'caKey' | 'controlPlaneCertificate' | 'controlPlaneKey'> = {
    caBundle: ca.certificate,
    caKey: encrypted(ca.key),
    controlPlaneCertificate: leaf.certificate,
    controlPlaneKey: encrypted(leaf.key),
  };
  return (record) => (record.pki === undefined ? record : { ...record, pki: { ...record.pki, ...real } });
}
