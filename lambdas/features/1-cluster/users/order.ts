// The next order for a nanny. It writes only what a request has named, so nothing that root has taken away returns.

import { meaningOfUsers } from '../../../../contracts/spec/users.ts';
import type { UserPart, UsersOrder, WantedUser } from '../../../../contracts/wire/users.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';
import {
  awaitsFirstUsers,
  hasRequests,
  isSwitchRequested,
  passwordOf,
  permissionsOf,
  requestsOf,
} from './state.ts';
import { statesIn } from './states.ts';

/**
 * A new cluster is checked first, because its data may be newer than the record or older. The result is recorded before
 * anything is written, since the writes would hide that the data was older.
 */
export function modeFor(tenant: TenantRecord): UsersOrder['mode'] {
  const { applied, checked } = tenant.users ?? {};
  // Imported data may have managed users that the spec does not know yet, and that a change would remove.
  const hasData = (applied ?? tenant.restore ?? tenant.migration) !== undefined;
  if (awaitsFirstUsers(tenant) && hasData) {
    if (checked?.incarnation !== tenant.incarnation.number) return 'check';
    if (checked.isBehind) return 'first';
  }
  return hasRequests(tenant) ? 'change' : 'check';
}

export function orderFor(tenant: TenantRecord): UsersOrder {
  const { applied, sequence = 0 } = tenant.users ?? {};
  const [mode, requests, stateOf] = [modeFor(tenant), requestsOf(tenant), statesIn(tenant)];
  const users = meaningOfUsers(tenant.spec.users).map((user): WantedUser => {
    const passwordHash = passwordOf(tenant, user.name);
    const state = stateOf(user.name);
    const request = requests.find(({ name }) => name === user.name);
    const writes = new Set<UserPart>(request?.writes);
    if (mode === 'first' && state !== 'offered') {
      writes.add('permissions');
      // If the nanny did not report the users, root may have set a password that the record lacks.
      if (passwordHash !== undefined || applied?.others !== undefined) writes.add('password');
    }
    return {
      ...user,
      state: state === 'offered' ? state : state === 'managed' ? 'applied' : 'new',
      ...((writes.has('password') || writes.has('firstPassword')) &&
        passwordHash !== undefined && { passwordHash }),
      writes: [...writes],
      ...(request?.adds && { adds: request.adds }),
    };
  });
  if (mode === 'check') return { mode, users };
  return {
    mode,
    users,
    sequence,
    remove: requests.map(({ name }) => name).filter((name) => permissionsOf(tenant, name) === undefined),
    ...((mode === 'first' || isSwitchRequested(tenant)) && { auth: tenant.spec.auth }),
    ...(mode === 'first' && applied?.marks && { keep: applied.marks }),
  };
}
