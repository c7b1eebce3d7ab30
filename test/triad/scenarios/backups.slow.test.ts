/**
 * Backups and restores of tables that are being written, split and deleted. With BISIM_LONG=1, the
 * first test restores to 200 points in time.
 *
 * `recoverableBank` creates the table `bank` with 20 accounts and point-in-time recovery. Its
 * `until` repeats a request until the response contains the given text. `first` and `second` are
 * the region's two endpoints. `aheadMs` offsets an endpoint's wall clock.
 */
import { expect, it, vi } from 'vitest';
import { runRetentionPass } from '../../../src/api/maintenance/retention.ts';
import { keyHashAtFraction } from '../../../src/storage/placement.ts';
import { bankTable as TableName, booking } from '../../simulation/bankRequests.ts';
import { withRegionFixture } from '../../simulation/calmRegion.ts';
import type { RegionFixture } from '../../simulation/calmRegion.ts';
import { recoverableBank } from '../../simulation/recoverableBank.ts';
import { SeededRandom } from '../../simulation/seededRandom.ts';
import { VersionHistory } from '../../simulation/versionHistory.ts';
import { isLong } from '../../tier.ts';

const restoreCount = isLong ? 200 : 8;

it(
  'restores a table to any second during which it was written, across splits',
  { tags: 'full', timeout: 1_800_000 },
  () =>
    withRegionFixture(async (fixture) => {
      const { ask, scan } = await recoverableBank(fixture);
      const random = new SeededRandom(1);
      const nowMs = (): number => fixture.first.context.nowMs();
      const history = new VersionHistory(fixture, await scan(TableName));
      await fixture.seconds(2);
      const startMs = nowMs();
      for (let splits = 0; splits < 4; splits += 1) {
        await fixture.seconds(restoreCount / 4);
        const splitHash = keyHashAtFraction(random.between(1, 996), 997);
        expect(await fixture.region.controls[0]!.split(TableName, splitHash)).toBe(true);
      }
      const endMs = nowMs();
      await fixture.seconds(2);
      await history.stop();
      for (let i = 0; i < restoreCount; i += 1) {
        const atMs = random.between(startMs, endMs);
        await ask('RestoreTableToPointInTime', {
          SourceTableName: TableName,
          TargetTableName: `then${i}`,
          RestoreDateTime: atMs / 1_000,
        });
        const items = await scan(`then${i}`);
        expect(history.mismatchesAt(atMs, items), `at ${atMs}`).toEqual([]);
        // Check that the history is precise enough to distinguish this time from nearby ones.
        for (const offsetMs of [-2_000, 2_000])
          expect(history.mismatchesAt(atMs + offsetMs, items)).not.toEqual([]);
        await ask('DeleteTable', { TableName: `then${i}` });
      }
    }),
);

it('completes a backup while its table is deleted and the endpoints are killed', () =>
  withRegionFixture(async (fixture) => {
    const { ask, until, scan, backUp } = await recoverableBank(fixture);
    const items = await scan(TableName);
    await fixture.region.controls[0]!.split(TableName, 'A');
    const backup = await backUp();
    await ask('RestoreTableToPointInTime', {
      SourceTableName: TableName,
      TargetTableName: 'latest',
      UseLatestRestorableTime: true,
    });
    await fixture.seconds(1);
    await ask('UpdateItem', booking('later', 1, 1));
    await ask('DeleteTable', { TableName });
    const lateBackup = { TableName, BackupName: 'late' };
    expect((await fixture.first.ask('CreateBackup', lateBackup)).error).toBe('TableInUse');
    expect((await fixture.first.ask('DeleteBackup', backup)).error).toBe('BackupInUse');
    expect((await fixture.first.ask('Scan', { TableName: 'latest' })).error).toBe(
      'ResourceNotFound',
    );
    await fixture.seconds(1);
    for (const endpoint of fixture.endpoints.all) {
      endpoint.kill();
      endpoint.start();
    }
    await until('DescribeTable', { TableName }, 'ResourceNotFound');
    await ask('RestoreTableFromBackup', { ...backup, TargetTableName: TableName });
    expect([
      await scan(TableName, { IndexName: 'byMoney' }),
      await scan(TableName),
      await scan('latest'),
    ]).toEqual([items, items, items]);
    await ask('UpdateItem', booking('later', 1, 1));
    await ask('DeleteBackup', backup);
    const id = backup.BackupArn.split('/').at(-1)!;
    expect([...fixture.region.objects.all.keys()].filter((name) => name.includes(id))).toEqual([]);
  }));

it('keeps a system backup of a deleted table for 35 days', () =>
  withRegionFixture(async (fixture) => {
    const { ask, until, scan } = await recoverableBank(fixture);
    const items = await scan(TableName);
    await ask('DeleteTable', { TableName });
    await until('DescribeTable', { TableName }, 'ResourceNotFound');
    expect(await ask('ListBackups', {})).toEqual({ BackupSummaries: [] });
    const { BackupSummaries } = await ask('ListBackups', { BackupType: 'SYSTEM' });
    expect(BackupSummaries).toMatchObject([
      { BackupName: 'bank$DeletedTableBackup', BackupType: 'SYSTEM' },
    ]);
    const { BackupArn } = (BackupSummaries as { BackupArn: string }[])[0]!;
    expect((await fixture.first.ask('DeleteBackup', { BackupArn })).error).toBe('Validation');
    await ask('RestoreTableFromBackup', { BackupArn, TargetTableName: TableName });
    expect(await scan(TableName)).toEqual(items);

    const tableObjects = () =>
      [...fixture.region.objects.all.keys()].filter((name) => name.startsWith('table-'));
    const removeExpiredAfter = (days: number): Promise<void> => {
      for (const endpoint of fixture.endpoints.all) endpoint.aheadMs = days * 86_400_000;
      return runRetentionPass(fixture.first.context);
    };
    expect(tableObjects().join()).toContain('-stream-');
    await removeExpiredAfter(34.9);
    expect(tableObjects().join()).not.toContain('-stream-');
    expect((await fixture.first.ask('DescribeBackup', { BackupArn })).error).toBeUndefined();
    await removeExpiredAfter(35.1);
    expect((await fixture.first.ask('DescribeBackup', { BackupArn })).error).toBe('BackupNotFound');
    expect(tableObjects()).toEqual([]);
  }));

it('finishes deleting a table whose groups were already dropped, as an earlier release could leave it', () =>
  withRegionFixture(async (fixture) => {
    const { until } = await recoverableBank(fixture);
    const { tables, groups } = fixture.first.context;
    const { id } = await tables.get(TableName);
    for (const { context } of fixture.endpoints.all)
      vi.spyOn(context.archive!.jobs, 'has').mockReturnValue(true);
    await tables.update(TableName, (table) => ({ ...table, status: 'DELETING' }));
    while (!(await groups!.drop(id))) await fixture.seconds(0.1);
    vi.restoreAllMocks();
    await until('ListTables', {}, '[]');
  }));

it('serves no data from a damaged backup', () =>
  withRegionFixture(async (fixture) => {
    const { ask, until, backUp } = await recoverableBank(fixture);
    const warnings: unknown[] = [];
    for (const { context } of fixture.endpoints.all)
      vi.spyOn(context, 'reportError').mockImplementation((error) => warnings.push(error));
    const backup = await backUp();
    await until('DescribeBackup', backup, 'AVAILABLE');
    for (const [name, bytes] of fixture.region.objects.all)
      if (name.includes('-part-')) bytes[40]! ^= 1;
    await ask('RestoreTableFromBackup', { ...backup, TargetTableName: 'broken' });
    await until('DescribeTable', { TableName: 'broken' }, 'ResourceNotFound');
    expect(String(warnings[0])).toContain('table broken cannot be restored');
  }));

async function failArchiveRequests(
  { region: { objects }, seconds }: RegionFixture,
  failureRate: number,
): Promise<void> {
  objects.times = { ...objects.baseTimes, failureRate };
  await seconds(20);
  objects.times = objects.baseTimes;
}

it.each(['n1', 'n2', 1, 'n3', 0.3, 0.2])(
  'restores to the time of writes that were waiting to be archived during a failure (failed node or archive failure rate: %s)',
  { tags: 'full' },
  (nodeOrFailureRate) =>
    withRegionFixture(async (fixture) => {
      const { ask, scan } = await recoverableBank(fixture);
      await fixture.seconds(1);
      const RestoreDateTime = fixture.first.context.nowMs() / 1_000;
      const items = await scan(TableName);
      if (typeof nodeOrFailureRate === 'number')
        await failArchiveRequests(fixture, nodeOrFailureRate);
      else {
        fixture.region.powerOff(nodeOrFailureRate);
        await fixture.seconds(5);
        fixture.region.start(nodeOrFailureRate);
      }
      await ask('RestoreTableToPointInTime', {
        SourceTableName: TableName,
        TargetTableName: 'then',
        RestoreDateTime,
      });
      expect(await scan('then')).toEqual(items);
    }),
);

it('refuses to restore to a time at which the archive had missed a split', () =>
  withRegionFixture(async (fixture) => {
    await recoverableBank(fixture);
    const RestoreDateTime = fixture.first.context.nowMs() / 1_000 + 10;
    await Promise.all([
      failArchiveRequests(fixture, 1),
      fixture.region.controls[0]!.split(TableName, 'A'),
    ]);
    await fixture.seconds(30);
    const request = { SourceTableName: TableName, TargetTableName: 'then', RestoreDateTime };
    expect((await fixture.first.ask('RestoreTableToPointInTime', request)).error).toBe(
      'InvalidRestoreTime',
    );
  }));

it('refuses a restore whose source is deleted just before its target is created', () =>
  withRegionFixture(async (fixture) => {
    const { until } = await recoverableBank(fixture);
    const { tables } = fixture.first.context;
    const create = tables.create.bind(tables);
    vi.spyOn(tables, 'create').mockImplementation((table) =>
      fixture.second.ask('DeleteTable', { TableName }).then(() => create(table)),
    );
    const request = {
      SourceTableName: TableName,
      TargetTableName: 'then',
      UseLatestRestorableTime: true,
    };
    expect((await fixture.first.ask('RestoreTableToPointInTime', request)).error).toBe(
      'TableNotFound',
    );
    await until('ListTables', {}, '[]');
  }));

it('refuses invalid restore times, an existing target name, and a backup ARN that contains a path', () =>
  withRegionFixture(async (fixture) => {
    const { ask } = await recoverableBank(fixture);
    const now = fixture.first.context.nowMs() / 1_000;
    const restoreError = async (overrides: object) =>
      (
        await fixture.first.ask('RestoreTableToPointInTime', {
          SourceTableName: TableName,
          TargetTableName: 'never',
          ...overrides,
        })
      ).error;
    expect(await restoreError({ RestoreDateTime: now - 3_600 })).toBe('InvalidRestoreTime');
    expect(await restoreError({ RestoreDateTime: now + 3_600 })).toBe('InvalidRestoreTime');
    expect(await restoreError({})).toBe('Validation');
    expect(await restoreError({ RestoreDateTime: now, TargetTableName: TableName })).toBe(
      'TableAlreadyExists',
    );
    const BackupArn = 'arn:aws:dynamodb:local:000000000000:table/bank/backup/../../region.json';
    expect((await fixture.first.ask('DeleteBackup', { BackupArn })).error).toBe('Validation');
    expect(await ask('ListTables', {})).toEqual({ TableNames: [TableName] });
  }));
