/** How the local cloud runs tasks: as processes of this machine, or as containers of the member image. */
export const runtimeNames = ['process', 'docker', 'runc'] as const;
export type RuntimeName = (typeof runtimeNames)[number];
