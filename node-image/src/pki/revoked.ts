import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parseJson } from '../../../contracts/lib/parse-json.ts';
import { type RevocationList, revocationListSchema } from '../../../contracts/wire/certificates.ts';
import { replaceFile } from '../lib/files.ts';
import { oneAtATime } from '../lib/one-at-a-time.ts';
import { revocationList } from './revocation-list.ts';

/**
 * Client certificates that this member's etcd refuses. etcd reads the file again for each connection that it accepts,
 * and refuses all connections if the file is missing or cannot be read (`checkCRL` in
 * client/pkg/transport/listener_tls.go). So the file is created before etcd starts and is only replaced atomically.
 */
export class RevokedCertificates {
  /** For `--client-crl-file`. */
  readonly file: string;
  readonly #listFile: string;
  #number = 0;
  readonly #inTurn = oneAtATime();

  constructor(root: string) {
    this.file = join(root, 'withdrawn.crl');
    this.#listFile = join(root, 'withdrawn.json');
  }

  /** The number of the current list, or 0 if there is none. */
  get number(): number {
    return this.#number;
  }

  /** Loads the list that was current before the nanny restarted. If there is none, writes an empty list. */
  async open(): Promise<void> {
    await this.#inTurn(async () => {
      if (!existsSync(this.file)) return this.#write([]);
      const text = await readFile(this.#listFile, 'utf8').catch(() => '{}');
      // An unreadable list counts as missing. The control plane then sends the current list again.
      const saved = revocationListSchema.safeParse(parseJson(text));
      this.#number = Math.max(this.#number, saved.data?.number ?? 0);
    });
  }

  /** The list is in effect when this returns. A list that is older than the current one is ignored. */
  async take(list: RevocationList): Promise<void> {
    await this.#inTurn(async () => {
      if (list.number <= this.#number) return;
      await this.#write(list.serialNumbers);
      await replaceFile(this.#listFile, JSON.stringify(list), 0o600);
      this.#number = list.number;
    });
  }

  #write(serialNumbers: readonly string[]): Promise<void> {
    return replaceFile(this.file, revocationList(serialNumbers, new Date()), 0o644);
  }
}
