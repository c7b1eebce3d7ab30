import { isArchiveLoss } from '../../services/backup/tableHistory.ts';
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
import { parseSubresourceArn } from '../table/tableArn.ts';

async function removeUnlessUsed(context: Context, arn: string): Promise<void> {
  const id = parseSubresourceArn(arn, 'backup')!.label;
  if (await isRestoring(context, { id }))
    throw backupInUse(`Backup is being used to restore another table: ${arn}`);
  await archiveOf(context).backups.remove(id);
}

const deletionResponse = (BackupDetails: Json, description: Json = {}): Json => ({
  BackupDescription: {
    ...description,
    BackupDetails: { ...BackupDetails, BackupStatus: 'DELETED' },
  },
});

export const deleteBackup: Operation = async (input, context) => {
  const arn = input.requiredText('BackupArn');
  const backup = await findBackup(context, arn).catch((error: unknown) => {
    if (!isArchiveLoss(error)) throw error;
  });
  if (backup === undefined) {
    // The backup is corrupt: it cannot be restored, and only its ARN is known.
    await removeUnlessUsed(context, arn);
    return deletionResponse({ BackupArn: arn });
  }
  // A backup has `parts` only once its data is in the archive.
  if (backup.parts === undefined) throw backupInUse(`Backup is being created: ${arn}`);
  if (backup.expiresMs !== undefined)
    throw validation(`A system backup cannot be deleted, it expires: ${arn}`);
  await removeUnlessUsed(context, arn);
  return deletionResponse(backupDetails(backup), backupDescription(backup));
};
