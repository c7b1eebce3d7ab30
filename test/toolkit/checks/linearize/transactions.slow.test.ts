// Tests the checker of transaction isolation levels. The anomaly names are Adya's: G1a is an
// aborted read, G1b an intermediate read, G1c circular information flow, G-single read skew and
// G2-item write skew.

import { describe, expect, it } from 'vitest';
import { searchTransactions } from '../../../../conformance/checks/linearize/transactions/transactions.ts';
import type { IsolationLevel, Operation, Status } from '../../../../conformance/history.ts';
import { randomFrom } from './generator.ts';
import type { Random } from './generator.ts';
import { seedOfTier } from '../../../tier.ts';

/** One read or write within a transaction. */
type Part = [kind: 'r' | 'w', key: string, value: unknown];

/**
 * Builds a transaction. The value of a read part is its result, and `span` holds the invoke and
 * return times.
 */
function txn(parts: Part[], span: [number, number] = [0, 100], status: Status = 'ok'): Operation {
  return {
    process: `p${span[0]}-${JSON.stringify(parts)}`,
    op: 'txn',
    key: null,
    status,
    value: parts.map(([kind, key, value]) => [kind, key, kind === 'r' ? null : value]),
    result: parts.filter(([kind]) => kind === 'r').map(([, , value]) => value),
    invoke: span[0],
    return: status === 'info' ? null : span[1],
  };
}

const anomalies = (level: IsolationLevel, ...history: Operation[]): string[] =>
  searchTransactions(history, level).anomalies.map(({ anomaly }) => anomaly);

describe('searchTransactions', () => {
  it('reports aborted reads, intermediate reads and reads of values that were never written', () => {
    const failed = txn([['w', 'x', 1]], [0, 9], 'fail');
    const writesTwice = txn([
      ['w', 'x', 1],
      ['w', 'x', 2],
    ]);
    const reader = txn([['r', 'x', 1]]);
    expect(anomalies('read-committed', failed, reader)).toEqual(['G1a']);
    expect(anomalies('read-committed', writesTwice, reader)).toEqual(['G1b']);
    expect(anomalies('read-committed', reader)).toEqual(['phantom']);
  });

  it('reports circular information flow', () => {
    const one = txn([
      ['w', 'x', 1],
      ['r', 'y', 2],
    ]);
    const two = txn([
      ['w', 'y', 2],
      ['r', 'x', 1],
    ]);
    expect(anomalies('read-committed', one, two)).toEqual(['G1c']);
  });

  it('reports a lost update, which read committed allows', () => {
    const readModifyWrite = (value: number): Operation =>
      txn([
        ['r', 'x', null],
        ['w', 'x', value],
      ]);
    expect(anomalies('read-committed', readModifyWrite(1), readModifyWrite(2))).toEqual([]);
    expect(anomalies('snapshot-isolation', readModifyWrite(1), readModifyWrite(2))).toContain(
      'lost-update',
    );
  });

  it('reports read skew, and also write skew, which snapshot isolation allows', () => {
    const writesXAndY = txn([
      ['w', 'x', 1],
      ['w', 'y', 1],
    ]);
    const skewedReader = txn([
      ['r', 'x', 1],
      ['r', 'y', null],
    ]);
    expect(anomalies('snapshot-isolation', writesXAndY, skewedReader)).toEqual(['G-single']);
    const first = txn([
      ['r', 'y', null],
      ['w', 'x', 1],
    ]);
    const second = txn([
      ['r', 'x', null],
      ['w', 'y', 1],
    ]);
    expect(anomalies('snapshot-isolation', first, second)).toEqual([]);
    expect(anomalies('serializable', first, second)).toEqual(['G2-item']);
  });

  it('enforces real-time order as the level requires: globally, or only per item', () => {
    const write = txn([['w', 'x', 1]], [0, 10]);
    const staleReader = txn([['r', 'x', null]], [20, 30]);
    expect(anomalies('serializable', write, staleReader)).toEqual([]);
    expect(anomalies('strict-serializable', write, staleReader)).toEqual(['G-single-realtime']);
    const perItemLevel = 'serializable-and-per-item-linearizable';
    expect(anomalies(perItemLevel, write, staleReader)).toEqual(['G-single-realtime']);
    // A causal chain over two keys breaks strict serializability only.
    const reader = txn([
      ['r', 'y', 2],
      ['r', 'x', null],
    ]);
    const chain = [txn([['w', 'x', 1]], [0, 10]), txn([['w', 'y', 2]], [20, 30]), reader];
    expect(anomalies('strict-serializable', ...chain)).toEqual(['G-single-realtime']);
    expect(anomalies(perItemLevel, ...chain)).toEqual([]);
  });

  it('shows the cycle with its reasons', () => {
    const writesXAndY = txn([
      ['w', 'x', 1],
      ['w', 'y', 1],
    ]);
    const skewedReader = txn([
      ['r', 'x', 1],
      ['r', 'y', null],
    ]);
    const { reason, operationsInvolved } = searchTransactions([writesXAndY, skewedReader]);
    expect(reason).toMatch(
      /^G-single: .*read a version of "y" that was overwritten by.*wrote a version of "x" that was read/,
    );
    expect(operationsInvolved).toHaveLength(2);
  });

  it('rejects a value that is written twice to a key', () => {
    const write = txn([['w', 'x', 1]]);
    expect(() => searchTransactions([write, write])).toThrow('values must be unique');
  });
});

/**
 * A random history of transactions that ran serially. With `allowsStaleReads`, some of them read from a stale
 * snapshot.
 */
function randomHistory(random: Random, allowsStaleReads: boolean): Operation[] {
  const store = new Map<string, unknown>();
  let staleSnapshot = new Map(store);
  return Array.from({ length: 1 + random(5) }, (_, n) => {
    const view = allowsStaleReads && random(2) === 0 ? staleSnapshot : store;
    staleSnapshot = new Map(store);
    const parts = Array.from({ length: 1 + random(3) }, (_p, m): Part => {
      const key = 'xyz'[random(3)] as string;
      const value = `${n}.${m}`;
      if (random(2) === 0) return ['r', key, view.get(key) ?? null];
      view.set(key, value);
      store.set(key, value);
      return ['w', key, value];
    });
    return txn(parts, [10 * n + random(8), 10 * n + 8 + random(12)]);
  });
}

/** Whether some serial order explains all reads and, if `strict`, respects real time. */
function isSerializable(history: Operation[], strict: boolean): boolean {
  const canComplete = (remaining: Operation[], store: Map<string, unknown>): boolean =>
    remaining.length === 0 ||
    remaining.some((transaction) => {
      if (strict && remaining.some((other) => (other.return as number) < transaction.invoke))
        return false;
      const nextStore = new Map(store);
      let readCount = 0;
      const legal = (transaction.value as Part[]).every(([kind, key, value]) => {
        if (kind === 'w') return nextStore.set(key, value);
        readCount += 1;
        return (
          (nextStore.get(key) ?? null) ===
          ((transaction.result as unknown[])[readCount - 1] ?? null)
        );
      });
      return (
        legal &&
        canComplete(
          remaining.filter((other) => other !== transaction),
          nextStore,
        )
      );
    });
  return canComplete(history, new Map());
}

describe('against brute force', () => {
  it.each([
    ['serializable', false],
    ['strict-serializable', true],
  ] as const)('%s: never gives a wrong verdict', { tags: 'full' }, (level, strict) => {
    const seed = seedOfTier;
    const counts = { ok: 0, violation: 0, unknown: 0 };
    let violations = 0;
    for (let run = 0; run < 5000; run += 1) {
      const random = randomFrom(seed + run);
      const history = randomHistory(random, random(2) === 0);
      const isValid = isSerializable(history, strict);
      const { verdict } = searchTransactions(history, level);
      counts[verdict] += 1;
      if (!isValid) violations += 1;
      const wrongVerdict = isValid ? 'violation' : 'ok';
      expect(verdict, `seed ${seed + run} ${JSON.stringify(history)}`).not.toBe(wrongVerdict);
    }
    console.log(`transactions, ${level}: seed ${seed}, ${violations} violations, verdicts`, counts);
    expect(counts.violation).toBeGreaterThan(violations / 3);
    expect(counts.unknown).toBeLessThan(500);
  });
});
