import { bool, bytes, message, nested, string, uint32 } from '../../../contracts/etcd/codec.ts';

const empty = message({});
const named = message({ name: string(1) });
const userAndRole = message({ user: string(1), role: string(2) });

/** `type`: 0 read, 1 write, 2 both (api/authpb/auth.proto). */
const permission = message({ type: uint32(1), key: bytes(2), rangeEnd: bytes(3) });

const call = <Request, Response>(name: string, request: Request, response: Response) => ({
  path: `/etcdserverpb.Auth/${name}`,
  request,
  response,
});

/** The calls that manage etcd's users and roles (api/etcdserverpb/rpc.proto). With authentication on, they need `root`. */
export const authCalls = {
  authEnable: call('AuthEnable', empty, empty),
  authDisable: call('AuthDisable', empty, empty),
  userAdd: call(
    'UserAdd',
    message({ name: string(1), password: string(2), options: nested(3, message({ noPassword: bool(1) })) }),
    empty,
  ),
  userDelete: call('UserDelete', named, empty),
  userChangePassword: call(
    'UserChangePassword',
    message({ name: string(1), hashedPassword: string(3) }),
    empty,
  ),
  userGrantRole: call('UserGrantRole', userAndRole, empty),
  userRevokeRole: call('UserRevokeRole', userAndRole, empty),
  roleAdd: call('RoleAdd', named, empty),
  roleDelete: call('RoleDelete', named, empty),
  roleGrantPermission: call(
    'RoleGrantPermission',
    message({ name: string(1), permission: nested(2, permission) }),
    empty,
  ),
  roleRevokePermission: call(
    'RoleRevokePermission',
    message({ name: string(1), key: bytes(2), rangeEnd: bytes(3) }),
    empty,
  ),
} as const;
