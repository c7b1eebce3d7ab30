import { archiveOf } from '../backup/backups.ts';
import { earliestRestorableMs, recoveryDescription } from '../backup/recovery.ts';
import type { Operation } from '../context.ts';
import { tableNotFoundException, dynamoDbError } from '../errors.ts';
import { isServed } from '../table/tables.ts';

const defaultRecoveryDays = 35;

export const updateContinuousBackups: Operation = async (input, context) => {
  const name = input.requiredText('TableName');
  const specification = input.nested('PointInTimeRecoverySpecification')!;
  const table = await context.tables.update(name, (before) => {
    if (before.status === 'DELETING') throw tableNotFoundException(name);
    const { recovery: _, ...withoutRecovery } = before;
    if (specification.flag('PointInTimeRecoveryEnabled') !== true) return withoutRecovery;
    // Throws if the region has no archive.
    archiveOf(context);
    // The table is still being loaded, so its history would start with only some of its items.
    if (!isServed(before))
      throw dynamoDbError(
        'ContinuousBackupsUnavailableException',
        `Backups are being enabled for the table: ${before.name}. Please retry later`,
      );
    const sinceMs = earliestRestorableMs(context, before) ?? context.nowMs();
    return {
      ...withoutRecovery,
      recovery: {
        sinceMs,
        days: specification.integer('RecoveryPeriodInDays') ?? defaultRecoveryDays,
      },
    };
  });
  if (table === undefined) throw tableNotFoundException(name);
  return recoveryDescription(context, table);
};
