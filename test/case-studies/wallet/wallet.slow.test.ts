/** Checks the wallet without a spec, on a real server. The long tier has all ten bugs. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { defineRunningBinding, replayBinding } from '../../../conformance/index.ts';
import { scratchDatabase } from '../../../conformance/postgres.ts';
import { isLong } from '../../tier.ts';
import { hasPostgres, startPostgres, type PostgresServer } from '../../../bench/postgres/server.ts';
import { Cache, Provider, schema, Wallet, type Bug } from './wallet.ts';

let server: PostgresServer;

async function check(bug: Bug | undefined, options: { steps: number }) {
  const database = scratchDatabase({ url: server.url, schema });
  type Key = { key: string };
  const binding = defineRunningBinding<{ wallet: Wallet; provider: Provider }>({
    name: 'wallet',
    stepMs: 60_000,
    async start(_constants, _initial, runtime) {
      const [pool, provider] = [await database.pool(runtime), new Provider()];
      const cache = runtime.interleave(new Cache());
      return { provider, wallet: new Wallet(pool, cache, runtime.interleave(provider), bug) };
    },
    actions: {
      Deposit: ({ wallet }, { key }: Key) => wallet.deposit(key),
      Transfer: ({ wallet }, { from, to }: { from: string; to: string }) =>
        wallet.transfer(from, to),
      Hold: ({ wallet }, { key }: Key) => wallet.hold(key),
      Capture: ({ wallet }, { key }: Key) => wallet.capture(key),
      Settle: ({ wallet }, { key }: Key) => wallet.settle(key),
      Balance: ({ wallet }) => wallet.balance('ann'),
    },
    args: {
      Deposit: { key: ['e1', 'e2'] },
      Transfer: [
        { from: 'ann', to: 'bob' },
        { from: 'bob', to: 'ann' },
      ],
      Hold: { key: ['k1', 'k2'] },
      Capture: { key: ['k1', 'k2'] },
      Settle: { key: ['k1', 'k2'] },
    },
    observe: ({ provider }) => ({ payouts: [...provider.payouts.values()] }),
  });
  return (await replayBinding(binding, { ...options, gaps: {} })).report;
}

/** The kind of each bug's failure, and an action that it involves. */
const symptoms: [Bug, string, string][] = [
  ['uniqueViolation', 'threw', 'Deposit'],
  ['deadlock', 'threw', 'Transfer'],
  ['lostUpdate', 'forbidden', 'Deposit'],
  ['missingLock', 'forbidden', 'Transfer'],
  ['writeSkew', 'forbidden', 'Hold'],
  ['noRetry', 'threw', 'Hold'],
  ['staleCache', 'forbidden', 'Balance'],
  ['checkThenAct', 'forbidden', 'Capture'],
  ['tornWrite', 'forbidden', 'Deposit'],
  ['newKey', 'forbidden', 'Settle'],
];

describe.skipIf(!hasPostgres)('a wallet on PostgreSQL', { timeout: 600_000 }, () => {
  beforeAll(async () => void (server = await startPostgres()), 120_000);
  afterAll(() => server.stop(), 120_000);

  it.each(symptoms)('fails with %s', async (bug, kind, action) => {
    const [failure] = (await check(bug, { steps: 10_000 })).failures;
    expect(failure?.kind).toBe(kind);
    const { lanes, events } = failure!.schedule!;
    expect(lanes.some(({ label }) => label.startsWith(action))).toBe(true);
    expect(events.some(({ source }) => source?.includes('wallet.ts:'))).toBe(true);
  });

  it('passes without a bug', async () => {
    const { verdict, failures } = await check(undefined, { steps: isLong ? 10_000 : 400 });
    expect([verdict, failures]).toEqual(['ok', []]);
  });
});
