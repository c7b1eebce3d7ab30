/**
 * Binds specs/indexes/IndexBackfill.tla to `workOnIndexes`, which builds and drops an index,
 * together with the fences and the `Feed` that it uses. Each phase starts on a new endpoint, which
 * resumes from the table's record.
 *
 * A mark records that an item's index entries need updating, and a feeder applies marks to the
 * index. A fence makes a group reject writes that are based on an outdated table record. An index
 * is 'made' (backfilling), 'filled' (active), 'gone' (dropped) or 'emptied' (its entries are
 * deleted).
 */
import { defineRunningBinding } from '../../conformance/binding/runningBinding.ts';
import { newIndexWork } from '../../src/api/indexes/indexWork.ts';
import type { IndexWork, Table } from '../../src/api/table/table.ts';
import { tableOfKey } from '../../src/storage/placement.ts';
import { Endpoint } from './indexes/endpoint.ts';
import { IndexFeedSystem } from './indexes/feedSystem.ts';
import type { FeederArgs, KeyArgs } from './indexes/feedSystem.ts';
import { entryKeyOf, index, itemKey, itemView, none, plainTable } from './indexes/groups.ts';

/** The table's record as `UpdateTable` leaves it. */
const tableWith = (phase: IndexWork['phase']): Table => ({
  ...plainTable,
  version: 1,
  global: [{ ...index, since: 1, work: newIndexWork(phase, 0) }],
});
const backfillingTable = tableWith('made');
const anyEntryKey = entryKeyOf('any');

const isFenced = ({ groups }: IndexFeedSystem): boolean => groups.fence(itemKey) > 0;

function indexLifecycle({ table, groups }: IndexFeedSystem): string {
  if (table.global === undefined) return 'emptied';
  if (groups.fence(anyEntryKey) === Infinity) return 'gone';
  return table.global[0]!.work === undefined ? 'filled' : 'made';
}

async function startIndexWork(world: IndexFeedSystem, stale?: Table): Promise<Endpoint> {
  const endpoint = new Endpoint(world);
  await endpoint.build(stale);
  return endpoint;
}

/** The endpoint may be working from a stale record, read before the index was dropped. */
async function fence(world: IndexFeedSystem): Promise<boolean> {
  const endpoint = await startIndexWork(world, backfillingTable);
  if (!endpoint.waitsFor('fence')) return false;
  while (endpoint.waitsFor('fence')) await endpoint.answer('fence');
  await endpoint.answer('record');
  return true;
}

async function find(world: IndexFeedSystem, { f }: FeederArgs): Promise<boolean> {
  if (world.phaseOf(f) !== 'idle') return false;
  const feeder = world.restart(f);
  const { endpoint } = feeder;
  await endpoint.build();
  if (!endpoint.waitsFor('page') || tableOfKey(endpoint.waiting[0]!.key) !== plainTable.id) {
    world.restart(f);
    return false;
  }
  const { items } = await endpoint.answer<{ items: readonly string[] }>('page');
  const keys = items.map((text) => itemView(text).key).filter((key) => key !== none);
  feeder.marks = new Set([{ write: 0, keys: new Set(keys) }]);
  // The feeder rereads an item that has no index entry, but the read has no effect.
  if (keys.length === 0 && endpoint.waitsFor('item')) await endpoint.answer('item');
  return true;
}

async function end(world: IndexFeedSystem, { f }: FeederArgs): Promise<boolean> {
  const { endpoint } = world.feeders.get(f)!;
  if (!endpoint.waitsFor('record')) return world.clear(f);
  await endpoint.answer('record');
  world.restart(f);
  return true;
}

async function drop(world: IndexFeedSystem): Promise<boolean> {
  const [indexRecord] = world.table.global ?? [];
  if (indexRecord === undefined || indexRecord.work?.phase === 'gone') return false;
  world.table = tableWith('gone');
  const endpoint = await startIndexWork(world);
  while (endpoint.waitsFor('fence')) await endpoint.answer('fence');
  return true;
}

async function empty(world: IndexFeedSystem): Promise<boolean> {
  const endpoint = await startIndexWork(world);
  if (!endpoint.waitsFor('page') || tableOfKey(endpoint.waiting[0]!.key) !== index.id) return false;
  while (endpoint.waiting.length > 0) await endpoint.answer(endpoint.waiting[0]!.kind);
  return true;
}

export const indexBackfillBinding = defineRunningBinding<IndexFeedSystem>({
  name: 'indexBackfill',
  spec: 'specs/indexes/IndexBackfill.tla',
  // The binding schedules every request, so the model's interleavings are all that exist.
  overlap: false,
  start: (constants) => new IndexFeedSystem(constants, backfillingTable),
  choices: {
    WriteUnmarked: () => ['without the index', 'with the index'],
    Feed: (world) => ['step', 'crash', ...world.subsets()],
    DeliverEntries: (world) => world.inFlight(),
  },
  actions: {
    WriteUnmarked: (world, { k }: KeyArgs, writer) =>
      writer === 'with the index'
        ? !isFenced(world) && world.write(k, backfillingTable)
        : world.write(k, plainTable),
    WriteMarked: (world, { k }: KeyArgs) => isFenced(world) && world.write(k, backfillingTable),
    Fence: fence,
    Find: find,
    Feed: async (world, { f }: FeederArgs, choice) => {
      if (typeof choice === 'number') return world.take(f, choice);
      return choice === 'crash' ? world.crash(f) : (await world.locate(f)) || world.read(f);
    },
    DeliverEntries: (world, _, nth: number) => world.deliver(nth),
    End: end,
    Drop: drop,
    Empty: empty,
  },
  observe: (world) => ({ ...world.view(), fenced: isFenced(world), life: indexLifecycle(world) }),
  stop: () => undefined,
});
