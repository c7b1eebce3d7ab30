/** Tests which replacements count as a restart if the code is written in the binding's own file. */
import { compileFunction } from 'node:vm';
import { defineRunningBinding, type OverlapOptions } from 'bisim';
import { describe, expect, it } from 'vitest';
import { replayBinding } from '../../../../conformance/ui/library/replayBinding.ts';
import { SourceTree } from '../../base/userCode/sourceTree.ts';

const files = {
  'Counter.tla': String.raw`---- MODULE Counter ----
EXTENDS Naturals
VARIABLES count
Init == count = 0
Add == count' = (count + 1) % 3
Renew == UNCHANGED count
Next == Add \/ Renew
====`,
  'Counter.cfg': 'INIT Init NEXT Next',
};

const rewrite = compileFunction('return store.get().then((count) => store.set(count))', ['store'], {
  filename: 'repository.js',
});

const load = compileFunction('return store.get().then(String)', ['store'], {
  filename: 'repository.js',
});

class Store {
  count = 0;
  get = async (): Promise<number> => this.count;
  set = async (count: number): Promise<void> => void (this.count = count);
  add = async (): Promise<number> => (this.count = (this.count + 1) % 3);
}

class Client {
  isOpen = true;

  constructor(readonly store: Store) {}

  async add(): Promise<void> {
    await this.store.add();
    if (!this.isOpen) throw new Error('closed');
  }
}

interface System {
  readonly rows: Store;
  readonly store: Store;
  client: Client;
}

type Action = (system: System) => unknown;

async function check(Renew: Action, overlap: OverlapOptions = {}) {
  const tree = new SourceTree(files);
  const binding = defineRunningBinding<System>({
    name: 'counter',
    spec: tree.path('Counter.tla'),
    model: tree.path('Counter.cfg'),
    deterministic: true,
    overlap: { faults: 0, strict: true, ...overlap },
    start(_constants, _initial, runtime) {
      const rows = new Store();
      const store = runtime.interleave(rows);
      return { rows, store, client: new Client(store) };
    },
    actions: { Add: ({ client }) => client.add(), Renew },
    observe: ({ rows }) => ({ count: rows.count }),
  });
  const options = { checker: 'engine', mode: 'overlap', steps: 200, gaps: {} } as const;
  return (await replayBinding(binding, options)).report;
}

function reconnect(system: System): void {
  system.client.isOpen = false;
  system.client = new Client(system.store);
}

const losesUpdate: Action = async (system) => {
  system.client = new Client(system.store);
  await system.store.set(await system.store.get());
};

/** Its store call is made in another file. */
async function compact(system: System): Promise<void> {
  await load(system.store);
  system.client.isOpen = false;
  system.client = new Client(system.store);
}

describe.each<[string, Action]>([
  ['a function that has awaited another file', (system) => compact(system)],
  [
    'a callback of a promise',
    (system) => rewrite(system.store).then(() => void (system.client = new Client(system.store))),
  ],
  ['a function whose promise an async action returns', async (system) => compact(system)],
  [
    'a function with the name of its action',
    { compact: async (system: System) => compact(system) }.compact,
  ],
  [
    'a function beside other uses of the instance',
    async (system) => system.client && compact(system),
  ],
  [
    'an action that has awaited several store calls of another file',
    async (system) => {
      await rewrite(system.store);
      system.client = new Client(system.store);
    },
  ],
  ['an action that calls the store itself', losesUpdate],
  ['a function that the action calls', (system) => reconnect(system)],
])('a replacement in %s', (_, action) => {
  it('blocks if its race fails', async () => {
    const { verdict, gaps } = await check(action);
    expect(verdict).toBe('unknown');
    expect(gaps![0]).toMatchObject({ id: 'undeclared-overlap' });
    expect(gaps![0]!.next).toContain("except: ['Renew']");
    expect(gaps![0]!.next).toContain('except: []');
  });

  it('passes once it is declared as a restart', async () => {
    expect((await check(action, { except: ['Renew'] })).verdict).toBe('ok');
  });

  it('fails once it is declared to overlap', async () => {
    expect((await check(action, { except: [] })).verdict).toBe('violation');
  });
});

it('races correct code that replaces an object, and says nothing', async () => {
  const { verdict, gaps } = await check(async (system) => {
    system.client = new Client(system.store);
    await system.store.get();
  });
  expect(verdict).toBe('ok');
  expect(gaps!.map(({ id }) => id)).not.toContain('calls-not-overlapped');
});

it('runs an action alone that only replaces the instance', async () => {
  const { verdict, gaps } = await check((system) => {
    system.client.isOpen = false;
    system.client = new Client(system.store);
  });
  expect(verdict).toBe('ok');
  expect(gaps).toContainEqual(expect.objectContaining({ id: 'calls-not-overlapped' }));
});

it('runs an action alone that replaces the instance after another file has made one store call', async () => {
  const { gaps } = await check(async (system) => {
    await load(system.store).then(Number);
    system.client = new Client(system.store);
  });
  expect(gaps).toContainEqual(expect.objectContaining({ id: 'calls-not-overlapped' }));
});

it('blocks if an action that may be a restart does not survive a fault', async () => {
  const reopen: Action = async (system) => {
    const { store } = system;
    const count = await store.get();
    await store.set(0);
    await store.set(count);
    system.client = new Client(store);
  };
  const { verdict, gaps } = await check(reopen, { faults: 1 });
  expect(verdict).toBe('unknown');
  expect(gaps![0]).toMatchObject({ id: 'undeclared-overlap' });
});
