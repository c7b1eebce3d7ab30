/**
 * Tests that a region survives disasters while clients transfer money, and that the audit of the
 * accounts detects errors. `npm run storm -- --disasters` runs any number of seeds.
 */
import { describe, expect, it } from 'vitest';
import { initialBalance } from '../../simulation/bankRequests.ts';
import {
  combinationOf,
  combinations,
  runDisasterSimulation,
} from '../../simulation/disasters/disasters.ts';
import { disasters } from '../../simulation/disasters/kinds.ts';
import { Ledger } from '../../simulation/disasters/ledger.ts';
import { deferredIf, isLong, scaled } from '../../tier.ts';

/** Three pairs that include every disaster. */
const quickSeeds = ['archiveLoss,forcedRecovery', 'fullDisks,zoneLoss', 'zoneLoss,restore'].map(
  (pair) => combinations.findIndex((each) => each.join() === pair),
);
const seeds = isLong ? Array.from({ length: scaled(1_000) }, (_, seed) => seed) : quickSeeds;

describe('a region under transfers', () => {
  for (const [index, seed] of seeds.entries()) {
    it(
      `loses no acknowledged write through ${combinationOf(seed).join(' and ')} (seed ${seed})`,
      deferredIf(index > 0),
      async () => {
        const { failure, history } = await runDisasterSimulation(seed);
        expect(failure).toBeUndefined();
        expect(history.filter(({ status }) => status === 'ok').length).toBeGreaterThan(10);
      },
    );
  }

  it('covers every disaster with those seeds', () => {
    expect(new Set(seeds.flatMap(combinationOf))).toEqual(new Set(Object.keys(disasters)));
  });
});

describe('the audit', () => {
  const accountEntry = (name: string, change: number, transferIds: number[]) =>
    [
      name,
      {
        k: { S: name },
        money: { N: String(initialBalance + change) },
        booked: { L: transferIds.map((id) => ({ N: String(id) })) },
      },
    ] as const;
  const accountsWithTransfer = new Map([accountEntry('a', -5, [1]), accountEntry('b', 5, [1])]);
  const accountsWithoutTransfer = new Map([accountEntry('a', 0, []), accountEntry('b', 0, [])]);

  /**
   * Returns a ledger with one transfer, sent at 1,000 ms and, if `ok`, answered at 1,100 ms. `info`
   * means that its outcome is unknown.
   */
  function ledgerWith(status: 'ok' | 'fail' | 'info'): Ledger {
    const ledger = new Ledger();
    const transfer = ledger.begin({ from: 'a', to: 'b', amount: 5, sentMs: 1_000 });
    Object.assign(transfer, { status }, status === 'ok' && { answeredMs: 1_100 });
    return ledger;
  }

  it('allows either outcome only if the client did not learn the outcome', () => {
    expect(ledgerWith('ok').audit(accountsWithTransfer)).toBeUndefined();
    expect(ledgerWith('ok').audit(accountsWithoutTransfer)).toMatch(/acknowledged write is lost/);
    expect(ledgerWith('fail').audit(accountsWithoutTransfer)).toBeUndefined();
    expect(ledgerWith('fail').audit(accountsWithTransfer)).toMatch(/must be absent/);
    expect(ledgerWith('info').audit(accountsWithTransfer)).toBeUndefined();
    expect(ledgerWith('info').audit(accountsWithoutTransfer)).toBeUndefined();
  });

  it.each([
    [
      'a transfer that reached only one account',
      'is torn',
      [accountEntry('a', -5, [1]), accountEntry('b', 0, [])],
    ],
    [
      'a transfer that was applied twice',
      'applied twice',
      [accountEntry('a', -10, [1, 1]), accountEntry('b', 10, [1, 1])],
    ],
    [
      'balances whose total has changed',
      'not conserved',
      [accountEntry('a', -5, [1]), accountEntry('b', 6, [1])],
    ],
  ])('reports %s', (_title, problem, accounts) => {
    expect(ledgerWith('info').audit(new Map(accounts))).toContain(problem);
  });

  it.each([
    { restoreMs: 1_200, mayBePresent: true, mayBeAbsent: false },
    { restoreMs: 950, mayBePresent: true, mayBeAbsent: true },
    { restoreMs: 800, mayBePresent: false, mayBeAbsent: true },
  ])(
    'checks a restore to $restoreMs ms against the time of each transfer',
    ({ restoreMs, mayBePresent, mayBeAbsent }) => {
      const ledger = ledgerWith('ok');
      ledger.rollBack(restoreMs, restoreMs + 100);
      expect(ledger.audit(accountsWithTransfer) === undefined).toBe(mayBePresent);
      expect(ledger.audit(accountsWithoutTransfer) === undefined).toBe(mayBeAbsent);
    },
  );
});
