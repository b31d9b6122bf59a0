import { CloudMapNameRegistry } from '../../adapters/cloud-map-name-registry.ts';
import { createPki } from '../../adapters/pki/x509-pki.ts';
import { versionGate as gate } from '../../features/1-cluster/versions/gate.ts';
import { callerAdapters } from '../shared/adapters.ts';
import { serve } from '../shared/serve.ts';
import { patchController } from './controller.ts';

const shared = callerAdapters('patch', process.env);
const deps = {
  ...shared,
  names: new CloudMapNameRegistry({ call: shared.call }),
  pki: createPki({ clock: shared.clock }),
  gate,
};

export const handler = serve(deps, patchController(deps));
