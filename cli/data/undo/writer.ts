import pMap from 'p-map';
import type { DataContext } from '../backups.ts';
import { crdResource } from '../kubernetes/keys.ts';
import type { ApiServer } from './api-server.ts';
import type { Cluster, GuardedWrite } from './cluster.ts';
import type { Objects } from './objects.ts';
import type { Family } from './order.ts';
import { checkOverwrite, isVerbatim, rawValueOf } from './overwrite.ts';
import { isAlive, type Skip, type Stored } from './stored.ts';
import type { Targets, UndoTarget } from './targets.ts';

// Makes the writes of an undo, through the API server or in etcd, and records the result of each in its target.

export interface Writer {
  readonly context: DataContext;
  readonly cluster: Pick<Cluster, 'write'>;
  readonly api: ApiServer | undefined;
  readonly objects: Objects;
  readonly targets: Targets;
}

const concurrency = 16;

/** Writes families concurrently, and the objects of each in order. After an error, the writes in flight end before it is thrown. */
export async function writeWave(writer: Writer, wave: readonly Family[], onWrite: () => void): Promise<void> {
  const errors: unknown[] = [];
  const writeFamily = async (family: Family) => {
    for (const { key } of family) {
      if (errors.length > 0 || writer.context.signal?.aborted) return;
      const isWritten = await writeObject(writer, writer.targets.all.get(key)!);
      onWrite();
      // The next wave decides about the rest of the family.
      if (!isWritten) return;
    }
  };
  await pMap(wave, (family) => writeFamily(family).catch((error) => errors.push(error)), { concurrency });
  if (errors.length > 0) throw errors[0];
}

/** @returns false if the write was refused */
async function writeObject(writer: Writer, target: UndoTarget): Promise<boolean> {
  const { context, api, objects, targets } = writer;
  const current = objects.now.get(target.key);
  const { skip, ...result } =
    target.isByApi && isAlive(current)
      ? await api!.write(target.wanted, current!)
      : { skip: await writeInEtcd(writer, target, current) };
  if (skip) targets.noteRefusal(target, skip, current);
  else targets.noteWrite(target, context.world.now().getTime(), result);
  return skip === undefined;
}

async function writeInEtcd(
  writer: Writer,
  { key, wanted, attempts }: UndoTarget,
  current: Stored | undefined,
): Promise<Skip | undefined> {
  if (wanted === undefined) return await guardedPut(writer, key, current, undefined);
  const isRevival = attempts > 0 || !isAlive(current);
  const isOverwrite = !isRevival && !isVerbatim({ wanted, current });
  // Checked again, because a CustomResourceDefinition may have changed since the preview.
  const skip = isOverwrite ? checkOverwrite(writer.objects, wanted, current!) : undefined;
  if (skip) return skip;
  const value = rawValueOf(writer.objects, { wanted, current }, isRevival);
  return await guardedPut(writer, key, current, { value, lease: wanted.lease });
}

/** Returns an object to its state at the preview, by the route of the write that has broken the list of its kind. */
export async function takeBack(writer: Writer, current: Stored, detail: string): Promise<void> {
  const target = writer.targets.all.get(current.key)!;
  const previewed = writer.targets.previewed.get(current.key);
  // That would resume the deletion of every object of the kind.
  if (previewed?.place.resource === crdResource && previewed.facts?.isTerminating) return;
  const wasByApi = target.revision !== undefined;
  const skip = wasByApi
    ? (await writer.api!.write(previewed, current)).skip
    : await guardedPut(
        writer,
        current.key,
        current,
        previewed && { value: previewed.value(), lease: previewed.lease },
      );
  if (skip === undefined) target.takenBack = { reason: 'taken-back', detail };
}

/**
 * Writes the key unless it has changed since `current`. Each object gets its own revision, because a watch resumes after a
 * resourceVersion and would miss the others.
 */
async function guardedPut(
  { cluster }: Writer,
  key: string,
  current: Stored | undefined,
  put: GuardedWrite['put'],
): Promise<Skip | undefined> {
  const [outcome] = await cluster.write([
    { key: Buffer.from(key, 'latin1'), guard: current?.revision ?? 0, put },
  ]);
  return outcome === 'done' ? undefined : { reason: outcome! };
}
