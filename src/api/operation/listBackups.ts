import {
  backupArn,
  pendingBackups,
  backupSummary,
  backupType,
  isExpired,
  findBackupIfReadable,
} from '../backup/backups.ts';
import type { FoundBackup } from '../backup/backups.ts';
import type { Context, Operation } from '../context.ts';
import { validation } from '../errors.ts';
import type { Parameters } from '../input/parameters.ts';
import { nameOfTable, parseSubresourceArn } from '../table/tableArn.ts';

const pageMax = 100;

/** Yields the oldest backup first. */
async function* backupsAfter(context: Context, after: string): AsyncGenerator<FoundBackup> {
  const pending = await pendingBackups(context);
  const archivedIds = (await context.archive?.backups.ids()) ?? [];
  const ids = new Set([...pending.map(({ id }) => id), ...archivedIds]);
  for (const id of [...ids].filter((each) => each > after).sort()) {
    const backup =
      pending.find((each) => each.id === id) ?? (await findBackupIfReadable(context, id));
    if (backup !== undefined) yield backup;
  }
}

function matchesFilters(input: Parameters, backup: FoundBackup): boolean {
  const { table, createdMs } = backup;
  return (
    [backupType(backup), 'ALL'].includes(input.text('BackupType') ?? 'USER') &&
    nameOfTable(input.text('TableName') ?? table.name) === table.name &&
    createdMs >= (input.timeMs('TimeRangeLowerBound') ?? 0) &&
    createdMs < (input.timeMs('TimeRangeUpperBound') ?? Infinity)
  );
}

export const listBackups: Operation = async (input, context) => {
  const start = input.text('ExclusiveStartBackupArn');
  const after = start === undefined ? '' : parseSubresourceArn(start, 'backup')?.label;
  if (after === undefined) throw validation('Invalid ExclusiveStartBackupArn');
  const page: FoundBackup[] = [];
  for await (const backup of backupsAfter(context, after)) {
    if (!matchesFilters(input, backup) || isExpired(backup, context.nowMs())) continue;
    if (page.length === (input.integer('Limit') ?? pageMax))
      return {
        BackupSummaries: page.map(backupSummary),
        LastEvaluatedBackupArn: backupArn(page.at(-1)!),
      };
    page.push(backup);
  }
  return { BackupSummaries: page.map(backupSummary) };
};
