// Tests how the linearizability checker explains a violation. In a reason, `by 2 [3,4]` means that
// process 2 invoked the operation at time 3 and got its result at time 4.

import { describe, expect, it } from 'vitest';
import { bank, counter, kv, operationText, queue } from '../../../../conformance/history.ts';
import { searchLinearizable } from '../../../../conformance/checks/linearize/linearizability.ts';
import type { Model, Operation } from '../../../../conformance/history.ts';
import { fuzz } from './fuzz.ts';
import { randomFrom } from './generator.ts';
import { isLinearizable } from './oracle.ts';
import { plantWrongRead } from './planted.ts';
import { seedOfTier } from '../../../tier.ts';

/** An operation on key k. An `end` of null means that its outcome is unknown. */
type Row = [op: string, value: unknown, result: unknown, invoke: number, end: number | null];

const operationsOf = (...rows: Row[]): Operation[] =>
  rows.map(([op, value, result, invoke, end], at) => {
    const status = end === null ? 'info' : 'ok';
    return { process: at + 1, op, key: 'k', value, result, invoke, return: end, status };
  });

const reasonOf = (history: readonly Operation[], model: Model = kv): string | undefined =>
  searchLinearizable(history, model).reason;

describe('the reason given for a violation', () => {
  it.each<[string, Row[], string]>([
    [
      'names the write of a value that was read too early',
      [
        ['put', 'a', null, 1, 2],
        ['get', null, 'b', 3, 4],
        ['put', 'b', null, 5, 6],
      ],
      'get "k" = "b" by 2 [3,4] is impossible: "b" was written only later, by put "k" "b" by 3 [5,6]',
    ],
    [
      'says that a value was never written only if that is true',
      [
        ['put', 'a', null, 1, 2],
        ['get', null, 'b', 3, 4],
      ],
      'get "k" = "b" by 2 [3,4] is impossible: nothing ever wrote "b"',
    ],
    [
      'names the append that a later read does not see',
      [
        ['append', 'x,', null, 1, 2],
        ['append', 'y,', null, 3, 4],
        ['append', 'z,', null, 5, 6],
        ['get', null, 'x,z,', 7, 8],
      ],
      'get "k" = "x,z," by 4 [7,8] does not see append "k" "y," by 2 [3,4], which had completed',
    ],
    [
      'names two values that must be current at the same time',
      [
        ['put', 'a', null, 1, 10],
        ['put', 'b', null, 2, 11],
        ['get', null, 'a', 12, 13],
        ['get', null, 'b', 14, 15],
        ['get', null, 'a', 16, 17],
      ],
      '"a" must be the current value from 10 (end of put "k" "a" by 1 [1,10]) to 16 (call of get "k" = "a" ' +
        'by 5 [16,17]), and "b" from 11 (end of put "k" "b" by 2 [2,11]) to 14 (call of get "k" = ' +
        '"b" by 4 [14,15]): each was written once, and these intervals overlap',
    ],
    [
      'names a read that happened while another value had to be current',
      [
        ['put', 'a', null, 1, 2],
        ['put', 'b', null, 3, null],
        ['get', null, 'b', 5, 6],
        ['get', null, 'a', 7, 8],
      ],
      '"a" must be the current value from 2 (end of put "k" "a" by 1 [1,2]) to 7 (call of get "k" = "a" by 4 ' +
        '[7,8]), but get "k" = "b" by 3 [5,6] took place meanwhile; neither value was written twice',
    ],
    [
      'names two conflicting operations that only the search can find',
      [
        ['put', 0, null, 1, 2],
        ['cas', [0, 1], true, 3, 9],
        ['cas', [0, 2], true, 4, 10],
      ],
      'cas "k" [0, 1] = true by 2 [3,9] and cas "k" [0, 2] = true by 3 [4,10] cannot both be correct: ' +
        'without one of them the others are legal',
    ],
  ])('%s', (_name, history, reason) => {
    expect(reasonOf(operationsOf(...history))).toBe(reason);
  });

  it('shows the appends that a read saw, together with the one that it missed', () => {
    const appends = Array.from({ length: 40 }, (_, i): Row => [
      'append',
      `${i},`,
      null,
      2 * i,
      2 * i + 1,
    ]);
    const seen = appends.flatMap(([, suffix], i) => (i === 30 ? [] : [suffix])).join('');
    const result = searchLinearizable(operationsOf(...appends, ['get', null, seen, 90, 91]), kv);

    expect(result.reason).toContain('does not see append "k" "30," by 31 [60,61]');
    expect(result.operationsInvolved).toHaveLength(14);
    expect(isLinearizable(result.operationsInvolved ?? [])).toBe(false);
    // `placed` is the number of operations in the prefix.
    expect(result.longestPrefix?.placed).toBe(40);
  });

  // An account may have the name of an Object.prototype property, such as "constructor".
  it('shows the operations before a bank read that depends on all of them', () => {
    const history = operationsOf(
      ['deposit', { account: 'a', amount: 10 }, null, 1, 2],
      ['transfer', { from: 'a', to: 'constructor', amount: 4 }, true, 3, 4],
      ['read', null, { a: 10, constructor: 4 }, 5, 6],
    );
    const result = searchLinearizable(history, bank);

    expect(result.operationsInvolved).toHaveLength(3);
    expect(result.reason).toContain('impossible while the state is {a: 6, constructor: 4}');
  });

  it('uses the descriptions of a user-defined model, and falls back to its own if they throw', () => {
    const history = operationsOf(['enqueue', 'a', null, 1, 2], ['dequeue', null, null, 3, 4]);
    const checkWithDescribe = (describe: Model['describe']) =>
      searchLinearizable(history, { ...(queue as Model), ...(describe && { describe }) });
    const described = checkWithDescribe(({ op }) => `${op}!`);
    const broken = checkWithDescribe(() => {
      throw new Error('no description');
    });

    expect(described.reason).toContain(
      'dequeue! found the queue empty, but enqueue! had completed',
    );
    // `told` holds the descriptions of operations, and `refused` lists the operations that cannot
    // extend the prefix.
    expect(described.told).toEqual(['enqueue!', 'dequeue!']);
    expect(described.longestPrefix?.refused[0]?.told).toBe('dequeue!');
    expect(broken.reason).toContain('dequeue "k" = null by 2 [3,4] found the queue empty');
  });

  it('blames the read of an unwritten value, not another read with the same suffix', () => {
    const history = operationsOf(
      ['get', null, 'nowhere', 0, 9],
      ['append', 'f', null, 1, 2],
      ['append', 'e', null, 3, 4],
      ['get', null, 'fe', 5, 6],
    );
    expect(reasonOf(history)).toBe(
      'get "k" = "nowhere" by 1 [0,9] is impossible: nothing ever wrote "nowhere"',
    );
  });

  it('does not call a value unwritten if an append to an empty key would produce it', () => {
    const { reason, operationsInvolved } = searchLinearizable(
      operationsOf(
        ['append', 'a', null, 1, 2],
        ['append', 'b', null, 3, 4],
        ['get', null, 'b', 5, 6],
      ),
      kv,
    );
    expect(reason).not.toContain('nothing ever wrote');
    expect(operationsInvolved).toHaveLength(3);
  });

  it('shows the end of the longest legal prefix of all operations on the key', () => {
    const puts = Array.from({ length: 150 }, (_, i): Row => ['put', i, null, 10 * i, 10 * i + 1]);
    const { longestPrefix } = searchLinearizable(
      operationsOf(...puts, ['get', null, 7, 2000, 2001]),
      kv,
    );
    expect(longestPrefix).toMatchObject({ placed: 150, state: '149' });
    expect(longestPrefix?.operations).toHaveLength(100);
  });
});

describe('the minimal set of operations that explains a violation', () => {
  const seed = seedOfTier;

  /**
   * Weakens every operation that is not in `involvedTexts`: a read is dropped, and a write may take effect
   * at any time after its call, or never.
   */
  function weakenOthers(
    operations: readonly Operation[],
    involvedTexts: readonly string[],
  ): Operation[] {
    return operations.flatMap((operation): Operation[] => {
      if (operation.status === 'fail' || involvedTexts.includes(operationText(operation)))
        return [operation];
      if (operation.op === 'get' || operation.result === false) return [];
      return [{ ...operation, status: 'info', return: null, result: null }];
    });
  }

  it('is contradictory regardless of what the other operations did', { tags: 'full' }, async () => {
    let checkedCount = 0;
    const { difference } = await fuzz(1000, seed, (history) => {
      const result = searchLinearizable(history, kv);
      const hasSpecializedReason = /is stale|does not see|recorded as failed/.test(
        result.reason ?? '',
      );
      if (result.minimal !== true || hasSpecializedReason) return result;
      const involvedTexts = (result.operationsInvolved ?? []).map(operationText);
      const weakened = weakenOthers(history, involvedTexts);
      expect(isLinearizable(weakened), `seed ${seed}: ${JSON.stringify(history)}`).toBe(false);
      checkedCount += 1;
      return result;
    });
    expect(difference).toBeUndefined();
    expect(checkedCount).toBeGreaterThan(50);
  });

  it('is small, and the reason names the corrupted read wherever it is', { tags: 'full' }, () => {
    const sizes: number[] = [];
    for (let run = 0; run < 200; run += 1) {
      const sample = plantWrongRead(randomFrom(seed + run));
      const result = sample && searchLinearizable(sample.history, kv, { maxSteps: 200_000 });
      if (result?.verdict !== 'violation') continue;
      const context = `seed ${seed + run}: ${result.reason}`;
      expect(result.reason, context).toContain(operationText(sample?.changedRead as Operation));
      sizes.push(result.operationsInvolved?.length ?? 0);
      expect(sizes.at(-1), context).toBeLessThanOrEqual(40);
    }
    expect(sizes.length).toBeGreaterThan(50);
    // In a sample of 5,000 such histories, two needed more than 16 operations, and one of them
    // needed 21.
    const [, , thirdLargestSize] = sizes.sort((a, b) => b - a);
    expect(thirdLargestSize, `seed ${seed}`).toBeLessThanOrEqual(16);
  });
});

describe('a reason takes the whole history into account', () => {
  it('does not blame a cas merely because the explanation omits the write that the cas read', () => {
    const chain = Array.from({ length: 40 }, (_, i): Row => [
      ...(['cas', [i, i + 1], true, 2 * i + 2, 2 * i + 3] as const),
    ]);
    const history = operationsOf(['put', 0, null, 0, 1], ...chain, ['get', null, 0, 90, 91]);

    expect(reasonOf(history)).toMatch(/^get "k" = 0 by 42 \[90,91\] is stale/);
  });

  it('blames the read of a counter or a queue, not the writes', () => {
    const adds = Array.from({ length: 50 }, (_, i): Row => ['add', 1, null, 2 * i, 2 * i + 1]);
    expect(reasonOf(operationsOf(...adds, ['read', null, 49, 200, 201]), counter as Model)).toBe(
      'read "k" = 49 by 51 [200,201] is impossible while the state is 50, after the 50 operations ' +
        'that can come before',
    );
    const enqueues = Array.from({ length: 30 }, (_, i): Row => [
      'enqueue',
      i,
      null,
      2 * i,
      2 * i + 1,
    ]);
    const dequeuesSecondItem = operationsOf(...enqueues, ['dequeue', null, 1, 200, 201]);
    expect(reasonOf(dequeuesSecondItem, queue as Model)).toContain(
      'dequeue "k" = 1 by 31 [200,201]',
    );
  });

  it('reports a stale read first, and only then mentions a failed write of the same value', () => {
    const [cas, ...others] = operationsOf(
      ['cas', [2, 1], null, 1, 2],
      ['put', 1, null, 3, 4],
      ['put', 2, null, 5, 6],
      ['get', null, 1, 7, 8],
    );
    expect(reasonOf([{ ...cas!, status: 'fail' }, ...others])).toMatch(
      /^get .* is stale: .*\. Possibly .* cas /,
    );
  });

  it('points out a read that saw a failed operation, because timeouts are often recorded as failures', () => {
    const failed = (op: string, value: unknown, result: unknown = null): Operation => {
      return {
        ...(operationsOf([op, value, result, 1, 2])[0] as Operation),
        process: 9,
        status: 'fail',
      };
    };
    const get = (result: unknown): Operation[] => operationsOf(['get', null, result, 5, 6]);
    const put = operationsOf(['put', 'a', null, 3, 4]);

    expect(reasonOf([failed('put', 3), ...get(3)])).toBe(
      'get "k" = 3 by 1 [5,6] is impossible: nothing ever wrote 3. Possibly get "k" = 3 by 1 [5,6] ' +
        'saw the effect of put "k" 3 by 9 [1,2], which is recorded as failed; record "info" only if ' +
        'its outcome was really unknown, as after a timeout',
    );
    expect(reasonOf([failed('append', 'b'), ...put, ...get('ab')])).toContain(
      'append "k" "b" by 9',
    );
    expect(reasonOf([failed('cas', ['a', 'c'], false), ...put, ...get('c')])).toContain(
      'by 9 [1,2]',
    );
    // Null is also the initial value, so only the append makes the read illegal.
    const append = operationsOf(['append', 'b', null, 3, 4]);
    const explanation = searchLinearizable([...append, failed('delete', null), ...get(null)], kv);
    expect(explanation.reason).toContain('saw the effect of delete "k" by 9 [1,2]');
    expect(explanation.operationsInvolved?.map(({ op }) => op)).toEqual([
      'delete',
      'append',
      'get',
    ]);
    const dequeue = operationsOf(['dequeue', null, 1, 5, 6]);
    expect(reasonOf([failed('enqueue', 1), ...dequeue], queue as Model)).toContain(
      'enqueue "k" 1 by 9',
    );
  });
});
