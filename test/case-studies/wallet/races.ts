/** The binding of the wallet. WALLET_BUG names the bug to plant. */
import { defineRunningBinding } from 'bisim';
import { scratchDatabase } from 'bisim/postgres';
import { Cache, Provider, schema, Wallet, type Bug } from './wallet.ts';

const bug = process.env['WALLET_BUG'] as Bug | undefined;
const database = scratchDatabase({ url: process.env['POSTGRES_URL'], schema });

type Key = { key: string };

export const races = defineRunningBinding<{ wallet: Wallet; provider: Provider }>({
  name: 'wallet',
  stepMs: 60_000,
  async start(_constants, _initial, runtime) {
    const [pool, provider] = [await database.pool(runtime), new Provider()];
    const cache = runtime.interleave(new Cache());
    return { provider, wallet: new Wallet(pool, cache, runtime.interleave(provider), bug) };
  },
  actions: {
    Deposit: ({ wallet }, { key }: Key) => wallet.deposit(key),
    Transfer: ({ wallet }, { from, to }: { from: string; to: string }) => wallet.transfer(from, to),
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
