/**
 * Global tables that are strongly consistent across three regions. A site is one region with its
 * endpoints. A witness is a region that votes on writes but serves no table.
 */
import { expect, it } from 'vitest';
import { checkLinearizable, kv } from '../../../conformance/history.ts';
import type { Operation } from '../../../conformance/project/binding/operation.ts';
import { keyHashAtFraction } from '../../../src/storage/placement.ts';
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
import type { MultiRegionSimulation, Site } from '../../simulation/multiRegion.ts';
import { isLong } from '../../tier.ts';

const threeRegions = ['east', 'west', 'north'];
const strongConsistency = { MultiRegionConsistency: 'STRONG' };

type List = { readonly L: readonly { readonly S: string }[] };
type Item = { readonly v: List } | undefined;
const valueOf = (item: Item): string | null => item?.v.L.map(({ S }) => S).join('') ?? null;

/** Errors that guarantee that nothing was written. */
const definiteFailures = ['ReplicatedWriteConflict', 'ServiceUnavailable'];

/**
 * Returns a random request: its name in the history, its DynamoDB operation, and its body. Writes
 * are appends, which reveal any write that is lost or applied twice.
 */
function randomRequest(
  simulation: MultiRegionSimulation,
  k: string,
  value: string,
): readonly [string, string, object] {
  const read = { ConsistentRead: true };
  const append = {
    UpdateExpression: 'SET v = list_append(if_not_exists(v, :none), :v)',
    ExpressionAttributeValues: { ':none': { L: [] }, ':v': { L: [{ S: value }] } },
  };
  const query = { KeyConditionExpression: 'k = :k', ExpressionAttributeValues: { ':k': { S: k } } };
  if (simulation.random.chance(0.05)) return ['delete', 'DeleteItem', keyOf(k)];
  return simulation.random.pick([
    ['append', 'UpdateItem', { ...keyOf(k), ...append }],
    ['append', 'UpdateItem', { ...keyOf(k), ...append }],
    ['get', 'GetItem', { ...keyOf(k), ...read }],
    ['get', 'Query', { TableName, ...query, ...read }],
  ] as const);
}

async function runOperation(
  simulation: MultiRegionSimulation,
  { endpoints }: Site,
  process: string,
): Promise<Operation> {
  const [key, value] = [`k${simulation.random.below(3)}`, `${process},`];
  const [op, operation, request] = randomRequest(simulation, key, value);
  const invoke = simulation.events.nowUs;
  const { error, json } = await endpoints.ask(operation, request);
  const invocation = { process, op, key, invoke, ...(op === 'append' && { value }) };
  const completion = { ...invocation, return: simulation.events.nowUs };
  const item = (json['Item'] ?? (json['Items'] as Item[] | undefined)?.[0]) as Item;
  if (error === undefined)
    return { ...completion, status: 'ok', ...(op === 'get' && { result: valueOf(item) }) };
  if (definiteFailures.includes(error)) return { ...completion, status: 'fail' };
  endpoints.expectTransient(operation, error, json);
  return { ...invocation, return: null, status: 'info' };
}

async function injectFaults(simulation: MultiRegionSimulation, i: number): Promise<void> {
  const { random } = simulation;
  const site = random.pick(simulation.sites);
  const { region, endpoints } = random.pick(simulation.sites);
  const [endpoint, node] = [random.pick(endpoints.all), `n${1 + random.below(3)}`];
  if (i % 2 === 0) simulation.cutOff(site);
  else simulation.cuts.add(`${site.name} ${random.pick(threeRegions)}`);
  await simulation.seconds(1);
  endpoint.kill();
  if (i % 3 === 0) region.powerOff(node);
  if (i % 3 === 1)
    await region.controls[0]!.split(TableName, keyHashAtFraction(1 + random.below(98), 100));
  await simulation.seconds(2);
  endpoint.start();
  region.start(node);
  simulation.cuts.clear();
  await simulation.seconds(2);
}

it.each(Array.from({ length: isLong ? 20 : 1 }, (_, i) => i + 1))(
  'a strongly consistent table is linearizable while regions are partitioned, endpoints are killed and groups split: seed %i',
  { tags: 'full', timeout: 600_000 },
  (seed) =>
    inRegions(
      threeRegions,
      async (simulation, east, west, north) => {
        await create(east);
        await replicate(simulation, east, [west, north], strongConsistency);
        const history: Operation[] = [];
        const calls: Promise<unknown>[] = [];
        const stops = simulation.sites.map((site) =>
          repeatInBackground(simulation, 0.2, (i) => {
            calls.push(
              runOperation(simulation, site, `${site.name}${i}`).then((operation) =>
                history.push(operation),
              ),
            );
            return simulation.seconds(simulation.random.below(200) / 1_000);
          }),
        );
        for (let i = 0; i < (isLong ? 6 : 3); i += 1) await injectFaults(simulation, i);
        await Promise.all(stops.map((stop) => stop()));
        await Promise.all(calls);
        const count = (status: string): number =>
          history.filter((each) => each.status === status).length;
        if (isLong)
          console.log(`ok ${count('ok')}, fail ${count('fail')}, unknown ${count('info')}`);
        expect(checkLinearizable(history, kv).verdict).toBe('ok');
        expect(count('ok')).toBeGreaterThan(40);
        await untilEqual(simulation, simulation.sites);
      },
      seed,
    ),
);

it('keeps serving with a witness when a replica is lost, and ends as a single table with every write', () =>
  inRegions(threeRegions, async (simulation, east, west, north) => {
    await create(east);
    await ask(east, 'PutItem', itemOf('older', 'kept'));
    await replicate(simulation, east, [west], {
      ...strongConsistency,
      GlobalTableWitnessUpdates: updatesOf('Create', north),
    });
    expect(await describeSharedTable(west)).toMatchObject({
      ...strongConsistency,
      Replicas: [{ RegionName: 'east' }],
      GlobalTableWitnesses: [{ RegionName: 'north' }],
    });
    expect(await ask(north, 'ListTables', {})).toEqual({ TableNames: [] });
    // A witness stores its votes under this internal name, which clients must not be able to use.
    const witnessTableName = `!${TableName}`;
    for (const Statement of [
      `SELECT * FROM "${witnessTableName}"`,
      `UPDATE "${witnessTableName}" SET v = 'x' WHERE k = 'older'`,
    ])
      expect(await requestError(north, 'ExecuteStatement', { Statement })).toMatch(
        /^ResourceNotFound/,
      );
    for (const operation of ['DescribeTable', 'Scan', 'DeleteTable', 'DescribeTimeToLive'])
      expect(await requestError(north, operation, { TableName: witnessTableName })).toMatch(
        /^Validation/,
      );
    simulation.cutOff(east);
    await ask(west, 'PutItem', itemOf('newer', 'kept'));
    expect(
      await requestError(east, 'GetItem', { ...keyOf('newer'), ConsistentRead: true }),
    ).toMatch(/^ServiceUnavailable/);
    const startMs = simulation.nowMs;
    const puts = Array.from({ length: 20 }, () =>
      requestError(east, 'PutItem', itemOf('older', 'lost')),
    );
    for (const error of await Promise.all(puts)) expect(error).toMatch(/^ServiceUnavailable/);
    // Queued writes to one item must time out together, not one after another.
    expect(simulation.nowMs - startMs).toBeLessThan(25_000);
    simulation.cuts.clear();
    simulation.cutOff(west);
    expect(await itemsOf(east)).toEqual({ older: 'kept', newer: 'kept' });
    const removal = {
      TableName,
      ReplicaUpdates: updatesOf('Delete', west),
      GlobalTableWitnessUpdates: updatesOf('Delete', north),
    };
    expect(await requestError(east, 'UpdateTable', removal)).toMatch(
      /^ServiceUnavailable: region west/,
    );
    simulation.configuredNames = ['east', 'north'];
    await ask(east, 'UpdateTable', removal);
    await untilActive(simulation, [east]);
    await ask(east, 'TransactWriteItems', { TransactItems: [{ Put: itemOf('alone', 'kept') }] });
    expect(await itemsOf(east)).toEqual({ older: 'kept', newer: 'kept', alone: 'kept' });
    await simulation.until(
      async () => (await north.endpoints.all[0]!.context.tables.readAll()).length === 0,
    );
  }));

it('two replicas that are being deleted serve again if the region that was to take over their writes is lost first', () =>
  inRegions(threeRegions, async (simulation, east, west, north) => {
    await create(east);
    await replicate(simulation, east, [west, north], strongConsistency);
    await ask(east, 'PutItem', itemOf('older', 'kept'));
    cutOffAfterCalls(simulation, east, 'leave', 2);
    const deleteBothReplicas = updatesOf('Delete', west, north);
    await requestError(east, 'UpdateTable', { TableName, ReplicaUpdates: deleteBothReplicas });
    expect(await describeSharedTable(north)).toMatchObject({ TableStatus: 'DELETING' });
    simulation.configuredNames = ['west', 'north'];
    const removal = { TableName, ReplicaUpdates: updatesOf('Delete', east) };
    expect(await west.endpoints.ask('UpdateTable', removal)).not.toHaveProperty('error');
    await untilActive(simulation, [west, north]);
    await ask(north, 'PutItem', itemOf('newer', 'kept'));
    expect(await itemsOf(west)).toEqual({ older: 'kept', newer: 'kept' });
  }));
