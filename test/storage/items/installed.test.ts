/** What the files of the embedded store hold once a group is installed. */
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, expect, it } from 'vitest';
import { diskEngine } from '../../../src/storage/items/itemEngine.ts';
import type { Item } from '../../../src/storage/items/itemSnapshot.ts';
import { ItemStore } from '../../../src/storage/items/itemStore.ts';
import { realDisk } from '../../../src/world/disk.ts';

const folder = mkdtempSync(join(tmpdir(), 'triad-installed-'));
const items = join(folder, 'items');
afterAll(() => rmSync(folder, { recursive: true }));

const named = (ending: string): string[] =>
  readdirSync(items).filter((name) => name.endsWith(ending));
const logsHolding = (group: number): string[] =>
  named('.log').filter((name) => readFileSync(join(items, name)).includes(`of group ${group}`));

async function* oneItem(group: number): AsyncGenerator<Item> {
  yield { key: Buffer.from('k'), value: Buffer.from(`of group ${group}`) };
}

it('has the group in tables, and writes no table of another one anew', async () => {
  const engine = await diskEngine(await realDisk(folder), items);
  const store = await ItemStore.open(engine, { pendingBytesMax: 1 << 20 });
  await store.install(1, 5, oneItem(1));
  const first = named('.ldb');
  await store.install(2, 5, oneItem(2));
  expect([first.length, logsHolding(1), logsHolding(2)]).toEqual([1, [], []]);
  expect(named('.ldb')).toEqual([...first, expect.any(String)]);
  await store.close();
});
