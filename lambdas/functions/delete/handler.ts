import { CloudMapNameRegistry } from '../../adapters/cloud-map-name-registry.ts';
import { Ec2Volumes } from '../../adapters/ec2-volumes.ts';
import { S3Descriptors } from '../../adapters/s3-descriptors.ts';
import { adapters } from '../shared/adapters.ts';
import { serve } from '../shared/serve.ts';
import { deleteController } from './controller.ts';

const shared = adapters('delete', process.env);
const deps = {
  ...shared,
  descriptors: new S3Descriptors({ bucket: shared.cell.backupBucket }),
  names: new CloudMapNameRegistry({ call: shared.call }),
  volumes: new Ec2Volumes({ call: shared.call }),
};

export const handler = serve(deps, deleteController(deps));
