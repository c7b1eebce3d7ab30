import type { RunningBinding } from 'bisim';
import { createPool, type Pool } from 'generic-pool';

interface Subject {
  readonly pool: Pool<number>;
  readonly has: Record<string, number>; // The resource that each client has borrowed, or 0.
}

export const pool: RunningBinding<Subject> = {
  name: 'pool',
  spec: 'generic-pool/Pool.tla',
  model: 'generic-pool/Pool.cfg',
  deterministic: true,
  // The spec allows any idle resource, and the pool always picks the oldest.
  refines: true,
  start: ({ Clients, Max }) => {
    let created = 0;
    const factory = { create: async () => ++created, destroy: async () => {} };
    return {
      pool: createPool(factory, { max: Max as number }),
      has: Object.fromEntries([...(Clients as Set<string>)].map((c) => [c, 0])),
    };
  },
  actions: {
    Borrow: async ({ pool, has }, { c }: { c: string }) => {
      if (has[c] !== 0) return false;
      has[c] = await pool.acquire();
    },
    Return: async ({ pool, has }, { c }: { c: string }) => {
      if (has[c] === 0) return false;
      await pool.release(has[c]!);
      has[c] = 0;
    },
  },
  observe: ({ has }) => ({ has }),
};
