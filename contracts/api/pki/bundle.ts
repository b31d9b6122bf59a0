/** The certificates of a bundle, in its order. */
export function certificatesIn(bundle: string): string[] {
  const found = bundle.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g);
  return found === null ? [bundle] : found.map((certificate) => `${certificate}\n`);
}
