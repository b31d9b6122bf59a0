import { CloudMapNameRegistry } from '../../adapters/cloud-map-name-registry.ts';
import { createPki } from '../../adapters/pki/x509-pki.ts';
import { s3Buckets } from '../../adapters/s3-buckets.ts';
import { callerAdapters } from '../shared/adapters.ts';
import { serve } from '../shared/serve.ts';
import { createController } from './controller.ts';

const shared = callerAdapters('create', process.env);
const deps = {
  ...shared,
  ...s3Buckets()(shared.cell.backupBucket),
  names: new CloudMapNameRegistry({ call: shared.call }),
  pki: createPki({ clock: shared.clock }),
};

export const handler = serve(deps, createController(deps));
