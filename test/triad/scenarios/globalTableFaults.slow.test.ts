/**
 * Global tables when an endpoint is paused, a clock jumps or a group is unavailable. A site is one
 * region with its endpoints. A merge step stores a replicated write in one region. `aheadMs`
 * offsets an endpoint's wall clock.
 */
import { expect, it, vi } from 'vitest';
import { allKeys, readMetadataPage } from '../../../src/api/global/itemSteps.ts';
import { remoteMembers } from '../../../src/api/table/replication.ts';
import { keyOfItem } from '../../../src/api/table/itemKeys.ts';
import { writeItem } from '../../../src/api/items/itemWrite.ts';
import { Unavailable } from '../../../src/services/requests/client.ts';
import { parseCall } from '../../../src/api/global/callCodec.ts';
import {
  ask,
  create,
  describeSharedTable,
  itemOf,
  itemsOf,
  keyOf,
  replicate,
  TableName,
  untilActive,
  updatesOf,
} from '../../simulation/globalCalls.ts';
import { inRegions } from '../../simulation/multiRegion.ts';
import type { Site } from '../../simulation/multiRegion.ts';
import type { SimulatedEndpoint } from '../../simulation/simulatedEndpoint.ts';

const threeRegions = ['east', 'west', 'north'];
const strongConsistency = { MultiRegionConsistency: 'STRONG' };
const hasNoReplicas = async (site: Site): Promise<boolean> =>
  (await describeSharedTable(site))?.['Replicas'] === undefined;

/**
 * Pauses the endpoint's first merge step. Once it is paused, the returned list contains the
 * function that resumes it.
 */
function pauseFirstMerge({ context }: SimulatedEndpoint): readonly (() => void)[] {
  const { steps } = context.transactions;
  const sendItemStep = steps.sendItemStep.bind(steps);
  const resumeCallbacks: (() => void)[] = [];
  vi.spyOn(steps, 'sendItemStep').mockImplementation(async (step) => {
    if (step.kind === 'merge' && resumeCallbacks.length === 0)
      await new Promise<void>((resume) => resumeCallbacks.push(resume));
    return sendItemStep(step);
  });
  return resumeCallbacks;
}

it(
  'keeps a write made after the last other replica was deleted, despite earlier writes in flight',
  { tags: 'full' },
  () =>
    inRegions(threeRegions, async (simulation, east, west, north) => {
      await create(east);
      await replicate(simulation, east, [west, north], strongConsistency);
      const endpoint = east.endpoints.all[0]!;
      const resumeCallbacks = pauseFirstMerge(endpoint);
      const first = endpoint.ask('PutItem', itemOf('a', 'first'));
      await simulation.until(() => resumeCallbacks.length > 0);
      expect(await itemsOf(east)).toEqual({ a: 'first' });
      await ask(east, 'UpdateTable', {
        TableName,
        ReplicaUpdates: updatesOf('Delete', west, north),
      });
      while (!(await hasNoReplicas(east))) await simulation.seconds(0.05);
      // Refresh the table record. With the cached one, the next write would queue behind the paused
      // first write.
      await endpoint.context.tables.find(TableName);
      expect((await endpoint.ask('PutItem', itemOf('a', 'second'))).error).toBeUndefined();
      resumeCallbacks[0]!();
      await first;
      await simulation.seconds(2);
      expect(await itemsOf(east)).toEqual({ a: 'second' });
    }),
);

it(
  'an endpoint that resumes from a pause does not rely on a table record from before the table became strongly consistent',
  { tags: 'full' },
  () =>
    inRegions(threeRegions, async (simulation, east, west, north) => {
      await create(east);
      await ask(east, 'PutItem', itemOf('a', 'old'));
      await simulation.seconds(2);
      const [otherEndpoint, pausedEndpoint] = east.endpoints.all as [
        SimulatedEndpoint,
        SimulatedEndpoint,
      ];
      const { items } = pausedEndpoint.context;
      const get = items.get.bind(items);
      const resumeCallbacks: (() => void)[] = [];
      vi.spyOn(items, 'get').mockImplementation(async (key, ...rest) => {
        const text = await get(key, ...rest);
        if (resumeCallbacks.length === 0 && key.endsWith(TableName) && text !== null)
          await new Promise<void>((resume) => resumeCallbacks.push(pausedEndpoint.pause(), resume));
        return text;
      });
      const read = { ...keyOf('a'), ConsistentRead: true };
      void pausedEndpoint.ask('GetItem', read);
      await simulation.until(() => resumeCallbacks.length > 0);
      vi.spyOn(pausedEndpoint, 'reply').mockImplementation((call) => otherEndpoint.reply(call));
      const ReplicaUpdates = updatesOf('Create', west, north);
      await otherEndpoint.ask('UpdateTable', { TableName, ReplicaUpdates, ...strongConsistency });
      await untilActive(simulation, [west, north]);
      simulation.cutOff(east);
      await ask(west, 'PutItem', itemOf('a', 'new'));
      for (const resume of resumeCallbacks) resume();
      expect((await pausedEndpoint.ask('GetItem', read)).error).toBe('ServiceUnavailable');
    }),
);

it('does not abandon a replica because a clock jumps during its creation', { tags: 'full' }, () =>
  inRegions(threeRegions, async (simulation, east, west, north) => {
    await create(east);
    const isCreate = (call: string): boolean => parseCall(call).kind === 'create';
    for (const endpoint of north.endpoints.all) {
      const reply = endpoint.reply.bind(endpoint);
      vi.spyOn(endpoint, 'reply').mockImplementation(async (call) => {
        for (let i = 0; isCreate(call) && i < 10; i += 1)
          await Promise.all([describeSharedTable(west), simulation.seconds(0.2)]);
        return reply(call);
      });
    }
    simulation.beforeResponse = (call) => {
      if (isCreate(call)) for (const endpoint of west.endpoints.all) endpoint.aheadMs = 90_000;
    };
    await replicate(simulation, east, [west, north], strongConsistency);
    await simulation.seconds(3);
    expect(await describeSharedTable(west)).toHaveProperty('Replicas.length', 2);
  }),
);

const keys = Array.from({ length: 10 }, (_, i) => `k${i}`);

/** Returns the table's first group, and the keys that belong to other groups. */
async function firstGroupAndOtherKeys({
  endpoints,
}: Site): Promise<readonly [number, readonly string[]]> {
  const { tables, items } = endpoints.all[0]!.context;
  const table = (await tables.find(TableName))!;
  const [first] = items.groupsOf(table.id);
  const groupOf = (value: string): number =>
    items.groupOf(keyOfItem(table, new Map([['k', { type: 'S', value }]])));
  return [first!, keys.filter((key) => groupOf(key) !== first)];
}

it.for(['sending', 'receiving'])(
  'replicates all other items while one %s group is unavailable',
  (side) =>
    inRegions(['east', 'west'], async (simulation, east, west) => {
      await create(east);
      await replicate(simulation, east, [west]);
      const site = side === 'sending' ? east : west;
      const [unavailableGroup, otherKeys] = await firstGroupAndOtherKeys(site);
      for (const { context } of site.endpoints.all) {
        const { steps } = context.transactions;
        const sendItemStep = steps.sendItemStep.bind(steps);
        vi.spyOn(steps, 'sendItemStep').mockImplementation(async (step) => {
          if (context.items.groupOf(step.key) !== unavailableGroup) return sendItemStep(step);
          await simulation.seconds(10);
          throw new Unavailable('away');
        });
      }
      for (const key of keys) await ask(east, 'PutItem', itemOf(key, 'v'));
      await simulation.seconds(25);
      expect(Object.keys(await itemsOf(west)).sort()).toEqual(otherKeys);
      expect(otherKeys.length).toBeGreaterThan(0);
      // A replication mark records that an item has yet to be sent to another region. If the marks
      // of replicated items were not deleted, those items would be resent forever and block later
      // ones.
      const { context } = east.endpoints.all[0]!;
      const [otherReplica] = remoteMembers((await context.tables.find(TableName))!);
      const { records } = await readMetadataPage(context, { ...allKeys, id: otherReplica!.id });
      expect(records).toHaveLength(keys.length - otherKeys.length);
    }),
);

it('expires an item in every region even if it was written before the table became global', () =>
  inRegions(['east', 'west'], async (simulation, east, west) => {
    await create(east);
    const { context } = east.endpoints.all[0]!;
    await ask(east, 'PutItem', itemOf('a', 'old'));
    await replicate(simulation, east, [west]);
    const table = (await context.tables.find(TableName))!;
    const key = keyOfItem(table, new Map([['k', { type: 'S', value: 'a' }]]));
    const change = { kind: 'delete', values: new Map() } as const;
    const responseOptions = { needsOldItem: false, returnsOldOnFailure: false };
    await writeItem(context, { table, key, change, ...responseOptions, isExpiry: true });
    await simulation.seconds(3);
    expect(await itemsOf(west)).toEqual({});
  }));

it(
  'an endpoint does not start a write that was queued behind another write while its machine was suspended',
  { tags: 'full' },
  () =>
    inRegions(threeRegions, async (simulation, east, west, north) => {
      await create(east);
      await replicate(simulation, east, [west, north], strongConsistency);
      const endpoint = east.endpoints.all[0]!;
      const resumeCallbacks = pauseFirstMerge(endpoint);
      void endpoint.ask('PutItem', itemOf('a', 'first'));
      await simulation.until(() => resumeCallbacks.length > 0);
      const queuedWrite = endpoint.ask('PutItem', itemOf('a', 'given up'));
      await simulation.seconds(0.1);
      endpoint.aheadMs += 60_000;
      resumeCallbacks[0]!();
      expect((await queuedWrite).error).toBe('ServiceUnavailable');
      expect(await itemsOf(east)).toEqual({ a: 'first' });
    }),
);

it.for(['succeeds', 'fails'])(
  'keeps replicating when the cached list of tables is incomplete and a fresh listing %s',
  { tags: 'full' },
  (listingOutcome) =>
    inRegions(['east', 'west'], async (simulation, east, west) => {
      await create(east);
      await replicate(simulation, east, [west]);
      for (const { context } of east.endpoints.all) {
        vi.spyOn(context.tables, 'all').mockResolvedValue([]);
        if (listingOutcome === 'fails')
          vi.spyOn(context.tables, 'readAll').mockRejectedValue(new Unavailable('away'));
      }
      await simulation.seconds(2);
      await ask(east, 'PutItem', itemOf('a', 'first'));
      await simulation.seconds(2);
      expect(await itemsOf(west)).toEqual({ a: 'first' });
    }),
);
