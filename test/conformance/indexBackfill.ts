/**
 * Binds specs/indexes/IndexBackfill.tla to `workOnIndexes`, which builds and drops an index,
 * together with the fences and the `Feed` that it uses. Each phase starts on a new endpoint, which
 * resumes from the table's record.
 */
import { defineRunningBinding } from '../../conformance/binding/runningBinding.ts';
import { beginning } from '../../src/api/indexes/indexWork.ts';
import type { IndexWork, Table } from '../../src/api/table/table.ts';
import { tableOfKey } from '../../src/storage/placement.ts';
import { Endpoint } from './indexes/endpoint.ts';
import { Feeding } from './indexes/feeding.ts';
import type { OfFeeder, OfKey } from './indexes/feeding.ts';
import { entryKeyOf, index, itemKey, itemView, none, plainTable } from './indexes/groups.ts';

/** The table's record as `UpdateTable` leaves it. */
const tableWith = (phase: IndexWork['phase']): Table => ({
  ...plainTable,
  version: 1,
  global: [{ ...index, since: 1, work: beginning(phase, 0) }],
});
const made = tableWith('made');
const entry = entryKeyOf('any');

const isFenced = ({ groups }: Feeding): boolean => groups.fence(itemKey) > 0;

function lifeOf({ table, groups }: Feeding): string {
  if (table.global === undefined) return 'emptied';
  if (groups.fence(entry) === Infinity) return 'gone';
  return table.global[0]!.work === undefined ? 'filled' : 'made';
}

async function building(world: Feeding, stale?: Table): Promise<Endpoint> {
  const endpoint = new Endpoint(world);
  await endpoint.build(stale);
  return endpoint;
}

/** The endpoint may be working from a stale record, read before the index was dropped. */
async function fence(world: Feeding): Promise<boolean> {
  const endpoint = await building(world, made);
  if (!endpoint.waitsFor('fence')) return false;
  while (endpoint.waitsFor('fence')) await endpoint.answer('fence');
  await endpoint.answer('record');
  return true;
}

async function find(world: Feeding, { f }: OfFeeder): Promise<boolean> {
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

async function end(world: Feeding, { f }: OfFeeder): Promise<boolean> {
  const { endpoint } = world.feeders.get(f)!;
  if (!endpoint.waitsFor('record')) return world.clear(f);
  await endpoint.answer('record');
  world.restart(f);
  return true;
}

async function drop(world: Feeding): Promise<boolean> {
  const [only] = world.table.global ?? [];
  if (only === undefined || only.work?.phase === 'gone') return false;
  world.table = tableWith('gone');
  const endpoint = await building(world);
  while (endpoint.waitsFor('fence')) await endpoint.answer('fence');
  return true;
}

async function empty(world: Feeding): Promise<boolean> {
  const endpoint = await building(world);
  if (!endpoint.waitsFor('page') || tableOfKey(endpoint.waiting[0]!.key) !== index.id) return false;
  while (endpoint.waiting.length > 0) await endpoint.answer(endpoint.waiting[0]!.kind);
  return true;
}

export const indexBackfillBinding = defineRunningBinding<Feeding>({
  name: 'indexBackfill',
  spec: 'specs/indexes/IndexBackfill.tla',
  // The binding schedules every request, so the model's interleavings are all that exist.
  overlap: false,
  start: (constants) => new Feeding(constants, made),
  choices: {
    WriteUnmarked: () => ['without the index', 'with the index'],
    Feed: (world) => ['step', 'crash', ...world.subsets()],
    DeliverEntries: (world) => world.inFlight(),
  },
  actions: {
    WriteUnmarked: (world, { k }: OfKey, writer) =>
      writer === 'with the index'
        ? !isFenced(world) && world.write(k, made)
        : world.write(k, plainTable),
    WriteMarked: (world, { k }: OfKey) => isFenced(world) && world.write(k, made),
    Fence: fence,
    Find: find,
    Feed: async (world, { f }: OfFeeder, choice) => {
      if (typeof choice === 'number') return world.take(f, choice);
      return choice === 'crash' ? world.crash(f) : (await world.locate(f)) || world.read(f);
    },
    DeliverEntries: (world, _, nth: number) => world.deliver(nth),
    End: end,
    Drop: drop,
    Empty: empty,
  },
  observe: (world) => ({ ...world.view(), fenced: isFenced(world), life: lifeOf(world) }),
  stop: () => undefined,
});
