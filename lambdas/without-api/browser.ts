// What the console uses. It must load no object schema: zod then tries `new Function` (`allowsEval` in its
// core/util.ts), which violates the page's Content Security Policy.

export { isKeptAt } from '../features/2-records/backup/kept-at.ts';
export { describeLoss, isLossKnown, isNothing } from '../features/4-lifecycle/restore/plan/behind.ts';
