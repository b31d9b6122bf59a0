// What the CLI works out about snapshots and restores.

export { describeShortened, shortenedBy } from '../features/backup/catalogue/shortened.ts';
export { describeBehind, describeCount } from '../features/restore/plan/behind.ts';
export { backupNamed, backupNameSchema, beginningOf } from '../model/backup.ts';
export { describeLoss, isKeptAt, isLossKnown, isNothing } from './browser.ts';
