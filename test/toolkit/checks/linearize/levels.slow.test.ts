// Compares the checker of every transaction isolation level with brute-force oracles on random
// histories, and tests some edge cases. A `Part` is one read or write, as [kind, key, value].

import { describe, expect, it } from 'vitest';
import { searchTransactions } from '../../../../conformance/checks/linearize/transactions/transactions.ts';
import {
  consistencyNamed,
  consistencyNames,
} from '../../../../conformance/checks/linearize/consistency.ts';
import type { IsolationLevel, Operation, Status } from '../../../../conformance/history.ts';
import { adyaAllows } from './adyaOracle.ts';
import { isolationHolds } from './isolationOracle.ts';
import { randomFrom } from './generator.ts';
import type { Random } from './generator.ts';
import { endedBefore, serialOrderExists, snapshotOrderExists } from './transactionOracle.ts';
import type { Part } from './transactionOracle.ts';
import { isLong, seedOfTier } from '../../../tier.ts';

/**
 * A random history of two processes whose transactions access the same key repeatedly. A read may
 * return any value written to its key, including the transaction's own later writes and the writes
 * of transactions that failed or have an unknown outcome (status 'info'). Half of the histories
 * also have deletes.
 */
function randomHistory(random: Random): Operation[] {
  const written = new Map<string, unknown[]>();
  const hasDeletes = random(2) === 0;
  const plans = Array.from({ length: 1 + random(4) }, (_, id) =>
    Array.from({ length: 1 + random(4) }, (_part, at): Part => {
      const key = random(3) === 0 ? 'y' : 'x';
      const writtenValues = written.get(key) ?? [null];
      written.set(key, writtenValues);
      if (random(2) === 0) return ['r', key, null];
      if (hasDeletes && random(3) === 0) return ['w', key, null];
      writtenValues.push(`${id}.${at}`);
      return ['w', key, `${id}.${at}`];
    }),
  );
  const clocks = [0, 0];
  return plans.map((value, id) => {
    const status = (['fail', 'info'] as (Status | undefined)[])[random(16)] ?? 'ok';
    const process = random(2);
    const invoke = (clocks[process] as number) + random(10);
    const end = invoke + 1 + random(20);
    clocks[process] = end;
    return {
      process: status === 'info' ? `lost ${id}` : process,
      op: 'txn',
      key: null,
      value,
      result: status === 'ok' ? pickReadResults(value, written, random) : null,
      status,
      invoke,
      return: status === 'info' ? null : end,
    };
  });
}

/**
 * Picks the results of a transaction's reads. A read usually repeats what the transaction last read
 * or wrote, because otherwise nearly all histories would violate every level.
 */
function pickReadResults(
  parts: readonly Part[],
  written: Map<string, unknown[]>,
  random: Random,
): unknown[] {
  const lastValues = new Map<string, unknown>();
  return parts.flatMap(([kind, key, value]) => {
    if (kind === 'w') {
      lastValues.set(key, value);
      return [];
    }
    const writtenValues = written.get(key) as unknown[];
    const result =
      lastValues.has(key) && random(8) > 0
        ? lastValues.get(key)
        : writtenValues[random(writtenValues.length)];
    lastValues.set(key, result);
    return [result];
  });
}

const levels = consistencyNames.flatMap((levelName): IsolationLevel[] => {
  // Skips the levels that take a parameter, such as `staleness=...`.
  if (/[[=]/.test(levelName)) return [];
  const consistency = consistencyNamed(levelName);
  return consistency.kind === 'transactions' ? [consistency.level] : [];
});

/**
 * Whether a brute-force oracle allows the history. Adya's dependency-graph oracle does not define
 * read uncommitted or read atomic, so those levels use the oracle that enumerates database states.
 */
function oracleAllows(history: readonly Operation[], level: IsolationLevel): boolean {
  if (level !== 'read-uncommitted' && !level.endsWith('read-atomic'))
    return adyaAllows(history, level);
  return isolationHolds(
    history.toSorted((a, b) => a.invoke - b.invoke),
    level,
  );
}

describe('isolation levels against their definitions', () => {
  const runs = isLong ? 40_000 : 500;
  const seed = seedOfTier;

  it.each(levels)(
    '%s: gives the same verdict as brute force when transactions access a key repeatedly',
    (level) => {
      const counts = { ok: 0, violation: 0 };
      for (let run = 0; run < runs; run += 1) {
        const history = randomHistory(randomFrom(seed + run));
        const expected = oracleAllows(history, level) ? 'ok' : 'violation';
        counts[expected] += 1;
        const { verdict } = searchTransactions(history, level);
        expect(verdict, `seed ${seed + run} ${JSON.stringify(history)}`).toBe(expected);
      }
      expect(Math.min(counts.ok, counts.violation)).toBeGreaterThan(runs / 10);
    },
  );

  it('the dependency-graph oracle agrees with the oracles that simulate a store', () => {
    for (let run = 0; run < 300; run += 1) {
      const history = randomHistory(randomFrom(seed + run)).filter(({ status }) => status === 'ok');
      const context = `seed ${seed + run} ${JSON.stringify(history)}`;
      const allowed = (level: IsolationLevel): boolean => adyaAllows(history, level);
      expect(allowed('serializable'), context).toBe(serialOrderExists(history));
      expect(allowed('strict-serializable'), context).toBe(serialOrderExists(history, endedBefore));
      expect(allowed('snapshot-isolation'), context).toBe(snapshotOrderExists(history));
    }
  });
});

describe('searchTransactions', () => {
  const txn = (process: number, invoke: number, value: Part[], result: unknown[]): Operation => {
    return { process, op: 'txn', value, result, invoke, return: invoke + 5, status: 'ok' };
  };

  it('lets a process miss its own write, except at strong session levels', () => {
    const history = [txn(1, 0, [['w', 'x', 1]], []), txn(1, 5, [['r', 'x', null]], [null])];

    expect(searchTransactions(history, 'serializable').verdict).toBe('ok');
    const result = searchTransactions(history, 'strong-session-snapshot-isolation');
    expect(result.anomalies.map(({ anomaly }) => anomaly)).toEqual(['G-single-process']);
    expect(result.reason).toContain('was followed in its process by');
  });

  it('treats a delete of unknown outcome as applied if null was read, and otherwise as not applied', () => {
    const put = txn(1, 0, [['w', 'x', 1]], []);
    // The delete's client gave up before the reads at 20 and 30 started.
    const timedOutDelete = { ...txn(2, 10, [['w', 'x', null]], []), status: 'info' as const };
    const read = (at: number, seen: unknown): Operation => txn(3, at, [['r', 'x', null]], [seen]);
    const verdict = (...reads: Operation[]): string =>
      searchTransactions([put, timedOutDelete, ...reads]).verdict;

    expect(verdict(read(20, 1), read(30, null))).toBe('ok');
    expect(verdict(read(-10, null), read(30, 1))).toBe('ok');
    expect(verdict(read(20, null), read(30, 1))).toBe('violation');
  });

  it('allows write skew on deleted keys under snapshot isolation', () => {
    const deletes = txn(
      1,
      0,
      [
        ['w', 'x', null],
        ['w', 'y', null],
      ],
      [],
    );
    const readThenWrite = (process: number, read: string, write: string): Operation =>
      txn(
        process,
        10,
        [
          ['r', read, null],
          ['w', write, process],
        ],
        [null],
      );
    const history = [deletes, readThenWrite(2, 'x', 'y'), readThenWrite(3, 'y', 'x')];

    expect(searchTransactions(history, 'strong-snapshot-isolation').verdict).toBe('ok');
    expect(searchTransactions(history, 'serializable-and-per-item-linearizable').verdict).toBe(
      'violation',
    );
  });

  it('accepts a read of null if null was written', () => {
    const history = [
      txn(1, 0, [['w', 'x', 1]], []),
      txn(1, 10, [['w', 'x', null]], []),
      txn(2, 20, [['r', 'x', null]], [null]),
    ];

    expect(searchTransactions(history, 'strict-serializable').verdict).toBe('ok');
  });

  it('accepts a value that is written again after its transaction failed', () => {
    const failed = { ...txn(1, 0, [['w', 'x', 1]], []), status: 'fail' as const };
    const retry = txn(1, 10, [['w', 'x', 1]], []);
    const reader = txn(2, 20, [['r', 'x', null]], [1]);

    expect(searchTransactions([failed, retry, reader], 'strict-serializable').verdict).toBe('ok');
    expect(searchTransactions([failed, reader], 'read-committed').anomalies).toHaveLength(1);
  });
});
