import { lstatSync, mkdirSync, readlinkSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { createSelfSigned } from '../pki/self-signed.ts';
import type { Identity } from '../pki/store.ts';

/**
 * Keeps new clients away from a running etcd, which still votes and answers its own nanny.
 *
 * etcd cannot close its client port while it runs, and Fargate allows no packet filter. But etcd reads its server
 * certificate for each handshake (`GetCertificate` in client/pkg/transport/listener.go). While the gate is closed, that is
 * a certificate that only this nanny trusts, so clients connect to another member. Open connections are not affected.
 */
export class ClientGate {
  readonly #link: string;
  readonly #openDirectory: string;
  readonly #closedDirectory: string;
  readonly #certificate: { cert: string; key: string };
  readonly #identities = new WeakMap<Identity, Identity>();

  constructor(ip: string, runDirectory: string, pkiDirectory: string) {
    this.#link = join(runDirectory, 'gate');
    this.#openDirectory = resolve(pkiDirectory);
    this.#closedDirectory = resolve(runDirectory, 'gate-closed');
    this.#certificate = createSelfSigned('etcd-nanny: this member is out of service', ip);
  }

  /** Flags that follow those of the control plane. etcd's JSON gateway needs the real certificate to call etcd. */
  etcdFlags(): string[] {
    return [
      `--cert-file=${this.#link}/server.pem`,
      `--key-file=${this.#link}/server-key.pem`,
      `--client-cert-file=${this.#openDirectory}/server.pem`,
      `--client-key-file=${this.#openDirectory}/server-key.pem`,
    ];
  }

  /** The identity for the nanny's own connections, which pass the closed gate. */
  passing(identity: Identity): Identity {
    if (!this.#identities.has(identity))
      this.#identities.set(identity, { ...identity, ca: `${identity.ca}\n${this.#certificate.cert}` });
    return this.#identities.get(identity)!;
  }

  get isClosed(): boolean {
    return this.#target() === this.#closedDirectory;
  }

  open(): void {
    this.#pointTo(this.#openDirectory);
  }

  close(): void {
    mkdirSync(this.#closedDirectory, { recursive: true, mode: 0o700 });
    writeFileSync(join(this.#closedDirectory, 'server.pem'), this.#certificate.cert);
    writeFileSync(join(this.#closedDirectory, 'server-key.pem'), this.#certificate.key, { mode: 0o600 });
    this.#pointTo(this.#closedDirectory);
  }

  #target(): string | undefined {
    return lstatSync(this.#link, { throwIfNoEntry: false }) && readlinkSync(this.#link);
  }

  #pointTo(directory: string): void {
    if (this.#target() === directory) return;
    const next = `${this.#link}.next`;
    rmSync(next, { force: true });
    symlinkSync(directory, next);
    renameSync(next, this.#link);
  }
}
