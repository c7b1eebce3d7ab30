/** What the end of a node means for whoever starts it again. */
import { expect, it } from 'vitest';
import {
  DiskFailed,
  endOf,
  FilesShort,
  ItemsSetAside,
} from '../../../src/services/node/disk/diskFailed.ts';
import { memoryEngine } from '../../../src/storage/items/itemEngine.ts';
import { ItemStore } from '../../../src/storage/items/itemStore.ts';
import { StoreStopped } from '../../../src/storage/items/storeFailure.ts';
import type { Engine } from '../../../src/storage/items/itemStore.ts';
import { LogFile } from '../../../src/storage/log/logFile.ts';
import { checksum } from '../../../src/storage/log/record.ts';
import { memoryDisk } from '../../../src/world/memoryDisk.ts';

const entry = { group: 1, kind: 1, body: Buffer.from('x'), sum: checksum(Buffer.from('x')) };

/** How a log ends whose disk opens no more files, and why. */
async function endedBy(code: string): Promise<Error> {
  const disk = memoryDisk();
  let isShort = false;
  const open: typeof disk.open = (name, mode) =>
    isShort
      ? Promise.reject(Object.assign(new Error(`${code}: ${name}`), { code }))
      : disk.open(name, mode);
  const log = await LogFile.open({ ...disk, open }, { segmentBytesMax: 1, pendingMax: 10 });
  await log.append(entry);
  isShort = true;
  return log.append(entry).then(
    () => new Error('it was written'),
    (error: Error) => error,
  );
}

it('is the limit of open files where that was reached, and the disk is not blamed', async () => {
  const end = endOf('/data/n1', await endedBy('EMFILE'));
  expect(end).toBeInstanceOf(FilesShort);
  expect(end.message).toMatch(/ulimit -n.*restart.*EMFILE/);
  const said = new Error('IO error: 000009.ldb: Too many open files');
  expect(endOf('/data/n1', new StoreStopped('it failed', { cause: said }))).toBeInstanceOf(
    FilesShort,
  );
});

it('is the item store where that takes no writes for damage: the node may start again', async () => {
  const engine = await memoryEngine();
  const write = () => Promise.reject(new Error('Corruption: bad block contents'));
  const batch = () => ({ put: () => undefined, length: 0, write });
  const broken = Object.assign(engine, { batch }) as unknown as Engine;
  const items = await ItemStore.open(broken, { pendingBytesMax: 1 << 20 });
  items.apply(1, { first: 1, last: 1, writes: [] });
  const error = await items.commit().catch((failure: Error) => failure);
  expect(endOf('/data/n1', error as Error)).toBeInstanceOf(ItemsSetAside);
});

it('is the disk for anything else', async () => {
  const end = endOf('/data/n1', await endedBy('EIO'));
  expect(end).toBeInstanceOf(DiskFailed);
  expect(end.message).toContain('Replace the disk or wipe /data/n1');
});
