import { cpSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { afterEach, expect, test } from 'vitest';
import type { SnapshotRecord, VolumeRecord } from '../../../../local/services/ecs/model.ts';
import { openStore } from '../../../../local/services/ecs/store.ts';

const root = mkdtempSync(path.join(tmpdir(), 'etcd-nanny-ecs-store-'));
afterEach(() => rmSync(root, { recursive: true, force: true }));

test('a copy of a state folder has disks of its own, and never those of the folder that it was copied from', () => {
  const [first, copy] = [path.join(root, 'first'), path.join(root, 'copy')];
  const store = openStore(first);
  const volume = {
    volumeId: 'vol-1',
    directory: path.join(first, 'volumes', 'vol-1'),
    tags: [],
    taskArn: '',
  };
  const snapshot = { snapshotId: 'snap-1', directory: path.join(first, 'snapshots', 'snap-1') };
  store.state.volumes['vol-1'] = volume as VolumeRecord;
  store.state.snapshots['snap-1'] = snapshot as SnapshotRecord;
  store.save();
  cpSync(first, copy, { recursive: true });
  const { volumes, snapshots } = openStore(copy).state;
  expect(volumes['vol-1']!.directory).toBe(path.join(copy, 'volumes', 'vol-1'));
  expect(snapshots['snap-1']!.directory).toBe(path.join(copy, 'snapshots', 'snap-1'));
  expect(openStore(first).state.volumes['vol-1']).toEqual(volume);
});
