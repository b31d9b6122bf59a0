/** The numbers of `AlarmRequest.AlarmAction` and `AlarmType` in etcd's api/etcdserverpb/rpc.proto. */
export const alarmActions = { get: 0, activate: 1, deactivate: 2 } as const;
export const alarmTypes = { NOSPACE: 1, CORRUPT: 2 } as const;

export type AlarmName = keyof typeof alarmTypes;

export const alarmNameOf = (type: number): AlarmName => (type === alarmTypes.NOSPACE ? 'NOSPACE' : 'CORRUPT');
