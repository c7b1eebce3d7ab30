import { archiveOf, backupDetails, newBackup, checkSource } from '../backup/backups.ts';
import type { Operation } from '../context.ts';
import { tableNotFoundException, limitExceeded } from '../errors.ts';

/** The limit per table, because pending backups are stored in the table's metadata. */
const pendingBackupsMax = 10;

export const createBackup: Operation = async (input, context) => {
  const name = input.requiredText('TableName');
  const found = await context.tables.findWhenCreated(name);
  checkSource(found, name);
  // Throws if the region has no archive.
  archiveOf(context);
  const backup = await newBackup(context, found, input.requiredText('BackupName'));
  const after = await context.tables.update(name, (current) => {
    checkSource(current.id === found.id ? current : undefined, name);
    const { backingUp = [] } = current;
    if (backingUp.length >= pendingBackupsMax)
      throw limitExceeded(`${pendingBackupsMax} backups of the table are being created`);
    return { ...current, backingUp: [...backingUp, backup] };
  });
  if (after === undefined) throw tableNotFoundException(name);
  return { BackupDetails: backupDetails(backup) };
};
