/** Global tables when an endpoint is paused, a clock jumps or a group is unavailable. */
import { expect, it, vi } from 'vitest';
import { everything, listedUnder } from '../../../src/api/global/itemSteps.ts';
import { othersOf } from '../../../src/api/table/replication.ts';
import { keyOfItem } from '../../../src/api/table/itemKeys.ts';
import { writeItem } from '../../../src/api/items/itemWrite.ts';
import { Unavailable } from '../../../src/services/requests/client.ts';
import type { Call } from '../../../src/api/global/calls.ts';
import {
  ask,
  create,
  described,
  itemOf,
  itemsOf,
  keyOf,
  replicate,
  TableName,
  untilActive,
  updatesOf,
} from '../globalCalls.ts';
import { inRegions } from '../severalRegions.ts';
import type { Site } from '../severalRegions.ts';
import type { SimulatedEndpoint } from '../simulatedEndpoint.ts';

const three = ['east', 'west', 'north'];
const strong = { MultiRegionConsistency: 'STRONG' };
const isAlone = async (site: Site): Promise<boolean> =>
  (await described(site))?.['Replicas'] === undefined;

/**
 * Pauses the endpoint's first merge step. Once it is paused, the returned list contains the
 * function that resumes it.
 */
function holdMerge({ context }: SimulatedEndpoint): readonly (() => void)[] {
  const { steps } = context.transactions;
  const ofItem = steps.ofItem.bind(steps);
  const held: (() => void)[] = [];
  vi.spyOn(steps, 'ofItem').mockImplementation(async (step) => {
    if (step.is === 'merge' && held.length === 0) await new Promise<void>((go) => held.push(go));
    return ofItem(step);
  });
  return held;
}

it('keeps a write made after the last other replica was deleted, despite earlier writes in flight', () =>
  inRegions(three, async (world, east, west, north) => {
    await create(east);
    await replicate(world, east, [west, north], strong);
    const endpoint = east.endpoints.all[0]!;
    const held = holdMerge(endpoint);
    const first = endpoint.ask('PutItem', itemOf('a', 'first'));
    await world.until(() => held.length > 0);
    expect(await itemsOf(east)).toEqual({ a: 'first' });
    await ask(east, 'UpdateTable', { TableName, ReplicaUpdates: updatesOf('Delete', west, north) });
    while (!(await isAlone(east))) await world.seconds(0.05);
    // Refresh the table record. With the cached one, the next write would queue behind the paused
    // first write.
    await endpoint.context.tables.find(TableName);
    expect((await endpoint.ask('PutItem', itemOf('a', 'second'))).error).toBeUndefined();
    held[0]!();
    await first;
    await world.seconds(2);
    expect(await itemsOf(east)).toEqual({ a: 'second' });
  }));

it('does not read a strongly consistent table using a record from before the endpoint was paused', () =>
  inRegions(three, async (world, east, west, north) => {
    await create(east);
    await ask(east, 'PutItem', itemOf('a', 'old'));
    await world.seconds(2);
    const [other, stopped] = east.endpoints.all as [SimulatedEndpoint, SimulatedEndpoint];
    const { items } = stopped.context;
    const get = items.get.bind(items);
    const held: (() => void)[] = [];
    vi.spyOn(items, 'get').mockImplementation(async (key, ...more) => {
      const text = await get(key, ...more);
      if (held.length === 0 && key.endsWith(TableName) && text !== null)
        await new Promise<void>((go) => held.push(stopped.stop(), go));
      return text;
    });
    const read = { ...keyOf('a'), ConsistentRead: true };
    void stopped.ask('GetItem', read);
    await world.until(() => held.length > 0);
    vi.spyOn(stopped, 'reply').mockImplementation((call) => other.reply(call));
    const ReplicaUpdates = updatesOf('Create', west, north);
    await other.ask('UpdateTable', { TableName, ReplicaUpdates, ...strong });
    await untilActive(world, [west, north]);
    world.cutOff(east);
    await ask(west, 'PutItem', itemOf('a', 'new'));
    for (const go of held) go();
    expect((await stopped.ask('GetItem', read)).error).toBe('ServiceUnavailable');
  }));

it('does not abandon a replica because a clock jumps during its creation', () =>
  inRegions(three, async (world, east, west, north) => {
    await create(east);
    const isCreate = (call: string): boolean => (JSON.parse(call) as Call).is === 'create';
    for (const endpoint of north.endpoints.all) {
      const reply = endpoint.reply.bind(endpoint);
      vi.spyOn(endpoint, 'reply').mockImplementation(async (call) => {
        for (let i = 0; isCreate(call) && i < 10; i += 1)
          await Promise.all([described(west), world.seconds(0.2)]);
        return reply(call);
      });
    }
    world.answering = (call) => {
      if (isCreate(call)) for (const endpoint of west.endpoints.all) endpoint.aheadMs = 90_000;
    };
    await replicate(world, east, [west, north], strong);
    await world.seconds(3);
    expect(await described(west)).toHaveProperty('Replicas.length', 2);
  }));

const keys = Array.from({ length: 10 }, (_, i) => `k${i}`);

/** Returns the table's first group, and the keys that belong to other groups. */
async function firstGroup({ endpoints }: Site): Promise<readonly [number, readonly string[]]> {
  const { tables, items } = endpoints.all[0]!.context;
  const table = (await tables.find(TableName))!;
  const [first] = items.groupsOf(table.id);
  const groupOf = (value: string): number =>
    items.groupOf(keyOfItem(table, new Map([['k', { type: 'S', value }]])));
  return [first!, keys.filter((key) => groupOf(key) !== first)];
}

it.for(['sending', 'receiving'])('replicates all other items while one %s group is unavailable', (side) =>
  inRegions(['east', 'west'], async (world, east, west) => {
    await create(east);
    await replicate(world, east, [west]);
    const site = side === 'sending' ? east : west;
    const [away, others] = await firstGroup(site);
    for (const { context } of site.endpoints.all) {
      const { steps } = context.transactions;
      const ofItem = steps.ofItem.bind(steps);
      vi.spyOn(steps, 'ofItem').mockImplementation(async (step) => {
        if (context.items.groupOf(step.key) !== away) return ofItem(step);
        await world.seconds(10);
        throw new Unavailable('away');
      });
    }
    for (const key of keys) await ask(east, 'PutItem', itemOf(key, 'v'));
    await world.seconds(25);
    expect(Object.keys(await itemsOf(west)).sort()).toEqual(others);
    expect(others.length).toBeGreaterThan(0);
    // If the marks of replicated items remained, they would be resent forever and block later ones.
    const { context } = east.endpoints.all[0]!;
    const [to] = othersOf((await context.tables.find(TableName))!);
    const { found } = await listedUnder(context, { ...everything, id: to!.id });
    expect(found).toHaveLength(keys.length - others.length);
  }),
);

it('expires an item in every region even if it was written before the table became global', () =>
  inRegions(['east', 'west'], async (world, east, west) => {
    await create(east);
    const { context } = east.endpoints.all[0]!;
    await ask(east, 'PutItem', itemOf('a', 'old'));
    await replicate(world, east, [west]);
    const table = (await context.tables.find(TableName))!;
    const key = keyOfItem(table, new Map([['k', { type: 'S', value: 'a' }]]));
    const change = { kind: 'delete', values: new Map() } as const;
    const told = { needsOldItem: false, returnsOldOnFailure: false };
    await writeItem(context, { table, key, change, ...told, isExpiry: true });
    await world.seconds(3);
    expect(await itemsOf(west)).toEqual({});
  }));

it('does not start a write that was queued for its item while the machine was suspended', () =>
  inRegions(three, async (world, east, west, north) => {
    await create(east);
    await replicate(world, east, [west, north], strong);
    const endpoint = east.endpoints.all[0]!;
    const held = holdMerge(endpoint);
    void endpoint.ask('PutItem', itemOf('a', 'first'));
    await world.until(() => held.length > 0);
    const waiting = endpoint.ask('PutItem', itemOf('a', 'given up'));
    await world.seconds(0.1);
    endpoint.aheadMs += 60_000;
    held[0]!();
    expect((await waiting).error).toBe('ServiceUnavailable');
    expect(await itemsOf(east)).toEqual({ a: 'first' });
  }));

it.for(['succeeds', 'fails'])(
  'keeps replicating when the cached list of tables is incomplete and a fresh listing %s',
  (how) =>
    inRegions(['east', 'west'], async (world, east, west) => {
      await create(east);
      await replicate(world, east, [west]);
      for (const { context } of east.endpoints.all) {
        vi.spyOn(context.tables, 'all').mockResolvedValue([]);
        if (how === 'fails')
          vi.spyOn(context.tables, 'readAll').mockRejectedValue(new Unavailable('away'));
      }
      await world.seconds(2);
      await ask(east, 'PutItem', itemOf('a', 'first'));
      await world.seconds(2);
      expect(await itemsOf(west)).toEqual({ a: 'first' });
    }),
);
