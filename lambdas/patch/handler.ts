import { CloudMapNameRegistry } from '../adapters/cloud-map-name-registry.ts';
import { callerAdapters } from '../controller/adapters.ts';
import { serve } from '../controller/serve.ts';
import { versionGate as gate } from '../features/versions/gate.ts';
import { createPki } from '../pki/x509-pki.ts';
import { patchController } from './controller.ts';

const shared = callerAdapters('patch', process.env);
const deps = {
  ...shared,
  names: new CloudMapNameRegistry({ call: shared.call }),
  pki: createPki({ clock: shared.clock }),
  gate,
};

export const handler = serve(deps, patchController(deps));
