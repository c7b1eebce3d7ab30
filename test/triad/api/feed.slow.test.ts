/**
 * Tests that a global index converges to its table under any interleaving. Feeders, the background
 * workers that copy a table's changes to its indexes, may crash, groups may fail to respond, and a
 * write may arrive long after its feeder has stopped.
 */
import * as fc from 'fast-check';
import { expect } from 'vitest';
import { IndexFeed } from '../../../src/api/indexes/feed.ts';
import { entryKey, indexingOf } from '../../../src/api/indexes/indexing.ts';
import { keyOfItem } from '../../../src/api/table/itemKeys.ts';
import type { Index, Table } from '../../../src/api/table/table.ts';
import { encodeChange, prepareChange } from '../../../src/item/change.ts';
import { decodeStoredItem } from '../../../src/item/storedText.ts';
import type { Attributes } from '../../../src/item/value.ts';
import { Unavailable } from '../../../src/services/requests/client.ts';
import type { ChangeResult, RangeRequest } from '../../../src/services/requests/itemClient.ts';
import { itemGroupOf } from '../../../src/storage/placement.ts';
import { realClock } from '../../../src/platform/clock.ts';
import { randomName } from '../../../src/platform/random.ts';
import { forAll } from '../../forAll.ts';

const groupCount = 2;
const index: Index = {
  name: 'by-g',
  id: 'i'.repeat(16),
  projection: 'ALL',
  partition: { name: 'g', type: 'S' },
  sort: { name: 'n', type: 'N' },
};
const table: Table = {
  name: 'table',
  id: 't'.repeat(16),
  status: 'ACTIVE',
  createdMs: 0,
  isProtected: false,
  partition: { name: 'k', type: 'S' },
  global: [index],
};

class Crash extends Error {}

/** A fake region with one map per group. The scheduler decides when each request takes effect. */
class FakeRegion {
  readonly #items = Array.from({ length: groupCount }, () => new Map<string, string>());
  readonly #slots = Array.from({ length: groupCount }, () => 0);
  readonly #yieldToScheduler: () => Promise<unknown>;
  /** Delayed writes, whose feeders have crashed or given up on them. */
  readonly delayedWrites: (() => void)[] = [];

  constructor(yieldToScheduler: () => Promise<unknown>) {
    this.#yieldToScheduler = yieldToScheduler;
  }

  groupOf(key: string): number {
    return itemGroupOf(key, groupCount);
  }

  changeNow(key: string, change: string): ChangeResult {
    const group = this.groupOf(key) - 1;
    const items = this.#items[group]!;
    const seen = items.get(key) ?? null;
    const decision = prepareChange(change, key).decision(seen, this.#slots[group]! + 1, () => 0);
    if (decision === undefined) return { isDone: false, seen };
    this.#slots[group]! += 1;
    for (const write of [{ key, value: decision.value }, ...(decision.also ?? [])]) {
      if (write.value === null) items.delete(write.key);
      else items.set(write.key, write.value);
    }
    return { isDone: true, seen };
  }

  /**
   * A client for one feeder, which crashes after `requests` requests. A request gets no response if
   * the number of requests remaining after it is in `lostRequests`.
   */
  clientFor(requests: number, lostRequests: readonly number[] = []) {
    let remaining = requests;
    const send = async <T>(execute: () => T, isWrite = false): Promise<T> => {
      await this.#yieldToScheduler();
      remaining -= 1;
      if (remaining < 0 || lostRequests.includes(remaining)) {
        if (isWrite) this.delayedWrites.push(execute);
        throw remaining < 0 ? new Crash() : new Unavailable('away');
      }
      const result = execute();
      await this.#yieldToScheduler();
      return result;
    };
    return {
      groupOf: (key: string) => this.groupOf(key),
      routeIndexWithTable: () => undefined,
      rootOf: (group: number) => group,
      get: (key: string) => send(() => this.#items[this.groupOf(key) - 1]!.get(key) ?? null),
      change: (key: string, change: string) => send(() => this.changeNow(key, change), true),
      range: ({ group, from, until, itemsMax }: RangeRequest) =>
        send(() => {
          const all = [...this.#items[group! - 1]!].sort(([a], [b]) => (a < b ? -1 : 1));
          const inRange = all.filter(([key]) => key >= from && key < until);
          const items = inRange.slice(0, itemsMax).map(([, value]) => value);
          // `isCut` says that the range has more items than were returned.
          return { items, isCut: inRange.length > itemsMax };
        }),
    };
  }

  /** Returns the index's actual entries, and the entries that the table's items require. */
  entries(): readonly [readonly string[], readonly string[]] {
    const all = this.#items.flatMap((items) => [...items]);
    const entriesOf = (id: string) => all.filter(([key]) => key.startsWith(`\0${id}`));
    const expected = entriesOf(table.id).flatMap(([key, text]) => {
      const entry = entryKey(index, decodeStoredItem(text), key);
      return entry === undefined ? [] : [`${entry} ${text}`];
    });
    return [
      entriesOf(index.id)
        .map((entry) => entry.join(' '))
        .sort(),
      expected.sort(),
    ];
  }
}

const write = fc.record({
  k: fc.constantFrom('a', 'b'),
  g: fc.constantFrom('x', 'y', undefined),
  n: fc.nat(2),
  isDeleted: fc.boolean(),
});

forAll(
  [
    fc.scheduler(),
    fc.array(write, { minLength: 1, maxLength: 12 }),
    fc.array(fc.nat(30), { minLength: 2, maxLength: 4 }),
    fc.array(fc.nat(30), { maxLength: 4 }),
  ],
  { numRuns: 150 },
)(
  'the index ends up with no missing or stale entries',
  async (scheduler, writes, requestsBeforeCrash, lostRequests) => {
    const region = new FakeRegion(() => scheduler.schedule(Promise.resolve()));
    const writer = async (): Promise<void> => {
      for (const { k, g, n, isDeleted } of writes) {
        await scheduler.schedule(Promise.resolve());
        const item: Attributes = new Map([
          ['k', { type: 'S', value: k }],
          ['n', { type: 'N', value: String(n) }],
          ...(g === undefined ? [] : [['g', { type: 'S', value: g }] as const]),
        ]);
        const key = keyOfItem(table, item);
        const common = { values: new Map(), indexing: indexingOf(table, key, 0) };
        const change = isDeleted
          ? ({ kind: 'delete', ...common } as const)
          : ({ kind: 'put', item, ...common } as const);
        region.changeNow(key, encodeChange(change));
      }
    };
    const feedUntilDone = async (requests: number): Promise<void> => {
      const feeder = new IndexFeed(region.clientFor(requests), realClock, randomName);
      for (let group = 1; group <= groupCount; group += 1) while (await feeder.step(group));
    };
    const feedUntilCrash = async (requests: number): Promise<void> => {
      const feeder = new IndexFeed(region.clientFor(requests, lostRequests), realClock, randomName);
      for (let i = 0; ; i += 1) {
        try {
          await feeder.step(1 + (i % groupCount));
        } catch (error) {
          if (error instanceof Crash) return;
          if (!(error instanceof Unavailable)) throw error;
        }
      }
    };
    const feeders = requestsBeforeCrash.map(feedUntilCrash);
    await scheduler.waitFor(Promise.all([writer(), ...feeders]));
    const firstDelayedWrites = region.delayedWrites.splice(0, region.delayedWrites.length / 2);
    for (const deliver of firstDelayedWrites) deliver();
    await scheduler.waitFor(feedUntilDone(Infinity));
    for (const deliver of region.delayedWrites) deliver();
    const [entries, expected] = region.entries();
    expect(entries).toEqual(expected);
  },
);
