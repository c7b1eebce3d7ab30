// Tests the checkers of sequential consistency, causal consistency and session guarantees. Anomaly
// names such as WriteCORead come from Bouajjani et al., "On Verifying Causal Consistency" (2017). A
// write's `position` is its index in the store's log.

import { describe, expect, it } from 'vitest';
import { kv } from '../../../../conformance/history.ts';
import { searchSequential } from '../../../../conformance/checks/linearize/weaker/sequential.ts';
import { searchCausal } from '../../../../conformance/checks/linearize/weaker/causal.ts';
import { searchSessions } from '../../../../conformance/checks/linearize/weaker/sessions.ts';
import type { Operation, SessionGuarantee } from '../../../../conformance/history.ts';
import { causalOrderExists, partialOrders, sequentialOrderExists } from './consistencyOracle.ts';
import { randomFrom } from './generator.ts';
import type { Random } from './generator.ts';
import { isLong, seedOfTier } from '../../../tier.ts';

type Row = [process: number, op: 'get' | 'put', key: string, value: unknown];

/** Builds a history of non-overlapping operations. The value of a get is its result. */
function sequentialHistory(...rows: Row[]): Operation[] {
  return rows.map(([process, op, key, value], at) => ({
    process,
    op,
    key,
    status: 'ok' as const,
    invoke: 2 * at,
    return: 2 * at + 1,
    ...(op === 'get' ? { value: null, result: value } : { value, result: null }),
  }));
}

const seed = seedOfTier;

/**
 * A random history of three processes, in which writes are unique and each read returns a random
 * value of its key. `infoPercent` is the percentage of writes with an unknown outcome.
 */
function randomHistory(random: Random, size: number, infoPercent: number): Operation[] {
  const written: Record<string, unknown[]> = { x: [null], y: [null] };
  const rows = Array.from({ length: size }, (_, at): Row => {
    const key = random(3) === 0 ? 'y' : 'x';
    if (random(2) === 0) return [random(3), 'get', key, undefined];
    written[key]?.push(at + 1);
    return [random(3), 'put', key, at + 1];
  });
  for (const row of rows) {
    const values = written[row[2]] as unknown[];
    if (row[1] === 'get') row[3] = values[random(values.length)];
  }
  return sequentialHistory(...rows).map((operation) =>
    operation.op === 'put' && random(100) < infoPercent
      ? { ...operation, status: 'info' as const, return: null }
      : operation,
  );
}

describe('searchSequential', () => {
  it('allows stale reads, but not two processes that see two writes in opposite orders', () => {
    const stale = sequentialHistory([1, 'put', 'x', 1], [2, 'get', 'x', null]);
    expect(searchSequential(stale, kv).verdict).toBe('ok');
    const opposite = sequentialHistory(
      [1, 'put', 'x', 1],
      [2, 'put', 'y', 2],
      [1, 'get', 'y', null],
      [2, 'get', 'x', null],
    );
    const result = searchSequential(opposite, kv);
    expect(result.verdict).toBe('violation');
    expect(result.operationsInvolved).toHaveLength(4);
    expect(result.reason).toContain('preserves program order');
  });

  it('agrees with brute force, unknown outcomes included', { tags: 'slow' }, () => {
    const counts = { ok: 0, violation: 0, unknown: 0 };
    for (let run = 0; run < (isLong ? 50_000 : 400); run += 1) {
      const random = randomFrom(seed + run);
      const history = randomHistory(random, 2 + random(6), 20);
      const { verdict, operationsInvolved } = searchSequential(history, kv);
      counts[verdict] += 1;
      const expected = sequentialOrderExists(history) ? 'ok' : 'violation';
      expect(verdict, `seed ${seed + run} ${JSON.stringify(history)}`).toBe(expected);
      if (verdict === 'violation') {
        expect(sequentialOrderExists(operationsInvolved as Operation[])).toBe(false);
      }
    }
    expect(Math.min(counts.ok, counts.violation)).toBeGreaterThan(50);
  });
});

describe('searchCausal', () => {
  it.each([
    ['ThinAirRead', 'causal', sequentialHistory([1, 'get', 'x', 9])],
    ['WriteCOInitRead', 'causal', sequentialHistory([1, 'put', 'x', 1], [1, 'get', 'x', null])],
    [
      'WriteCORead',
      'causal',
      sequentialHistory(
        [1, 'put', 'x', 1],
        [1, 'put', 'x', 2],
        [2, 'get', 'x', 2],
        [2, 'get', 'x', 1],
      ),
    ],
    [
      'CyclicCO',
      'causal',
      sequentialHistory(
        [1, 'get', 'x', 1],
        [1, 'put', 'y', 2],
        [2, 'get', 'y', 2],
        [2, 'put', 'x', 1],
      ),
    ],
    [
      'CyclicCF',
      'causal-convergence',
      sequentialHistory(
        [1, 'put', 'x', 1],
        [2, 'put', 'x', 2],
        [1, 'get', 'x', 2],
        [2, 'get', 'x', 1],
      ),
    ],
    [
      'WriteHBInitRead',
      'causal-memory',
      sequentialHistory(
        [1, 'put', 'z', 1],
        [1, 'put', 'x', 2],
        [1, 'put', 'y', 3],
        [2, 'put', 'x', 4],
        [2, 'get', 'z', null],
        [2, 'get', 'y', 3],
        [2, 'get', 'x', 4],
      ),
    ],
  ] as const)('reports %s', (name, level, history) => {
    const result = searchCausal(history, level);
    expect(result.verdict).toBe('violation');
    expect(result.anomaly).toBe(name);
    expect(result.reason).toContain(name);
  });

  it.each(['causal', 'causal-convergence', 'causal-memory'] as const)(
    '%s: agrees with its definition over all causal orders',
    { tags: 'slow' },
    (level) => {
      const counts = { ok: 0, violation: 0, unknown: 0 };
      const orders = [0, 1, 2, 3, 4, 5].map((size) => [...partialOrders(size)]);
      for (let run = 0; run < (isLong ? 5000 : 250); run += 1) {
        const random = randomFrom(seed + run);
        const size = 2 + random(4);
        const history = randomHistory(random, size, 0);
        const { verdict } = searchCausal(history, level);
        counts[verdict] += 1;
        const holds = causalOrderExists(history, level, orders[size] as (typeof orders)[0]);
        const text = `seed ${seed + run} ${JSON.stringify(history)}`;
        expect(verdict, text).toBe(holds ? 'ok' : 'violation');
      }
      expect(Math.min(counts.ok, counts.violation)).toBeGreaterThan(20);
    },
  );
});

describe('searchSessions', () => {
  const makeConcurrent = (history: Operation[]): Operation[] =>
    history.map((operation, at) => ({ ...operation, invoke: at, return: 100 + at }));

  it.each([
    ['read-your-writes', sequentialHistory([1, 'put', 'x', 1], [1, 'get', 'x', null])],
    [
      'monotonic-reads',
      sequentialHistory(
        [1, 'put', 'x', 1],
        [1, 'put', 'x', 2],
        [2, 'get', 'x', 2],
        [2, 'get', 'x', 1],
      ),
    ],
  ] as const)('detects a violation of %s', (guarantee, history) => {
    const result = searchSessions(history, [guarantee]);
    expect(result.verdict).toBe('violation');
    expect(result.anomaly).toBe(guarantee);
  });

  it.each([
    ['monotonic-writes', makeConcurrent(sequentialHistory([1, 'put', 'x', 1], [1, 'put', 'x', 2]))],
    [
      'writes-follow-reads',
      makeConcurrent(sequentialHistory([2, 'put', 'x', 2], [1, 'get', 'x', 2], [1, 'put', 'x', 1])),
    ],
  ] as const)('detects a violation of %s from log positions', (guarantee, history) => {
    // The positions put the two writes in the opposite order to the one that the guarantee
    // requires.
    const withPositions = history.map((operation) =>
      operation.op === 'put'
        ? {
            ...operation,
            position:
              10 - (operation.value as number) * (guarantee === 'monotonic-writes' ? 1 : -1),
          }
        : operation,
    );
    expect(searchSessions(history, [guarantee]).verdict).toBe('ok');
    expect(searchSessions(withPositions, [guarantee]).anomaly).toBe(guarantee);
  });

  it('detects a history that only a combination of guarantees forbids', () => {
    const bothGuarantees: SessionGuarantee[] = ['monotonic-reads', 'monotonic-writes'];
    const history = makeConcurrent(
      sequentialHistory(
        [1, 'put', 'x', 1],
        [1, 'put', 'x', 2],
        [2, 'get', 'x', 2],
        [2, 'get', 'x', 1],
      ),
    );
    expect(searchSessions(history, ['monotonic-reads']).verdict).toBe('ok');
    expect(searchSessions(history, bothGuarantees).anomaly).toBe(
      'monotonic-reads and monotonic-writes',
    );
  });
});
