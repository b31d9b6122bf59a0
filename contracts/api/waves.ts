/** The cumulative share of tenants that each wave reaches. The first wave is the canaries. */
export const waves = [
  { name: 'canary', share: 0 },
  { name: '1 %', share: 0.01 },
  { name: '10 %', share: 0.1 },
  { name: '100 %', share: 1 },
] as const;
