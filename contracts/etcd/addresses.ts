/** `http` is open only with native gRPC. Otherwise HTTP shares the port `client`. */
export const ports = { http: 2377, admin: 2378, client: 2379, peer: 2380, metrics: 2381 } as const;

export const peerUrl = (ip: string): string => `https://${ip}:${ports.peer}`;

export const clientUrl = (ip: string): string => `https://${ip}:${ports.client}`;

/** Where clients reach etcd's JSON gateway, `/metrics`, `/health` and `/version`, if not on the client port. */
export const httpOf = ({ grpc }: { readonly grpc?: string }): { httpPort?: number } =>
  grpc === 'native' ? { httpPort: ports.http } : {};

export function withPort(url: string, port: number): string {
  return Object.assign(new URL(url), { port }).origin;
}
