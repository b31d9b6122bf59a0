export const accessRoles = ['viewer', 'operator', 'renewer'] as const;
export type AccessRole = (typeof accessRoles)[number];

/**
 * Who may call a route. `role` is the least role that includes it, and `scope` says which tenants it affects. A route
 * that can reach beyond the prefix of a team needs `forTeam`: the route that a team's role calls instead.
 *
 * Viewers have every GET below a tenant, a team and `/v1/fleet`, and a `*` in an IAM resource crosses slashes. So a route
 * that returns values or credentials must use another method, and must end in a fixed word.
 */
export type RouteAccess<TeamRoute> =
  /** The tenant in the path. */
  | { readonly scope: 'tenant'; readonly role: AccessRole | 'owner' }
  /** That tenant, and a new one in the body. An operator could otherwise give the data to the owner of another name. */
  | { readonly scope: 'tenant-and-clone'; readonly role: 'owner'; readonly forTeam: TeamRoute }
  /** The handler keeps to the tenants that the caller may access. */
  | { readonly scope: 'filtered'; readonly role: 'viewer' | 'owner'; readonly forTeam: TeamRoute }
  /** The team in the path. */
  | { readonly scope: 'team'; readonly role: 'viewer' | 'owner' }
  /** All tenants, or the records and CA keys that move between deployments. A token needs the admin scope. */
  | { readonly scope: 'deployment'; readonly role: 'viewer' | 'administrator' }
  /** The response has no tenant data. */
  | { readonly scope: 'none'; readonly role: 'viewer' };

/** A route as the OpenAPI document describes it, where `forTeam` is an `operationId`. */
export type DescribedRoute = RouteAccess<string> & { readonly method: string; readonly path: string };
