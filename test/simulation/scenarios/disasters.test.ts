/** Disasters under the transfer workload; `npm run storm -- --disasters` runs any number of seeds. */
import { describe, expect, it } from 'vitest';
import { initialBalance } from '../bankRequests.ts';
import { combinationOf, combinations, runDisasterSimulation } from '../disasters/disasters.ts';
import { disasters } from '../disasters/kinds.ts';
import { Ledger } from '../disasters/ledger.ts';

const isLong = process.env['BISIM_LONG'] === '1';
/** Three pairs that include every disaster. */
const quickSeeds = ['archiveLoss,forcedRecovery', 'fullDisks,zoneLoss', 'zoneLoss,restore'].map(
  (pair) => combinations.findIndex((each) => each.join() === pair),
);
const seeds = isLong ? Array.from({ length: 1_000 }, (_, seed) => seed) : quickSeeds;

describe('a region under transfers', () => {
  it.each(seeds.map((seed) => [combinationOf(seed).join(' and '), seed] as const))(
    'loses no acknowledged write through %s (seed %i)',
    async (_, seed) => {
      const { failure, history } = await runDisasterSimulation(seed);
      expect(failure).toBeUndefined();
      expect(history.filter(({ status }) => status === 'ok').length).toBeGreaterThan(10);
    },
  );

  it('covers every disaster with those seeds', () => {
    expect(new Set(seeds.flatMap(combinationOf))).toEqual(new Set(Object.keys(disasters)));
  });
});

describe('the audit', () => {
  const account = (name: string, change: number, booked: number[]) =>
    [
      name,
      {
        k: { S: name },
        money: { N: String(initialBalance + change) },
        booked: { L: booked.map((id) => ({ N: String(id) })) },
      },
    ] as const;
  const applied = new Map([account('a', -5, [1]), account('b', 5, [1])]);
  const absent = new Map([account('a', 0, []), account('b', 0, [])]);

  /** One transfer, sent at 1,000 ms and answered at 1,100. */
  function ledgerWith(status: 'ok' | 'fail' | 'info'): Ledger {
    const ledger = new Ledger();
    const transfer = ledger.begin({ from: 'a', to: 'b', amount: 5, sentMs: 1_000 });
    Object.assign(transfer, { status }, status === 'ok' && { answeredMs: 1_100 });
    return ledger;
  }

  it('allows either outcome only if the client did not learn the outcome', () => {
    expect(ledgerWith('ok').audit(applied)).toBeUndefined();
    expect(ledgerWith('ok').audit(absent)).toMatch(/acknowledged write is lost/);
    expect(ledgerWith('fail').audit(absent)).toBeUndefined();
    expect(ledgerWith('fail').audit(applied)).toMatch(/must be absent/);
    expect(ledgerWith('info').audit(applied)).toBeUndefined();
    expect(ledgerWith('info').audit(absent)).toBeUndefined();
  });

  it.each([
    [
      'a transfer that reached only one account',
      'is torn',
      [account('a', -5, [1]), account('b', 0, [])],
    ],
    [
      'a transfer that was applied twice',
      'applied twice',
      [account('a', -10, [1, 1]), account('b', 10, [1, 1])],
    ],
    [
      'balances whose total has changed',
      'not conserved',
      [account('a', -5, [1]), account('b', 6, [1])],
    ],
  ])('reports %s', (_title, problem, accounts) => {
    expect(ledgerWith('info').audit(new Map(accounts))).toContain(problem);
  });

  it.each([
    { cutMs: 1_200, mayHave: true, mayLack: false },
    { cutMs: 950, mayHave: true, mayLack: true },
    { cutMs: 800, mayHave: false, mayLack: true },
  ])(
    'checks a restore to $cutMs ms against the time of each transfer',
    ({ cutMs, mayHave, mayLack }) => {
      const ledger = ledgerWith('ok');
      ledger.rollBack(cutMs, cutMs + 100);
      expect(ledger.audit(applied) === undefined).toBe(mayHave);
      expect(ledger.audit(absent) === undefined).toBe(mayLack);
    },
  );
});
