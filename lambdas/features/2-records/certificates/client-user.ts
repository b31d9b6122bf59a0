import { userSegment } from '../../../../contracts/api/access/user-segment.ts';
import { clientUserSchema } from '../../../../contracts/spec/users.ts';

/** A user as the CLI's `--user` takes it in a shell. The CLI takes an unescaped colon for the start of a password. */
export const userArgument = (user: string): string =>
  user.includes(':') ? `'${user.replaceAll(':', '\\:')}'` : user;

/** Undefined unless the segment is the one spelling of a valid user. */
export function userOfSegment(segment: string): string | undefined {
  const user = segment.startsWith('_')
    ? segment.slice(1).replaceAll(/../g, (hex) => String.fromCharCode(Number.parseInt(hex, 16)))
    : segment;
  return clientUserSchema.safeParse(user).success && userSegment(user) === segment ? user : undefined;
}
