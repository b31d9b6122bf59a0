import type { Backup } from './backup.ts';

export const isKeptAt = ({ kept }: Backup, now: Date): boolean =>
  kept !== undefined && Date.parse(kept.until) > now.getTime();
