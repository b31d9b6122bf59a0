import { CloudMapNameRegistry } from '../adapters/cloud-map-name-registry.ts';
import { S3Descriptors } from '../adapters/s3-descriptors.ts';
import { callerAdapters } from '../controller/adapters.ts';
import { serve } from '../controller/serve.ts';
import { createPki } from '../pki/x509-pki.ts';
import { createController } from './controller.ts';

const shared = callerAdapters('create', process.env);
const deps = {
  ...shared,
  descriptors: new S3Descriptors({ bucket: shared.cell.backupBucket }),
  names: new CloudMapNameRegistry({ call: shared.call }),
  pki: createPki({ clock: shared.clock }),
};

export const handler = serve(deps, createController(deps));
