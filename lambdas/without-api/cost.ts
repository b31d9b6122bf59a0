// The prices and the cost of a tenant, which the API's report of teams shares with `nanny cost`.

export { assumptions } from '../../contracts/api/cost/assumptions.ts';
export { metered } from '../../contracts/api/cost/metered.ts';
export { hoursPerMonth, prices, pricesAsOf, pricesRegion } from '../../contracts/api/cost/prices.ts';
export {
  callUsd,
  controlPlaneLines,
  gb,
  idleWorkload,
  type Line,
  type Metered,
  sumOf,
  type TenantCostInput,
  type TenantInput,
  tenantLines,
} from '../../contracts/api/cost/tenant.ts';
