/**
 * Checks `workOnIndexes`, which backfills a new global index and deletes a dropped one, against
 * specs/indexes/IndexBackfill.tla. Each phase starts on a new endpoint, which resumes from the
 * table's record. An action returns false if it is disabled.
 *
 * - A mark is a stored note that an item's index entries need updating.
 * - A feeder (`f`) is a worker that applies marks to the index.
 * - A fence is a log entry after which a group rejects writes based on an older table record.
 * - An index is 'made' (backfilling), 'filled' (active), 'gone' (dropped) or 'emptied' (its entries
 *   are deleted).
 */
import { defineRunningBinding } from '../../../conformance/project/binding/runningBinding.ts';
import { newIndexWork } from '../../../src/api/indexes/indexWork.ts';
import type { IndexWork, Table } from '../../../src/api/table/table.ts';
import { tableOfKey } from '../../../src/storage/placement.ts';
import { Endpoint } from './indexes/endpoint.ts';
import { IndexFeedSystem } from './indexes/feedSystem.ts';
import type { FeederArgs, KeyArgs } from './indexes/feedSystem.ts';
import { entryKeyOf, index, itemKey, itemView, none, plainTable } from './indexes/groups.ts';

/**
 * Returns the table's record as `UpdateTable` leaves it after adding ('made') or dropping ('gone')
 * the index.
 */
const tableWith = (phase: IndexWork['phase']): Table => ({
  ...plainTable,
  version: 1,
  global: [{ ...index, since: 1, work: newIndexWork(phase, 0) }],
});
const backfillingTable = tableWith('made');
const anyEntryKey = entryKeyOf('any');

const isFenced = ({ groups }: IndexFeedSystem): boolean => groups.fenceVersion(itemKey) > 0;

function indexLifecycle({ table, groups }: IndexFeedSystem): string {
  if (table.global === undefined) return 'emptied';
  if (groups.fenceVersion(anyEntryKey) === Infinity) return 'gone';
  return table.global[0]!.work === undefined ? 'filled' : 'made';
}

async function startIndexWork(world: IndexFeedSystem, staleRecord?: Table): Promise<Endpoint> {
  const endpoint = new Endpoint(world);
  await endpoint.startIndexWork(staleRecord);
  return endpoint;
}

/**
 * Fences the item's group, so that every later write leaves a mark. The endpoint may be working
 * from a stale record, read before the index was dropped.
 */
async function fence(world: IndexFeedSystem): Promise<boolean> {
  const endpoint = await startIndexWork(world, backfillingTable);
  if (!endpoint.isWaitingFor('fence')) return false;
  while (endpoint.isWaitingFor('fence')) await endpoint.answer('fence');
  await endpoint.answer('record');
  return true;
}

/** The backfill's scan reaches the item, which feeder `f` then treats like a mark numbered 0. */
async function scanItem(world: IndexFeedSystem, { f }: FeederArgs): Promise<boolean> {
  if (world.phaseOf(f) !== 'idle') return false;
  const feeder = world.restart(f);
  const { endpoint } = feeder;
  await endpoint.startIndexWork();
  if (
    !endpoint.isWaitingFor('page') ||
    tableOfKey(endpoint.pendingRequests[0]!.key) !== plainTable.id
  ) {
    world.restart(f);
    return false;
  }
  const { items } = await endpoint.answer<{ items: readonly string[] }>('page');
  const keys = items.map((text) => itemView(text).key).filter((key) => key !== none);
  feeder.marks = new Set([{ write: 0, keys: new Set(keys) }]);
  // The feeder rereads an item that has no index entry, but the read has no effect.
  if (keys.length === 0 && endpoint.isWaitingFor('item')) await endpoint.answer('item');
  return true;
}

/**
 * Feeder `f` finishes: it records that the backfill is complete, or clears the marks that it has
 * applied.
 */
async function finishFeeding(world: IndexFeedSystem, { f }: FeederArgs): Promise<boolean> {
  const { endpoint } = world.feeders.get(f)!;
  if (!endpoint.isWaitingFor('record')) return world.clear(f);
  await endpoint.answer('record');
  world.restart(f);
  return true;
}

/** Drops the index, and fences its groups so that they reject new entries. */
async function dropIndex(world: IndexFeedSystem): Promise<boolean> {
  const [indexRecord] = world.table.global ?? [];
  if (indexRecord === undefined || indexRecord.work?.phase === 'gone') return false;
  world.table = tableWith('gone');
  const endpoint = await startIndexWork(world);
  while (endpoint.isWaitingFor('fence')) await endpoint.answer('fence');
  return true;
}

async function deleteEntries(world: IndexFeedSystem): Promise<boolean> {
  const endpoint = await startIndexWork(world);
  if (!endpoint.isWaitingFor('page') || tableOfKey(endpoint.pendingRequests[0]!.key) !== index.id)
    return false;
  while (endpoint.pendingRequests.length > 0)
    await endpoint.answer(endpoint.pendingRequests[0]!.kind);
  return true;
}

export const indexBackfillBinding = defineRunningBinding<IndexFeedSystem>({
  name: 'indexBackfill',
  spec: 'specs/indexes/IndexBackfill.tla',
  // The binding decides when each request runs, so starting actions concurrently would add nothing.
  overlap: false,
  start: (constants) => new IndexFeedSystem(constants, backfillingTable),
  choices: {
    WriteUnmarked: () => ['without the index', 'with the index'],
    // A number is a bit mask that selects the marks that the feeder picks up.
    Feed: (world) => ['step', 'crash', ...world.markMasks()],
    DeliverEntries: (world) => world.inFlight(),
  },
  actions: {
    WriteUnmarked: (world, { k }: KeyArgs, writer) =>
      writer === 'with the index'
        ? !isFenced(world) && world.write(k, backfillingTable)
        : world.write(k, plainTable),
    WriteMarked: (world, { k }: KeyArgs) => isFenced(world) && world.write(k, backfillingTable),
    Fence: fence,
    Find: scanItem,
    Feed: async (world, { f }: FeederArgs, choice) => {
      if (typeof choice === 'number') return world.take(f, choice);
      return choice === 'crash' ? world.crash(f) : (await world.locate(f)) || world.read(f);
    },
    DeliverEntries: (world, _, messageIndex: number) => world.deliver(messageIndex),
    End: finishFeeding,
    Drop: dropIndex,
    Empty: deleteEntries,
  },
  observe: (world) => ({ ...world.view(), fenced: isFenced(world), life: indexLifecycle(world) }),
  stop: () => undefined,
});
