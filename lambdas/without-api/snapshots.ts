// What the CLI works out about snapshots and restores.

export { describeShortened, shortenedBy } from '../features/2-records/backup/catalogue/shortened.ts';
export { describeBehind, describeCount } from '../features/4-lifecycle/restore/plan/behind.ts';
export { backupNamed, backupNameSchema, beginningOf } from '../model/backup.ts';
export { describeLoss, isKeptAt, isLossKnown, isNothing } from './browser.ts';
