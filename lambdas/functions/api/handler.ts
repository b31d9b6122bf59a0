import { handle } from 'hono/aws-lambda';
import { CloudWatchMemberLogs } from '../../adapters/cloudwatch-member-logs.ts';
import { DynamoCellRegistry } from '../../adapters/dynamo-cell-registry.ts';
import { DynamoTenantStore } from '../../adapters/dynamo-tenant-store.ts';
import { jsonLog } from '../../adapters/json-log.ts';
import { KmsKeyVault } from '../../adapters/kms-key-vault.ts';
import { lambdaRebuilder } from '../../adapters/lambda-rebuilder.ts';
import { createPki } from '../../adapters/pki/x509-pki.ts';
import { randomIds } from '../../adapters/random-ids.ts';
import { s3Buckets } from '../../adapters/s3-buckets.ts';
import { SqsDispatcher } from '../../adapters/sqs-dispatcher.ts';
import { StsDownloadAccess } from '../../adapters/sts-download-access.ts';
import { StsUploadAccess } from '../../adapters/sts-upload-access.ts';
import { systemClock } from '../../adapters/system-clock.ts';
import { readTeams } from '../../adapters/teams-file.ts';
import { cellsOf } from '../../model/cell-registration.ts';
import { createApp } from './app.ts';
import { envSchema } from './env.ts';

const env = envSchema.parse(process.env);
const clock = systemClock;
const open = s3Buckets();
const rebuildIn = lambdaRebuilder();
const log = jsonLog({ clock, fields: { function: 'api' } });
const registry = new DynamoCellRegistry({
  tableName: env.TABLE_NAME,
  onUnreadable: (cell) => log.error('the registration of a cell cannot be read', { cell }),
});

export const handler = handle(
  createApp({
    store: new DynamoTenantStore({ tableName: env.TABLE_NAME, clock, log }),
    keyVault: new KmsKeyVault({ keyArn: env.KEY_ARN }),
    pki: createPki({ clock }),
    clock,
    ids: randomIds(clock),
    log,
    cells: async () => cellsOf(await registry.list()),
    dispatcherOf: (cell) => new SqsDispatcher({ queues: cell.queues }),
    objectsOf: (cell) => open(cell.backupBucket).objects,
    descriptors: open(env.BACKUP_BUCKET).descriptors,
    rebuild: (cell, request) => rebuildIn(cell.restoreFunction, request),
    restoreSources: env.RESTORE_SOURCES,
    sourceOf: open,
    uploads: new StsUploadAccess({ roleArn: env.UPLOAD_ROLE_ARN, keyArn: env.KEY_ARN }),
    downloads: new StsDownloadAccess({ roleArn: env.DOWNLOAD_ROLE_ARN, keyArn: env.KEY_ARN }),
    memberLogs: new CloudWatchMemberLogs(),
    versions: env.ETCD_VERSIONS,
    tenantDefaults: env.TENANT_DEFAULTS,
    maxTenants: env.MAX_TENANTS,
    maxTenantsPerCell: env.MAX_TENANTS_PER_CELL,
    teams: readTeams(import.meta.url),
    allowedCidrs: env.ALLOWED_CIDRS,
    authority: env.AUTHORITY,
  }),
);
