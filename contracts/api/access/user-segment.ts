/**
 * A user as a segment of a path. IAM and the API must read a path alike, so it has no percent-encoding: a name with `:`
 * or `@` is written as `_` and its bytes in hex. No name begins with `_`.
 */
export const userSegment = (user: string): string =>
  /[:@]/.test(user) ? `_${[...user].map((letter) => letter.charCodeAt(0).toString(16)).join('')}` : user;
