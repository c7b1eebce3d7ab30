/** Transactions of a whole region are held to their spec: a fault of the code is told by its action and its guard. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, it, vi } from 'vitest';
import * as transaction from '../../../src/protocol/transaction.ts';
import * as owned from '../../../src/services/node/serving/owned.ts';
import * as guards from '../../../src/services/transactions/guards.ts';
import { ItemStore } from '../../../src/storage/items/itemStore.ts';
import { bankTable, booking, itemAt } from '../bankCalls.ts';
import type { Calm } from '../calmRegion.ts';
import { audit, heldAt, inBank, inBankBeyondSpec, transfer } from '../heldTransactions.ts';
import { holdTransactions } from './holdTransactions.ts';

const specPath = join(import.meta.dirname, '../../../specs/transaction/Transaction.tla');
const spec = readFileSync(specPath, 'utf8').split('\n');

afterEach(() => void vi.restoreAllMocks());

/** The nearest action, and the spec from where its condition is false. */
async function refused(work: (calm: Calm) => Promise<void>): Promise<string> {
  const why = await inBank(work)().then(() => 'nothing is refused', String);
  const [, action, line, column] = /nearest is (\w+).*Transaction\.tla:(\d+):(\d+)/.exec(why) ?? [];
  if (action === undefined) return why;
  return `${action}: ${spec[Number(line) - 1]!.slice(Number(column) - 1)}`;
}

/** Others ask for its items while a transfer has locked them, and groups split. */
async function crowded(calm: Calm): Promise<void> {
  const { region, second } = calm;
  const goOn = await heldAt('decide', calm);
  await second.ask('UpdateItem', booking('a', 2, 0));
  await second.ask('TransactGetItems', audit);
  for (const at of ['--0', 'V-0']) await region.controls[0]!.split(bankTable, at);
  await goOn();
  await second.ask('TransactGetItems', audit);
  await second.ask('UpdateItem', booking('a', 3, 0));
}

/** A sweep cancels a transfer whose coordinator is only slow. */
const sweptAt = (kind: 'prepare' | 'decide') => async (calm: Calm) => {
  const goOn = await heldAt(kind, calm);
  await calm.seconds(10);
  await goOn();
};

it('takes the steps of right code for the actions of the spec', async () => {
  const held = await holdTransactions();
  try {
    await inBankBeyondSpec(async (calm) => {
      await sweptAt('decide')(calm);
      await crowded(calm);
    })();
  } finally {
    held.end();
  }
  expect(held.wrong).toBeUndefined();
  expect([...held.actions].sort().join(' ')).toBe(
    'Advance Begin Confirm Decide Finish Prepare Read Recover Release Split Write',
  );
});

it('refuses a single write that passes a lock by', async () => {
  vi.spyOn(guards, 'guardedIfAny').mockReturnValue(undefined);
  expect(await refused(crowded)).toMatch(/^Write: .*items\[k\]\.lock = 0/);
});

it('refuses a read that passes a lock by', async () => {
  vi.spyOn(transaction, 'read').mockImplementation(({ value }) => value);
  expect(await refused(crowded)).toBe('Read: IsFree(k)');
});

it('refuses a commit that a group takes for an item that it has given away', async () => {
  vi.spyOn(owned, 'hasKey').mockReturnValue(true);
  expect(await refused(crowded)).toMatch(/^Release: owner\[k\] = g/);
});

it('refuses a child that begins without the floor of its parent', async () => {
  const { fork } = ItemStore.prototype;
  vi.spyOn(ItemStore.prototype, 'fork').mockImplementation(function (this: ItemStore, group, o) {
    // The first is its range.
    return fork.call(this, group, { ...o, own: o.own.slice(0, 1) });
  });
  const afterDelete = async (calm: Calm): Promise<void> => {
    const TransactItems = ['a', 'b'].map((k) => ({ Delete: itemAt(k) }));
    await calm.first.ask('TransactWriteItems', { TransactItems });
    await crowded(calm);
  };
  expect(await refused(afterDelete)).toMatch(/^Split: floors' = /);
});

it('refuses a coordinator that commits before its items have voted', async () => {
  const hasty = async ({ first }: Calm): Promise<void> => {
    const { steps } = first.context.transactions;
    vi.spyOn(steps, 'ofItem').mockResolvedValueOnce({ is: 'yes', bytes: 0 });
    await first.ask('TransactWriteItems', transfer);
  };
  expect(await refused(hasty)).toBe('Decide: \\A k \\in KeysOf(t) : votes[t][k] # "none"');
});

it('refuses a prepare that is taken after its cancel', async () => {
  const { prepare } = transaction;
  vi.spyOn(transaction, 'prepare').mockImplementation((item, ...rest) =>
    prepare({ ...item, stamp: '', floor: '' }, ...rest),
  );
  expect(await refused(sweptAt('prepare'))).toMatch(/^Prepare: items' = IF takes/);
});

it('allows the cancel of a sweep that looks at a lock whose transaction has committed and is gone', () =>
  inBank(async (calm) => {
    const { second, seconds } = calm;
    const { sweep, coordinator } = second.context.transactions;
    const paused = vi.spyOn(sweep, 'pass').mockResolvedValue();
    const goOn = await heldAt('decide', calm, { TransactItems: transfer.TransactItems });
    await second.ask('UpdateItem', booking('a', 2, 0));
    await goOn();
    // The item begins anew without a stamp, so that the cancel has something to write.
    await second.ask('DeleteItem', itemAt('a'));
    await second.ask('UpdateItem', booking('a', 3, 0));
    await seconds(1);
    const release = vi.spyOn(coordinator, 'release');
    paused.mockRestore();
    await sweep.pass();
    await seconds(1);
    expect(release.mock.calls.map(([, , decision]) => decision)).toEqual(['cancel']);
  })());
