/** The example project of `bisim init --async`: a lease in an asynchronous store, and its race. */
import { configText } from './configText.ts';

const spec = String.raw`------------------------------- MODULE Lease -------------------------------
(***************************************************************************)
(* A lease that expires unless it is released first.  Time is counted in   *)
(* ticks.  Replace this module with your own protocol.                     *)
(***************************************************************************)
EXTENDS Naturals

CONSTANTS
  Clients, \* the clients that may request the lease
  Nobody,  \* the holder of a free lease
  Ttl      \* the number of ticks for which a lease lasts

ASSUME Nobody \notin Clients /\ Ttl > 0

VARIABLES
  holder, \* the client that has the lease, or Nobody
  left    \* ticks until the lease expires

vars == <<holder, left>>

TypeOK ==
  /\ holder \in Clients \cup {Nobody}
  /\ left \in 0..Ttl

Init ==
  /\ holder = Nobody
  /\ left = 0

Acquire(c) ==
  /\ holder = Nobody
  /\ holder' = c
  /\ left' = Ttl

Release(c) ==
  /\ holder = c
  /\ holder' = Nobody
  /\ left' = 0

Tick ==
  /\ left' = IF left > 0 THEN left - 1 ELSE 0
  /\ holder' = IF left' = 0 THEN Nobody ELSE holder

Next ==
  \/ \E c \in Clients : Acquire(c)
  \/ \E c \in Clients : Release(c)
  \/ Tick

Spec == Init /\ [][Next]_vars /\ WF_vars(Tick)

(* A lease is held exactly while it has time left. *)
HeldInv == (holder = Nobody) <=> (left = 0)
=============================================================================
`;

const cfg = `SPECIFICATION Spec
CONSTANTS
  Clients = {"ann", "bob"}
  Nobody = "nobody"
  Ttl = 2
INVARIANTS
  TypeOK
  HeldInv
`;

const models = {
  models: [
    {
      model: 'Lease',
      cfg: 'Lease.cfg',
      mode: 'check',
      replay: true,
      expect: { verdict: 'ok', distinct: 5 },
      about: 'Two clients and a lease of two ticks.',
    },
  ],
  mutants: 'mutants.json',
};

/** The edit that turns the correct code into a race. */
const race = { find: 'store.setIfVersion(seen.version, granted)', replace: 'store.set(granted)' };

/** Seeded bugs. The model `killedBy` must detect each, and `control` must pass without it. */
const mutants = [
  {
    id: 'spec-never-expires',
    title: 'the holder keeps an expired lease',
    file: 'specs/Lease.tla',
    find: "IF left' = 0 THEN Nobody ELSE holder",
    replace: 'holder',
    killedBy: 'Lease',
    property: 'HeldInv',
    control: 'Lease',
  },
  {
    id: 'code-race',
    title: 'two clients find the lease free, and both acquire it',
    file: 'src/lease.ts',
    ...race,
    killedBy: 'Lease',
    property: 'replay',
    control: 'Lease',
  },
];

const store = `/** An in-memory stand-in for a database with one row. Each method is atomic, like a statement. */
export interface Grant {
  readonly holder: string | null;
  readonly expiresAtMs: number;
}

export class Store {
  row: Grant & { readonly version: number } = { holder: null, expiresAtMs: 0, version: 0 };

  async get(): Promise<Store['row']> {
    return this.row;
  }

  async set(grant: Grant): Promise<boolean> {
    this.row = { ...grant, version: this.row.version + 1 };
    return true;
  }

  /** Writes only if the row still has this version, like UPDATE with a WHERE clause. */
  async setIfVersion(version: number, grant: Grant): Promise<boolean> {
    return this.row.version === version && this.set(grant);
  }
}
`;

const code = `/** A lease that is kept in a store. It ends when its holder releases it, or when it expires. */
import type { Grant, Store } from './store.ts';

export function holderOf(grant: Grant): string | null {
  return Date.now() < grant.expiresAtMs ? grant.holder : null;
}

export async function acquire(store: Store, client: string, ttlMs: number): Promise<boolean> {
  const seen = await store.get();
  if (holderOf(seen) !== null) return false;
  const granted = { holder: client, expiresAtMs: Date.now() + ttlMs };
  // Another client may have acquired the lease since the read above, so the write must check again.
  // To see that race, call ${race.replace} instead, and run the tests.
  const isWritten = await ${race.find};
  // The other client may also have released the lease again, so a lost race is no reason to refuse.
  return isWritten || acquire(store, client, ttlMs);
}

export async function release(store: Store, client: string): Promise<boolean> {
  const seen = await store.get();
  if (holderOf(seen) !== client) return false;
  return store.setIfVersion(seen.version, { holder: null, expiresAtMs: 0 });
}
`;

const binding = `/** Maps the actions of specs/Lease.tla to the functions of src/lease.ts. */
import { defineRunningBinding, type Runtime } from 'bisim';
import { acquire, holderOf, release } from '../src/lease.ts';
import { Store } from '../src/store.ts';

const tickMs = 1_000;

export const lease = defineRunningBinding<{ store: Store; ttlMs: number; runtime: Runtime }>({
  name: 'lease',
  spec: 'specs/Lease.tla',
  model: 'specs/Lease.cfg',
  // The code sees a virtual clock, so every run can be repeated exactly.
  deterministic: true,
  // Each client makes one call at a time. The calls of different clients overlap.
  overlap: { caller: 'c' },
  start: ({ Ttl }, _initial, runtime) => ({
    // Bisim can pause a call at each method of the store, run other calls, or make the method fail.
    store: runtime.interleave(new Store()),
    ttlMs: Number(Ttl) * tickMs,
    runtime,
  }),
  // An action returns false if the code refuses it.
  actions: {
    Acquire: ({ store, ttlMs }, { c }: { c: string }) => acquire(store, c, ttlMs),
    Release: ({ store }, { c }: { c: string }) => release(store, c),
    Tick: ({ runtime }) => runtime.advance(tickMs),
  },
  observe: ({ store: { row } }) => ({
    holder: holderOf(row) ?? 'nobody',
    left: Math.max(0, row.expiresAtMs - Date.now()) / tickMs,
  }),
});
`;

const test = `/** Runs paths that cover the model, schedules of concurrent calls, and random walks. */
import { conformanceSuite } from 'bisim/vitest';
import { lease } from './leaseBinding.ts';

conformanceSuite(lease);
`;

export const asyncBindingPath = 'test/leaseBinding.ts';

const config = configText([
  `rooms: [{ specs: 'specs', binding: '${asyncBindingPath}', code: ['src'] }]`,
]);

const json = (value: unknown): string => `${JSON.stringify(value, null, 2)}\n`;

/** Printed after the list of files. */
export const asyncNotes: readonly string[] = [
  `To see a race, replace ${race.find} with ${race.replace} in src/lease.ts.`,
  'The tests then fail with a schedule in which two clients read a free lease, and both acquire it.',
  'The fix is the conditional write: it fails if the row has changed since it was read.',
];

/** The example's files, by path relative to the project directory. */
export const asyncFiles: Readonly<Record<string, string>> = {
  'specs/Lease.tla': spec,
  'specs/Lease.cfg': cfg,
  'specs/models.json': json(models),
  'specs/mutants.json': json(mutants),
  'src/lease.ts': code,
  'src/store.ts': store,
  [asyncBindingPath]: binding,
  'test/lease.test.ts': test,
  'bisim.config.ts': config,
};
