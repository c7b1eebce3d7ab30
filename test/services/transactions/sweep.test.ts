/**
 * Tests of a sweeper that faces more abandoned transactions than it recovers in one pass. No
 * recovery can finish, because the transactions' group is unavailable.
 */
import { setImmediate } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { runningPrefix } from '../../../src/services/transactions/ledgerSteps.ts';
import type { Listed } from '../../../src/services/transactions/steps.ts';
import { Sweep } from '../../../src/services/transactions/sweep.ts';
import type { SweepOptions } from '../../../src/services/transactions/sweep.ts';

const abandoned = (token: string): Listed => ({
  token,
  stamp: token,
  state: 'open',
  atMs: 0,
  parts: [],
});
const many = (mark: string): Listed[] =>
  Array.from({ length: 1_200 }, (_, i) => abandoned(`${mark}${i}`));

/**
 * Creates a sweeper over `ledger`, which lists the transactions of each ledger group. The returned
 * function reports the locks of the `met` transactions as encountered, runs one pass, and returns
 * the tokens whose recovery was attempted.
 */
function sweeping(
  ledger: readonly (readonly Listed[])[],
): (...met: string[]) => Promise<readonly string[]> {
  const tried: string[] = [];
  const range = ({ group, from }: { group: number; from: string }): Promise<object> => {
    const listed = from.startsWith(runningPrefix) ? ledger[group]! : [];
    return Promise.resolve({ items: listed.map((each) => JSON.stringify(each)), isCut: false });
  };
  const recover = ({ token }: Listed): Promise<void> => {
    tried.push(token);
    return Promise.reject(new Error('away'));
  };
  const sweep = new Sweep({
    items: { range },
    steps: { ask: () => Promise.resolve({ nowMs: 60_000 }) },
    ledger: {
      ask: ({ token }: Listed) => Promise.resolve({ entry: abandoned(token) }),
      groups: () => Promise.resolve([...ledger.keys()]),
    },
    coordinator: { recover },
    clock: { nowMs: () => 0 },
    failed: () => undefined,
  } as unknown as SweepOptions);
  return async (...met) => {
    for (const token of met) sweep.suspect({ table: 'one', key: 'item' }, abandoned(token));
    await sweep.pass();
    await setImmediate();
    return tried.splice(0);
  };
}

it('attempts every transaction in rotation, in each group of the ledger', async () => {
  const pass = sweeping([many('a'), many('b')]);
  for (let round = 0; round < 2; round += 1) {
    const tried = [await pass(), await pass(), await pass()];
    expect(tried.map(({ length }) => length)).toEqual([1_000, 1_000, 1_000]);
    expect(new Set(tried.flat()).size).toBe(2_400);
  }
});

it('eventually reaches every transaction, even if new ones arrive faster than it can try them', async () => {
  const listed = [...many('a'), abandoned('z')];
  const pass = sweeping([listed]);
  const tried: string[] = [];
  for (const mark of 'bcd') {
    tried.push(...(await pass()));
    listed.unshift(...many(mark));
  }
  expect(tried).toContain('z');
});

it('recovers a transaction at once when a request has encountered its lock', async () => {
  const pass = sweeping([[...many('a'), abandoned('z')]]);
  expect(await pass()).not.toContain('z');
  expect(await pass('z')).toContain('z');
});
