// What the console uses. It must load no object schema: zod then tries `new Function` (`allowsEval` in its
// core/util.ts), which violates the page's Content Security Policy.

export { isKeptAt } from '../features/backup/kept-at.ts';
export { describeLoss, isLossKnown, isNothing } from '../features/restore/plan/behind.ts';
