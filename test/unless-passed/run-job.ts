import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { hashOfJob, type Job } from './jobs.ts';

export interface Outcome {
  readonly passed: boolean;
  /** Set if the job was skipped: when the same inputs passed. */
  readonly passedAt?: string;
}

/** Runs a job, unless `records` has a file that shows that the same inputs have passed. */
export async function runUnlessPassed(
  repoDir: string,
  job: Job,
  records: string,
  signal?: AbortSignal,
): Promise<Outcome> {
  const hash = await hashOfJob(repoDir, job);
  const record = join(records, hash);
  if (existsSync(record)) return { passed: true, passedAt: readFileSync(record, 'utf8') };
  const [code] = await once(
    spawn(process.execPath, job.command, { cwd: repoDir, stdio: 'inherit', signal }),
    'exit',
  );
  // If a file was saved meanwhile, the job may have tested either version of it.
  if (code === 0 && (await hashOfJob(repoDir, job)) === hash) {
    mkdirSync(records, { recursive: true });
    writeFileSync(record, new Date().toISOString());
  }
  return { passed: code === 0 };
}
