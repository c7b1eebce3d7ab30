/**
 * Table backups with damaged objects, interrupted deletions, and tables that are still being
 * restored.
 */
import { expect, it, vi } from 'vitest';
import { runRetentionPass } from '../../../src/api/maintenance/retention.ts';
import { bankTable as TableName } from '../bankRequests.ts';
import { inCalmRegion } from '../calmRegion.ts';
import type { CalmRegion } from '../calmRegion.ts';
import { recoverableBank } from '../recoverableBank.ts';

const backupId = ({ BackupArn }: { readonly BackupArn: string }): string =>
  BackupArn.split('/').at(-1)!;

const objectsMatching = ({ region }: CalmRegion, text: string): readonly string[] =>
  [...region.objects.all.keys()].filter((name) => name.includes(text));

it('refuses to enable point-in-time recovery until a restored table is filled', () =>
  inCalmRegion(async (calm) => {
    const { ask, scan } = await recoverableBank(calm);
    await ask('RestoreTableToPointInTime', {
      SourceTableName: TableName,
      TargetTableName: 'again',
      UseLatestRestorableTime: true,
    });
    const enable = () =>
      calm.first.ask('UpdateContinuousBackups', {
        TableName: 'again',
        PointInTimeRecoverySpecification: { PointInTimeRecoveryEnabled: true },
      });
    expect((await enable()).error).toBe('ContinuousBackupsUnavailable');
    await scan('again');
    expect((await enable()).error).toBeUndefined();
  }));

it('lists and expires other backups despite a damaged one, which can still be deleted', () =>
  inCalmRegion(async (calm) => {
    const { ask, until, backUp } = await recoverableBank(calm);
    const damaged = await backUp();
    await ask('DeleteTable', { TableName });
    await until('DescribeTable', { TableName }, 'ResourceNotFound');
    const logFailure = vi.spyOn(calm.first.context, 'reportError').mockReturnValue();
    calm.region.objects.all.get(`table-backup-list-${backupId(damaged)}`)![40]! ^= 1;

    const { json } = await calm.first.ask('ListBackups', { BackupType: 'ALL' });
    expect(json['BackupSummaries']).toMatchObject([{ BackupType: 'SYSTEM' }]);
    expect(String(logFailure.mock.calls[0])).toContain(`${backupId(damaged)} is damaged`);

    const damagedObjects = objectsMatching(calm, backupId(damaged));
    for (const endpoint of calm.endpoints.all) endpoint.aheadMs = 36 * 86_400_000;
    await runRetentionPass(calm.first.context);
    expect(objectsMatching(calm, 'table-backup')).toEqual(damagedObjects);

    expect((await calm.first.ask('DeleteBackup', damaged)).error).toBeUndefined();
    expect(objectsMatching(calm, 'table-backup')).toEqual([]);
  }));

it('removes the parts left by an interrupted deletion, but not those of a backup in progress', () =>
  inCalmRegion(async (calm) => {
    const { ask, until, scan, backUp } = await recoverableBank(calm);
    calm.second.kill();
    const { context } = calm.first;
    const { backups } = context.archive!;
    const deleted = await backUp();
    await until('DescribeBackup', deleted, 'AVAILABLE');
    vi.spyOn(backups, 'removeParts').mockRejectedValueOnce(new Error('interrupted'));
    await expect(backups.remove(backupId(deleted))).rejects.toThrow('interrupted');
    const list = backups.publish.bind(backups);
    vi.spyOn(backups, 'publish').mockImplementationOnce(async (backup) => {
      // Simulates an endpoint of another region that was configured with the same archive.
      const noTables = vi.spyOn(context.tables, 'readAll').mockResolvedValue([]);
      await runRetentionPass(context);
      noTables.mockRestore();
      return list(backup);
    });

    const inProgress = await backUp();
    await until('DescribeBackup', inProgress, 'AVAILABLE');
    expect(objectsMatching(calm, backupId(deleted))).toEqual([]);

    await runRetentionPass(context);
    await ask('RestoreTableFromBackup', { ...inProgress, TargetTableName: 'again' });
    expect(await scan('again')).toEqual(await scan(TableName));
  }));
