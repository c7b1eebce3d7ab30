/**
 * A scrub compares a group's replicas with a reference copy that it rebuilds from the archive.
 * These tests cover saving that copy as a snapshot afterwards.
 */
import { expect, it } from 'vitest';
import { encodeArchivedCommand } from '../../../../src/services/node/archiving/archivedCommand.ts';
import { ReferenceCopies } from '../../../../src/services/scrub/referenceCopies.ts';
import type { GroupScrub } from '../../../../src/services/scrub/scrubGroup.ts';
import { Archive } from '../../../../src/storage/archive/archive.ts';
import { diskStore } from '../../../../src/storage/archive/objectStore.ts';
import { memoryEngine } from '../../../../src/storage/items/memoryEngine.ts';
import { memoryDisk } from '../../../../src/platform/memoryDisk.ts';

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
  const equalResult: GroupScrub = { group: 1, verdict: 'equal', copies: [], rebuilt, archive: [] };

  const reportedFailures: unknown[] = [];
  expect(await references.finish(equalResult, (...failure) => reportedFailures.push(failure))).toBe(
    equalResult,
  );
  expect(reportedFailures).toEqual([[1, noSpace]]);
});
