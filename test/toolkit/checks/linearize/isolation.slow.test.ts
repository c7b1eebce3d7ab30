// Tests the checker of transaction isolation levels: against brute force on small random histories,
// and on long histories of simulated stores. A blind write is a write to a key that the transaction
// has not read.

import { describe, expect, it } from 'vitest';
import { searchTransactions } from '../../../../conformance/checks/linearize/transactions/transactions.ts';
import type { IsolationLevel, Operation } from '../../../../conformance/history.ts';
import { adyaAllows } from './adyaOracle.ts';
import { randomFrom } from './generator.ts';
import type { Random } from './generator.ts';
import {
  endedBefore,
  endedBeforeOnAKey,
  serialOrderExists,
  snapshotOrderExists,
} from './transactionOracle.ts';
import type { Part } from './transactionOracle.ts';
import { isLong, seedOfTier } from '../../../tier.ts';

/**
 * Each part is an access, ['r' or 'w', key, value read or written]. The last argument is the time
 * span.
 */
function txn(id: number, parts: Part[], [invoke, end]: [number, number]): Operation {
  return {
    process: id,
    op: 'txn',
    key: null,
    status: 'ok' as const,
    value: parts.map(([kind, key, value]) => [kind, key, kind === 'r' ? null : value]),
    result: parts.filter(([kind]) => kind === 'r').map(([, , value]) => value),
    invoke,
    return: end,
  };
}

/**
 * A random history of transactions that read from snapshots, some of them stale, and make blind
 * writes. Occasionally a read returns a different value of its key. In half of the histories, some
 * writes are deletes.
 */
function randomHistory(random: Random): Operation[] {
  const snapshots: Map<string, unknown>[] = [new Map()];
  const written = new Map<string, unknown[]>([
    ['x', [null]],
    ['y', [null]],
  ]);
  const count = 2 + random(3);
  const hasDeletes = random(2) === 0;
  return Array.from({ length: count }, (_, id) => {
    const lag = random(2) === 0 ? 0 : random(snapshots.length);
    const view = new Map(snapshots[snapshots.length - 1 - lag]);
    const lastValues = new Map<string, unknown>();
    const committed = new Map(snapshots.at(-1));
    const parts = Array.from({ length: 1 + random(4) }, (_part, n): Part => {
      const key = random(2) === 0 ? 'x' : 'y';
      if (random(2) === 0) {
        const writtenValues = written.get(key) as unknown[];
        const firstReadValue =
          random(8) === 0 ? writtenValues[random(writtenValues.length)] : (view.get(key) ?? null);
        const value = lastValues.has(key) ? lastValues.get(key) : firstReadValue;
        lastValues.set(key, value);
        return ['r', key, value];
      }
      const value = hasDeletes && random(3) === 0 ? null : `${id}.${n}`;
      written.get(key)?.push(value);
      view.set(key, value);
      lastValues.set(key, value);
      committed.set(key, value);
      return ['w', key, value];
    });
    snapshots.push(committed);
    return txn(id, parts, [10 * id + random(8), 10 * id + 8 + random(20)]);
  });
}

const oracles: [IsolationLevel, (history: Operation[]) => boolean][] = [
  ['read-committed', (history) => adyaAllows(history, 'read-committed')],
  ['snapshot-isolation', snapshotOrderExists],
  ['serializable', (history) => serialOrderExists(history)],
  ['strict-serializable', (history) => serialOrderExists(history, endedBefore)],
  [
    'serializable-and-per-item-linearizable',
    (history) => serialOrderExists(history, endedBeforeOnAKey),
  ],
];

describe('isolation levels against brute force', () => {
  const runs = isLong ? 40_000 : 1000;
  const seed = seedOfTier;

  it.each(oracles)(
    '%s: gives the same verdict, and never unknown',
    { tags: 'full' },
    (level, oracle) => {
      const counts = { ok: 0, violation: 0, unknown: 0 };
      const hasTooFewSamples = (): boolean => Math.min(counts.ok, counts.violation) <= runs / 200;
      // Only about 1% of the histories violate the weakest level, so some seeds need extra runs.
      for (let run = 0; run < runs || (hasTooFewSamples() && run < 10 * runs); run += 1) {
        const history = randomHistory(randomFrom(seed + run));
        const expected = oracle(history) ? 'ok' : 'violation';
        const { verdict } = searchTransactions(history, level);
        counts[verdict] += 1;
        expect(verdict, `seed ${seed + run} ${JSON.stringify(history)}`).toBe(expected);
      }
      expect(hasTooFewSamples()).toBe(false);
    },
  );
});

/**
 * The history of a store that runs transactions one at a time, each between its call and its
 * return.
 */
function serialHistory(
  random: Random,
  size: number,
  keyCount: number,
  hasDeletes = false,
): Operation[] {
  const store = new Map<string, unknown>();
  return Array.from({ length: size }, (_, at) => {
    const parts = Array.from({ length: 1 + random(4) }, (_part, n): Part => {
      const key = `k${random(keyCount)}`;
      if (random(2) === 0) return ['r', key, store.get(key) ?? null];
      const value = hasDeletes && random(5) < 2 ? null : `${at}.${n}`;
      store.set(key, value);
      return ['w', key, value];
    });
    return txn(at, parts, [10 * at - random(200), 10 * at + 1 + random(200)]);
  });
}

describe('long histories of a strictly serializable store', () => {
  it.each(oracles)(
    '%s: pass, although the reads do not determine the order of many writes',
    { tags: 'full' },
    (level) => {
      const history = serialHistory(randomFrom(7), 3000, 150);

      expect(searchTransactions(history, level).verdict).toBe('ok');
    },
  );

  it.each(oracles)(
    '%s: pass, although a read of null does not identify the delete that it saw',
    { tags: 'full' },
    (level) => {
      const history = serialHistory(randomFrom(7), 1000, 150, true);

      expect(searchTransactions(history, level).verdict).toBe('ok');
    },
  );

  it.each([
    ['put', 1000, ['w', 'k0', null], ['w', 'k0', 'last'], null],
    ['delete', 8, ['w', 'k0', 'last'], ['w', 'k0', null], 'last'],
  ] as [string, number, Part, Part, unknown][])(
    'fail if a %s is lost among deletes',
    (_name, size, first, lostWrite, seen) => {
      const parts: Part[] = [first, lostWrite, ['r', 'k0', seen]];
      const appended = parts.map((part, at) => txn(-1, [part], [20_000 + 2 * at, 20_001 + 2 * at]));
      const history = [...serialHistory(randomFrom(7), size, 20, true), ...appended];

      const result = searchTransactions(history, 'serializable-and-per-item-linearizable');

      expect(result.verdict).toBe('violation');
      expect(result.operationsInvolved).toEqual(expect.arrayContaining(appended.slice(1)));
    },
  );

  it('fail if a transaction is moved after others that read its write', { tags: 'full' }, () => {
    const history = serialHistory(randomFrom(7), isLong ? 3000 : 300, 150);
    const writer = history.findIndex(({ value }, at) => {
      const write = (value as Part[]).find(([kind]) => kind === 'w');
      return (
        at > history.length / 3 &&
        write !== undefined &&
        history.some(({ result }, reader) => {
          return reader > at + 50 && (result as unknown[]).includes(write[2]);
        })
      );
    });
    const delayedWriter = { ...(history[writer] as Operation), invoke: 40_000, return: 40_001 };
    const moved = history.with(writer, delayedWriter);

    expect(searchTransactions(moved, 'strict-serializable').verdict).toBe('violation');
    expect(searchTransactions(moved, 'serializable').verdict).not.toBe('violation');
  });
});

/**
 * The history of a store that runs each transaction on a snapshot, and aborts it if it writes a key
 * that has changed since that snapshot.
 */
function snapshotHistory(random: Random, size: number, keyCount: number): Operation[] {
  const versions = new Map<string, { at: number; value: unknown }[]>();
  const latestVersionBefore = (key: string, before: number) =>
    (versions.get(key) ?? []).findLast(({ at }) => at < before);
  return Array.from({ length: size }, (_, at) => {
    const snapshotTime = at - random(20);
    const ownWrites = new Map<string, unknown>();
    const parts = Array.from({ length: 1 + random(4) }, (_part, n): Part => {
      const key = `k${random(keyCount)}`;
      const seen = ownWrites.has(key)
        ? ownWrites.get(key)
        : (latestVersionBefore(key, snapshotTime)?.value ?? null);
      if (random(2) === 0) return ['r', key, seen];
      ownWrites.set(key, `${at}.${n}`);
      return ['w', key, `${at}.${n}`];
    });
    const commits = [...ownWrites.keys()].every(
      (key) => (latestVersionBefore(key, at)?.at ?? -1) < snapshotTime,
    );
    for (const [key, value] of commits ? ownWrites : []) {
      versions.set(key, [...(versions.get(key) ?? []), { at, value }]);
    }
    const transaction = txn(at, parts, [10 * snapshotTime - random(50), 10 * at + 1 + random(50)]);
    return commits ? transaction : { ...transaction, status: 'fail' as const };
  });
}

describe('histories of realistic length with many blind writes', () => {
  const size = isLong ? 20_000 : 8_000;

  it('serial execution in real-time order is strictly serializable', { tags: 'full' }, () => {
    const history = serialHistory(randomFrom(3), size, 100);

    expect(searchTransactions(history, 'strict-serializable', longLimit).verdict).toBe('ok');
  });

  it('execution on snapshots satisfies snapshot isolation but not strict serializability', () => {
    const history = snapshotHistory(randomFrom(3), size, 100);

    expect(searchTransactions(history, 'snapshot-isolation', longLimit).verdict).toBe('ok');
    expect(searchTransactions(history, 'strict-serializable', longLimit).verdict).toBe('violation');
  });

  const longLimit = { limitMs: 600_000 };
});

describe('searchTransactions when the reads do not determine the version order', () => {
  it('finds that neither order of two blind writes is possible, and shows both cycles', () => {
    // Whichever write of x came first, one of the readers saw x and y in an impossible order.
    const history = [
      txn(1, [['w', 'x', 1]], [0, 1]),
      txn(2, [['w', 'x', 2]], [0, 1]),
      txn(
        3,
        [
          ['r', 'x', 1],
          ['w', 'y', 3],
        ],
        [0, 1],
      ),
      txn(
        4,
        [
          ['r', 'x', 2],
          ['r', 'y', 3],
        ],
        [0, 1],
      ),
      txn(
        5,
        [
          ['r', 'x', 1],
          ['r', 'y', null],
          ['w', 'z', 5],
        ],
        [0, 1],
      ),
      txn(
        6,
        [
          ['r', 'x', 2],
          ['r', 'z', null],
          ['r', 'y', null],
        ],
        [0, 1],
      ),
    ];
    const result = searchTransactions(history, 'serializable');
    expect(result.verdict).toBe('violation');
    expect(result.reason).toContain('with the writes in the opposite order');
    expect(serialOrderExists(history)).toBe(false);
  });

  it('agrees with brute force on a cycle with non-adjacent read-write dependencies', () => {
    const history = [
      txn(
        1,
        [
          ['r', 'a', null],
          ['w', 'b', 1],
        ],
        [0, 1],
      ),
      txn(
        2,
        [
          ['r', 'b', 1],
          ['r', 'c', null],
        ],
        [0, 1],
      ),
      txn(
        3,
        [
          ['w', 'c', 3],
          ['w', 'd', 3],
        ],
        [0, 1],
      ),
      txn(
        4,
        [
          ['r', 'd', 3],
          ['w', 'a', 4],
        ],
        [0, 1],
      ),
    ];
    expect(snapshotOrderExists(history)).toBe(serialOrderExists(history));
    expect(searchTransactions(history, 'snapshot-isolation').verdict).toBe(
      snapshotOrderExists(history) ? 'ok' : 'violation',
    );
  });
});
