import { meaningOfUsers, permissionsText, type Users } from '../../../../contracts/spec/users.ts';

const changesShown = 10;
export const unchangedText = 'users unchanged';

const textsOf = (users: Users) =>
  new Map(meaningOfUsers(users).map((user) => [user.name, permissionsText(user)]));

/** @param newPasswords the users whose password changes */
export function describeUsersChange(
  before: Users,
  after: Users,
  newPasswords: readonly string[] = [],
): string {
  const [old, next] = [textsOf(before), textsOf(after)];
  const changes = [...new Set([...old.keys(), ...next.keys()])].flatMap((name) => {
    const text = next.get(name);
    if (text === undefined) return `user ${name} removed`;
    const password = newPasswords.includes(name) ? ', with a new password' : '';
    if (text === old.get(name) && password === '') return [];
    return `user ${name} ${old.has(name) ? 'changed' : 'added'} (${text}${password})`;
  });
  const more = changes.length > changesShown ? ` and ${changes.length - changesShown} more changes` : '';
  return `${changes.slice(0, changesShown).join(', ')}${more}` || unchangedText;
}
