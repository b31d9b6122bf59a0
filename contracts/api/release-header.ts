/** Every response of the API states the deployment's release in this header, such as `0.9`. */
export const releaseHeader = 'x-nanny-release';
