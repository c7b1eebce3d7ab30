import { archiveOf } from '../backup/backups.ts';
import { earliestMs, recoveryDescription } from '../backup/recovery.ts';
import type { Operation } from '../context.ts';
import { backupsNotThere, noSuch } from '../errors.ts';
import { isServed } from '../table/tables.ts';

const usualDays = 35;

export const updateContinuousBackups: Operation = async (given, context) => {
  const name = given.neededText('TableName');
  const asked = given.inner('PointInTimeRecoverySpecification')!;
  const table = await context.tables.update(name, (before) => {
    if (before.status === 'DELETING') throw backupsNotThere(name);
    const { recovery: _, ...without } = before;
    if (asked.flag('PointInTimeRecoveryEnabled') !== true) return without;
    archiveOf(context);
    // The table is still being loaded, so its history would start with only some of its items.
    if (!isServed(before))
      throw noSuch(
        'ContinuousBackupsUnavailableException',
        `Backups are being enabled for the table: ${before.name}. Please retry later`,
      );
    const sinceMs = earliestMs(context, before) ?? context.nowMs();
    return {
      ...without,
      recovery: { sinceMs, days: asked.whole('RecoveryPeriodInDays') ?? usualDays },
    };
  });
  if (table === undefined) throw backupsNotThere(name);
  return recoveryDescription(context, table);
};
