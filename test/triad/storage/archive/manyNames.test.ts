/** Object stores with many objects. A busy group creates about 17,000 a day. */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { groupName, groupsPrefix } from '../../../../src/storage/archive/archiveManifest.ts';
import { directoryStore } from '../../../../src/storage/archive/directoryStore.ts';
import { diskStore } from '../../../../src/storage/archive/objectStore.ts';
import { memoryDisk } from '../../../../src/platform/memoryDisk.ts';

it('lists more names in a directory than a function call can take as arguments', async () => {
  const root = mkdtempSync(join(tmpdir(), 'triad-many-names-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  mkdirSync(join(root, groupName(1)));
  const folder = groupName(1);
  const names = Array.from({ length: 200_000 }, (_, i) => `${folder}-${1_000_000 + i}`);
  // The listing is faked, because creating this many real files would take a minute.
  const store = directoryStore(root, async () => ({ ...memoryDisk(), list: async () => names }));

  expect((await store.list(groupsPrefix)).length).toBe(names.length);
});

it('deletes an object without listing the directory', async () => {
  const disk = memoryDisk();
  const list = vi.fn(() => disk.list());
  const store = diskStore({ ...disk, list });
  await store.put('a', Buffer.from('a'));
  await store.delete('a');
  expect([await disk.list(), list.mock.calls]).toEqual([[], []]);
});
