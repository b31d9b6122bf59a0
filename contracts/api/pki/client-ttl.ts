/** Validity period of a client certificate: 1 hour to 1 year. */
export const clientTtl = { minSeconds: 3600, maxSeconds: 365 * 86_400, defaultSeconds: 86_400 } as const;
