import {
  backupArn,
  backupsBeingMade,
  backupSummary,
  backupType,
  isExpired,
  readableBackup,
} from '../backup/backups.ts';
import type { FoundBackup } from '../backup/backups.ts';
import type { Context, Operation } from '../context.ts';
import { validation } from '../errors.ts';
import type { Parameters } from '../input/parameters.ts';
import { nameOfTable, partInArn } from '../table/tableArn.ts';

const pageMax = 100;

/** Yields the oldest backup first. */
async function* backupsAfter(context: Context, after: string): AsyncGenerator<FoundBackup> {
  const making = await backupsBeingMade(context);
  const listed = (await context.archive?.backups.ids()) ?? [];
  const ids = new Set([...making.map(({ id }) => id), ...listed]);
  for (const id of [...ids].filter((each) => each > after).sort()) {
    const backup = making.find((each) => each.id === id) ?? (await readableBackup(context, id));
    if (backup !== undefined) yield backup;
  }
}

function isWanted(given: Parameters, backup: FoundBackup): boolean {
  const { table, createdMs } = backup;
  return (
    [backupType(backup), 'ALL'].includes(given.text('BackupType') ?? 'USER') &&
    nameOfTable(given.text('TableName') ?? table.name) === table.name &&
    createdMs >= (given.timeMs('TimeRangeLowerBound') ?? 0) &&
    createdMs < (given.timeMs('TimeRangeUpperBound') ?? Infinity)
  );
}

export const listBackups: Operation = async (given, context) => {
  const start = given.text('ExclusiveStartBackupArn');
  const after = start === undefined ? '' : partInArn(start, 'backup')?.label;
  if (after === undefined) throw validation('Invalid ExclusiveStartBackupArn');
  const page: FoundBackup[] = [];
  for await (const backup of backupsAfter(context, after)) {
    if (!isWanted(given, backup) || isExpired(backup, context.nowMs())) continue;
    if (page.length === (given.whole('Limit') ?? pageMax))
      return {
        BackupSummaries: page.map(backupSummary),
        LastEvaluatedBackupArn: backupArn(page.at(-1)!),
      };
    page.push(backup);
  }
  return { BackupSummaries: page.map(backupSummary) };
};
