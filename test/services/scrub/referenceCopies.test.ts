/** Tests of what happens to a copy rebuilt from the archive after a scrub has compared it. */
import { expect, it } from 'vitest';
import { encodeArchivedCommand } from '../../../src/services/node/archiving/archivedCommand.ts';
import { ReferenceCopies } from '../../../src/services/scrub/referenceCopies.ts';
import type { GroupScrub } from '../../../src/services/scrub/scrubGroup.ts';
import { Archive } from '../../../src/storage/archive/archive.ts';
import { diskStore } from '../../../src/storage/archive/objectStore.ts';
import { memoryEngine } from '../../../src/storage/items/memoryEngine.ts';
import { memoryDisk } from '../../../src/platform/memoryDisk.ts';

it('a scrub reports a snapshot that cannot be written to the archive, and keeps its verdict', async () => {
  const store = diskStore(memoryDisk());
  const write = (slot: number) =>
    encodeArchivedCommand(slot, { kind: 'write', call: `${slot}`, key: 'k', value: 'v' });
  await new Archive(store).add(1, [1, 2, 3].map(write));
  const noSpace = new Error('no space left');
  const archive = new Archive({ ...store, put: () => Promise.reject(noSpace) });
  const references = new ReferenceCopies(
    archive,
    await memoryEngine(),
    new AbortController().signal,
  );
  const rebuilt = await references.rebuildAt(1, 3);
  const equal: GroupScrub = { group: 1, verdict: 'equal', copies: [], rebuilt, archive: [] };

  const reported: unknown[] = [];
  expect(await references.finish(equal, (...failed) => reported.push(failed))).toBe(equal);
  expect(reported).toEqual([[1, noSpace]]);
});
