/**
 * Tests paged range reads of a group's items: what a page contains, and how much is read to build
 * it. A page's `isCut` means that a limit ended it before the end of the range.
 */
import * as fc from 'fast-check';
import { expect, it, onTestFinished, vi } from 'vitest';
import { keyHashOfRange, RangeReader } from '../../../../src/services/node/serving/rangeReader.ts';
import { readPage } from '../../../../src/services/requests/itemRequests.ts';
import type { ItemsPage, RangeOp } from '../../../../src/services/requests/itemRequests.ts';
import { memoryEngine } from '../../../../src/storage/items/memoryEngine.ts';
import { ItemStore } from '../../../../src/storage/items/itemStore.ts';
import { partitionPrefix } from '../../../../src/storage/placement.ts';

const seed = Number(process.env['BISIM_SEED'] ?? 1);
const [table, index] = ['a'.repeat(16), 'b'.repeat(16)];
const group = 1;
const options = { pendingBytesMax: Infinity };

function write(store: ItemStore, key: string, value: string | undefined): void {
  const slot = store.applied(group) + 1;
  store.apply(group, { first: slot, last: slot, writes: [{ key, value }] });
}

async function pageOf(
  store: ItemStore,
  from: string,
  overrides: Partial<RangeOp>,
): Promise<ItemsPage> {
  const defaults = { isEventual: false, isReverse: false, itemsMax: 100, until: `${from}~` };
  const op: RangeOp = { kind: 'range', ...defaults, ...overrides };
  return readPage(
    await new RangeReader().read(store.snapshot(group, keyHashOfRange(from, op)), from, op),
  );
}

const keyIn = (id: string): fc.Arbitrary<string> =>
  fc
    .tuple(fc.constantFrom('p', 'q', 'r'), fc.constantFrom('', '1', '2', '3', 'é'))
    .map(([partition, sort]) => partitionPrefix(id, partition) + sort);

it('merges uncommitted writes over stored items, for any key range', async () => {
  const stepArbitrary = fc.oneof(
    { weight: 8, arbitrary: fc.tuple(keyIn(table), fc.option<string>(fc.nat(99).map(String))) },
    { weight: 1, arbitrary: fc.constant('commit' as const) },
  );
  const overrides = fc.record({
    isReverse: fc.boolean(),
    itemsMax: fc.integer({ min: 1, max: 5 }),
  });
  const steps = fc.array(stepArbitrary, { maxLength: 40, size: 'max' });
  const bounds = fc.tuple(keyIn(table), keyIn(table)).map((pair) => pair.toSorted());
  const matchesModel = fc.property(
    steps,
    bounds,
    overrides,
    async (operations, [from = '', until = ''], paging) => {
      const store = await ItemStore.open(await memoryEngine(), options);
      const model = new Map<string, string | null>();
      for (const operation of operations) {
        if (operation === 'commit') await store.commit();
        else {
          model.set(operation[0], operation[1]);
          write(store, operation[0], operation[1] ?? undefined);
        }
      }
      const keys = [...model.keys()].filter((key) => key >= from && key < until).sort();
      const items = (paging.isReverse ? keys.reverse() : keys).flatMap(
        (key) => model.get(key) ?? [],
      );
      expect(await pageOf(store, from, { until, ...paging })).toEqual({
        items: items.slice(0, paging.itemsMax),
        isCut: items.length > paging.itemsMax,
      });
      await store.close();
    },
  );
  await fc.assert(matchesModel, { seed, numRuns: 200 });
});

it('follows a local index entry to the latest version of its item', async () => {
  const store = await ItemStore.open(await memoryEngine(), options);
  onTestFinished(() => store.close());
  const [itemKey, indexPrefix] = [`${partitionPrefix(table, 'p')}1`, partitionPrefix(index, 'p')];
  write(store, itemKey, 'old');
  write(store, `${indexPrefix}1`, itemKey);
  await store.commit();
  write(store, itemKey, 'new');
  expect((await pageOf(store, indexPrefix, {})).items).toEqual(['new']);
});

it('reads no more of a long partition than a short page needs', async () => {
  const engine = await memoryEngine();
  const store = await ItemStore.open(engine, options);
  onTestFinished(() => store.close());
  const partition = partitionPrefix(table, 'p');
  for (let sort = 100; sort < 200; sort += 1) write(store, partition + sort, String(sort));
  await store.commit();
  const iteratorSpy = vi.spyOn(engine, 'iterator');
  const page = await pageOf(store, partition, { isReverse: true, itemsMax: 1 });
  expect(page).toEqual({ items: ['199'], isCut: true });
  expect(iteratorSpy.mock.results.map(({ value }) => (value as { count: number }).count)).toEqual([
    2,
  ]);
});
