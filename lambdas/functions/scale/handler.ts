import { CloudMapNameRegistry } from '../../adapters/cloud-map-name-registry.ts';
import { callerAdapters } from '../shared/adapters.ts';
import { serve } from '../shared/serve.ts';
import { scaleController } from './controller.ts';

const shared = callerAdapters('scale', process.env);
const deps = { ...shared, names: new CloudMapNameRegistry({ call: shared.call }) };

export const handler = serve(deps, scaleController(deps));
