/**
 * Last-writer-wins global tables under network partitions, kills and splits.
 *
 * A site is one region with its endpoints. `simulation.cuts` holds the directions between regions
 * in which calls are lost, so clearing it heals a partition. A replica is the table's copy in one
 * region, and `aheadMs` offsets an endpoint's wall clock.
 */
import { expect, it } from 'vitest';
import { allKeys, readMetadataPage } from '../../../src/api/global/itemSteps.ts';
import { applyGossip, gossipOf } from '../../../src/api/global/heartbeat.ts';
import { newPlannedMember } from '../../../src/api/global/joining.ts';
import { remoteMembers } from '../../../src/api/table/replication.ts';
import type { Replica } from '../../../src/api/table/replication.ts';
import { keyOfItem } from '../../../src/api/table/itemKeys.ts';
import { encodeMultiWrite } from '../../../src/item/change.ts';
import { encodeStoredItem } from '../../../src/item/storedText.ts';
import { keyHashAtFraction } from '../../../src/storage/placement.ts';
import { index as vectorIndex } from '../api/cases/vectorBuilders.ts';
import {
  ask,
  create,
  describeSharedTable,
  itemOf,
  itemsOf,
  keyOf,
  cutOffAfterCalls,
  repeatInBackground,
  requestError,
  replicate,
  TableName,
  untilActive,
  untilEqual,
  updatesOf,
} from '../../simulation/globalCalls.ts';
import { inRegions } from '../../simulation/multiRegion.ts';
import type { Site } from '../../simulation/multiRegion.ts';
import { isLong } from '../../tier.ts';

const twoRegions = ['east', 'west'];
const threeRegions = [...twoRegions, 'north'];

it(
  'converges within a minute after two regions were partitioned under load',
  { tags: 'full', timeout: 3_600_000 },
  () =>
    inRegions(twoRegions, async (simulation, east, west) => {
      await create(east);
      await replicate(simulation, east, [west]);
      const [partitionSeconds, keyCount, pauseSeconds] = isLong
        ? [600, 10_000, 0.05]
        : [30, 60, 0.2];
      const lastValues = new Map<string, string | undefined>();
      let writeCount = 0;
      simulation.cutOff(west);
      // A single client writes to both regions, so that the order of the writes is known.
      const stop = repeatInBackground(simulation, pauseSeconds, async (i) => {
        const [site, k] = [
          simulation.random.pick([east, west]),
          `k${simulation.random.below(keyCount)}`,
        ];
        const v = i % 7 === 0 ? undefined : `${site.name} ${i}`;
        await (v ? ask(site, 'PutItem', itemOf(k, v)) : ask(site, 'DeleteItem', keyOf(k)));
        lastValues.set(k, v);
        writeCount += 1;
      });
      await simulation.seconds(partitionSeconds);
      await stop();
      expect(await itemsOf(east)).not.toEqual(await itemsOf(west));
      simulation.cuts.clear();
      const healedMs = simulation.nowMs;
      const items = await untilEqual(simulation, [east, west]);
      const seconds = (simulation.nowMs - healedMs) / 1_000;
      if (isLong)
        console.log(
          `${writeCount} writes of ${lastValues.size} items: equal after ${seconds.toFixed(1)} s`,
        );
      expect(items).toEqual(Object.fromEntries(lastValues));
      expect(seconds).toBeLessThan(60);
    }),
);

it(
  'backfills new replicas of a table under writes, while endpoints are killed and groups split',
  { tags: 'full' },
  () =>
    inRegions(threeRegions, async (simulation, east, west, north) => {
      await create(east);
      const lastValues = new Map<string, string | undefined>();
      const write = async (site: Site, k: string, v: string | undefined): Promise<void> => {
        await (v ? ask(site, 'PutItem', itemOf(k, v)) : ask(site, 'DeleteItem', keyOf(k)));
        lastValues.set(k, v);
      };
      await Promise.all(
        Array.from({ length: isLong ? 1_200 : 100 }, (_, i) => write(east, `k${i}`, 'old')),
      );
      const startWriter = (site: Site, parity: number) =>
        repeatInBackground(simulation, 0.2, (i) =>
          write(site, `k${2 * (i % 40) + parity}`, i % 5 ? `${i}` : undefined),
        );
      const stops = [startWriter(east, 0)];
      await replicate(simulation, east, [west]);
      stops.push(startWriter(west, 1));
      await ask(west, 'UpdateTable', { TableName, ReplicaUpdates: updatesOf('Create', north) });
      for (let i = 1; i <= (isLong ? 6 : 3); i += 1) {
        const { region, endpoints } = simulation.sites[i % 3]!;
        const endpoint = simulation.random.pick(endpoints.all);
        endpoint.kill();
        while (!(await region.controls[0]!.split(TableName, keyHashAtFraction(i, 7))))
          await simulation.seconds(1);
        await simulation.seconds(0.5);
        endpoint.start();
      }
      await untilActive(simulation, simulation.sites);
      await Promise.all(stops.map((stop) => stop()));
      expect(await untilEqual(simulation, simulation.sites)).toEqual(
        Object.fromEntries(lastValues),
      );
    }),
);

it('orders a write after a write that it has seen, despite clock skew', { tags: 'full' }, () =>
  inRegions(twoRegions, async (simulation, east, west) => {
    await create(east);
    await replicate(simulation, east, [west]);
    for (const endpoint of east.endpoints.all) endpoint.aheadMs = 200_000;
    await ask(east, 'PutItem', itemOf('a', 'first'));
    await simulation.until(async () => (await itemsOf(west))['a'] === 'first');
    await ask(west, 'TransactWriteItems', { TransactItems: [{ Put: itemOf('a', 'second') }] });
    await simulation.until(async () => (await itemsOf(east))['a'] === 'second');
  }),
);

it('reports and repairs items that changed without a new timestamp', () =>
  inRegions(twoRegions, async (simulation, east, west) => {
    await create(east);
    await ask(east, 'PutItem', itemOf('older', 'right'));
    await replicate(simulation, east, [west]);
    for (const k of ['changed', 'lost']) await ask(east, 'PutItem', itemOf(k, 'right'));
    const expected = await untilEqual(simulation, [east, west]);
    // Overwrites or deletes an item directly in its group, so that it gets no new timestamp.
    const changeBehindReplication = async (
      { endpoints }: Site,
      k: string,
      v?: string,
    ): Promise<void> => {
      const { items, tables } = endpoints.all[0]!.context;
      const item = new Map(
        Object.entries({ k, v: v ?? '' }).map(([name, value]) => [
          name,
          { type: 'S', value } as const,
        ]),
      );
      const value = v === undefined ? null : encodeStoredItem(item);
      await items.change(
        keyOfItem(await tables.get(TableName), item),
        encodeMultiWrite({ value, also: [] }),
      );
    };
    await Promise.all([
      changeBehindReplication(east, 'changed', 'wrong'),
      changeBehindReplication(east, 'lost'),
      changeBehindReplication(west, 'older', 'wrong'),
    ]);
    expect(await untilEqual(simulation, [east, west])).toEqual(expected);
    const allEndpoints = simulation.sites.flatMap(({ endpoints }) => endpoints.all);
    const logged = allEndpoints.map(({ failure }) => failure).join();
    for (const k of Object.keys(expected)) expect(logged).toContain(`{"k":{"S":"${k}"}}`);
    for (const endpoint of allEndpoints) endpoint.failure = undefined;
  }));

it('lets only one of two regions create a replica under the same name, and leaves the table of the other region unchanged', () =>
  inRegions(threeRegions, async (simulation, east, west, north) => {
    await Promise.all([create(east), create(west)]);
    const addReplica = (site: Site, to: Pick<Site, 'name'>): Promise<string> =>
      requestError(site, 'UpdateTable', { TableName, ReplicaUpdates: updatesOf('Create', to) });
    expect(await addReplica(east, west)).toMatch(/^Validation: .* exists there already/);
    expect(await addReplica(east, { name: 'south' })).toMatch(
      /^Validation: Region south is not known/,
    );
    simulation.cutOff(north);
    expect(await addReplica(east, north)).toMatch(
      /^ServiceUnavailable: region north does not answer/,
    );
    simulation.cuts.clear();
    expect(await describeSharedTable(east)).not.toHaveProperty('Replicas');
    expect(await describeSharedTable(north)).toBeUndefined();
    const errors = await Promise.all([addReplica(east, north), addReplica(west, north)]);
    const [winner, loser] = errors[0].startsWith('undefined') ? [east, west] : [west, east];
    expect(errors.filter((each) => each.includes('exists'))).toHaveLength(1);
    await untilActive(simulation, simulation.sites);
    expect(await describeSharedTable(north)).toMatchObject({
      Replicas: [{ RegionName: winner.name }],
    });
    expect(await describeSharedTable(loser)).not.toHaveProperty('Replicas');
  }));

it('keeps one of two replicas that delete each other, with the writes of both', () =>
  inRegions(twoRegions, async (simulation, east, west) => {
    await create(east);
    await replicate(simulation, east, [west]);
    const remove = async (site: Site, other: Site): Promise<void> => {
      await ask(site, 'PutItem', itemOf(site.name, 'kept'));
      await ask(site, 'UpdateTable', { TableName, ReplicaUpdates: updatesOf('Delete', other) });
    };
    await Promise.all([remove(east, west), remove(west, east)]);
    await simulation.until(async () => (await describeSharedTable(west)) === undefined);
    await untilActive(simulation, [east]);
    expect(await itemsOf(east)).toEqual({ east: 'kept', west: 'kept' });
  }));

it(
  'forwards the writes that a deleted replica had received from an earlier deleted replica',
  { tags: 'full' },
  () =>
    inRegions(threeRegions, async (simulation, east, west, north) => {
      await create(east);
      await replicate(simulation, east, [west, north]);
      await untilEqual(simulation, simulation.sites);
      simulation.cuts.add('west north').add('north west');
      await ask(west, 'PutItem', itemOf('west', 'kept'));
      for (const [successor, deleted] of [
        [east, west],
        [north, east],
      ] as const) {
        await ask(successor, 'UpdateTable', {
          TableName,
          ReplicaUpdates: updatesOf('Delete', deleted),
        });
        await simulation.until(async () => (await describeSharedTable(deleted)) === undefined);
      }
      expect(await itemsOf(north)).toEqual({ west: 'kept' });
    }),
);

it(
  'keeps the latest change to each setting when regions changed settings during a partition',
  { tags: 'full' },
  () =>
    inRegions(twoRegions, async (simulation, east, west) => {
      await create(east);
      await replicate(simulation, east, [west]);
      simulation.cutOff(west);
      const TimeToLiveSpecification = { AttributeName: 't', Enabled: true };
      await ask(east, 'UpdateTimeToLive', { TableName, TimeToLiveSpecification });
      const index = {
        IndexName: 'byValue',
        KeySchema: [{ AttributeName: 'v', KeyType: 'HASH' }],
        Projection: { ProjectionType: 'ALL' },
      };
      await ask(east, 'UpdateTable', {
        TableName,
        AttributeDefinitions: [{ AttributeName: 'v', AttributeType: 'S' }],
        GlobalSecondaryIndexUpdates: [{ Create: index }],
      });
      await ask(east, 'UpdateTable', { TableName, OnDemandThroughput: { MaxReadRequestUnits: 5 } });
      await simulation.seconds(5);
      const ProvisionedThroughput = { ReadCapacityUnits: 7, WriteCapacityUnits: 7 };
      await ask(west, 'UpdateTable', {
        TableName,
        BillingMode: 'PROVISIONED',
        ProvisionedThroughput,
      });
      // The earlier capacity change loses, although its region is contacted first.
      simulation.cuts.delete('west east');
      await simulation.seconds(15);
      simulation.cuts.clear();
      await simulation.seconds(20);
      for (const site of simulation.sites) {
        expect(await describeSharedTable(site)).toMatchObject({
          ProvisionedThroughput,
          GlobalSecondaryIndexes: [{ ...index, ProvisionedThroughput }],
        });
        expect(await ask(site, 'DescribeTimeToLive', { TableName })).toMatchObject({
          TimeToLiveDescription: { TimeToLiveStatus: 'ENABLED' },
        });
      }
    }),
);

it(
  'can delete a vector index that was created while another region switched to provisioned capacity',
  { tags: 'full' },
  () =>
    inRegions(twoRegions, async (simulation, east, west) => {
      await create(east);
      await replicate(simulation, east, [west]);
      simulation.cutOff(west);
      const change = (update: object) =>
        ask(east, 'UpdateTable', { TableName, VectorIndexUpdates: [update] });
      await change({ Create: vectorIndex('near') });
      const ProvisionedThroughput = { ReadCapacityUnits: 7, WriteCapacityUnits: 7 };
      await ask(west, 'UpdateTable', {
        TableName,
        BillingMode: 'PROVISIONED',
        ProvisionedThroughput,
      });
      simulation.cuts.clear();
      await simulation.seconds(20);
      expect(await describeSharedTable(east)).toMatchObject({
        ProvisionedThroughput,
        VectorIndexes: [{ IndexName: 'near' }],
      });

      await change({ Delete: { IndexName: 'near' } });

      await simulation.seconds(20);
      for (const site of simulation.sites)
        expect(await describeSharedTable(site)).not.toHaveProperty('VectorIndexes');
    }),
);

it(
  'does not give up at once on a replica that is announced but not yet created, even if the global table is old',
  { tags: 'full' },
  () =>
    inRegions(threeRegions, async (simulation, east, west, north) => {
      await create(east);
      await replicate(simulation, east, [west]);
      await simulation.seconds(61);
      const { context } = east.endpoints.all[0]!;
      const table = (await context.tables.get(TableName)) as Replica;
      // Announce a replica in the north that does not exist yet, as a request in progress would.
      const member = newPlannedMember(context, north.name, 'filling');
      await applyGossip(context, table, { ...gossipOf(table), members: [member] });
      await simulation.seconds(10);
      expect(await describeSharedTable(west)).toMatchObject({
        Replicas: [{}, { RegionName: 'north' }],
      });
      await untilActive(simulation, [east, west]);
      expect(await describeSharedTable(west)).toMatchObject({ Replicas: [{ RegionName: 'east' }] });
    }),
);

it(
  'a replica that is being deleted serves again if the region that was to take over its writes is lost first',
  { tags: 'full' },
  () =>
    inRegions(twoRegions, async (simulation, east, west) => {
      await create(east);
      await replicate(simulation, east, [west]);
      await ask(west, 'PutItem', itemOf('a', 'kept'));
      cutOffAfterCalls(simulation, east, 'leave');
      await requestError(east, 'UpdateTable', {
        TableName,
        ReplicaUpdates: updatesOf('Delete', west),
      });
      const removal = { TableName, ReplicaUpdates: updatesOf('Delete', east) };
      expect(await requestError(west, 'UpdateTable', removal)).toMatch(/^ResourceInUse/);
      simulation.configuredNames = ['west'];
      expect(await west.endpoints.ask('UpdateTable', removal)).not.toHaveProperty('error');
      await untilActive(simulation, [west]);
      expect(await itemsOf(west)).toEqual({ a: 'kept' });
    }),
);

it(
  'keeps an item whose time to live was extended in one region before another region expired it',
  { tags: 'full' },
  () =>
    inRegions(twoRegions, async (simulation, east, west) => {
      await create(east);
      const TimeToLiveSpecification = { AttributeName: 't', Enabled: true };
      await ask(east, 'UpdateTimeToLive', { TableName, TimeToLiveSpecification });
      await replicate(simulation, east, [west]);
      const put = (k: string, v: string, seconds: number): Promise<unknown> => {
        const t = {
          N: String(Math.floor(east.endpoints.all[0]!.context.nowMs() / 1_000) + seconds),
        };
        return ask(east, 'PutItem', { TableName, Item: { ...itemOf(k, v).Item, t } });
      };
      for (const k of ['renewed', 'over']) await put(k, 'first', 30);
      await simulation.until(async () => Object.keys(await itemsOf(west)).length === 2);
      simulation.cutOff(west);
      await put('renewed', 'second', 3_600);
      for (const endpoint of west.endpoints.all) endpoint.aheadMs = 100_000;
      await simulation.until(async () => Object.keys(await itemsOf(west)).length === 0);
      simulation.cuts.clear();
      expect(await untilEqual(simulation, [east, west])).toEqual({ renewed: 'second' });
    }),
);

it(
  'creates no replica for a failed request, even if the request could not be rolled back',
  { tags: 'full' },
  () =>
    inRegions(threeRegions, async (simulation, east, west, north) => {
      await create(east);
      await replicate(simulation, east, [west]);
      cutOffAfterCalls(simulation, east, 'create');
      const request = { TableName, ReplicaUpdates: updatesOf('Create', north) };
      expect(await requestError(east, 'UpdateTable', request)).toMatch(/^ServiceUnavailable/);
      expect(await describeSharedTable(north)).toMatchObject({ TableStatus: 'CREATING' });
      simulation.cuts.clear();
      await simulation.seconds(15);
      for (const site of [east, west])
        expect((await describeSharedTable(site))!['Replicas']).toHaveLength(1);
      for (const endpoint of north.endpoints.all) endpoint.aheadMs = 60_000;
      await simulation.until(async () => (await describeSharedTable(north)) === undefined);
    }),
);

it('deletes its records of the items still to be sent to a region when that lost region is removed', () =>
  inRegions(twoRegions, async (simulation, east, west) => {
    await create(east);
    await replicate(simulation, east, [west]);
    simulation.cutOff(west);
    const items = Object.fromEntries(Array.from({ length: 20 }, (_, i) => [`k${i}`, 'kept']));
    await Promise.all(Object.keys(items).map((k) => ask(east, 'PutItem', itemOf(k, 'kept'))));
    const { context } = east.endpoints.all[0]!;
    const { id } = remoteMembers(await context.tables.get(TableName))[0]!;
    const countUnsentItems = async () =>
      (await readMetadataPage(context, { ...allKeys, id })).records.length;
    expect(await countUnsentItems()).toBe(20);
    simulation.configuredNames = ['east'];
    await ask(east, 'UpdateTable', { TableName, ReplicaUpdates: updatesOf('Delete', west) });
    await simulation.seconds(5);
    expect(await countUnsentItems()).toBe(0);
    expect(await itemsOf(east)).toEqual(items);
  }));
