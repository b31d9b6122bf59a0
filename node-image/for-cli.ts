// The parts of the nanny that the CLI uses, besides the etcd client.

export { hashOf } from './src/disk/stopped-database.ts';
export { storageCredentials } from './src/lib/credentials.ts';
export { isRunning, processStartedAt } from './src/lib/processes.ts';
export { Parts, type UploadedSnapshot, uploadSnapshot } from './src/snapshot/upload.ts';
export { readLog, requestsAfter, type WriteAheadLog } from './src/wal/log.ts';
