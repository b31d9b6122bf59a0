export const ports = { admin: 2378, client: 2379, peer: 2380, metrics: 2381 } as const;

export const peerUrl = (ip: string): string => `https://${ip}:${ports.peer}`;

export const clientUrl = (ip: string): string => `https://${ip}:${ports.client}`;
