/**
 * An endpoint is paused in the middle of an operation, and resumes after the table has changed.
 *
 * `first` and `second` are the region's two endpoints. `aheadMs` offsets an endpoint's wall clock.
 * `recoverableBank` creates the table `bank` with 20 accounts and point-in-time recovery.
 */
import { expect, it, vi } from 'vitest';
import { readRankings } from '../../../src/api/insights/reports.ts';
import { Metadata } from '../../../src/services/metadata/metadata.ts';
import { Unavailable } from '../../../src/services/requests/client.ts';
import { itemKeyPrefix } from '../../../src/storage/placement.ts';
import { bankTable, booking } from '../../simulation/bankRequests.ts';
import { withRegionFixture } from '../../simulation/calmRegion.ts';
import type { RegionFixture } from '../../simulation/calmRegion.ts';
import { recoverableBank } from '../../simulation/recoverableBank.ts';
import type { SimulatedEndpoint } from '../../simulation/simulatedEndpoint.ts';

const TableName = 'held';
const createRequest = {
  TableName,
  BillingMode: 'PAY_PER_REQUEST',
  AttributeDefinitions: [{ AttributeName: 'k', AttributeType: 'S' }],
  KeySchema: [{ AttributeName: 'k', KeyType: 'HASH' }],
};
const ttlRequest = (Enabled: boolean) => ({
  TableName,
  TimeToLiveSpecification: { Enabled, AttributeName: 'until' },
});

it('expires nothing once time to live is disabled', () =>
  withRegionFixture(async ({ endpoints, first, second, seconds }) => {
    await endpoints.askUntilDone('CreateTable', createRequest);
    second.kill();
    const { items, nowMs } = first.context;
    const range = items.range.bind(items);
    const resumeCallbacks: (() => void)[] = [];
    vi.spyOn(items, 'range').mockImplementation(async (request) => {
      if (request.isEventual) await new Promise<void>((resume) => resumeCallbacks.push(resume));
      return range(request);
    });
    // The setting may change only once an hour.
    first.aheadMs = -3_700_000;
    expect((await first.ask('UpdateTimeToLive', ttlRequest(true))).error).toBeUndefined();
    first.aheadMs = 0;
    while (resumeCallbacks.length === 0) await seconds(1);
    expect((await first.ask('UpdateTimeToLive', ttlRequest(false))).error).toBeUndefined();
    const Item = { k: { S: 'a' }, until: { N: `${Math.floor(nowMs() / 1_000) - 100}` } };
    await first.ask('PutItem', { TableName, Item });
    await seconds(1);
    vi.mocked(items.range).mockRestore();
    for (const resume of resumeCallbacks) resume();
    await seconds(5);
    expect((await first.ask('Scan', { TableName })).json['Items']).toEqual([Item]);
  }));

it(
  'leaves no groups behind for a table that was deleted while an endpoint waited for its creation',
  { tags: 'full' },
  () =>
    withRegionFixture(async ({ endpoints, first, second, seconds }) => {
      await endpoints.askUntilDone('CreateTable', { ...createRequest, TableName: 'other' });
      const groups = second.context.groups!;
      const ensureGroups = groups.ensureGroups.bind(groups);
      let pausedCreation: { readonly id: string; readonly resume: () => void } | undefined;
      vi.spyOn(groups, 'ensureGroups').mockImplementationOnce(async (id, ...rest) => {
        await new Promise<void>((resume) => (pausedCreation = { id, resume }));
        return ensureGroups(id, ...rest);
      });
      const creating = second.ask('CreateTable', createRequest);
      await seconds(3);
      expect((await first.ask('DeleteTable', { TableName })).error).toBeUndefined();
      await seconds(30);
      const metadata = new Metadata(first.context.items);
      await metadata.find();
      expect(await metadata.placements.find(pausedCreation!.id)).toBeUndefined();
      pausedCreation!.resume();
      await creating;
      await seconds(30);
      expect(await metadata.placements.find(pausedCreation!.id)).toBeUndefined();
    }),
);

it('includes a committed transaction in the final backup of a deleted table', () =>
  withRegionFixture(async (fixture) => {
    const { ask, until, scan } = await recoverableBank(fixture);
    const { first, second, seconds } = fixture;
    const before = await scan(bankTable);
    const { coordinator } = first.context.transactions;
    const release = vi.spyOn(coordinator, 'release').mockReturnValue(new Promise(() => undefined));
    void first.ask('TransactWriteItems', { TransactItems: [{ Update: booking('late', 1, 0) }] });
    while (release.mock.calls.length === 0) await seconds(0.01);
    release.mockRestore();
    await second.ask('DeleteTable', { TableName: bankTable });
    await until('DescribeTable', { TableName: bankTable }, 'ResourceNotFound');
    const { BackupSummaries } = await ask('ListBackups', { BackupType: 'SYSTEM' });
    const [{ BackupArn }] = BackupSummaries as [{ BackupArn: string }];
    await ask('RestoreTableFromBackup', { BackupArn, TargetTableName: 'again' });
    expect(await scan('again')).toHaveLength(before.length + 1);
  }));

async function startBackup(fixture: RegionFixture): Promise<{ readonly BackupArn: string }> {
  await recoverableBank(fixture);
  fixture.second.kill();
  const { json } = await fixture.first.ask('CreateBackup', {
    TableName: bankTable,
    BackupName: 'one',
  });
  return { BackupArn: (json['BackupDetails'] as { BackupArn: string }).BackupArn };
}

async function waitForBackup(
  endpoint: SimulatedEndpoint,
  { seconds }: RegionFixture,
  backup: object,
): Promise<void> {
  while (!JSON.stringify(await endpoint.ask('DescribeBackup', backup)).includes('AVAILABLE'))
    await seconds(1);
}

it('writes no items for a restore once its target table is deleted', () =>
  withRegionFixture(async (fixture) => {
    const { first, seconds } = fixture;
    const backup = await startBackup(fixture);
    await waitForBackup(first, fixture, backup);
    const { archive, items, tables } = first.context;
    const read = archive!.backups.items.bind(archive!.backups);
    const slowRead = vi.spyOn(archive!.backups, 'items').mockImplementation(async function* (id) {
      await seconds(8);
      yield* read(id);
    });
    await first.ask('RestoreTableFromBackup', { ...backup, TargetTableName: TableName });
    while (slowRead.mock.calls.length === 0) await seconds(0.3);
    const from = itemKeyPrefix + (await tables.find(TableName))!.id;
    expect((await first.ask('DeleteTable', { TableName })).error).toBeUndefined();
    await seconds(14);
    const tableRange = { group: 1, from, until: `${from}\u007f`, isEventual: false, itemsMax: 99 };
    expect((await items.range(tableRange)).items).toEqual([]);
  }));

it('leaves no objects of a backup that another endpoint completed and the client deleted', () =>
  withRegionFixture(async (fixture) => {
    const { first, second, region, seconds } = fixture;
    const { backups } = first.context.archive!;
    const write = backups.write.bind(backups);
    let resume: (() => void) | undefined;
    vi.spyOn(backups, 'write').mockImplementationOnce((id, texts) => {
      resume = first.pause();
      return write(id, texts);
    });
    const backup = await startBackup(fixture);
    while (resume === undefined) await seconds(0.3);
    second.start();
    await waitForBackup(second, fixture, backup);
    await second.ask('DeleteBackup', backup);
    resume();
    await seconds(15);
    expect(
      [...region.objects.all.keys()].filter((name) => name.startsWith('table-backup')),
    ).toEqual([]);
  }));

it('rejects a new transaction on a table that is being deleted, once the deletion has finished the earlier ones', () =>
  withRegionFixture(async (fixture) => {
    const { until } = await recoverableBank(fixture);
    const { first, second, seconds } = fixture;
    const write = () =>
      first.ask('TransactWriteItems', { TransactItems: [{ Update: booking('late', 1, 0) }] });
    await write();
    // The first endpoint keeps a stale record of the table, and leaves the deletion to the second.
    const table = (await first.context.tables.find(bankTable))!;
    vi.spyOn(first.context.tables, 'all').mockResolvedValue([]);
    vi.spyOn(first.context.tables, 'get').mockResolvedValue(table);
    const findById = first.context.tables.findById.bind(first.context.tables);
    vi.spyOn(first.context.tables, 'findById').mockImplementation((name, id, isStale) =>
      isStale ? findById(name, id, true) : Promise.resolve(table),
    );
    const { sweep } = second.context.transactions;
    const finishAllOnTable = sweep.finishAllOnTable.bind(sweep);
    let lateError: string | undefined = 'not asked';
    vi.spyOn(sweep, 'finishAllOnTable').mockImplementationOnce(async (id) => {
      await finishAllOnTable(id);
      lateError = (await write()).error;
    });
    await second.ask('DeleteTable', { TableName: bankTable });
    await seconds(10);
    expect(lateError).toBe('ResourceNotFound');
    await until('DescribeTable', { TableName: bankTable }, 'ResourceNotFound');
  }));

it('fails a batch write with the underlying error if none of its items was written', () =>
  withRegionFixture(async ({ endpoints, first }) => {
    await endpoints.askUntilDone('CreateTable', createRequest);
    await first.context.tables.get(TableName);
    vi.spyOn(first.context.items, 'change').mockRejectedValue(new Unavailable('no leader'));
    const RequestItems = { [TableName]: [{ PutRequest: { Item: { k: { S: 'a' } } } }] };
    expect((await first.ask('BatchWriteItem', { RequestItems })).error).toBe('ServiceUnavailable');
  }));

it('Contributor Insights counts each request once even if one of its reports could not be written', () =>
  withRegionFixture(async ({ endpoints, first, seconds }) => {
    await endpoints.askUntilDone('CreateTable', createRequest);
    await first.ask('UpdateContributorInsights', {
      TableName,
      ContributorInsightsAction: 'ENABLE',
    });
    await first.ask('PutItem', { TableName, Item: { k: { S: 'a' } } });
    await seconds(3);
    const { items, nowMs } = first.context;
    const change = items.change.bind(items);
    const failingWriteSpy = vi.spyOn(items, 'change').mockImplementation((key, ...rest) => {
      if (!key.includes('insights')) return change(key, ...rest);
      failingWriteSpy.mockRestore();
      return Promise.reject(new Unavailable('no leader'));
    });
    await seconds(6);
    expect(vi.isMockFunction(items.change)).toBe(false);
    expect(await readRankings(items, nowMs())).toMatchObject([{ top: [['k="a"', 3]] }]);
  }));
