import { describe, expect, it } from 'vitest';
import { kv } from '../../../../conformance/history.ts';
import { searchLinearizable } from '../../../../conformance/checks/linearize/linearizability.ts';
import { searchTransactions } from '../../../../conformance/checks/linearize/transactions/transactions.ts';
import type { Operation } from '../../../../conformance/history.ts';
import { generate, randomFrom } from './generator.ts';
import { seedOfTier } from '../../../tier.ts';

/**
 * Asserts that `order` has every completed operation exactly once, and that no operation precedes
 * one that returned before it was invoked.
 */
function expectRespectsRealTime(order: readonly Operation[], history: readonly Operation[]): void {
  const completed = history.filter(({ status }) => status === 'ok');
  expect(order.filter(({ status }) => status === 'ok')).toHaveLength(completed.length);
  expect(new Set(order.map((each) => JSON.stringify(each))).size).toBe(order.length);
  let latestInvoke = -Infinity;
  for (const { invoke, return: end } of order) {
    latestInvoke = Math.max(latestInvoke, invoke);
    expect(end ?? Infinity).toBeGreaterThanOrEqual(latestInvoke);
  }
}

describe('the order that is reported for a valid history', () => {
  it('is legal in the model and respects real time across keys', { tags: 'full' }, () => {
    const seed = seedOfTier;
    const shape = { clients: 4, operations: 12, keys: 3, values: 3, info: 15, fail: 10, ties: 20 };
    let validCount = 0;
    for (let run = 0; run < 2000; run += 1) {
      const kinds = ['get', 'put', 'cas', 'append', 'delete'];
      const history = generate({ ...shape, kinds }, randomFrom(seed + run));
      const { verdict, order = [] } = searchLinearizable(history, kv, { order: true });
      if (verdict !== 'ok') continue;
      validCount += 1;
      const states = new Map<unknown, unknown>();
      for (const operation of order) {
        const nextState = kv.step(states.get(operation.key) ?? null, operation);
        expect(nextState, `seed ${seed + run}`).not.toBe(undefined);
        states.set(operation.key, nextState);
      }
      expectRespectsRealTime(order, history);
    }
    expect(validCount).toBeGreaterThan(100);
  });

  it('is the commit order for transactions', () => {
    const txn = (at: number, value: unknown[], result: unknown[] = []): Operation => {
      const times = { invoke: at, return: at + 9, status: 'ok' as const };
      return { process: at, op: 'txn', value, result, ...times };
    };
    const writer = txn(1, [['w', 'x', 1]]);
    const reader = txn(
      2,
      [
        ['r', 'x', null],
        ['w', 'y', 2],
      ],
      [null],
    );

    expect(searchTransactions([writer, reader], 'strict-serializable').order).toEqual([
      reader,
      writer,
    ]);
    expect(searchTransactions([writer, reader], 'snapshot-isolation').order).toHaveLength(2);
  });
});
