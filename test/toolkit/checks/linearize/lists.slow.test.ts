// Tests the isolation checker on transactions that append to lists and read whole lists, as in
// Jepsen's list-append workload. Anomaly names such as G0 and G1a are Adya's.

import { describe, expect, it } from 'vitest';
import { searchTransactions } from '../../../../conformance/checks/linearize/transactions/transactions.ts';
import type { IsolationLevel, Operation } from '../../../../conformance/history.ts';
import { randomFrom } from './generator.ts';
import type { Random } from './generator.ts';
import { endedBefore, serialOrderExists, snapshotOrderExists } from './transactionOracle.ts';
import type { Part } from './transactionOracle.ts';
import { isLong, seedOfTier } from '../../../tier.ts';

type List = readonly string[];

/** Removes one element of the list, or swaps two adjacent elements. */
function corruptList(list: List, random: Random): List {
  if (list.length === 0) return list;
  const at = random(list.length);
  const rest = list.toSpliced(at, 1);
  return random(2) === 0 ? rest : rest.toSpliced(at + 1, 0, list[at] as string);
}

/**
 * A random history of list appends and reads on snapshots that are sometimes stale. Some reads are
 * corrupted.
 */
function randomListHistory(random: Random): Operation[] {
  const stores: Map<string, List>[] = [new Map()];
  return Array.from({ length: 2 + random(4) }, (_, id) => {
    const lag = random(2) === 0 ? 0 : random(stores.length);
    const view = new Map(stores[stores.length - 1 - lag]);
    const nextStore = new Map(stores.at(-1));
    const result: List[] = [];
    const value = Array.from({ length: 1 + random(3) }, (_part, at): Part => {
      const key = random(2) === 0 ? 'x' : 'y';
      const list = view.get(key) ?? [];
      if (random(2) === 0) {
        result.push(random(8) === 0 ? corruptList(list, random) : list);
        return ['r', key, null];
      }
      view.set(key, [...list, `${id}.${at}`]);
      nextStore.set(key, [...(nextStore.get(key) ?? []), `${id}.${at}`]);
      return ['append', key, `${id}.${at}`];
    });
    stores.push(nextStore);
    const invoke = 10 * id + random(8);
    const common = { process: id, op: 'txn', key: null, status: 'ok' as const };
    return { ...common, value, result, invoke, return: 10 * id + 8 + random(20) };
  });
}

/**
 * A history in which two transactions each append several elements to one list, and a third reads a
 * corrupted version of the list. There is no second read that could expose the corruption.
 */
function singleReadHistory(random: Random): Operation[] {
  const txn = (process: number, value: Part[], result: List[]): Operation => {
    return { process, op: 'txn', value, result, status: 'ok', invoke: 0, return: 9 };
  };
  const elementsByWriter = Array.from({ length: 2 }, (_, id) =>
    Array.from({ length: 1 + random(3) }, (_element, at) => `${id}.${at}`),
  );
  const writers = elementsByWriter.map((elements, id) =>
    txn(
      id,
      elements.map((each) => ['append', 'x', each]),
      [],
    ),
  );
  return [...writers, txn(2, [['r', 'x', null]], [corruptList(elementsByWriter.flat(), random)])];
}

const oracles: [IsolationLevel, (history: Operation[]) => boolean][] = [
  ['snapshot-isolation', snapshotOrderExists],
  ['serializable', (history) => serialOrderExists(history)],
  ['strict-serializable', (history) => serialOrderExists(history, endedBefore)],
];

describe('transactions that append to lists', () => {
  const runs = isLong ? 40_000 : 1000;
  const seed = seedOfTier;

  it.each(oracles)(
    '%s: gives the same verdict as brute force',
    { tags: 'full' },
    (level, oracle) => {
      const counts = { ok: 0, violation: 0 };
      for (let run = 0; run < runs; run += 1) {
        const history = (run % 4 === 0 ? singleReadHistory : randomListHistory)(
          randomFrom(seed + run),
        );
        const expected = oracle(history) ? 'ok' : 'violation';
        counts[expected] += 1;
        const { verdict } = searchTransactions(history, level);
        expect(verdict, `seed ${seed + run} ${JSON.stringify(history)}`).toBe(expected);
      }
      expect(Math.min(counts.ok, counts.violation)).toBeGreaterThan(runs / 20);
    },
  );

  const txn = (
    value: Part[],
    result: unknown[] = [],
    overrides: Partial<Operation> = {},
  ): Operation => {
    const times = { invoke: 0, return: 9, status: 'ok' as const };
    return { process: JSON.stringify(value), op: 'txn', value, result, ...times, ...overrides };
  };
  const appendToX = (element: number): Part => ['append', 'x', element];
  const readOfX: Part[] = [['r', 'x', null]];

  it.each([
    [
      'incompatible-order',
      [txn([appendToX(1)]), txn([appendToX(2)]), txn(readOfX, [[1, 2]]), txn(readOfX, [[2, 1]])],
    ],
    [
      'incompatible-order',
      [txn([appendToX(1), appendToX(2)]), txn([appendToX(3)]), txn(readOfX, [[1, 3]])],
    ],
    [
      'incompatible-order',
      [txn([appendToX(1), appendToX(2)]), txn([appendToX(3)]), txn(readOfX, [[2, 3]])],
    ],
    [
      'incompatible-order',
      [txn([appendToX(1), appendToX(2)]), txn([appendToX(3)]), txn(readOfX, [[2, 1, 3]])],
    ],
    [
      'incompatible-order',
      [txn([appendToX(1), appendToX(2), appendToX(3)]), txn(readOfX, [[2, 1, 3]])],
    ],
    ['phantom', [txn([appendToX(1)]), txn(readOfX, ['garbage'])]],
    ['phantom', [txn([appendToX(1)]), txn(readOfX, [0])]],
    ['duplicate-elements', [txn([appendToX(1)]), txn(readOfX, [[1, 1]])]],
    ['phantom', [txn([appendToX(1)]), txn(readOfX, [[7, 1]])]],
    [
      'G1a',
      [txn([appendToX(1)], [], { status: 'fail' }), txn([appendToX(2)]), txn(readOfX, [[1, 2]])],
    ],
    ['G1b', [txn([appendToX(1), appendToX(2)]), txn(readOfX, [[1]])]],
    ['internal', [txn([appendToX(1), ...readOfX], [[]])]],
    ['G0', [txn([appendToX(1), appendToX(3)]), txn([appendToX(2)]), txn(readOfX, [[1, 2, 3]])]],
  ])('reports %s, which read committed forbids', (anomaly, history) => {
    const { anomalies } = searchTransactions(history, 'read-committed');

    expect(anomalies.map((each) => each.anomaly)).toContain(anomaly);
  });

  it('reads null as the empty list, and rejects null as an element', () => {
    expect(searchTransactions([txn([appendToX(1)]), txn(readOfX, [null])]).verdict).toBe('ok');
    expect(() => searchTransactions([txn([['append', 'x', null]])])).toThrow('appends null to "x"');
    const failed = { ...txn([['append', 'x', null]]), status: 'fail' } as const;
    expect(searchTransactions([failed, txn([appendToX(1)])]).verdict).toBe('ok');
  });
});
