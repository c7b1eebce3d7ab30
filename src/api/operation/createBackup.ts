import { archiveOf, backupDetails, backupNow, checkSource } from '../backup/backups.ts';
import type { Operation } from '../context.ts';
import { backupsNotThere, limitExceeded } from '../errors.ts';

/** The limit per table, because pending backups are stored in the table's metadata. */
const makingMax = 10;

export const createBackup: Operation = async (given, context) => {
  const name = given.neededText('TableName');
  const found = await context.tables.findMade(name);
  checkSource(found, name);
  archiveOf(context);
  const backup = await backupNow(context, found, given.neededText('BackupName'));
  const after = await context.tables.update(name, (now) => {
    checkSource(now.id === found.id ? now : undefined, name);
    const { backingUp = [] } = now;
    if (backingUp.length >= makingMax)
      throw limitExceeded(`${makingMax} backups of the table are being created`);
    return { ...now, backingUp: [...backingUp, backup] };
  });
  if (after === undefined) throw backupsNotThere(name);
  return { BackupDetails: backupDetails(backup) };
};
