/** The release of this code: the major and minor version of the package. Nannies report it. */
export const release = '0.9';

/** The one earlier release whose members and control plane work with this code (docs/guides/upgrade.md). */
export const previousRelease = '0.8';

/** The releases whose member image can lose or expose data. A deploy starts the fleet patch for their members. */
export const unsafeReleases: readonly string[] = [];
