/** Last-writer-wins global tables under network partitions, kills and splits. */
import { expect, it } from 'vitest';
import { everything, listedUnder } from '../../../src/api/global/itemSteps.ts';
import { hear, newsOf } from '../../../src/api/global/greeting.ts';
import { planned } from '../../../src/api/global/joining.ts';
import { othersOf } from '../../../src/api/table/replication.ts';
import type { Replica } from '../../../src/api/table/replication.ts';
import { keyOfItem } from '../../../src/api/table/itemKeys.ts';
import { severalText } from '../../../src/item/change.ts';
import { storedText } from '../../../src/item/storedText.ts';
import { placeAfter } from '../../../src/storage/placement.ts';
import { index as vectorIndex } from '../../api/cases/vectorParts.ts';
import {
  ask,
  create,
  described,
  itemOf,
  itemsOf,
  keyOf,
  loseAfter,
  meanwhile,
  refusal,
  replicate,
  TableName,
  untilActive,
  untilEqual,
  updatesOf,
} from '../globalCalls.ts';
import { inRegions } from '../severalRegions.ts';
import type { Site } from '../severalRegions.ts';

const isLong = process.env['BISIM_LONG'] === '1';
const two = ['east', 'west'];
const three = [...two, 'north'];

it(
  'converges within a minute after two regions were partitioned under load',
  () =>
    inRegions(two, async (world, east, west) => {
      await create(east);
      await replicate(world, east, [west]);
      const [cutSeconds, keys, restSeconds] = isLong ? [600, 10_000, 0.05] : [30, 60, 0.2];
      const last = new Map<string, string | undefined>();
      let writes = 0;
      world.cutOff(west);
      // A single client writes to both regions, so that the order of the writes is known.
      const end = meanwhile(world, restSeconds, async (i) => {
        const [site, k] = [world.random.pick([east, west]), `k${world.random.below(keys)}`];
        const v = i % 7 === 0 ? undefined : `${site.name} ${i}`;
        await (v ? ask(site, 'PutItem', itemOf(k, v)) : ask(site, 'DeleteItem', keyOf(k)));
        last.set(k, v);
        writes += 1;
      });
      await world.seconds(cutSeconds);
      await end();
      expect(await itemsOf(east)).not.toEqual(await itemsOf(west));
      world.cuts.clear();
      const healedMs = world.nowMs;
      const items = await untilEqual(world, [east, west]);
      const seconds = (world.nowMs - healedMs) / 1_000;
      if (isLong)
        console.log(`${writes} writes of ${last.size} items: equal after ${seconds.toFixed(1)} s`);
      expect(items).toEqual(Object.fromEntries(last));
      expect(seconds).toBeLessThan(60);
    }),
  3_600_000,
);

it('backfills new replicas of a table under writes, while endpoints are killed and groups split', () =>
  inRegions(three, async (world, east, west, north) => {
    await create(east);
    const last = new Map<string, string | undefined>();
    const write = async (site: Site, k: string, v: string | undefined): Promise<void> => {
      await (v ? ask(site, 'PutItem', itemOf(k, v)) : ask(site, 'DeleteItem', keyOf(k)));
      last.set(k, v);
    };
    await Promise.all(
      Array.from({ length: isLong ? 1_200 : 100 }, (_, i) => write(east, `k${i}`, 'old')),
    );
    const writer = (site: Site, of: number) =>
      meanwhile(world, 0.2, (i) =>
        write(site, `k${2 * (i % 40) + of}`, i % 5 ? `${i}` : undefined),
      );
    const ends = [writer(east, 0)];
    await replicate(world, east, [west]);
    ends.push(writer(west, 1));
    await ask(west, 'UpdateTable', { TableName, ReplicaUpdates: updatesOf('Create', north) });
    for (let i = 1; i <= (isLong ? 6 : 3); i += 1) {
      const { region, endpoints } = world.sites[i % 3]!;
      const endpoint = world.random.pick(endpoints.all);
      endpoint.kill();
      while (!(await region.controls[0]!.split(TableName, placeAfter(i, 7))))
        await world.seconds(1);
      await world.seconds(0.5);
      endpoint.start();
    }
    await untilActive(world, world.sites);
    await Promise.all(ends.map((end) => end()));
    expect(await untilEqual(world, world.sites)).toEqual(Object.fromEntries(last));
  }));

it('orders a write after a write that it has seen, despite clock skew', () =>
  inRegions(two, async (world, east, west) => {
    await create(east);
    await replicate(world, east, [west]);
    for (const endpoint of east.endpoints.all) endpoint.aheadMs = 200_000;
    await ask(east, 'PutItem', itemOf('a', 'first'));
    await world.until(async () => (await itemsOf(west))['a'] === 'first');
    await ask(west, 'TransactWriteItems', { TransactItems: [{ Put: itemOf('a', 'second') }] });
    await world.until(async () => (await itemsOf(east))['a'] === 'second');
  }));

it('reports and repairs items that changed without a new timestamp', () =>
  inRegions(two, async (world, east, west) => {
    await create(east);
    await ask(east, 'PutItem', itemOf('older', 'right'));
    await replicate(world, east, [west]);
    for (const k of ['changed', 'lost']) await ask(east, 'PutItem', itemOf(k, 'right'));
    const right = await untilEqual(world, [east, west]);
    const damage = async ({ endpoints }: Site, k: string, v?: string): Promise<void> => {
      const { items, tables } = endpoints.all[0]!.context;
      const item = new Map(
        Object.entries({ k, v: v ?? '' }).map(([name, value]) => [
          name,
          { type: 'S', value } as const,
        ]),
      );
      const value = v === undefined ? null : storedText(item);
      await items.change(
        keyOfItem(await tables.get(TableName), item),
        severalText({ value, also: [] }),
      );
    };
    await Promise.all([
      damage(east, 'changed', 'wrong'),
      damage(east, 'lost'),
      damage(west, 'older', 'wrong'),
    ]);
    expect(await untilEqual(world, [east, west])).toEqual(right);
    const all = world.sites.flatMap(({ endpoints }) => endpoints.all);
    const logged = all.map(({ wrong }) => wrong).join();
    for (const k of Object.keys(right)) expect(logged).toContain(`{"k":{"S":"${k}"}}`);
    for (const endpoint of all) endpoint.wrong = undefined;
  }));

it('lets only one of two regions create a replica under the same name, and leaves the other unchanged', () =>
  inRegions(three, async (world, east, west, north) => {
    await Promise.all([create(east), create(west)]);
    const add = (site: Site, to: Pick<Site, 'name'>): Promise<string> =>
      refusal(site, 'UpdateTable', { TableName, ReplicaUpdates: updatesOf('Create', to) });
    expect(await add(east, west)).toMatch(/^Validation: .* exists there already/);
    expect(await add(east, { name: 'south' })).toMatch(/^Validation: Region south is not known/);
    world.cutOff(north);
    expect(await add(east, north)).toMatch(/^ServiceUnavailable: region north does not answer/);
    world.cuts.clear();
    expect(await described(east)).not.toHaveProperty('Replicas');
    expect(await described(north)).toBeUndefined();
    const told = await Promise.all([add(east, north), add(west, north)]);
    const [winner, loser] = told[0].startsWith('undefined') ? [east, west] : [west, east];
    expect(told.filter((each) => each.includes('exists'))).toHaveLength(1);
    await untilActive(world, world.sites);
    expect(await described(north)).toMatchObject({ Replicas: [{ RegionName: winner.name }] });
    expect(await described(loser)).not.toHaveProperty('Replicas');
  }));

it('keeps one of two replicas that delete each other, with the writes of both', () =>
  inRegions(two, async (world, east, west) => {
    await create(east);
    await replicate(world, east, [west]);
    const remove = async (site: Site, other: Site): Promise<void> => {
      await ask(site, 'PutItem', itemOf(site.name, 'kept'));
      await ask(site, 'UpdateTable', { TableName, ReplicaUpdates: updatesOf('Delete', other) });
    };
    await Promise.all([remove(east, west), remove(west, east)]);
    await world.until(async () => (await described(west)) === undefined);
    await untilActive(world, [east]);
    expect(await itemsOf(east)).toEqual({ east: 'kept', west: 'kept' });
  }));

it('forwards the writes that a deleted replica had received from an earlier deleted replica', () =>
  inRegions(three, async (world, east, west, north) => {
    await create(east);
    await replicate(world, east, [west, north]);
    await untilEqual(world, world.sites);
    world.cuts.add('west north').add('north west');
    await ask(west, 'PutItem', itemOf('west', 'kept'));
    for (const [heir, leaver] of [
      [east, west],
      [north, east],
    ] as const) {
      await ask(heir, 'UpdateTable', { TableName, ReplicaUpdates: updatesOf('Delete', leaver) });
      await world.until(async () => (await described(leaver)) === undefined);
    }
    expect(await itemsOf(north)).toEqual({ west: 'kept' });
  }));

it('keeps the latest change to each setting when regions changed settings during a partition', () =>
  inRegions(two, async (world, east, west) => {
    await create(east);
    await replicate(world, east, [west]);
    world.cutOff(west);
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
    await world.seconds(5);
    const ProvisionedThroughput = { ReadCapacityUnits: 7, WriteCapacityUnits: 7 };
    await ask(west, 'UpdateTable', {
      TableName,
      BillingMode: 'PROVISIONED',
      ProvisionedThroughput,
    });
    // The earlier capacity change loses, although its region is contacted first.
    world.cuts.delete('west east');
    await world.seconds(15);
    world.cuts.clear();
    await world.seconds(20);
    for (const site of world.sites) {
      expect(await described(site)).toMatchObject({
        ProvisionedThroughput,
        GlobalSecondaryIndexes: [{ ...index, ProvisionedThroughput }],
      });
      expect(await ask(site, 'DescribeTimeToLive', { TableName })).toMatchObject({
        TimeToLiveDescription: { TimeToLiveStatus: 'ENABLED' },
      });
    }
  }));

it('can delete a vector index that was created while another region switched to provisioned capacity', () =>
  inRegions(two, async (world, east, west) => {
    await create(east);
    await replicate(world, east, [west]);
    world.cutOff(west);
    const change = (update: object) =>
      ask(east, 'UpdateTable', { TableName, VectorIndexUpdates: [update] });
    await change({ Create: vectorIndex('near') });
    const ProvisionedThroughput = { ReadCapacityUnits: 7, WriteCapacityUnits: 7 };
    await ask(west, 'UpdateTable', {
      TableName,
      BillingMode: 'PROVISIONED',
      ProvisionedThroughput,
    });
    world.cuts.clear();
    await world.seconds(20);
    expect(await described(east)).toMatchObject({
      ProvisionedThroughput,
      VectorIndexes: [{ IndexName: 'near' }],
    });

    await change({ Delete: { IndexName: 'near' } });

    await world.seconds(20);
    for (const site of world.sites)
      expect(await described(site)).not.toHaveProperty('VectorIndexes');
  }));

it('waits for a planned replica of a long-established global table to be created', () =>
  inRegions(three, async (world, east, west, north) => {
    await create(east);
    await replicate(world, east, [west]);
    await world.seconds(61);
    const { context } = east.endpoints.all[0]!;
    const table = (await context.tables.get(TableName)) as Replica;
    const member = planned(context, north.name, 'filling');
    await hear(context, table, { ...newsOf(table), members: [member] });
    await world.seconds(10);
    expect(await described(west)).toMatchObject({ Replicas: [{}, { RegionName: 'north' }] });
    await untilActive(world, [east, west]);
    expect(await described(west)).toMatchObject({ Replicas: [{ RegionName: 'east' }] });
  }));

it('serves again from a replica that is being deleted when its successor is lost before the handover', () =>
  inRegions(two, async (world, east, west) => {
    await create(east);
    await replicate(world, east, [west]);
    await ask(west, 'PutItem', itemOf('a', 'kept'));
    loseAfter(world, east, 'leave');
    await refusal(east, 'UpdateTable', { TableName, ReplicaUpdates: updatesOf('Delete', west) });
    const removal = { TableName, ReplicaUpdates: updatesOf('Delete', east) };
    expect(await refusal(west, 'UpdateTable', removal)).toMatch(/^ResourceInUse/);
    world.named = ['west'];
    expect(await west.endpoints.ask('UpdateTable', removal)).not.toHaveProperty('error');
    await untilActive(world, [west]);
    expect(await itemsOf(west)).toEqual({ a: 'kept' });
  }));

it('keeps an item that was renewed in one region before another expired it', () =>
  inRegions(two, async (world, east, west) => {
    await create(east);
    const TimeToLiveSpecification = { AttributeName: 't', Enabled: true };
    await ask(east, 'UpdateTimeToLive', { TableName, TimeToLiveSpecification });
    await replicate(world, east, [west]);
    const put = (k: string, v: string, seconds: number): Promise<unknown> => {
      const t = { N: String(Math.floor(east.endpoints.all[0]!.context.nowMs() / 1_000) + seconds) };
      return ask(east, 'PutItem', { TableName, Item: { ...itemOf(k, v).Item, t } });
    };
    for (const k of ['renewed', 'over']) await put(k, 'first', 30);
    await world.until(async () => Object.keys(await itemsOf(west)).length === 2);
    world.cutOff(west);
    await put('renewed', 'second', 3_600);
    for (const endpoint of west.endpoints.all) endpoint.aheadMs = 100_000;
    await world.until(async () => Object.keys(await itemsOf(west)).length === 0);
    world.cuts.clear();
    expect(await untilEqual(world, [east, west])).toEqual({ renewed: 'second' });
  }));

it('creates no replica for a failed request, even if the request could not be rolled back', () =>
  inRegions(three, async (world, east, west, north) => {
    await create(east);
    await replicate(world, east, [west]);
    loseAfter(world, east, 'create');
    const request = { TableName, ReplicaUpdates: updatesOf('Create', north) };
    expect(await refusal(east, 'UpdateTable', request)).toMatch(/^ServiceUnavailable/);
    expect(await described(north)).toMatchObject({ TableStatus: 'CREATING' });
    world.cuts.clear();
    await world.seconds(15);
    for (const site of [east, west]) expect((await described(site))!['Replicas']).toHaveLength(1);
    for (const endpoint of north.endpoints.all) endpoint.aheadMs = 60_000;
    await world.until(async () => (await described(north)) === undefined);
  }));

it('deletes the replication marks that it kept for a lost region', () =>
  inRegions(two, async (world, east, west) => {
    await create(east);
    await replicate(world, east, [west]);
    world.cutOff(west);
    const items = Object.fromEntries(Array.from({ length: 20 }, (_, i) => [`k${i}`, 'kept']));
    await Promise.all(Object.keys(items).map((k) => ask(east, 'PutItem', itemOf(k, 'kept'))));
    const { context } = east.endpoints.all[0]!;
    const { id } = othersOf(await context.tables.get(TableName))[0]!;
    const marks = async () => (await listedUnder(context, { ...everything, id })).found.length;
    expect(await marks()).toBe(20);
    world.named = ['east'];
    await ask(east, 'UpdateTable', { TableName, ReplicaUpdates: updatesOf('Delete', west) });
    await world.seconds(5);
    expect(await marks()).toBe(0);
    expect(await itemsOf(east)).toEqual(items);
  }));
