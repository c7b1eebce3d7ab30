/** Checks the wallet without a spec, on a real server. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { defineRunningBinding, replayBinding } from '../../../conformance/index.ts';
import { scratchDatabase } from '../../../conformance/postgres.ts';
import type { ReplayReport } from '../../../conformance/results/schemas/replayReport.ts';
import { startPostgres, type PostgresServer } from '../../../bench/postgres/server.ts';
import { Cache, Provider, schema, Wallet, type Bug } from './wallet.ts';

let server: PostgresServer;

export async function check(
  bug: Bug | undefined,
  options: { steps: number },
): Promise<ReplayReport> {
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

/** A bug, the kind of its failure, and an action that it involves. */
type Symptom = [bug: Bug, kind: string, action: string];

/** Starts a server for the enclosing suite, and declares a test for each bug. */
export function testBugs(symptoms: readonly Symptom[]): void {
  beforeAll(async () => void (server = await startPostgres()), 120_000);
  afterAll(() => server.stop(), 120_000);

  it.each(symptoms)('fails with %s', async (bug, kind, action) => {
    const [failure] = (await check(bug, { steps: 10_000 })).failures;
    expect(failure?.kind).toBe(kind);
    const { lanes, events } = failure!.schedule!;
    expect(lanes.some(({ label }) => label.startsWith(action))).toBe(true);
    expect(events.some(({ source }) => source?.includes('wallet.ts:'))).toBe(true);
  });
}
