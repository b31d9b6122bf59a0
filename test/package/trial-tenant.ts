/** Run by trial.ts: `node trial-tenant.ts <unpacked image>` uses a tenant of that image on a local cloud that is a trial. */
import assert from 'node:assert/strict';
import { testCloud } from '../e2e/support/cloud/cloud.ts';
import { remove, startCleanly } from '../e2e/support/scenarios/clean-start.ts';

const [imageDir] = process.argv.slice(2);
const cloud = await testCloud({ runtime: 'runc', imageDir, context: { trial: true } });
try {
  const { spec, members } = await startCleanly(cloud, 'acme', {}, 180_000);
  assert.deepEqual([members.length, spec.size], [1, 'micro']);
  assert.match((await cloud.cli('etcdctl', 'acme', '--', 'put', 'hello', 'world')).stdout, /^OK$/m);
  const { stdout } = await cloud.cli('check');
  console.log(stdout);
  assert.match(stdout, /^! Trial .*not for production$/m);
  await remove(cloud, 'acme');
} finally {
  await cloud.dispose();
}
