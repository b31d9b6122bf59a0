import { clientUserSchema } from '../../../../contracts/spec/users.ts';

/** A user as the CLI's `--user` takes it in a shell. The CLI takes an unescaped colon for the start of a password. */
export const userArgument = (user: string): string =>
  user.includes(':') ? `'${user.replaceAll(':', '\\:')}'` : user;

/** Validity period of a client certificate: 1 hour to 1 year. */
export const clientTtl = { minSeconds: 3600, maxSeconds: 365 * 86_400, defaultSeconds: 86_400 } as const;

/**
 * A user as a segment of a path. IAM and the API must read a path alike, so it has no percent-encoding: a name with `:`
 * or `@` is written as `_` and its bytes in hex. No name begins with `_`.
 */
export const userSegment = (user: string): string =>
  /[:@]/.test(user) ? `_${[...user].map((letter) => letter.charCodeAt(0).toString(16)).join('')}` : user;

/** Undefined unless the segment is the one spelling of a valid user. */
export function userOfSegment(segment: string): string | undefined {
  const user = segment.startsWith('_')
    ? segment.slice(1).replaceAll(/../g, (hex) => String.fromCharCode(Number.parseInt(hex, 16)))
    : segment;
  return clientUserSchema.safeParse(user).success && userSegment(user) === segment ? user : undefined;
}
