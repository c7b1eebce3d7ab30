/**
 * Tests of a sweeper that faces more abandoned transactions than it recovers in one pass. No
 * recovery can finish, because the transactions' group is unavailable.
 */
import { setImmediate } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { runningPrefix } from '../../../src/services/transactions/ledgerSteps.ts';
import type { LedgerEntry } from '../../../src/services/transactions/steps.ts';
import { TransactionSweeper } from '../../../src/services/transactions/sweeper.ts';
import type { SweeperOptions } from '../../../src/services/transactions/sweeper.ts';

const abandoned = (token: string): LedgerEntry => ({
  token,
  stamp: token,
  state: 'open',
  atMs: 0,
  parts: [],
});
const manyAbandoned = (prefix: string): LedgerEntry[] =>
  Array.from({ length: 1_200 }, (_, i) => abandoned(`${prefix}${i}`));

/**
 * Creates a sweeper over `ledger`, which lists the transactions of each ledger group. The returned
 * function reports the locks of the `encountered` transactions as encountered, runs one pass, and returns
 * the tokens whose recovery was attempted.
 */
function createSweeper(
  ledger: readonly (readonly LedgerEntry[])[],
): (...encountered: string[]) => Promise<readonly string[]> {
  const attempted: string[] = [];
  const range = ({ group, from }: { group: number; from: string }): Promise<object> => {
    const listed = from.startsWith(runningPrefix) ? ledger[group]! : [];
    return Promise.resolve({ items: listed.map((each) => JSON.stringify(each)), isCut: false });
  };
  const recover = ({ token }: LedgerEntry): Promise<void> => {
    attempted.push(token);
    return Promise.reject(new Error('away'));
  };
  const sweep = new TransactionSweeper({
    items: { range },
    steps: { ask: () => Promise.resolve({ nowMs: 60_000 }) },
    ledger: {
      ask: ({ token }: LedgerEntry) => Promise.resolve({ entry: abandoned(token) }),
      groups: () => Promise.resolve([...ledger.keys()]),
    },
    coordinator: { recover },
    clock: { nowMs: () => 0 },
    onError: () => undefined,
  } as unknown as SweeperOptions);
  return async (...encountered) => {
    for (const token of encountered)
      sweep.reportLock({ table: 'one', key: 'item' }, abandoned(token));
    await sweep.pass();
    await setImmediate();
    return attempted.splice(0);
  };
}

it('the sweeper attempts every transaction in rotation, in each group of the ledger', async () => {
  const pass = createSweeper([manyAbandoned('a'), manyAbandoned('b')]);
  for (let round = 0; round < 2; round += 1) {
    const attempted = [await pass(), await pass(), await pass()];
    expect(attempted.map(({ length }) => length)).toEqual([1_000, 1_000, 1_000]);
    expect(new Set(attempted.flat()).size).toBe(2_400);
  }
});

it('the sweeper eventually reaches every transaction, even if new ones arrive faster than it can try them', async () => {
  const listed = [...manyAbandoned('a'), abandoned('z')];
  const pass = createSweeper([listed]);
  const attempted: string[] = [];
  for (const prefix of 'bcd') {
    attempted.push(...(await pass()));
    listed.unshift(...manyAbandoned(prefix));
  }
  expect(attempted).toContain('z');
});

it('the sweeper recovers a transaction at once when a request has encountered its lock', async () => {
  const pass = createSweeper([[...manyAbandoned('a'), abandoned('z')]]);
  expect(await pass()).not.toContain('z');
  expect(await pass('z')).toContain('z');
});
