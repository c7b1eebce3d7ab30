import { isLost } from '../../services/backup/tableHistory.ts';
import {
  archiveOf,
  backupDescription,
  backupDetails,
  backupInUse,
  findBackup,
  isRestoring,
} from '../backup/backups.ts';
import type { Context, Operation } from '../context.ts';
import { validation } from '../errors.ts';
import type { Json } from '../errors.ts';
import { partInArn } from '../table/tableArn.ts';

async function removeUnlessUsed(context: Context, arn: string): Promise<void> {
  const id = partInArn(arn, 'backup')!.label;
  if (await isRestoring(context, { id }))
    throw backupInUse(`Backup is being used to restore another table: ${arn}`);
  await archiveOf(context).backups.remove(id);
}

const deleted = (BackupDetails: Json, description: Json = {}): Json => ({
  BackupDescription: {
    ...description,
    BackupDetails: { ...BackupDetails, BackupStatus: 'DELETED' },
  },
});

export const deleteBackup: Operation = async (given, context) => {
  const arn = given.neededText('BackupArn');
  const backup = await findBackup(context, arn).catch((error: unknown) => {
    if (!isLost(error)) throw error;
  });
  if (backup === undefined) {
    // The backup is corrupt: it cannot be restored, and only its ARN is known.
    await removeUnlessUsed(context, arn);
    return deleted({ BackupArn: arn });
  }
  if (backup.parts === undefined) throw backupInUse(`Backup is being created: ${arn}`);
  if (backup.expiresMs !== undefined)
    throw validation(`A system backup cannot be deleted, it expires: ${arn}`);
  await removeUnlessUsed(context, arn);
  return deleted(backupDetails(backup), backupDescription(backup));
};
