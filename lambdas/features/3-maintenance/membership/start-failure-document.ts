import * as z from 'zod';
import { hasActivity } from '../../../engine/activity-of.ts';
import { type StartFailure, startFailureSchema } from '../../../model/record/start-failure.ts';
import type { TenantRecord } from '../../../model/record/tenant.ts';

export const startFailureDocumentSchema = startFailureSchema.extend({
  /** What has failed, as a heading for `message`. */
  summary: z.string(),
  /** What the user can do about it. */
  advice: z.string(),
});

export type StartFailureDocument = z.infer<typeof startFailureDocumentSchema>;

const summaries: Readonly<Record<StartFailure['stage'], string>> = {
  launch: 'AWS refuses to launch a task',
  task: "A new member's task does not run",
  join: 'A new member does not join',
  etcd: 'etcd keeps exiting on a new member',
};

/** The first match applies. The names of errors are those of the ECS guide, "Amazon ECS stopped tasks error messages". */
const knownCauses: readonly [StartFailure['stage'], RegExp, string][] = [
  [
    'launch',
    /limit on the number of|vCPU/i,
    'Raise the Fargate vCPU quota of this Region in Service Quotas, or choose a smaller size.',
  ],
  [
    'launch',
    /capacity is unavailable/i,
    'Fargate has no capacity in this zone. Wait: other zones are tried too.',
  ],
  [
    'launch',
    /AccessDenied|not authorized/i,
    'Look for a service control policy or permissions boundary that denies this action, and run "nanny check".',
  ],
  [
    'task',
    /CannotPullContainer|pull .*auth/i,
    'Check that the image is in ECR and that the subnets of the cell can reach ECR and S3: run "nanny check".',
  ],
  [
    'task',
    /exec format error/i,
    'The image was built for another CPU architecture. Build it again and deploy.',
  ],
  ['task', /OutOfMemory/, 'Choose a larger size.'],
  [
    'task',
    /\bEBS\b|\bKMS\b/,
    "Check the account's EBS quotas, and that the policy of its default EBS key lets ECS use the key.",
  ],
  [
    'task',
    /ResourceInitializationError/,
    'Check that the subnets of the cell have free addresses and can reach ECR and CloudWatch Logs: run "nanny check".',
  ],
];

function adviceFor({ stage, message, member }: StartFailure, tenantId: string): string {
  const known = knownCauses.find(([of, pattern]) => of === stage && pattern.test(message));
  if (known !== undefined) return known[2];
  const logs = `"nanny logs ${tenantId} ${member}"`;
  switch (stage) {
    case 'launch':
      return 'Run "nanny check" to find problems in the account and the deployment.';
    case 'task':
      return `Read the task's last log lines with ${logs}, and run "nanny check".`;
    case 'join':
      return `The task may be unable to reach the join API. Read its log with ${logs}, and run "nanny check".`;
    case 'etcd':
      return `Read etcd's log with ${logs}. If a setting of the tenant is the cause, correct it; a tenant that is still being created has to be deleted and created again.`;
  }
}

/** null unless an operation or a repair is waiting for members that fail to start. */
export function startFailureDocument(tenant: TenantRecord): StartFailureDocument | null {
  const { operation, remediation, tenantId } = tenant;
  const failure = tenant.membership?.startFailure;
  if (failure === undefined || (operation ?? remediation) === undefined || hasActivity(tenant, 'deleting'))
    return null;
  const advice = `${adviceFor(failure, tenantId)} The control plane keeps trying.`;
  return { ...failure, summary: summaries[failure.stage], advice };
}
