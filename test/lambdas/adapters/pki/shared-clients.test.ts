import { X509Certificate } from 'node:crypto';
import { connect, createServer, type TLSSocket } from 'node:tls';
import { beforeAll, describe, expect, test } from 'vitest';
import { certificatesIn } from '../../../../contracts/api/pki/bundle.ts';
import { createPki } from '../../../../lambdas/adapters/pki/x509-pki.ts';
import type { CertificateAuthority } from '../../../../lambdas/engine/ports/pki.ts';

const host = '127.76.0.12';
const pki = createPki({ clock: { now: () => new Date() } });
const later = createPki({ clock: { now: () => new Date(Date.now() + 7200_000) } });
let [main, events, other]: CertificateAuthority[] = [];
let client: { key: string; csr: string };

beforeAll(async () => {
  [main, events, other] = await Promise.all(['k8s', 'k8s-events', 'other'].map(pki.createAuthority));
  client = await pki.createClientKey('kube-apiserver');
});

const share = () => pki.signShareableClient(main!, 'kube-apiserver', client.csr, 3600);
const parsed = (chain: string) => certificatesIn(chain).map((pem) => new X509Certificate(pem));

/** Whether every certificate from the leaf to the CA is signed by the next: the check that Go's crypto/x509 makes. */
function leadsTo(chain: string, authority: string): boolean {
  const [leaf, ...issuers] = parsed(chain) as [X509Certificate, ...X509Certificate[]];
  const root = new X509Certificate(authority);
  return issuers.some(
    (issuer) => leaf.verify(issuer.publicKey) && issuer.checkIssued(root) && issuer.verify(root.publicKey),
  );
}

/** Its subject as a server sees it that trusts `authority`. */
async function welcomed(chain: string, authority: string): Promise<string | undefined> {
  const own = await pki.signMemberLeaves(
    main!,
    { tenantId: 'k8s', memberName: 'mabcdefgh', ip: host, dnsName: 'k8s.internal' },
    { peer: client.csr, server: client.csr, admin: client.csr, client: client.csr },
    '',
  );
  const tls = {
    cert: own.server,
    key: client.key,
    ca: authority,
    requestCert: true,
    rejectUnauthorized: true,
  };
  const server = createServer(tls);
  await new Promise<void>((resolve) => server.listen(0, host, resolve));
  const { port } = server.address() as { port: number };
  try {
    return await new Promise((resolve) => {
      server.on('tlsClientError', () => resolve(undefined));
      server.on('secureConnection', (socket: TLSSocket) => {
        resolve(String(socket.getPeerCertificate().subject.CN));
        socket.end();
      });
      connect({ host, port, ca: main!.certificate, cert: chain, key: client.key }).on('error', () => {});
    });
  } finally {
    server.close();
  }
}

describe('a client certificate for several tenants', () => {
  test('is accepted by the tenant that issued it, and by each tenant that was asked to accept it', async () => {
    const first = await share();
    expect(leadsTo(first.certificate, main!.certificate)).toBe(true);
    expect(leadsTo(first.certificate, events!.certificate)).toBe(false);
    expect(await welcomed(first.certificate, main!.certificate)).toBe('kube-apiserver');
    const both = await pki.acceptClient(events!, first.certificate, main!.certificate);
    expect(both).toMatchObject({ user: 'kube-apiserver', notAfter: first.notAfter });
    const all = await pki.acceptClient(other!, both.certificate, main!.certificate);
    for (const { certificate } of [main!, events!, other!]) {
      expect(leadsTo(all.certificate, certificate)).toBe(true);
    }
    expect(parsed(all.certificate)[0]!.subject).toBe('O=etcd-nanny\nOU=tenant-client\nCN=kube-apiserver');
  });

  test('does not grow when a tenant is asked to accept it again', async () => {
    const both = await pki.acceptClient(events!, (await share()).certificate, main!.certificate);
    const again = await pki.acceptClient(events!, both.certificate, main!.certificate);
    expect(certificatesIn(again.certificate)).toHaveLength(3);
  });

  test('gives no client a key that could sign another one: issuers are signed only if the control plane created them', async () => {
    const refusal = /not a shareable certificate/;
    // A client's own CA, whose key it still has.
    const mine = await pki.createAuthority('mine');
    const forged = await pki.signShareableClient(mine, 'root', client.csr, 3600);
    await expect(pki.acceptClient(events!, forged.certificate, main!.certificate)).rejects.toThrow(refusal);
    // The issuer is real, but the certificate before it has another issuer.
    const [, issuer] = certificatesIn((await share()).certificate);
    const foreign = certificatesIn(forged.certificate)[0]!;
    await expect(pki.acceptClient(events!, foreign + issuer, main!.certificate)).rejects.toThrow(refusal);
    // The CA itself must not be the issuer.
    const plain = await pki.signClient(main!, 'alice', client.csr, 3600);
    await expect(
      pki.acceptClient(events!, plain.certificate + main!.certificate, main!.certificate),
    ).rejects.toThrow(refusal);
  });

  test('is refused if it is not PEM, has no issuer or has expired', async () => {
    const plain = await pki.signClient(main!, 'alice', client.csr, 3600);
    for (const bad of ['', 'nonsense', plain.certificate]) {
      await expect(pki.acceptClient(events!, bad, main!.certificate)).rejects.toThrow(/shareable": true/);
    }
    const { certificate } = await share();
    await expect(later.acceptClient(events!, certificate, main!.certificate)).rejects.toThrow(/has expired/);
  });

  test('is limited to client authentication', async () => {
    const [leaf, issuer] = parsed((await share()).certificate);
    expect(leaf!.ca).toBe(false);
    expect(issuer!.keyUsage).toEqual(['1.3.6.1.5.5.7.3.2']);
    expect(pki.maySignIssuers(main!.certificate)).toBe(true);
    expect(pki.maySignIssuers(certificatesIn((await share()).certificate)[1]!)).toBe(false);
  });
});
