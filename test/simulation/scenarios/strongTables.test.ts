/** Global tables that are strongly consistent across three regions. */
import { expect, it } from 'vitest';
import { checkLinearizable, kv } from '../../../conformance/history.ts';
import type { Operation } from '../../../conformance/history/operation.ts';
import { placeAfter } from '../../../src/storage/placement.ts';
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
import type { SeveralRegions, Site } from '../severalRegions.ts';

const isLong = process.env['BISIM_LONG'] === '1';
const three = ['east', 'west', 'north'];
const strong = { MultiRegionConsistency: 'STRONG' };

type List = { readonly L: readonly { readonly S: string }[] };
type Item = { readonly v: List } | undefined;
const valueOf = (item: Item): string | null => item?.v.L.map(({ S }) => S).join('') ?? null;

/** Errors that guarantee that nothing was written. */
const failures = ['ReplicatedWriteConflict', 'ServiceUnavailable'];

/**
 * Returns a random request. Writes are appends, which reveal any write that is lost or applied
 * twice.
 */
function requestOf(
  world: SeveralRegions,
  k: string,
  value: string,
): readonly [string, string, object] {
  const read = { ConsistentRead: true };
  const append = {
    UpdateExpression: 'SET v = list_append(if_not_exists(v, :none), :v)',
    ExpressionAttributeValues: { ':none': { L: [] }, ':v': { L: [{ S: value }] } },
  };
  const query = { KeyConditionExpression: 'k = :k', ExpressionAttributeValues: { ':k': { S: k } } };
  if (world.random.chance(0.05)) return ['delete', 'DeleteItem', keyOf(k)];
  return world.random.pick([
    ['append', 'UpdateItem', { ...keyOf(k), ...append }],
    ['append', 'UpdateItem', { ...keyOf(k), ...append }],
    ['get', 'GetItem', { ...keyOf(k), ...read }],
    ['get', 'Query', { TableName, ...query, ...read }],
  ] as const);
}

async function call(
  world: SeveralRegions,
  { endpoints }: Site,
  process: string,
): Promise<Operation> {
  const [key, value] = [`k${world.random.below(3)}`, `${process},`];
  const [op, operation, request] = requestOf(world, key, value);
  const invoke = world.events.nowUs;
  const { error, json } = await endpoints.ask(operation, request);
  const asked = { process, op, key, invoke, ...(op === 'append' && { value }) };
  const ended = { ...asked, return: world.events.nowUs };
  const item = (json['Item'] ?? (json['Items'] as Item[] | undefined)?.[0]) as Item;
  if (error === undefined)
    return { ...ended, status: 'ok', ...(op === 'get' && { result: valueOf(item) }) };
  if (failures.includes(error)) return { ...ended, status: 'fail' };
  endpoints.expect(operation, error, json);
  return { ...asked, return: null, status: 'info' };
}

async function fault(world: SeveralRegions, i: number): Promise<void> {
  const { random } = world;
  const site = random.pick(world.sites);
  const { region, endpoints } = random.pick(world.sites);
  const [endpoint, node] = [random.pick(endpoints.all), `n${1 + random.below(3)}`];
  if (i % 2 === 0) world.cutOff(site);
  else world.cuts.add(`${site.name} ${random.pick(three)}`);
  await world.seconds(1);
  endpoint.kill();
  if (i % 3 === 0) region.powerOff(node);
  if (i % 3 === 1)
    await region.controls[0]!.split(TableName, placeAfter(1 + random.below(98), 100));
  await world.seconds(2);
  endpoint.start();
  region.start(node);
  world.cuts.clear();
  await world.seconds(2);
}

it.each(Array.from({ length: isLong ? 20 : 1 }, (_, i) => i + 1))(
  'is linearizable while regions are partitioned, endpoints are killed and groups split: seed %i',
  (seed) =>
    inRegions(
      three,
      async (world, east, west, north) => {
        await create(east);
        await replicate(world, east, [west, north], strong);
        const history: Operation[] = [];
        const calls: Promise<unknown>[] = [];
        const ends = world.sites.map((site) =>
          meanwhile(world, 0.2, (i) => {
            calls.push(call(world, site, `${site.name}${i}`).then((done) => history.push(done)));
            return world.seconds(world.random.below(200) / 1_000);
          }),
        );
        for (let i = 0; i < (isLong ? 6 : 3); i += 1) await fault(world, i);
        await Promise.all(ends.map((end) => end()));
        await Promise.all(calls);
        const count = (status: string): number =>
          history.filter((each) => each.status === status).length;
        if (isLong)
          console.log(`ok ${count('ok')}, fail ${count('fail')}, unknown ${count('info')}`);
        expect(checkLinearizable(history, kv).verdict).toBe('ok');
        expect(count('ok')).toBeGreaterThan(40);
        await untilEqual(world, world.sites);
      },
      seed,
    ),
  600_000,
);

it('keeps serving with a witness when a replica is lost, and ends as a single table with every write', () =>
  inRegions(three, async (world, east, west, north) => {
    await create(east);
    await ask(east, 'PutItem', itemOf('older', 'kept'));
    await replicate(world, east, [west], {
      ...strong,
      GlobalTableWitnessUpdates: updatesOf('Create', north),
    });
    expect(await described(west)).toMatchObject({
      ...strong,
      Replicas: [{ RegionName: 'east' }],
      GlobalTableWitnesses: [{ RegionName: 'north' }],
    });
    expect(await ask(north, 'ListTables', {})).toEqual({ TableNames: [] });
    const witness = `!${TableName}`;
    for (const Statement of [
      `SELECT * FROM "${witness}"`,
      `UPDATE "${witness}" SET v = 'x' WHERE k = 'older'`,
    ])
      expect(await refusal(north, 'ExecuteStatement', { Statement })).toMatch(/^ResourceNotFound/);
    for (const operation of ['DescribeTable', 'Scan', 'DeleteTable', 'DescribeTimeToLive'])
      expect(await refusal(north, operation, { TableName: witness })).toMatch(/^Validation/);
    world.cutOff(east);
    await ask(west, 'PutItem', itemOf('newer', 'kept'));
    expect(await refusal(east, 'GetItem', { ...keyOf('newer'), ConsistentRead: true })).toMatch(
      /^ServiceUnavailable/,
    );
    const beganMs = world.nowMs;
    const puts = Array.from({ length: 20 }, () =>
      refusal(east, 'PutItem', itemOf('older', 'lost')),
    );
    for (const told of await Promise.all(puts)) expect(told).toMatch(/^ServiceUnavailable/);
    // Queued writes to one item must time out together, not one after another.
    expect(world.nowMs - beganMs).toBeLessThan(25_000);
    world.cuts.clear();
    world.cutOff(west);
    expect(await itemsOf(east)).toEqual({ older: 'kept', newer: 'kept' });
    const removal = {
      TableName,
      ReplicaUpdates: updatesOf('Delete', west),
      GlobalTableWitnessUpdates: updatesOf('Delete', north),
    };
    expect(await refusal(east, 'UpdateTable', removal)).toMatch(/^ServiceUnavailable: region west/);
    world.named = ['east', 'north'];
    await ask(east, 'UpdateTable', removal);
    await untilActive(world, [east]);
    await ask(east, 'TransactWriteItems', { TransactItems: [{ Put: itemOf('alone', 'kept') }] });
    expect(await itemsOf(east)).toEqual({ older: 'kept', newer: 'kept', alone: 'kept' });
    await world.until(
      async () => (await north.endpoints.all[0]!.context.tables.readAll()).length === 0,
    );
  }));

it('serves again from two replicas that are being deleted when their successor is lost before the handover', () =>
  inRegions(three, async (world, east, west, north) => {
    await create(east);
    await replicate(world, east, [west, north], strong);
    await ask(east, 'PutItem', itemOf('older', 'kept'));
    loseAfter(world, east, 'leave', 2);
    const both = updatesOf('Delete', west, north);
    await refusal(east, 'UpdateTable', { TableName, ReplicaUpdates: both });
    expect(await described(north)).toMatchObject({ TableStatus: 'DELETING' });
    world.named = ['west', 'north'];
    const removal = { TableName, ReplicaUpdates: updatesOf('Delete', east) };
    expect(await west.endpoints.ask('UpdateTable', removal)).not.toHaveProperty('error');
    await untilActive(world, [west, north]);
    await ask(north, 'PutItem', itemOf('newer', 'kept'));
    expect(await itemsOf(west)).toEqual({ older: 'kept', newer: 'kept' });
  }));
