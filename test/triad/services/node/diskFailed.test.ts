/**
 * Tests how a node's fatal error is classified for the operator who restarts it: `FilesShort` (too
 * few file descriptors), `ItemsSetAside` (the damaged item store is replaced at the next start), or
 * `DiskFailed`.
 */
import { expect, it } from 'vitest';
import {
  DiskFailed,
  toExitError,
  FilesShort,
  ItemsSetAside,
} from '../../../../src/services/node/disk/diskFailed.ts';
import { memoryEngine } from '../../../../src/storage/items/memoryEngine.ts';
import { ItemStore } from '../../../../src/storage/items/itemStore.ts';
import { StoreStopped } from '../../../../src/storage/items/storeFailure.ts';
import type { Engine } from '../../../../src/storage/items/itemStore.ts';
import { LogFile } from '../../../../src/storage/log/logFile.ts';
import { checksum } from '../../../../src/storage/log/record.ts';
import { memoryDisk } from '../../../../src/platform/memoryDisk.ts';

const entry = { group: 1, kind: 1, body: Buffer.from('x'), sum: checksum(Buffer.from('x')) };

/** Returns the error with which a log stops when opening a file fails with `code`. */
async function logErrorFor(code: string): Promise<Error> {
  const disk = memoryDisk();
  let shouldFail = false;
  const open: typeof disk.open = (name, mode) =>
    shouldFail
      ? Promise.reject(Object.assign(new Error(`${code}: ${name}`), { code }))
      : disk.open(name, mode);
  const log = await LogFile.open({ ...disk, open }, { segmentBytesMax: 1, pendingMax: 10 });
  await log.append(entry);
  shouldFail = true;
  return log.append(entry).then(
    () => new Error('it was written'),
    (error: Error) => error,
  );
}

it('blames the limit on open files if that was reached, and not the disk', async () => {
  const fatalError = toExitError('/data/n1', await logErrorFor('EMFILE'));
  expect(fatalError).toBeInstanceOf(FilesShort);
  expect(fatalError.message).toMatch(/ulimit -n.*restart.*EMFILE/);
  const cause = new Error('IO error: 000009.ldb: Too many open files');
  expect(toExitError('/data/n1', new StoreStopped('it failed', { cause }))).toBeInstanceOf(
    FilesShort,
  );
});

it('blames the item store if it rejects writes because of damage, so the node may restart', async () => {
  const engine = await memoryEngine();
  const write = () => Promise.reject(new Error('Corruption: bad block contents'));
  const batch = () => ({ put: () => undefined, length: 0, write });
  const brokenEngine = Object.assign(engine, { batch }) as unknown as Engine;
  const items = await ItemStore.open(brokenEngine, { pendingBytesMax: 1 << 20 });
  items.apply(1, { first: 1, last: 1, writes: [] });
  const error = await items.commit().catch((failure: Error) => failure);
  expect(toExitError('/data/n1', error as Error)).toBeInstanceOf(ItemsSetAside);
});

it('blames the disk for any other error', async () => {
  const fatalError = toExitError('/data/n1', await logErrorFor('EIO'));
  expect(fatalError).toBeInstanceOf(DiskFailed);
  expect(fatalError.message).toContain('Replace the disk or wipe /data/n1');
});
