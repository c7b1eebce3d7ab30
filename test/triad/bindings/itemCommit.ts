/**
 * Checks the real ItemStore, on an in-memory engine, against specs/wal/ItemCommit.tla. A commit
 * first waits until the log is synced (phase 'log'), and then writes a batch to the engine (phase
 * 'disk'). Both calls block until an action of the spec completes or fails them. An action returns
 * false if it is disabled.
 */
import { setImmediate } from 'node:timers/promises';
import { defineRunningBinding } from '../../../conformance/project/binding/runningBinding.ts';
import { decodeGroupMetadata, groupKey, itemKey } from '../../../src/storage/items/itemCodec.ts';
import { memoryEngine } from '../../../src/storage/items/memoryEngine.ts';
import { ItemStore } from '../../../src/storage/items/itemStore.ts';
import type { Engine } from '../../../src/storage/items/itemStore.ts';
import { StoreStopped } from '../../../src/storage/items/storeFailure.ts';

/** A blocked call that the store is waiting for. */
interface BlockedCall {
  readonly phase: 'log' | 'disk';
  readonly resolve: () => void;
  readonly reject: (error: Error) => void;
}

/** The volatile state, which a restart loses. */
interface VolatileState {
  blockedCall?: BlockedCall | undefined;
  /** For each group, the last slot in the current commit. */
  batch?: ReadonlyMap<number, number>;
  isStopped?: boolean;
}

interface World {
  readonly groups: readonly number[];
  readonly slots: readonly number[];
  readonly engine: Engine;
  /** For each group, the last slot that the log has confirmed as durable. */
  readonly logged: Map<number, number>;
  store: ItemStore;
  volatile: VolatileState;
}

const block = (volatile: VolatileState, phase: BlockedCall['phase']): Promise<void> =>
  new Promise((resolve, reject) => (volatile.blockedCall = { phase, resolve, reject }));

/** The engine represents the disk after a power failure, so an unsynced batch never reaches it. */
function withBlockingWrites(engine: Engine, volatile: VolatileState): Engine {
  const batch = () => {
    const realBatch = engine.batch();
    const write = realBatch.write.bind(realBatch);
    const blockingWrite = async (options?: { readonly sync?: boolean }): Promise<void> => {
      await block(volatile, 'disk');
      if (options?.sync === true) await write();
    };
    return Object.assign(realBatch, { write: blockingWrite });
  };
  return new Proxy(engine, {
    get(target, name): unknown {
      const member: unknown = name === 'batch' ? batch : Reflect.get(target, name);
      return typeof member === 'function' ? member.bind(target) : member;
    },
  });
}

async function openStore(engine: Engine): Promise<Pick<World, 'store' | 'volatile'>> {
  const volatile: VolatileState = {};
  const store = await ItemStore.open(withBlockingWrites(engine, volatile), {
    pendingBytesMax: Infinity,
    failed: () => (volatile.isStopped = true),
    waitForLog: (slots) => {
      volatile.batch = slots;
      return block(volatile, 'log');
    },
  });
  return { store, volatile };
}

/**
 * Completes the blocked call, if it belongs to this phase, and lets the store run until it blocks
 * again.
 */
async function completeBlockedCall(
  { volatile }: World,
  phase: BlockedCall['phase'],
  error?: Error,
): Promise<boolean> {
  const { blockedCall } = volatile;
  if (blockedCall?.phase !== phase) return false;
  volatile.blockedCall = undefined;
  if (error === undefined) blockedCall.resolve();
  else blockedCall.reject(error);
  await setImmediate();
  return true;
}

/** Applies a group's next slot, which writes one item whose key is the slot number. */
function apply({ store, slots }: World, group: number): boolean {
  const slot = store.applied(group) + 1;
  if (!slots.includes(slot)) return false;
  try {
    store.apply(group, { first: slot, last: slot, writes: [{ key: `${slot}`, value: 'item' }] });
    return true;
  } catch (error) {
    if (error instanceof StoreStopped) return false;
    throw error;
  }
}

function observe({ groups, slots, engine, logged, store, volatile }: World) {
  const byGroup = <T>(valueFor: (group: number) => T): Map<number, T> =>
    new Map(groups.map((group) => [group, valueFor(group)]));
  const slotsPresent = (get: (group: number, key: string) => unknown) =>
    byGroup((group) => new Set(slots.filter((slot) => get(group, `${slot}`) !== undefined)));
  return {
    phase: volatile.blockedCall?.phase ?? (volatile.isStopped ? 'stopped' : 'idle'),
    applied: byGroup((group) => store.applied(group)),
    visible: slotsPresent((group, key) => store.value(group, key)),
    batch: byGroup((group) => (volatile.blockedCall && volatile.batch?.get(group)) ?? 0),
    logged: byGroup((group) => logged.get(group) ?? 0),
    stored: byGroup((group) => {
      const metadata = engine.getSync(groupKey(group));
      return metadata === undefined ? 0 : decodeGroupMetadata(groupKey(group), metadata).applied;
    }),
    items: slotsPresent((group, key) => engine.getSync(itemKey(group, key))),
    snapshot: byGroup((group) => store.durable(group)),
  };
}

export const itemCommit = defineRunningBinding<World>({
  name: 'itemCommit',
  spec: 'specs/wal/ItemCommit.tla',
  // The model's own steps already interleave `Apply` with every stage of a commit.
  overlap: false,
  start: async ({ Groups, SlotMax }) => {
    const engine = await memoryEngine();
    const groups = [...(Groups as ReadonlySet<number>)];
    const slots = Array.from({ length: SlotMax as number }, (_, i) => i + 1);
    return { groups, slots, engine, logged: new Map(), ...(await openStore(engine)) };
  },
  actions: {
    Apply: (world, { g }: { readonly g: number }) => apply(world, g),
    Begin: async ({ store, volatile }) => {
      // A second call would wait for the commit in progress, and then start outside the model's
      // control.
      if (volatile.blockedCall !== undefined) return false;
      store.commit().catch(() => undefined);
      await setImmediate();
      return volatile.blockedCall !== undefined;
    },
    LogSynced: async (world) => {
      const { logged, volatile } = world;
      if (!(await completeBlockedCall(world, 'log'))) return false;
      for (const [group, slot] of volatile.batch ?? [])
        logged.set(group, Math.max(slot, logged.get(group) ?? 0));
      return true;
    },
    LogFailed: (world) => completeBlockedCall(world, 'log', new Error('the log is full')),
    Write: (world) => completeBlockedCall(world, 'disk'),
    WriteFailed: (world) => completeBlockedCall(world, 'disk', new Error('the disk failed')),
    Restart: async (world) => Object.assign(world, await openStore(world.engine)),
  },
  observe,
  stop: ({ engine }) => engine.close(),
});
