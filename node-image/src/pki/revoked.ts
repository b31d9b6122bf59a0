import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { oneAtATime } from '../../../contracts/lib/one-at-a-time.ts';
import { parseJson } from '../../../contracts/lib/parse-json.ts';
import type { RevocationList } from '../../../contracts/wire/certificates.ts';
import { replaceFile } from '../lib/files.ts';
import { emptyList, type HeldList, heldListSchema, refusedBy, withList } from './held-list.ts';
import { revocationList } from './revocation-list.ts';

/**
 * Client certificates that this member's etcd refuses. etcd reads the file again for each connection that it accepts,
 * and refuses all connections if the file is missing or cannot be read (`checkCRL` in
 * client/pkg/transport/listener_tls.go). So the file is created before etcd starts and is only replaced atomically.
 */
export class RevokedCertificates {
  /** For `--client-crl-file`. */
  readonly file: string;
  /** The same list as JSON, with its number, for the next nanny. */
  readonly #listFile: string;
  #held = emptyList;
  readonly #inTurn = oneAtATime();

  constructor(root: string) {
    this.file = join(root, 'withdrawn.crl');
    this.#listFile = join(root, 'withdrawn.json');
  }

  /** The current list. etcd refuses every certificate in it. */
  get held(): HeldList {
    return this.#held;
  }

  /** Loads the list that was current before the nanny restarted. If there is none, writes an empty list. */
  async open(): Promise<void> {
    await this.#inTurn(async () => {
      if (existsSync(this.file)) this.#held = await this.#saved();
      else await this.#write([]);
    });
  }

  /** Adds a list from the control plane. It is in effect for new connections when this returns. */
  async take(list: RevocationList): Promise<void> {
    await this.#inTurn(async () => {
      const held = withList(await this.#saved(), list);
      await this.#write(refusedBy(held));
      await replaceFile(this.#listFile, JSON.stringify(held), 0o600);
      this.#held = held;
    });
  }

  /** An unreadable list counts as missing. The control plane then sends the current list again. */
  async #saved(): Promise<HeldList> {
    const text = await readFile(this.#listFile, 'utf8').catch(() => '{}');
    return heldListSchema.safeParse(parseJson(text)).data ?? this.#held;
  }

  #write(serialNumbers: readonly string[]): Promise<void> {
    return replaceFile(this.file, revocationList(serialNumbers, new Date()), 0o644);
  }
}
