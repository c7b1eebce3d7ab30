/**
 * Checks the transactions of a whole region against their spec. A bug in the code must be reported
 * with the action and the guard that it violates.
 *
 * `transfer` is a transaction on the accounts `a` and `b`, `audit` is a transactional read of both,
 * and `booking` is a single-item update. A sweep is the recovery pass that cancels or finishes
 * abandoned transactions. `first` and `second` are the region's two endpoints.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, expect, it, vi } from 'vitest';
import * as transaction from '../../../src/protocol/transaction.ts';
import * as owned from '../../../src/services/node/serving/keyOwnership.ts';
import * as guards from '../../../src/services/transactions/guards.ts';
import { ItemStore } from '../../../src/storage/items/itemStore.ts';
import { bankTable, booking, itemAt } from '../bankRequests.ts';
import type { RegionFixture } from '../calmRegion.ts';
import {
  audit,
  pauseAtStep,
  withBankTable,
  withBankTableNoSpecCheck,
  transfer,
} from '../pausedTransactions.ts';
import { checkTransactions } from './checkTransactions.ts';

const specPath = join(import.meta.dirname, '../../../specs/transaction/Transaction.tla');
const specLines = readFileSync(specPath, 'utf8').split('\n');

afterEach(() => void vi.restoreAllMocks());

/**
 * Runs `work`, and returns the nearest action followed by the spec's text at the condition that is
 * false.
 */
async function findViolatedGuard(work: (fixture: RegionFixture) => Promise<void>): Promise<string> {
  const message = await withBankTable(work)().then(() => 'no step is rejected', String);
  const [, action, line, column] =
    /nearest is (\w+).*Transaction\.tla:(\d+):(\d+)/.exec(message) ?? [];
  if (action === undefined) return message;
  return `${action}: ${specLines[Number(line) - 1]!.slice(Number(column) - 1)}`;
}

/**
 * Sends other requests for the items of a transfer that holds their locks, and splits their groups.
 */
async function runContendedTransfer(
  fixture: RegionFixture,
  afterSplits?: () => void,
): Promise<void> {
  const { region, second } = fixture;
  const resume = await pauseAtStep('decide', fixture);
  await second.ask('UpdateItem', booking('a', 2, 0));
  await second.ask('TransactGetItems', audit);
  for (const splitKeyHash of ['--0', 'V-0'])
    await region.controls[0]!.split(bankTable, splitKeyHash);
  afterSplits?.();
  await resume();
  await second.ask('TransactGetItems', audit);
  await second.ask('UpdateItem', booking('a', 3, 0));
}

/** A sweep cancels a transfer whose coordinator is merely slow. */
const sweepWhilePausedAt = (kind: 'prepare' | 'decide') => async (fixture: RegionFixture) => {
  const resume = await pauseAtStep(kind, fixture);
  await fixture.seconds(10);
  await resume();
};

it('maps the steps of correct code to the actions of the spec', { tags: 'full' }, async () => {
  const checker = await checkTransactions();
  try {
    await withBankTableNoSpecCheck(async (fixture) => {
      await sweepWhilePausedAt('decide')(fixture);
      await runContendedTransfer(fixture);
    })();
  } finally {
    checker.end();
  }
  expect(checker.failure).toBeUndefined();
  expect([...checker.actions].sort().join(' ')).toBe(
    'Advance Begin Confirm Decide Finish Prepare Read Recover Release Split Write',
  );
});

it('rejects a single-item write that ignores a lock', async () => {
  vi.spyOn(guards, 'readGuardIfPresent').mockReturnValue(undefined);
  expect(await findViolatedGuard(runContendedTransfer)).toMatch(/^Write: .*items\[k\]\.lock = 0/);
});

it('rejects a read that ignores a lock', async () => {
  vi.spyOn(transaction, 'read').mockImplementation(({ value }) => value);
  expect(await findViolatedGuard(runContendedTransfer)).toBe('Read: IsFree(k)');
});

it('rejects a commit that a group accepts for an item that it no longer owns', async () => {
  const ownEverything = (): void => void vi.spyOn(owned, 'ownsKey').mockReturnValue(true);
  expect(
    await findViolatedGuard((fixture) => runContendedTransfer(fixture, ownEverything)),
  ).toMatch(/^Release: owner\[k\] = g/);
});

it('rejects a leader that keeps the keys of a split that it has logged', async () => {
  vi.spyOn(owned, 'ownsKey').mockReturnValue(true);
  expect(await findViolatedGuard(runContendedTransfer)).toMatch(/does not own the key.*"read"/s);
});

it('rejects a child group that starts without the minimum timestamp (floor) of its parent', async () => {
  const { fork } = ItemStore.prototype;
  vi.spyOn(ItemStore.prototype, 'fork').mockImplementation(function (
    this: ItemStore,
    group,
    options,
  ) {
    // Keep only the first entry, which is the child's range.
    return fork.call(this, group, { ...options, childWrites: options.childWrites.slice(0, 1) });
  });
  const transferAfterDelete = async (fixture: RegionFixture): Promise<void> => {
    const TransactItems = ['a', 'b'].map((k) => ({ Delete: itemAt(k) }));
    await fixture.first.ask('TransactWriteItems', { TransactItems });
    await runContendedTransfer(fixture);
  };
  expect(await findViolatedGuard(transferAfterDelete)).toMatch(/^Split: floors' = /);
});

it('rejects a coordinator that commits before its items have voted', async () => {
  const commitEarly = async ({ first }: RegionFixture): Promise<void> => {
    const { steps } = first.context.transactions;
    vi.spyOn(steps, 'sendItemStep').mockResolvedValueOnce({ kind: 'yes', bytes: 0 });
    await first.ask('TransactWriteItems', transfer);
  };
  expect(await findViolatedGuard(commitEarly)).toBe(
    'Decide: \\A k \\in KeysOf(t) : votes[t][k] # "none"',
  );
});

it('rejects a prepare that is accepted after its cancel', { tags: 'full' }, async () => {
  const { prepare } = transaction;
  vi.spyOn(transaction, 'prepare').mockImplementation((item, ...rest) =>
    prepare({ ...item, stamp: '', floor: '' }, ...rest),
  );
  expect(await findViolatedGuard(sweepWhilePausedAt('prepare'))).toMatch(
    /^Prepare: items' = IF canLock/,
  );
});

it('allows a sweep to cancel a lock whose transaction has already committed and finished', () =>
  withBankTable(async (fixture) => {
    const { second, seconds } = fixture;
    const { sweep, coordinator } = second.context.transactions;
    const sweepSpy = vi.spyOn(sweep, 'pass').mockResolvedValue();
    const resume = await pauseAtStep('decide', fixture, { TransactItems: transfer.TransactItems });
    await second.ask('UpdateItem', booking('a', 2, 0));
    await resume();
    // Recreate the item without a timestamp, so that the cancel has something to write.
    await second.ask('DeleteItem', itemAt('a'));
    await second.ask('UpdateItem', booking('a', 3, 0));
    await seconds(1);
    const release = vi.spyOn(coordinator, 'release');
    sweepSpy.mockRestore();
    await sweep.pass();
    await seconds(1);
    expect(release.mock.calls.map(([, , decision]) => decision)).toEqual(['cancel']);
  })());
