/**
 * Creates, finds and describes table backups for the API. A backup is defined by a restore point: a
 * slot in the log of each of the table's replication groups. Its content is later written to the
 * archive, as files that `parts` lists.
 *
 * Invariant: a backup in progress is listed in `backingUp` of its table's record, and is removed
 * from there only after the archive lists it.
 */
import type { BackupContent } from '../../services/backup/tableBackups.ts';
import { isArchiveLoss, archiveLossError } from '../../services/backup/tableHistory.ts';
import type { TableRestorePoint } from '../../services/backup/tableHistory.ts';
import { lineageOf, rootsOf } from '../../services/requests/lineage.ts';
import { sleep } from '../../platform/clock.ts';
import type { Context } from '../context.ts';
import { tableNotFoundException, dynamoDbError, validation } from '../errors.ts';
import type { ApiError, Json } from '../errors.ts';
import type { Backup, Table } from '../table/table.ts';
import { arnOf, parseSubresourceArn } from '../table/tableArn.ts';
import { tableDescription } from '../tableDescription.ts';
import { isServed } from '../table/tables.ts';

/** A backup. The content fields are absent while it is being created. */
export type FoundBackup = Backup & Partial<BackupContent>;

const archivePollMs = 500;
/** The limit on polls of the archive. After half as many, `triggerArchiving` is called once. */
const archivePollsMax = 40;
const backupIdPattern = /^\d{14}-[0-9a-f]{8}$/;

/** Ids begin with a timestamp, so they sort oldest first. */
export const newBackupId = ({ nowMs, newId }: Context): string =>
  `${String(nowMs()).padStart(14, '0')}-${newId().slice(0, 8)}`;

export const backupArn = ({ table, id }: Pick<Backup, 'table' | 'id'>): string =>
  `${arnOf(table.name)}/backup/${id}`;

export const backupInUse = (message: string): ApiError =>
  dynamoDbError('BackupInUseException', message);

export function archiveOf({ archive }: Context): NonNullable<Context['archive']> {
  if (archive !== undefined) return archive;
  throw dynamoDbError(
    'ContinuousBackupsUnavailableException',
    'Backups require an archive, and this region has none. Configure ' +
      '`archive` in region.json and store the region on disk',
  );
}

/** Throws unless the table exists and can be backed up. */
export function checkSource(table: Table | undefined, name: string): asserts table is Table {
  if (table === undefined) throw tableNotFoundException(name);
  if (!isServed(table))
    throw dynamoDbError('TableInUseException', `Table is being created or deleted: ${table.name}`);
}

/**
 * Returns a point in the logs of the table's groups that includes every write acknowledged so far.
 * The `mark` step appends an entry to a group's log and returns its slot. `roots` are the groups
 * with which the table was created.
 */
export async function currentLogPoint(
  { items, transactions }: Context,
  { id }: Table,
): Promise<TableRestorePoint> {
  const groups = await lineageOf(items, id);
  const slots = groups.map(
    async ({ group }) =>
      [group, (await transactions.steps.ask({ kind: 'mark' }, () => group)).slot] as const,
  );
  return {
    table: id,
    roots: rootsOf(items, id),
    slots: Object.fromEntries(await Promise.all(slots)),
  };
}

/** Defines a backup of the table's current state. A background job writes its content later. */
export async function newBackup(context: Context, source: Table, name: string): Promise<Backup> {
  // Omit what is not part of the table's definition: its pending backups, routing and jobs.
  const { backingUp: _, owners: __, jobs: ___, ...table } = source;
  const [id, createdMs] = [newBackupId(context), context.nowMs()];
  return { id, name, createdMs, table, point: await currentLogPoint(context, table) };
}

export const isExpired = ({ expiresMs = Infinity }: Backup, nowMs: number): boolean =>
  nowMs > expiresMs;

export const backupType = ({ expiresMs }: Backup): string =>
  expiresMs === undefined ? 'USER' : 'SYSTEM';

/** Whether a table is still being loaded (`isFilling`) from the backup. */
export const isRestoring = async (
  { tables }: Context,
  { id }: Pick<Backup, 'id'>,
): Promise<boolean> =>
  (await tables.readAll()).some(({ restored }) => restored?.isFilling && restored.from === id);

/**
 * Writes a new log entry to each of the table's groups. An idle group archives nothing, and so
 * never repairs an earlier archiving failure.
 */
async function triggerArchiving(context: Context, point: TableRestorePoint): Promise<void> {
  const table = (await context.tables.readAll()).find(({ id }) => id === point.table);
  if (table === undefined)
    throw archiveLossError('the table was deleted before it was fully archived');
  await currentLogPoint(context, table);
}

/**
 * Waits until the archive has reached `point`. Throws on timeout, so that other jobs can run before
 * this one is retried.
 */
export async function waitUntilArchived(
  context: Context,
  point: TableRestorePoint,
  signal: AbortSignal,
): Promise<void> {
  const { history } = archiveOf(context);
  for (let polls = 1; !(await history.hasArchived(point)); polls += 1) {
    if (polls === archivePollsMax)
      throw new Error(
        `the archive is behind the table with id ${point.table}: see its nodes' logs`,
      );
    if (polls === archivePollsMax / 2) await triggerArchiving(context, point);
    await sleep(context.clock, archivePollMs, signal);
    signal.throwIfAborted();
  }
}

export const pendingBackups = async ({ tables }: Context): Promise<readonly Backup[]> =>
  (await tables.readAll()).flatMap(({ backingUp = [] }) => backingUp);

/**
 * Reads a backup for a listing. A damaged backup is logged and skipped, so that it does not hide
 * the others.
 */
export async function findBackupIfReadable(
  context: Context,
  id: string,
): Promise<FoundBackup | undefined> {
  try {
    return await archiveOf(context).backups.find(id);
  } catch (error) {
    if (!isArchiveLoss(error)) throw error;
    const message =
      `backup ${id} is damaged and is not listed: remove it with ` +
      `DeleteBackup on ${arnOf('TABLE')}/backup/${id}`;
    context.reportError(new Error(message, { cause: error }));
    return undefined;
  }
}

/** Throws an API error if there is no such backup, and `ArchiveDamaged` if it is unreadable. */
export async function findBackup(
  { tables, archive, nowMs }: Context,
  arn: string,
): Promise<FoundBackup> {
  const parsed = parseSubresourceArn(arn, 'backup');
  if (parsed === undefined) throw validation('Invalid Backup ARN');
  const { table, label: id } = parsed;
  const pending = (await tables.find(table))?.backingUp?.find((each) => each.id === id);
  // The id becomes part of a file name, so its format is checked first.
  const backup =
    pending ?? (backupIdPattern.test(id) ? await archive?.backups.find(id) : undefined);
  if (backup?.table.name !== table || isExpired(backup, nowMs()))
    throw dynamoDbError('BackupNotFoundException', `Backup not found: ${arn}`);
  return backup;
}

const pick = (json: Json, names: readonly string[]): Json =>
  Object.fromEntries(names.map((name) => [name, json[name]]));

export const backupDetails = (backup: FoundBackup): Json => ({
  BackupArn: backupArn(backup),
  BackupName: backup.name,
  BackupSizeBytes: backup.bytes ?? 0,
  BackupStatus: backup.parts === undefined ? 'CREATING' : 'AVAILABLE',
  BackupType: backupType(backup),
  ...(backup.expiresMs !== undefined && { BackupExpiryDateTime: backup.expiresMs / 1_000 }),
  BackupCreationDateTime: backup.createdMs / 1_000,
});

const tableIdentityFields = ['TableName', 'TableId', 'TableArn'];

export const backupSummary = (backup: FoundBackup): Json => ({
  ...pick(tableDescription(backup.table), tableIdentityFields),
  ...backupDetails(backup),
});

export function backupDescription(backup: FoundBackup): Json {
  const { table } = backup;
  const description = tableDescription(table);
  const settingFields = ['KeySchema', 'ProvisionedThroughput', 'OnDemandThroughput'];
  const describeIndexes = (kind: string, names = settingFields): Json => ({
    [kind]: (description[kind] as Json[] | undefined)?.map((index) =>
      pick(index, ['IndexName', 'Projection', ...names]),
    ),
  });
  return {
    BackupDetails: backupDetails(backup),
    SourceTableDetails: {
      ...pick(description, [...tableIdentityFields, ...settingFields]),
      TableCreationDateTime: description['CreationDateTime'],
      TableSizeBytes: backup.bytes ?? 0,
      ItemCount: backup.items ?? 0,
      BillingMode: table.throughput === undefined ? 'PAY_PER_REQUEST' : 'PROVISIONED',
    },
    SourceTableFeatureDetails: {
      ...describeIndexes('LocalSecondaryIndexes'),
      ...describeIndexes('GlobalSecondaryIndexes'),
      ...describeIndexes('VectorIndexes', [
        'VectorAttribute',
        'SearchSchema',
        'Dimensions',
        'DistanceFunction',
      ]),
      SSEDescription: description['SSEDescription'],
      StreamDescription: description['StreamSpecification'],
      TimeToLiveDescription: table.timeToLive && {
        TimeToLiveStatus: 'ENABLED',
        AttributeName: table.timeToLive.attribute,
      },
    },
  };
}
