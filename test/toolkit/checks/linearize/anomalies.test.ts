// Checks one minimal history for each transactional anomaly. Names such as G1a and G-single come
// from Adya's "Weak Consistency" (1999) and from Jepsen's checker Elle.

import { describe, expect, it } from 'vitest';
import { checkTransactions } from '../../../../conformance/history.ts';
import type { IsolationLevel, Operation, Status } from '../../../../conformance/history.ts';
import { adyaAllows } from './adyaOracle.ts';

/**
 * Builds a transaction from text: `r x 1` reads 1 from x, `r x -` reads null, and `w y 2` writes 2
 * to y. `span` holds the invoke and return times.
 */
function txn(text: string, span: [number, number] = [0, 100], status: Status = 'ok'): Operation {
  const parts = text.split(', ').map((part) => {
    const [kind, key, value] = part.split(' ') as [string, string, string];
    return [kind, key, value === '-' ? null : Number(value)] as const;
  });
  return {
    process: text,
    op: 'txn',
    key: null,
    status,
    value: parts.map(([kind, key, value]) => [kind, key, kind === 'r' ? null : value]),
    result: parts.filter(([kind]) => kind === 'r').map(([, , value]) => value),
    invoke: span[0],
    return: span[1],
  };
}

const earlySpan: [number, number] = [0, 10];
const lateSpan: [number, number] = [20, 30];

/**
 * Each row has the anomaly's name, the weakest level in `levels` that forbids it, a history, and
 * the number of transactions that the report must name.
 */
const fixtures: [string, IsolationLevel, Operation[], number][] = [
  ['G1a', 'read-committed', [txn('w x 1', earlySpan, 'fail'), txn('r x 1')], 2],
  ['G1b', 'read-committed', [txn('w x 1, w x 2'), txn('r x 1')], 2],
  ['internal', 'read-committed', [txn('w x 1, r x 2'), txn('w x 2')], 1],
  ['phantom', 'read-committed', [txn('r x 1')], 1],
  ['future-read', 'read-committed', [txn('r x 1, w x 1')], 1],
  ['internal', 'snapshot-isolation', [txn('r x -, r x 1'), txn('w x 1')], 1],
  ['G0', 'read-committed', [txn('r x 2, w x 1'), txn('r x 1, w x 2')], 2],
  ['G1c', 'read-committed', [txn('w x 1, r y 2'), txn('w y 2, r x 1')], 2],
  ['lost-update', 'snapshot-isolation', [txn('r x -, w x 1'), txn('r x -, w x 2')], 2],
  ['G-single', 'snapshot-isolation', [txn('w x 1, w y 1'), txn('r x 1, r y -')], 2],
  [
    'G-nonadjacent',
    'snapshot-isolation',
    [txn('w x 1'), txn('r x 1, r y -'), txn('w y 1'), txn('r y 1, r x -')],
    4,
  ],
  ['G2-item', 'serializable', [txn('r y -, w x 1'), txn('r x -, w y 1')], 2],
  ['G1c-realtime', 'strict-serializable', [txn('r x 1', earlySpan), txn('w x 1', lateSpan)], 2],
  [
    'G-single-realtime',
    'strict-serializable',
    [txn('w x 1', earlySpan), txn('r x -', lateSpan)],
    2,
  ],
  [
    'G2-item-realtime',
    'strict-serializable',
    [txn('r x -, w z 1', lateSpan), txn('w x 1, r y -', [0, 30]), txn('w y 1', earlySpan)],
    3,
  ],
  [
    'G-nonadjacent-realtime',
    'strict-serializable',
    [txn('r x -', lateSpan), txn('w x 1, w a 1'), txn('r a 1, r y -'), txn('w y 1', earlySpan)],
    4,
  ],
];

/** From weakest to strongest. */
const levels: IsolationLevel[] = [
  'read-committed',
  'snapshot-isolation',
  'serializable',
  'strict-serializable',
];

describe('named anomalies', () => {
  it.each(fixtures)(
    '%s is forbidden at %s and above, and is reported with all its transactions',
    (name, level, history, involvedCount) => {
      const result = checkTransactions(history, level);

      expect(result.anomalies.map(({ anomaly }) => anomaly)).toContain(name);
      expect(result.reason).toMatch(new RegExp(`^${name}: `));
      expect(result.operationsInvolved).toHaveLength(involvedCount);
      for (const checkedLevel of levels) {
        const forbidden = levels.indexOf(checkedLevel) >= levels.indexOf(level);
        expect(checkTransactions(history, checkedLevel).verdict, checkedLevel).toBe(
          forbidden ? 'violation' : 'ok',
        );
        expect(adyaAllows(history, checkedLevel), checkedLevel).toBe(!forbidden);
      }
    },
  );
});

it.each([
  ['1', 'ok'],
  ['2', 'violation'],
])('judges a read of %s after a repeated write as %s, like the command', (value, verdict) => {
  const writes = [txn('w x 1', [0, 1]), txn('w x 2', [2, 3]), txn('w x 1', [4, 5])];
  expect(checkTransactions([...writes, txn(`r x ${value}`, [6, 7])]).verdict).toBe(verdict);
});
