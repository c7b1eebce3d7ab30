/**
 * Tests session guarantees and staleness, on violations that are easy to miss and on tiny histories
 * that are checked by brute force. The source of a read is the write whose value it returned, and a
 * position is a write's index in the store's log.
 */
import { describe, expect, it } from 'vitest';
import { searchCausal } from '../../../../conformance/checks/linearize/weaker/causal.ts';
import { searchSessions } from '../../../../conformance/checks/linearize/weaker/sessions.ts';
import { searchStaleness } from '../../../../conformance/checks/linearize/weaker/staleness.ts';
import type { Operation, SessionGuarantee } from '../../../../conformance/history.ts';
import { sessionGuarantees } from '../../../../conformance/checks/linearize/consistency.ts';
import { randomFrom } from './generator.ts';
import type { Random } from './generator.ts';
import { guaranteesHold, sourceCounts, worstStaleness } from './sessionOracle.ts';
import { isLong, seedOfTier } from '../../../tier.ts';

type Span = [invoke: number, end: number];

function put(process: number, value: unknown, [invoke, end]: Span, position?: number): Operation {
  const common = { process, key: 'k', invoke, return: end, status: 'ok' as const };
  return { ...common, op: 'put', value, result: null, ...(position !== undefined && { position }) };
}

function get(process: number, result: unknown, span: Span): Operation {
  return { ...put(process, null, span), op: 'get', result, eventual: true };
}

const remove = (process: number, span: Span): Operation => ({
  ...put(process, null, span),
  op: 'delete',
});

const cases: [string, SessionGuarantee, Operation[]][] = [
  [
    'a read of null that precedes the only delete',
    'read-your-writes',
    [put(1, 1, [0, 1]), get(1, null, [1000, 1001]), remove(2, [2000, 2001])],
  ],
  [
    'a read of null after the delete was overwritten',
    'read-your-writes',
    [remove(2, [0, 1]), put(1, 1, [2, 3]), get(1, null, [4, 5])],
  ],
  [
    'a read that misses an earlier own write at a higher position',
    'read-your-writes',
    [put(1, 1, [0, 1], 2), put(1, 2, [2, 3], 1), get(1, 2, [4, 5])],
  ],
  [
    'a read that misses one of two writes at the same position',
    'read-your-writes',
    [put(1, 1, [0, 9], 1), put(2, 2, [0, 9], 2), put(3, 3, [0, 9], 2), get(3, 1, [10, 11])],
  ],
  [
    'a stale read of the only write without a position',
    'read-your-writes',
    [put(1, 1, [0, 1]), put(2, 2, [2, 3], 5), put(3, 3, [4, 5], 4), get(3, 1, [6, 7])],
  ],
  [
    'a write positioned before a read other than the latest',
    'writes-follow-reads',
    [
      put(2, 1, [0, 1], 1),
      put(3, 2, [0, 1], 3),
      get(1, 2, [2, 3]),
      get(1, 1, [4, 5]),
      put(1, 3, [6, 7], 2),
    ],
  ],
  [
    'reads that go back through a write that overlaps both others',
    'monotonic-reads',
    [
      put(2, 1, [0, 1]),
      put(3, 2, [0, 5]),
      put(4, 3, [4, 5]),
      get(1, 3, [6, 7]),
      get(1, 2, [8, 9]),
      get(1, 1, [10, 11]),
    ],
  ],
  ['decreasing positions', 'monotonic-writes', [put(1, 1, [0, 1], 2), put(1, 2, [2, 3], 1)]],
];

describe('a single requested guarantee', () => {
  it.each(cases)('is violated by %s: %s', (_, guarantee, history) => {
    const report = searchStaleness(history, { sessions: [guarantee] });

    expect(searchSessions(history, [guarantee]).anomaly).toBe(guarantee);
    expect(report.verdict).toBe('violation');
    expect(report.broken.map((each) => each.guarantee)).toContain(guarantee);
  });

  it('is not blamed if log positions and timestamps contradict each other', () => {
    const history = [put(1, 1, [0, 1], 2), put(2, 2, [2, 3]), put(3, 3, [4, 5], 1)];
    expect(searchSessions(history, ['monotonic-reads']).anomaly).toBe('no-version-order');
  });
});

describe('the source of a read', () => {
  it('cannot be a delete that started after the read', () => {
    const history = [put(1, 1, [0, 1]), get(1, null, [1000, 1001]), remove(2, [2000, 2001])];
    expect(searchStaleness(history, { staleness: 10 }).reason).toContain('stale by 999');
  });

  it('cannot be the operation itself, or the next operation of its process', () => {
    const selfReadingCas = { ...put(1, [7, 7], [0, 1]), op: 'cas', result: true };
    expect(searchSessions([selfReadingCas], sessionGuarantees).anomaly).toBe('phantom');
    expect(searchCausal([selfReadingCas]).anomaly).toBe('ThinAirRead');
    expect(searchSessions([get(1, 1, [0, 5]), put(1, 1, [5, 6])], []).anomaly).toBe('future');
    expect(searchSessions([get(1, 1, [0, 5]), put(2, 1, [5, 6])], []).verdict).toBe('ok');
  });
});

/**
 * A random history of up to three processes on one key, with tied timestamps, repeated values and
 * unknown outcomes.
 */
function tinyHistory(random: Random): Operation[] {
  const clocks = [0, 0, 0];
  const values: unknown[] = [null];
  const positionBias = random(3);
  return Array.from({ length: 2 + random(6) }, (_, at): Operation => {
    const process = random(3);
    const invoke = (clocks[process] as number) + random(3);
    const span: Span = [invoke, invoke + random(4)];
    clocks[process] = span[1];
    const observed = random(20) === 0 ? at + 1 + random(2) : values[random(values.length)];
    if (random(2) === 0) return get(process, observed, span);
    const value = random(8) === 0 ? observed : at + 1;
    values.push(value);
    const write = put(process, value, span, random(2) < positionBias ? random(4) : undefined);
    if (value === null) return { ...write, op: 'delete' };
    if (random(8) === 0) return { ...put(process, value, span), status: 'info', return: null };
    return random(8) === 0
      ? { ...write, op: 'cas', value: [observed, value], result: true }
      : write;
  });
}

describe('tiny histories', () => {
  const seed = seedOfTier;
  const runs = isLong ? 100_000 : 1000;

  it(
    'produce no false violation, and no missed violation if each read has only one possible source',
    { tags: 'slow' },
    () => {
      const counts = { ok: 0, violation: 0 };
      for (let run = 0; run < runs; run += 1) {
        const random = randomFrom(seed + run);
        const history = tinyHistory(random);
        const sessions = sessionGuarantees.filter(() => random(2) === 0);
        const sourceCountPerRead = sourceCounts(history);
        const holds = guaranteesHold(history, sessions);
        if (!holds && sourceCountPerRead.some((count) => count > 1)) continue;
        counts[holds ? 'ok' : 'violation'] += 1;
        const [expected, text] = [holds ? 'ok' : 'violation', `seed ${seed + run}`];
        expect(searchSessions(history, sessions).verdict, text).toBe(expected);
        if (sessions.length === 0 || sourceCountPerRead.includes(0)) continue;
        expect(searchStaleness(history, { sessions }).verdict, text).toBe(expected);
      }
      expect(Math.min(counts.ok, counts.violation)).toBeGreaterThan(100);
    },
  );

  it('have the staleness that the definition gives', { tags: 'slow' }, () => {
    for (let run = 0; run < runs; run += 1) {
      const history = tinyHistory(randomFrom(seed + run));
      const { worst, unwrittenRead } = searchStaleness(history);
      const staleness = unwrittenRead === undefined ? (worst?.staleness ?? 0) : Infinity;
      expect(staleness, `seed ${seed + run}`).toBe(worstStaleness(history));
    }
  });
});

describe('a history with more operations than a function call accepts arguments', () => {
  it('is checked without a stack overflow', { tags: 'slow' }, () => {
    const failedCas = { ...put(1, [1, 2], [0, 0]), op: 'cas', result: false };
    const history = new Array<Operation>(140_000).fill(failedCas);
    expect(searchSessions(history, ['monotonic-writes']).verdict).toBe('ok');
  });
});

it('treats attempts with the same idempotency token as one write', () => {
  const history: Operation[] = [
    { ...put(1, 'a', [0, 1]), return: null, status: 'info', token: 't' },
    put(2, 'b', [3, 4]),
    { ...put(3, 'a', [10, 11]), token: 't' },
    get(3, 'b', [12, 13]),
  ];
  const sessions = ['read-your-writes'] as const;
  expect(searchSessions(history, sessions).verdict).toBe('ok');
  expect(searchStaleness(history, { sessions }).verdict).toBe('ok');
});

it('reports the operations that violate a requested guarantee, even for a strongly consistent read', () => {
  const history = [put(1, 'a', [0, 1]), { ...get(1, null, [2, 3]), eventual: false }];
  expect(searchStaleness(history, { sessions: ['read-your-writes'] })).toMatchObject({
    verdict: 'violation',
    broken: [{ operations: history }],
  });
});
