import { mkdirSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import path from 'node:path';

/** A log stream of the local cloud: the output file of one container, under the name that the awslogs driver would use. */
export interface LogStream {
  readonly group: string;
  readonly name: string;
  /** Names the file: see `logIdOf`. */
  readonly taskId: string;
  /** The stream is that of a Lambda function, and `taskId` is the function's name. */
  readonly isFunction?: true;
}

export interface StoredEvent {
  /** Sorts by time. */
  readonly eventId: string;
  readonly logStreamName: string;
  readonly timestamp: number;
  readonly message: string;
}

const folderOf = (stateDir: string): string => path.join(stateDir, 'logs', 'tasks');
const suffix = '.stream';

const streamFile = (stateDir: string, taskId: string): string =>
  path.join(folderOf(stateDir), `${taskId}${suffix}`);

export const taskLogFile = (stateDir: string, taskId: string): string =>
  path.join(folderOf(stateDir), `${taskId}.log`);

export const functionLogFile = (stateDir: string, name: string): string =>
  path.join(stateDir, 'logs', `${name}.log`);

/** Streams are kept in files of their own, because they outlive ECS's record of the task. */
export function createStream(stateDir: string, stream: LogStream): void {
  mkdirSync(folderOf(stateDir), { recursive: true });
  writeFileSync(streamFile(stateDir, stream.taskId), JSON.stringify(stream));
}

export function listStreams(stateDir: string, group: string): LogStream[] {
  const folder = folderOf(stateDir);
  mkdirSync(folder, { recursive: true });
  return readdirSync(folder)
    .filter((file) => file.endsWith(suffix))
    .flatMap((file) => parseStream(readText(path.join(folder, file))))
    .filter((stream) => stream.group === group)
    .sort((a, b) => (a.name < b.name ? -1 : 1));
}

/** A file is empty if the local cloud was killed while writing it. */
const parseStream = (text: string): LogStream[] => (text === '' ? [] : [JSON.parse(text) as LogStream]);

/**
 * Containers write directly to their files, so the time of an event is the `ts` field of its line. A line without one
 * has the time of the line before it, or of the first line that has one, or else of the stream's creation.
 */
export function readEvents(stateDir: string, { name, taskId, isFunction }: LogStream): StoredEvent[] {
  const file = (isFunction ? functionLogFile : taskLogFile)(stateDir, taskId);
  const text = readText(`${file}.1`) + readText(file);
  let timestamp = timeIn(text) || statSync(streamFile(stateDir, taskId)).mtime.getTime();
  let sequence = 0;
  // The text after the last newline is an incomplete line.
  const lines = text.split('\n').slice(0, -1);
  return lines.filter(Boolean).map((message) => {
    const time = timeIn(message);
    sequence = time > timestamp ? 0 : sequence + 1;
    timestamp = Math.max(timestamp, time);
    const eventId = `${timestamp}-${taskId}-${String(sequence).padStart(7, '0')}`;
    return { eventId, logStreamName: name, timestamp, message };
  });
}

const timeIn = (text: string): number =>
  Date.parse(/"(?:ts|timestamp)":"([^"]+)"/.exec(text)?.[1] ?? '') || 0;

function readText(file: string): string {
  try {
    return readFileSync(file, 'utf8');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return '';
    throw error;
  }
}
