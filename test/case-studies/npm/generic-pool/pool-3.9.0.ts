/**
 * Checks generic-pool against Pool.tla. Each entry of `actions` performs the spec's action for
 * client `c`, or returns false if it is disabled. `observe` returns the spec's variable.
 */
import type { RunningBinding } from 'bisim';
import { createPool, type Pool } from 'generic-pool';

interface Subject {
  readonly pool: Pool<number>;
  readonly resourceByClient: Record<string, number>; // The resource that each client has borrowed, or 0.
}

export const pool: RunningBinding<Subject> = {
  name: 'pool',
  spec: 'generic-pool/Pool.tla',
  model: 'generic-pool/Pool.cfg',
  deterministic: true,
  overlap: { caller: 'c' },
  // The spec allows any idle resource, and the pool always picks the oldest.
  refines: true,
  start: ({ Clients, Max }) => {
    let created = 0;
    const factory = { create: async () => ++created, destroy: async () => {} };
    return {
      pool: createPool(factory, { max: Max as number }),
      resourceByClient: Object.fromEntries([...(Clients as Set<string>)].map((c) => [c, 0])),
    };
  },
  actions: {
    Borrow: async ({ pool, resourceByClient }, { c }: { c: string }) => {
      if (resourceByClient[c] !== 0) return false;
      resourceByClient[c] = await pool.acquire();
    },
    Return: async ({ pool, resourceByClient }, { c }: { c: string }) => {
      if (resourceByClient[c] === 0) return false;
      await pool.release(resourceByClient[c]!);
      resourceByClient[c] = 0;
    },
  },
  observe: ({ resourceByClient }) => ({ has: resourceByClient }),
};
