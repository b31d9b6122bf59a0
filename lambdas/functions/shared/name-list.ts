/** `a, b, and 3 more`. CloudFormation shows only a short reason. @param count of all names, if only some are given */
export function nameList(names: readonly string[], maxShown = 8, count = names.length): string {
  const shown = names.slice(0, maxShown);
  return [...shown, ...(count > shown.length ? [`and ${count - shown.length} more`] : [])].join(', ');
}

export const maxTenantsShown = 5;

/** `Tenant a exists`, `2 tenants exist (a, b)`. */
export const tenantsExist = (names: readonly string[], count = names.length): string =>
  count === 1
    ? `Tenant ${names[0]} exists`
    : `${count} tenants exist (${nameList(names, maxTenantsShown, count)})`;
