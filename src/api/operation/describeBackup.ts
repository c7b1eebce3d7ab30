import { backupDescription, findBackup } from '../backup/backups.ts';
import type { Operation } from '../context.ts';

export const describeBackup: Operation = async (input, context) => ({
  BackupDescription: backupDescription(await findBackup(context, input.requiredText('BackupArn'))),
});
