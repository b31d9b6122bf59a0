import { renameSync, rmSync, writeFileSync } from 'node:fs';

/** Replaces a file so that a reader sees the old content or the new one, also if this process is killed. It does not flush. */
export function writeAtomically(file: string, content: string, mode = 0o600): void {
  const draft = `${file}.${process.pid}.tmp`;
  // A draft that was left behind would keep its mode.
  rmSync(draft, { force: true });
  writeFileSync(draft, content, { mode, flag: 'wx' });
  renameSync(draft, file);
}
