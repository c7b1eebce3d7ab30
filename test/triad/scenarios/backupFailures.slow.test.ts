/**
 * Table backups with damaged objects, interrupted deletions, and tables that are still being
 * restored.
 *
 * `recoverableBank` creates the table `bank` with 20 accounts and point-in-time recovery. Its
 * `until` repeats a request until the response contains the given text. `first` and `second` are
 * the region's two endpoints.
 */
import { expect, it, vi } from 'vitest';
import { runRetentionPass } from '../../../src/api/maintenance/retention.ts';
import { bankTable as TableName } from '../../simulation/bankRequests.ts';
import { withRegionFixture } from '../../simulation/calmRegion.ts';
import type { RegionFixture } from '../../simulation/calmRegion.ts';
import { recoverableBank } from '../../simulation/recoverableBank.ts';

const backupId = ({ BackupArn }: { readonly BackupArn: string }): string =>
  BackupArn.split('/').at(-1)!;

const objectsMatching = ({ region }: RegionFixture, text: string): readonly string[] =>
  [...region.objects.all.keys()].filter((name) => name.includes(text));

it(
  'refuses to enable point-in-time recovery until a restored table is filled',
  { tags: 'full' },
  () =>
    withRegionFixture(async (fixture) => {
      const { ask, scan } = await recoverableBank(fixture);
      await ask('RestoreTableToPointInTime', {
        SourceTableName: TableName,
        TargetTableName: 'again',
        UseLatestRestorableTime: true,
      });
      const enable = () =>
        fixture.first.ask('UpdateContinuousBackups', {
          TableName: 'again',
          PointInTimeRecoverySpecification: { PointInTimeRecoveryEnabled: true },
        });
      expect((await enable()).error).toBe('ContinuousBackupsUnavailable');
      await scan('again');
      expect((await enable()).error).toBeUndefined();
    }),
);

it('lists and expires other backups despite a damaged one, which can still be deleted', () =>
  withRegionFixture(async (fixture) => {
    const { ask, until, backUp } = await recoverableBank(fixture);
    const damagedBackup = await backUp();
    await ask('DeleteTable', { TableName });
    await until('DescribeTable', { TableName }, 'ResourceNotFound');
    const logFailure = vi.spyOn(fixture.first.context, 'reportError').mockReturnValue();
    fixture.region.objects.all.get(`table-backup-list-${backupId(damagedBackup)}`)![40]! ^= 1;

    const { json } = await fixture.first.ask('ListBackups', { BackupType: 'ALL' });
    expect(json['BackupSummaries']).toMatchObject([{ BackupType: 'SYSTEM' }]);
    expect(String(logFailure.mock.calls[0])).toContain(`${backupId(damagedBackup)} is damaged`);

    const damagedObjects = objectsMatching(fixture, backupId(damagedBackup));
    for (const endpoint of fixture.endpoints.all) endpoint.aheadMs = 36 * 86_400_000;
    await runRetentionPass(fixture.first.context);
    expect(objectsMatching(fixture, 'table-backup')).toEqual(damagedObjects);

    expect((await fixture.first.ask('DeleteBackup', damagedBackup)).error).toBeUndefined();
    expect(objectsMatching(fixture, 'table-backup')).toEqual([]);
  }));

it('removes the parts left by an interrupted deletion, but not those of a backup in progress', () =>
  withRegionFixture(async (fixture) => {
    const { ask, until, scan, backUp } = await recoverableBank(fixture);
    fixture.second.kill();
    const { context } = fixture.first;
    const { backups } = context.archive!;
    const deletedBackup = await backUp();
    await until('DescribeBackup', deletedBackup, 'AVAILABLE');
    vi.spyOn(backups, 'removeParts').mockRejectedValueOnce(new Error('interrupted'));
    await expect(backups.remove(backupId(deletedBackup))).rejects.toThrow('interrupted');
    const originalPublish = backups.publish.bind(backups);
    vi.spyOn(backups, 'publish').mockImplementationOnce(async (backup) => {
      // Simulates an endpoint of another region that was configured with the same archive.
      const noTables = vi.spyOn(context.tables, 'readAll').mockResolvedValue([]);
      await runRetentionPass(context);
      noTables.mockRestore();
      return originalPublish(backup);
    });

    const unfinishedBackup = await backUp();
    await until('DescribeBackup', unfinishedBackup, 'AVAILABLE');
    expect(objectsMatching(fixture, backupId(deletedBackup))).toEqual([]);

    await runRetentionPass(context);
    await ask('RestoreTableFromBackup', { ...unfinishedBackup, TargetTableName: 'again' });
    expect(await scan('again')).toEqual(await scan(TableName));
  }));
