import { type IncomingMessage, request } from 'node:http';
import { AwsError, type RawResponse } from '../aws/service.ts';
import { readCloudFile, runningCloud } from '../runtime/state.ts';
import { peerOf } from './peer.ts';

/**
 * An AWS client has one endpoint URL for all Regions, so a cloud passes on the calls that are signed for its peer's
 * Region. The call is not changed, and the peer checks its signature and permissions.
 * @returns undefined if no peer is in this Region
 * @throws AwsError ServiceUnavailable if the peer is not running
 */
export async function forwardToPeer(
  stateDir: string,
  region: string,
  incoming: IncomingMessage,
): Promise<RawResponse | undefined> {
  const peer = peerOf(stateDir);
  if (peer === undefined || readCloudFile(peer)?.region !== region) return undefined;
  const down = new AwsError(
    'ServiceUnavailable',
    `The local cloud of ${region} (${peer}) is not running.`,
    503,
  );
  const port = runningCloud(peer)?.port;
  if (port === undefined) throw down;
  return new Promise((resolve, reject) => {
    const { method, url: path, headers } = incoming;
    const outgoing = request({ host: '127.0.0.1', port, method, path, headers, agent: false }, (answer) =>
      resolve({
        status: answer.statusCode!,
        headers: answer.headers as Record<string, string>,
        body: answer,
      }),
    );
    outgoing.on('error', () => reject(down));
    incoming.on('error', () => outgoing.destroy()).pipe(outgoing);
  });
}
