/**
 * Static stability: an endpoint keeps serving the tables that it knows while the group that stores
 * the table records (their definitions) has no quorum. `first` and `second` are the region's two
 * endpoints.
 */
import { afterEach, expect, it, vi } from 'vitest';
import { arnOf } from '../../../src/api/table/tableArn.ts';
import { tablesId } from '../../../src/services/metadata/metadata.ts';
import { Client, Unavailable } from '../../../src/services/requests/client.ts';
import { faultFreeTimes, withRegionFixture } from '../../simulation/calmRegion.ts';
import type { RegionFixture } from '../../simulation/calmRegion.ts';
import type { SimulatedEndpoint } from '../../simulation/simulatedEndpoint.ts';

afterEach(() => vi.restoreAllMocks());

const Key = { k: { S: 'a' } };
const denyReads = JSON.stringify({
  Version: '2012-10-17',
  Statement: [{ Effect: 'Deny', Principal: '*', Action: 'dynamodb:GetItem', Resource: '*' }],
});

/** Creates a table with one partition and one item, through the first endpoint only. */
async function createTableWithItem(
  { endpoints, first }: RegionFixture,
  TableName: string,
  overrides = {},
): Promise<void> {
  const definition = {
    TableName,
    ProvisionedThroughput: { ReadCapacityUnits: 100, WriteCapacityUnits: 100 },
    AttributeDefinitions: [{ AttributeName: 'k', AttributeType: 'S' }],
    KeySchema: [{ AttributeName: 'k', KeyType: 'HASH' }],
    ...overrides,
  };
  await endpoints.askUntilDone('CreateTable', definition, { at: first });
  await endpoints.askUntilDone('PutItem', { TableName, Item: Key }, { at: first });
}

const recordsGroup = ({ first }: RegionFixture): number =>
  first.context.items.groupsOf(tablesId)[0]!;

const nodesOf = ({ region }: RegionFixture, group: number): readonly string[] =>
  region.hosts.filter((id) => region.machine(id).node?.replicas.has(group));

/** Makes only the table records unreadable, until the returned function is called. */
function cutOffRecords(fixture: RegionFixture): () => void {
  const [{ ask }, recordsGroupNumber] = [Client.prototype, recordsGroup(fixture)];
  const spy = vi.spyOn(Client.prototype, 'ask');
  spy.mockImplementation(async function (this: Client, group, ...rest) {
    if (group !== recordsGroupNumber) return ask.call(this, group, ...rest);
    await fixture.seconds(5);
    throw new Unavailable('no quorum');
  });
  return () => spy.mockRestore();
}

const readOutcome = async (endpoint: SimulatedEndpoint, TableName: string): Promise<string> =>
  (await endpoint.ask('GetItem', { TableName, Key })).error ?? 'ok';

it(
  'serves a table whose own group has a quorum after two members of the records group die',
  { tags: 'full' },
  () =>
    withRegionFixture(
      async (fixture) => {
        const { region, first, second, seconds } = fixture;
        const names = ['one', 'two', 'three'];
        for (const name of names) await createTableWithItem(fixture, name);
        await seconds(2);
        const members = nodesOf(fixture, recordsGroup(fixture));
        const nonMembers = await Promise.all(
          names.map(async (name) => {
            const tableNodes = nodesOf(
              fixture,
              (await first.context.tables.get(name)).parts![0]!.group,
            );
            return members.find((id) => !tableNodes.includes(id));
          }),
        );
        const index = nonMembers.findIndex((id) => id !== undefined);
        expect(index).not.toBe(-1);
        const TableName = names[index]!;
        const killedNodes = [nonMembers[index]!, members.find((id) => id !== nonMembers[index])!];
        for (const id of killedNodes) region.kill(id);
        await seconds(10);

        // The second endpoint has never had a request for the table.
        for (const endpoint of [first, second]) {
          const responses = [
            await endpoint.ask('PutItem', { TableName, Item: Key }),
            await endpoint.ask('GetItem', { TableName, Key }),
            await endpoint.ask('GetItem', { TableName, Key, ConsistentRead: true }),
            await endpoint.ask('Scan', { TableName }),
          ];
          expect(responses).toMatchObject([
            {},
            { json: { Item: Key } },
            { json: { Item: Key } },
            {},
          ]);
          expect(responses.flatMap(({ error }) => error ?? [])).toEqual([]);
          expect(endpoint.context.tables.staleCount).toBe(1);
        }
        expect((await first.ask('DescribeTable', { TableName })).error).toBe('ServiceUnavailable');

        for (const id of killedNodes) region.start(id);
        await seconds(10);
        expect([first, second].map(({ context }) => context.tables.staleCount)).toEqual([0, 0]);
      },
      undefined,
      1,
      { ...faultFreeTimes, hasSpareNode: true },
    ),
);

it('an endpoint waits only once, for one second, for unavailable table records, and then serves items, transactions and streams without delay', () =>
  withRegionFixture(async (fixture) => {
    const { endpoints, first, second, seconds } = fixture;
    const TableName = 'orders';
    const StreamSpecification = { StreamEnabled: true, StreamViewType: 'KEYS_ONLY' };
    await createTableWithItem(fixture, TableName, { StreamSpecification });
    const TransactItems = [{ Put: { TableName, Item: Key } }];
    await endpoints.askUntilDone('TransactWriteItems', { TransactItems }, { at: first });
    const { Table } = await endpoints.askUntilDone('DescribeTable', { TableName }, { at: first });
    const StreamArn = (Table as { LatestStreamArn: string }).LatestStreamArn;
    await seconds(3);
    cutOffRecords(fixture);
    await seconds(20);

    const { clock } = second.context;
    const startMs = clock.nowMs();
    expect(await readOutcome(second, TableName)).toBe('ok');
    const requests = {
      UpdateItem: { TableName, Key },
      BatchGetItem: { RequestItems: { [TableName]: { Keys: [Key] } } },
      ExecuteStatement: { Statement: `SELECT * FROM ${TableName}` },
      TransactWriteItems: { TransactItems },
      DescribeStream: { StreamArn },
    };
    for (const [operation, request] of Object.entries(requests))
      expect([operation, (await second.ask(operation, request)).error]).toEqual([
        operation,
        undefined,
      ]);
    expect(Math.round((clock.nowMs() - startMs) / 1_000)).toBe(1);
    expect(await readOutcome(second, 'unknown')).toBe('ServiceUnavailable');
  }));

it('an endpoint enforces the policies and deletions that it read before an outage of the table records, and later ones after the outage', () =>
  withRegionFixture(async (fixture) => {
    const { endpoints, first, second, seconds } = fixture;
    const deny = (name: string): Promise<unknown> => {
      const request = { ResourceArn: arnOf(name), Policy: denyReads };
      return endpoints.askUntilDone('PutResourcePolicy', request, { at: first });
    };
    const names = ['denied', 'deleted', 'late'];
    for (const name of names) await createTableWithItem(fixture, name);
    for (const name of names) expect(await readOutcome(second, name)).toBe('ok');
    await deny('denied');
    await endpoints.askUntilDone('DeleteTable', { TableName: 'deleted' }, { at: first });
    await seconds(2);
    const resume = second.pause();
    await deny('late');
    const restoreRecords = cutOffRecords(fixture);
    resume();
    await seconds(2);

    const readAll = (endpoint: SimulatedEndpoint) =>
      Promise.all(names.map((name) => readOutcome(endpoint, name)));
    expect(await readAll(first)).toEqual(['AccessDenied', 'ServiceUnavailable', 'AccessDenied']);
    expect(await readAll(second)).toEqual(['AccessDenied', 'ServiceUnavailable', 'ok']);
    restoreRecords();
    await seconds(6);
    expect(await readAll(second)).toEqual(['AccessDenied', 'ResourceNotFound', 'AccessDenied']);
  }));

it('an endpoint does not mistake its own pause for an outage of the table records', () =>
  withRegionFixture(async (fixture) => {
    const { endpoints, first, second, seconds } = fixture;
    await createTableWithItem(fixture, 'paused');
    await seconds(2);
    const readBeforePause = readOutcome(second, 'paused');
    const resume = second.pause();
    const request = { ResourceArn: arnOf('paused'), Policy: denyReads };
    await endpoints.askUntilDone('PutResourcePolicy', request, { at: first });
    await seconds(3);
    resume();
    await readBeforePause;
    expect(second.context.tables.staleCount).toBe(0);
    expect(await readOutcome(second, 'paused')).toBe('AccessDenied');
  }));
