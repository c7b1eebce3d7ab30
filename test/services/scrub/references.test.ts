/** Tests of what happens to a copy rebuilt from the archive after a scrub has compared it. */
import { expect, it } from 'vitest';
import { entryOf } from '../../../src/services/node/archiving/archivedCommand.ts';
import { References } from '../../../src/services/scrub/references.ts';
import type { GroupScrub } from '../../../src/services/scrub/scrubGroup.ts';
import { Archive } from '../../../src/storage/archive/archive.ts';
import { diskStore } from '../../../src/storage/archive/objectStore.ts';
import { memoryEngine } from '../../../src/storage/items/itemEngine.ts';
import { memoryDisk } from '../../../src/world/memoryDisk.ts';

it('reports a snapshot that cannot be written to the archive, and keeps the verdict', async () => {
  const store = diskStore(memoryDisk());
  const write = (slot: number) =>
    entryOf(slot, { kind: 'write', call: `${slot}`, key: 'k', value: 'v' });
  await new Archive(store).add(1, [1, 2, 3].map(write));
  const full = new Error('no space left');
  const archive = new Archive({ ...store, put: () => Promise.reject(full) });
  const references = new References(archive, await memoryEngine(), new AbortController().signal);
  const rebuilt = await references.rebuiltAt(1, 3);
  const equal: GroupScrub = { group: 1, verdict: 'equal', copies: [], rebuilt, archive: [] };

  const told: unknown[] = [];
  expect(await references.judged(equal, (...failed) => told.push(failed))).toBe(equal);
  expect(told).toEqual([[1, full]]);
});
