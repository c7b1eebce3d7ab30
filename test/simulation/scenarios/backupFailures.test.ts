/**
 * Table backups with damaged objects, interrupted deletions, and tables that are still being
 * restored.
 */
import { expect, it, vi } from 'vitest';
import { removeAged } from '../../../src/api/maintenance/ageing.ts';
import { bankTable as TableName } from '../bankCalls.ts';
import { inCalmRegion } from '../calmRegion.ts';
import type { Calm } from '../calmRegion.ts';
import { recoverableBank } from '../recoverableBank.ts';

const idOf = ({ BackupArn }: { readonly BackupArn: string }): string =>
  BackupArn.split('/').at(-1)!;

const objectsOf = ({ region }: Calm, text: string): readonly string[] =>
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
    const failed = vi.spyOn(calm.first.context, 'failed').mockReturnValue();
    calm.region.objects.all.get(`table-backup-list-${idOf(damaged)}`)![40]! ^= 1;

    const { json } = await calm.first.ask('ListBackups', { BackupType: 'ALL' });
    expect(json['BackupSummaries']).toMatchObject([{ BackupType: 'SYSTEM' }]);
    expect(String(failed.mock.calls[0])).toContain(`${idOf(damaged)} is damaged`);

    const own = objectsOf(calm, idOf(damaged));
    for (const endpoint of calm.endpoints.all) endpoint.aheadMs = 36 * 86_400_000;
    await removeAged(calm.first.context);
    expect(objectsOf(calm, 'table-backup')).toEqual(own);

    expect((await calm.first.ask('DeleteBackup', damaged)).error).toBeUndefined();
    expect(objectsOf(calm, 'table-backup')).toEqual([]);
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
    await expect(backups.remove(idOf(deleted))).rejects.toThrow('interrupted');
    const list = backups.list.bind(backups);
    vi.spyOn(backups, 'list').mockImplementationOnce(async (backup) => {
      // Simulates an endpoint of another region that was configured with the same archive.
      const none = vi.spyOn(context.tables, 'readAll').mockResolvedValue([]);
      await removeAged(context);
      none.mockRestore();
      return list(backup);
    });

    const kept = await backUp();
    await until('DescribeBackup', kept, 'AVAILABLE');
    expect(objectsOf(calm, idOf(deleted))).toEqual([]);

    await removeAged(context);
    await ask('RestoreTableFromBackup', { ...kept, TargetTableName: 'again' });
    expect(await scan('again')).toEqual(await scan(TableName));
  }));
