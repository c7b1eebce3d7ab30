/**
 * Tests the checkers of consistency levels on violations that are easy to miss, and on long valid
 * histories. `put` and `get` take the process, the value and the invoke time, and last one time
 * unit.
 */
import { describe, expect, it } from 'vitest';
import { kv } from '../../../../conformance/history.ts';
import { searchLinearizable } from '../../../../conformance/checks/linearize/linearizability.ts';
import { searchSequential } from '../../../../conformance/checks/linearize/weaker/sequential.ts';
import { searchSessions } from '../../../../conformance/checks/linearize/weaker/sessions.ts';
import { searchStaleness } from '../../../../conformance/checks/linearize/weaker/staleness.ts';
import { searchTransactions } from '../../../../conformance/checks/linearize/transactions/transactions.ts';
import type { Operation } from '../../../../conformance/history.ts';
import {
  isolationLevels,
  sessionGuarantees,
} from '../../../../conformance/checks/linearize/consistency.ts';
import { randomFrom } from './generator.ts';
import type { Part } from './transactionOracle.ts';

function put(process: number, value: unknown, invoke: number): Operation {
  return { process, op: 'put', key: 'x', value, invoke, return: invoke + 1, status: 'ok' };
}

function get(process: number, result: unknown, invoke: number): Operation {
  return { ...put(process, null, invoke), op: 'get', result };
}

/** Appends the process number to each key and reads the given list back. */
function appendAndRead(process: number, lists: Record<string, number[]>): Operation {
  const value = Object.keys(lists).flatMap((key): Part[] => [
    ['append', key, process],
    ['r', key, null],
  ]);
  return {
    process,
    op: 'txn',
    value,
    result: Object.values(lists),
    invoke: 0,
    return: 1,
    status: 'ok',
  };
}

/**
 * A history of twenty clients of a correct store. Each client starts an operation at the instant
 * its previous one returned.
 */
function closedLoopHistory(keyCount: number): Operation[] {
  const random = randomFrom(1);
  const store = new Map<number, number>();
  const clocks = new Map<number, number>();
  return Array.from({ length: 3000 }, (_, step): Operation => {
    const [process, key, value] = [random(20), random(keyCount), random(8)];
    const [invoke, end] = [clocks.get(process) ?? 0, Math.floor(step / 10)];
    clocks.set(process, end);
    if (value >= 4) return { ...get(process, store.get(key) ?? null, invoke), key, return: end };
    store.set(key, value);
    return { ...put(process, value, invoke), key, return: end };
  });
}

describe('a list read after the transaction’s own append', () => {
  it.each(isolationLevels)(
    'is a violation at %s if two transactions each see only their own element',
    (level) => {
      const history = [appendAndRead(1, { x: [1] }), appendAndRead(2, { x: [2] })];
      expect(searchTransactions(history, level).anomalies[0]?.anomaly).toBe('incompatible-order');
    },
  );

  it('orders that append before the appends that the list does not contain', () => {
    const reader = appendAndRead(1, { x: [1], y: [2, 1] });
    const writer = { ...appendAndRead(2, {}), value: ['x', 'y'].map((key) => ['append', key, 2]) };
    expect(searchTransactions([reader, writer], 'read-committed').anomalies[0]?.anomaly).toBe('G0');
  });
});

it.each(['read-atomic', 'causal'] as const)(
  'decides %s for a long history with deletes',
  (level) => {
    const transaction = (at: number, seen: number | null): Operation => ({
      process: 0,
      op: 'txn',
      invoke: 2 * at,
      return: 2 * at + 1,
      status: 'ok',
      value: [
        ['r', 'x', null],
        ['r', 'y', null],
        ['w', 'x', at % 2 === 0 ? at : null],
        ['w', 'y', at],
      ],
      result: [seen, at === 0 ? null : at - 1],
    });
    const history = Array.from({ length: 301 }, (_, at) =>
      transaction(at, at % 2 === 1 ? at - 1 : null),
    );
    expect(searchTransactions(history, level).verdict).toBe('ok');
    const { anomalies } = searchTransactions([...history, transaction(301, 298)], level);
    expect(anomalies[0]?.anomaly).toBe('fractured-read');
  },
);

it('does not linearize a write of unknown outcome before its call', () => {
  const verdict = (invoke: number): string => {
    const timedOutPut: Operation = { ...put(2, 2, invoke), return: null, status: 'info' };
    const history = [put(1, 1, 0), timedOutPut, { ...get(3, 2, 0), return: 3 }, get(3, 1, 4)];
    return searchLinearizable(history, kv).verdict;
  };
  expect([1, 2, 3].map(verdict)).toEqual(['ok', 'violation', 'violation']);
});

describe('sequential consistency', () => {
  it('keeps program order when a call has the same timestamp as the previous return', () => {
    expect(searchSequential([put(1, 1, 0), get(1, null, 1)], kv).verdict).toBe('violation');
    expect(searchSequential([put(1, 1, 0), get(2, null, 1)], kv).verdict).toBe('ok');
  });

  it('keeps program order for a write of unknown outcome', () => {
    const timedOutPut: Operation = { ...put(1, 2, 1), return: null, status: 'info' };
    const reads = [get(2, 2, 0), get(2, 1, 1)];
    const history = [put(1, 1, 0), timedOutPut, ...reads, put(1, 3, 1)];
    expect(searchSequential(history, kv).verdict).toBe('violation');
  });

  it('requires that an eventual read returns a written value', () => {
    const read = { ...get(1, 7, 0), eventual: true };
    expect(searchSequential([read, put(2, 1, 5)], kv).verdict).toBe('violation');
    expect(searchSequential([read, put(2, 7, 5)], kv).verdict).toBe('ok');
  });

  it('accepts a long history recorded with a coarse clock', () => {
    expect(searchSequential(closedLoopHistory(50), kv, { maxSteps: 200_000 }).verdict).toBe('ok');
  });

  it(
    'accepts a long history with a coarse clock whose operations are grouped by process',
    { tags: 'slow' },
    () => {
      const history = closedLoopHistory(200).sort((a, b) => Number(a.process) - Number(b.process));
      expect(searchSequential(history, kv, { maxSteps: 200_000 }).verdict).toBe('ok');
    },
  );
});

describe('session guarantees with repeated values', () => {
  const sessions = ['monotonic-reads'] as const;
  const backwardReads = [put(1, 1, 0), put(1, 2, 2), put(1, 2, 4), get(2, 2, 6), get(2, 1, 8)];

  it('are violated if they fail for every choice of the writes that the reads saw', () => {
    expect(searchSessions(backwardReads, sessions).anomaly).toBe('monotonic-reads');
    expect(searchStaleness(backwardReads, { sessions }).verdict).toBe('violation');
  });

  it('are inconclusive when the search runs out of time', () => {
    const result = searchSessions(backwardReads, sessions, null, { limitMs: 0 });
    // `spent` names the limit that was reached.
    expect(result).toMatchObject({ verdict: 'unknown', spent: 'time' });
  });

  it('hold in a long history of a correct store', { tags: 'slow' }, () => {
    expect(searchSessions(closedLoopHistory(2), sessionGuarantees).verdict).toBe('ok');
  });
});
