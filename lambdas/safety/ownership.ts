import {
  belongs,
  ownsDisk,
  ownsTask,
  whyNameIsTaken,
} from '../features/3-maintenance/membership/ownership.ts';
import type { Rule } from './rule.ts';

/**
 * S12: a tenant removes only its own resources. Names can be reused, and a restored table can bring back the record of a
 * deleted tenant, so what is found under the name may belong to another tenant.
 */
export const ownResourcesOnly: Rule = ({ step, tenant, observation }) => {
  switch (step.kind) {
    case 'stop-tasks': {
      const tasks = step.taskArns.flatMap((taskArn) => observation.tasks[taskArn] ?? []);
      const task = tasks.find((each) => !ownsTask(tenant, each, observation));
      if (task !== undefined) return `the task of ${task.memberName ?? task.taskArn} ${belongs(task)}`;
      break;
    }
    case 'remove-disks': {
      const disks = (observation.disks ?? []).filter(({ volumeId }) => step.volumeIds.includes(volumeId));
      const disk = disks.find((each) => !ownsDisk(tenant, each));
      if (disk !== undefined) return `${disk.volumeId} ${belongs(disk)}`;
      break;
    }
    case 'delete-name':
    case 'remove-record':
      // A hibernated tenant of the same name may have neither tasks nor disks. Only its descriptor, the copy of its
      // record in the backup bucket, shows that it exists.
      if (observation.unread?.descriptor !== undefined) return 'the descriptor has not been read';
      break;
    case 'deregister-names':
      break;
    case 'prune-backups': {
      // A backup of a later incarnation (generation of the cluster) shows that this record is outdated.
      const { number } = tenant.incarnation;
      const later = observation.catalogue?.backups.find(({ incarnation }) => incarnation > number);
      return (
        later && `${later.backupId} is of incarnation ${later.incarnation}, but the record is at ${number}`
      );
    }
    default:
      return undefined;
  }
  // For every case that ends with `break`: a deletion removes nothing at all if another tenant has the name now.
  return tenant.status.phase === 'deleting' ? whyNameIsTaken(tenant, observation) : undefined;
};
