/**
 * Tests of the sweeper, which finds abandoned transactions in the ledger (the table of transaction
 * decisions) and recovers them. Here it faces more of them than it recovers in one pass. No
 * recovery can finish, because the transactions' group is unavailable.
 */
import { setImmediate } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { runningPrefix } from '../../../../src/services/transactions/ledgerSteps.ts';
import type { LedgerEntry } from '../../../../src/services/transactions/steps.ts';
import { TransactionSweeper } from '../../../../src/services/transactions/sweeper.ts';
import type { SweeperOptions } from '../../../../src/services/transactions/sweeper.ts';

const abandonedEntry = (token: string): LedgerEntry => ({
  token,
  stamp: token,
  state: 'open',
  atMs: 0,
  parts: [],
});
const manyAbandoned = (prefix: string): LedgerEntry[] =>
  Array.from({ length: 1_200 }, (_, i) => abandonedEntry(`${prefix}${i}`));

/**
 * Creates a sweeper over `ledger`, which lists the transactions of each ledger group. The returned
 * function tells the sweeper that requests have run into the locks of the given transactions, runs
 * one pass, and returns the tokens whose recovery was attempted.
 */
function createSweeper(
  ledger: readonly (readonly LedgerEntry[])[],
): (...blockingTokens: string[]) => Promise<readonly string[]> {
  const attemptedTokens: string[] = [];
  const range = ({ group, from }: { group: number; from: string }): Promise<object> => {
    const entries = from.startsWith(runningPrefix) ? ledger[group]! : [];
    return Promise.resolve({ items: entries.map((each) => JSON.stringify(each)), isCut: false });
  };
  const recover = ({ token }: LedgerEntry): Promise<void> => {
    attemptedTokens.push(token);
    return Promise.reject(new Error('away'));
  };
  const sweeper = new TransactionSweeper({
    items: { range },
    steps: { ask: () => Promise.resolve({ nowMs: 60_000 }) },
    ledger: {
      ask: ({ token }: LedgerEntry) => Promise.resolve({ entry: abandonedEntry(token) }),
      groups: () => Promise.resolve([...ledger.keys()]),
    },
    coordinator: { recover },
    clock: { nowMs: () => 0 },
    onError: () => undefined,
  } as unknown as SweeperOptions);
  return async (...blockingTokens) => {
    for (const token of blockingTokens)
      sweeper.reportLock({ table: 'one', key: 'item' }, abandonedEntry(token));
    await sweeper.pass();
    await setImmediate();
    return attemptedTokens.splice(0);
  };
}

it('the sweeper attempts every transaction in rotation, in each group of the ledger', async () => {
  const runPass = createSweeper([manyAbandoned('a'), manyAbandoned('b')]);
  for (let round = 0; round < 2; round += 1) {
    const attemptedTokens = [await runPass(), await runPass(), await runPass()];
    expect(attemptedTokens.map(({ length }) => length)).toEqual([1_000, 1_000, 1_000]);
    expect(new Set(attemptedTokens.flat()).size).toBe(2_400);
  }
});

it('the sweeper eventually reaches every transaction, even if new ones arrive faster than it can try them', async () => {
  const entries = [...manyAbandoned('a'), abandonedEntry('z')];
  const runPass = createSweeper([entries]);
  const attemptedTokens: string[] = [];
  for (const prefix of 'bcd') {
    attemptedTokens.push(...(await runPass()));
    entries.unshift(...manyAbandoned(prefix));
  }
  expect(attemptedTokens).toContain('z');
});

it('the sweeper recovers a transaction at once when a request has encountered its lock', async () => {
  const runPass = createSweeper([[...manyAbandoned('a'), abandonedEntry('z')]]);
  expect(await runPass()).not.toContain('z');
  expect(await runPass('z')).toContain('z');
});
