// Tests the linearizability checker on a key-value model: on handwritten histories, and against
// brute force on random ones. Status 'info' marks an operation whose outcome is unknown, and an
// `eventual` read is an eventually consistent one.

import { describe, expect, it } from 'vitest';
import { HistoryError, historyOf, kv } from '../../../../conformance/history.ts';
import { allOn } from '../../../../conformance/checks/linearize/search/switches.ts';
import {
  searchLinearizable,
  searchLinearizableAsync,
} from '../../../../conformance/checks/linearize/linearizability.ts';
import type { HistoryEvent, Operation, Switches } from '../../../../conformance/history.ts';
import { fuzz } from './fuzz.ts';
import type { FuzzResult } from './fuzz.ts';
import { corrupt, generate, randomFrom, smallShape } from './generator.ts';
import { isLinearizable } from './oracle.ts';
import { isLong, seedOfTier } from '../../../tier.ts';

/** An `end` of null means that the outcome is unknown. */
type Row = [op: string, value: unknown, result: unknown, invoke: number, end: number | null];

/** Builds operations on key k, each from a different process. */
function operationsOf(...rows: Row[]): Operation[] {
  return rows.map(([op, value, result, invoke, end], process) => ({
    process,
    op,
    key: 'k',
    value,
    result,
    invoke,
    return: end,
    status: end === null ? 'info' : 'ok',
  }));
}

const verdictOf = (history: Operation[]): string => searchLinearizable(history, kv).verdict;

describe('historyOf', () => {
  const put: HistoryEvent = { type: 'invoke', process: 1, op: 'put', key: 'k', value: 'a' };

  it('pairs each return with the pending call of its process, and uses indexes as times', () => {
    const events: HistoryEvent[] = [
      put,
      { type: 'invoke', process: 2, op: 'get', key: 'k' },
      { type: 'return', process: 1, status: 'ok' },
      { type: 'return', process: 2, result: 'a', status: 'ok' },
    ];

    const operations = historyOf(events);

    expect(
      operations.map((operation) => [
        operation.op,
        operation.invoke,
        operation.return,
        operation.result,
      ]),
    ).toEqual([
      ['put', 0, 2, null],
      ['get', 1, 3, 'a'],
    ]);
  });

  it('gives status info (unknown outcome) to calls that never return or that report an unknown outcome', () => {
    const other: HistoryEvent = { ...put, process: 2 };
    const operations = historyOf([put, other, { type: 'return', process: 2, status: 'info' }]);

    expect(operations.map((operation) => [operation.status, operation.return])).toEqual([
      ['info', null],
      ['info', null],
    ]);
  });

  it('rejects a return without a call, and a second call of a busy process', () => {
    expect(() => historyOf([{ type: 'return', process: 1, status: 'ok' }])).toThrow(HistoryError);
    expect(() => historyOf([put, put])).toThrow('event 1: process 1 invokes put');
  });
});

describe('searchLinearizable', () => {
  it('accepts an empty history and reads of the initial null', () => {
    expect(verdictOf([])).toBe('ok');
    expect(verdictOf(operationsOf(['get', null, null, 0, 1]))).toBe('ok');
  });

  it('rejects a stale read and names the key', () => {
    const stale = operationsOf(
      ['put', 'a', null, 0, 1],
      ['put', 'b', null, 2, 3],
      ['get', null, 'a', 4, 5],
    );

    const result = searchLinearizable(stale, kv);

    expect(result.verdict).toBe('violation');
    expect(result.key).toBe('k');
    expect(result.operationsInvolved?.length).toBeGreaterThan(0);
  });

  it('lets a put of unknown outcome take effect much later, or never', () => {
    const putAndMissingRead = operationsOf(['put', 'a', null, 0, null], ['get', null, null, 5, 6]);
    expect(verdictOf(putAndMissingRead)).toBe('ok');
    expect(verdictOf([...putAndMissingRead, ...operationsOf(['get', null, 'a', 7, 8])])).toBe('ok');
    expect(
      verdictOf([
        ...putAndMissingRead,
        ...operationsOf(['get', null, 'a', 7, 8], ['get', null, null, 9, 10]),
      ]),
    ).toBe('violation');
  });

  it('treats a failed cas as a read of a different value', () => {
    const put: Row = ['put', 'a', null, 0, 1];
    expect(verdictOf(operationsOf(put, ['cas', ['b', 'c'], false, 2, 3]))).toBe('ok');
    expect(verdictOf(operationsOf(put, ['cas', ['a', 'c'], false, 2, 3]))).toBe('violation');
    expect(verdictOf(operationsOf(put, ['cas', ['a', 'c'], true, 2, 3]))).toBe('ok');
    expect(verdictOf(operationsOf(put, ['cas', ['b', 'c'], true, 2, 3]))).toBe('violation');
  });

  it('treats a call at the time of a return as concurrent with it', () => {
    const touching = operationsOf(['put', 'a', null, 0, 5], ['get', null, null, 5, 6]);
    expect(verdictOf(touching)).toBe('ok');
  });

  it('gives a failed operation no effect', () => {
    const failed = operationsOf(['put', 'a', null, 0, 1]).map((operation) => ({
      ...operation,
      status: 'fail' as const,
    }));
    expect(verdictOf([...failed, ...operationsOf(['get', null, 'a', 2, 3])])).toBe('violation');
  });

  it('lets eventual reads be stale, but not return values that were never written', () => {
    const put = operationsOf(['put', 'a', null, 0, 1], ['put', 'b', null, 2, 3]);
    const read = (result: unknown): Operation[] =>
      operationsOf(['get', null, result, 4, 5]).map((operation) => ({
        ...operation,
        eventual: true,
      }));

    expect(verdictOf([...put, ...read('a')])).toBe('ok');
    expect(verdictOf([...put, ...read(null)])).toBe('ok');
    expect(verdictOf([...put, ...read('z')])).toBe('violation');
  });

  it('rejects an operation that the model does not know', () => {
    expect(() => verdictOf(operationsOf(['increment', 1, null, 0, 1]))).toThrow(
      'unknown to the model kv',
    );
  });

  it('returns unknown and names the key when the step budget is exhausted', () => {
    // Ordering these concurrent cas operations means finding an Euler path in the graph of their
    // values, and this graph has none.
    const random = randomFrom(5);
    const hardHistory = operationsOf(
      ...Array.from({ length: 40 }, (_, i): Row => {
        const from = i === 0 ? null : `v${random(7)}`;
        return ['cas', [from, `v${random(7)}`], true, 0, 100];
      }),
    );

    const result = searchLinearizable(hardHistory, kv, { maxSteps: 2000 });

    expect(result.verdict).toBe('unknown');
    expect(result.reason).toContain('"k"');
  });
});

describe('the explanation of a violation', () => {
  it('names the stale read, the write that it saw and the write that overwrote it', () => {
    const noise = Array.from({ length: 20 }, (_, i): Row => ['put', `n${i}`, null, -40 + i, -20]);
    const stale = operationsOf(
      ...noise,
      ['put', 'v7', null, 80, 88],
      ['put', 'v9', null, 95, 101],
      ['get', null, 'v7', 120, 140],
    );

    const result = searchLinearizable(stale, kv);

    expect(result.reason).toBe(
      'get "k" = "v7" by 22 [120,140] is stale: put "k" "v9" by 21 [95,101] had completed, ' +
        'after put "k" "v7" by 20 [80,88] ended',
    );
    expect(result.operationsInvolved?.map((operation) => operation.process)).toEqual([20, 21, 22]);
    expect(result.minimal).toBe(true);
  });

  it('shows the longest legal prefix and why no operation can extend it', () => {
    const casBy = (process: number): Operation => ({
      process,
      op: 'cas',
      key: 'k',
      value: ['a', 'b'],
      result: true,
      status: 'ok',
      invoke: 10,
      return: 20,
    });
    const sameCasTwice = [...operationsOf(['put', 'a', null, 0, 1]), casBy(8), casBy(9)];

    const { longestPrefix, operationsInvolved } = searchLinearizable(sameCasTwice, kv);

    expect(operationsInvolved).toHaveLength(3);
    expect(longestPrefix?.operations.map((operation) => operation.op)).toEqual(['put', 'cas']);
    expect(longestPrefix?.state).toBe('"b"');
    // `refused` lists the operations that cannot extend the prefix.
    expect(longestPrefix?.refused[0]?.why).toBe('impossible while the state is "b"');
  });
});

describe('against brute force', () => {
  const seed = seedOfTier;
  const runs = Number(process.env['BISIM_FUZZ'] ?? (isLong ? 100_000 : 10_000));
  const report = (name: string, fuzzResult: FuzzResult): void =>
    console.log(
      `history fuzz, ${name}: seed ${seed}, ${fuzzResult.histories} histories, ` +
        `${fuzzResult.violations} violations`,
    );

  it(
    `agrees on ${runs} small histories, both valid and corrupted`,
    { timeout: 600_000 },
    async () => {
      const fuzzResult = await fuzz(runs, seed, (history) => searchLinearizable(history, kv));
      report('all switches on', fuzzResult);
      expect(fuzzResult.difference).toBeUndefined();
      expect(fuzzResult.violations).toBeGreaterThan(runs / 10);
    },
  );

  it('agrees with any subset of its optimizations turned off', { timeout: 600_000 }, async () => {
    const fuzzResult = await fuzz(runs / 2, seed + 1, (history, random) => {
      const names = Object.keys(allOn) as (keyof Switches)[];
      const switchEntries = names.map((name) => [name, random(2) === 0]);
      return searchLinearizable(history, kv, { switches: Object.fromEntries(switchEntries) });
    });
    report('random switches', fuzzResult);
    expect(fuzzResult.difference).toBeUndefined();
  });

  it('reports operations that are a violation on their own', async () => {
    await fuzz(2000, seed + 2, (history) => {
      const result = searchLinearizable(history, kv);
      if (result.verdict === 'violation') {
        const involved = result.operationsInvolved as Operation[];
        expect(isLinearizable(involved), JSON.stringify(history)).toBe(false);
      }
      return result;
    });
  });

  it.each([
    [
      'ignores operations of unknown outcome',
      (history: Operation[]) => history.filter((operation) => operation.status !== 'info'),
    ],
    [
      'lets failed operations take effect',
      (history: Operation[]) => history.map(withFailureAsSuccess),
    ],
    [
      'ignores failed cas operations',
      (history: Operation[]) => history.filter((operation) => operation.result !== false),
    ],
    [
      'ignores real time',
      (history: Operation[]) => history.map((operation) => ({ ...operation, invoke: 0 })),
    ],
  ])('catches a checker that %s', async (_name, misinterpret) => {
    const fuzzResult = await fuzz(2000, seed + 3, (history) =>
      searchLinearizable(misinterpret(history), kv),
    );
    expect(fuzzResult.difference).toBeDefined();
  });

  it('accepts 300 longer histories that are linearizable by construction', () => {
    const shape = { clients: 6, operations: 150, keys: 2, values: 4, info: 3, fail: 3, ties: 10 };
    const kinds = ['get', 'get', 'put', 'cas', 'append', 'delete'];
    for (let run = 0; run < 300; run += 1) {
      const history = generate({ ...shape, kinds }, randomFrom(seed + run));
      const limit = { maxSteps: 200_000 };
      expect(searchLinearizable(history, kv, limit).verdict, `seed ${seed + run}`).toBe('ok');
    }
  });

  it('gives the same result asynchronously, and stops when aborted', async () => {
    for (let run = 0; run < 200; run += 1) {
      const random = randomFrom(seed + run);
      const history = corrupt(generate(smallShape(random), random), random);
      const asyncResult = await searchLinearizableAsync(history, kv);
      expect(asyncResult).toEqual(searchLinearizable(history, kv));
    }
    const signal = AbortSignal.abort(new Error('enough'));
    await expect(searchLinearizableAsync([], kv, { signal })).rejects.toThrow('enough');
  });
});

function withFailureAsSuccess(operation: Operation): Operation {
  return operation.status === 'fail' && operation.op !== 'cas'
    ? { ...operation, status: 'ok' }
    : operation;
}
