/**
 * Creates, finds and describes table backups for the API.
 *
 * Invariant: a backup in progress is listed in its table's record, and is removed from the record
 * only after the archive lists it.
 */
import type { Content } from '../../services/backup/tableBackups.ts';
import { isLost, lost } from '../../services/backup/tableHistory.ts';
import type { Point } from '../../services/backup/tableHistory.ts';
import { lineageOf, rootsOf } from '../../services/requests/lineage.ts';
import { sleep } from '../../world/clock.ts';
import type { Context } from '../context.ts';
import { backupsNotThere, noSuch, validation } from '../errors.ts';
import type { ApiError, Json } from '../errors.ts';
import type { Backup, Table } from '../table/table.ts';
import { arnOf, partInArn } from '../table/tableArn.ts';
import { tableDescription } from '../tableDescription.ts';
import { isServed } from '../table/tables.ts';

/** A backup. The content fields are absent while it is being created. */
export type FoundBackup = Backup & Partial<Content>;

const waitMs = 500;
/**
 * The limit on polls of the archive. After half as many, the table's groups are written to again.
 */
const waitsMax = 40;
const idForm = /^\d{14}-[0-9a-f]{8}$/;

/** Ids begin with a timestamp, so they sort oldest first. */
export const newBackupId = ({ nowMs, newId }: Context): string =>
  `${String(nowMs()).padStart(14, '0')}-${newId().slice(0, 8)}`;

export const backupArn = ({ table, id }: Pick<Backup, 'table' | 'id'>): string =>
  `${arnOf(table.name)}/backup/${id}`;

export const backupInUse = (why: string): ApiError => noSuch('BackupInUseException', why);

export function archiveOf({ archive }: Context): NonNullable<Context['archive']> {
  if (archive !== undefined) return archive;
  throw noSuch(
    'ContinuousBackupsUnavailableException',
    'Backups require an archive, and this region has none. Configure ' +
      '`archive` in region.json and store the region on disk',
  );
}

/** Throws unless the table exists and can be backed up. */
export function checkSource(table: Table | undefined, name: string): asserts table is Table {
  if (table === undefined) throw backupsNotThere(name);
  if (!isServed(table))
    throw noSuch('TableInUseException', `Table is being created or deleted: ${table.name}`);
}

/**
 * Returns a point in the logs of the table's groups that includes every write acknowledged so far.
 */
export async function pointNow({ items, transactions }: Context, { id }: Table): Promise<Point> {
  const groups = await lineageOf(items, id);
  const slots = groups.map(
    async ({ group }) =>
      [group, (await transactions.steps.ask({ is: 'mark' }, () => group)).slot] as const,
  );
  return {
    table: id,
    roots: rootsOf(items, id),
    slots: Object.fromEntries(await Promise.all(slots)),
  };
}

/** Defines a backup of the table's current state. A background job writes its content later. */
export async function backupNow(context: Context, source: Table, name: string): Promise<Backup> {
  const { backingUp: _, owners: __, jobs: ___, ...table } = source;
  const [id, createdMs] = [newBackupId(context), context.nowMs()];
  return { id, name, createdMs, table, point: await pointNow(context, table) };
}

export const isExpired = ({ expiresMs = Infinity }: Backup, nowMs: number): boolean =>
  nowMs > expiresMs;

export const backupType = ({ expiresMs }: Backup): string =>
  expiresMs === undefined ? 'USER' : 'SYSTEM';

/** Whether a table is being restored from the backup. */
export const isRestoring = async (
  { tables }: Context,
  { id }: Pick<Backup, 'id'>,
): Promise<boolean> =>
  (await tables.readAll()).some(({ restored }) => restored?.isFilling && restored.from === id);

/**
 * Writes a new log entry to each of the table's groups. An idle group archives nothing, and so
 * never repairs an earlier archiving failure.
 */
async function markAgain(context: Context, point: Point): Promise<void> {
  const table = (await context.tables.readAll()).find(({ id }) => id === point.table);
  if (table === undefined) throw lost('the table was deleted before it was fully archived');
  await pointNow(context, table);
}

/**
 * Waits until the archive has reached `point`. Throws on timeout, so that other jobs can run before
 * this one is retried.
 */
export async function untilArchived(
  context: Context,
  point: Point,
  signal: AbortSignal,
): Promise<void> {
  const { history } = archiveOf(context);
  for (let waits = 1; !(await history.reaches(point)); waits += 1) {
    if (waits === waitsMax)
      throw new Error(
        `the archive is behind the table with id ${point.table}: see its nodes' logs`,
      );
    if (waits === waitsMax / 2) await markAgain(context, point);
    await sleep(context.clock, waitMs, signal);
    signal.throwIfAborted();
  }
}

export const backupsBeingMade = async ({ tables }: Context): Promise<readonly Backup[]> =>
  (await tables.readAll()).flatMap(({ backingUp = [] }) => backingUp);

/**
 * Reads a backup for a listing. A damaged backup is logged and skipped, so that it does not hide
 * the others.
 */
export async function readableBackup(
  context: Context,
  id: string,
): Promise<FoundBackup | undefined> {
  try {
    return await archiveOf(context).backups.find(id);
  } catch (error) {
    if (!isLost(error)) throw error;
    const why =
      `backup ${id} is damaged and is not listed: remove it with ` +
      `DeleteBackup on ${arnOf('TABLE')}/backup/${id}`;
    context.failed(new Error(why, { cause: error }));
    return undefined;
  }
}

/** Throws an API error if there is no such backup, and `ArchiveDamaged` if it is unreadable. */
export async function findBackup(
  { tables, archive, nowMs }: Context,
  arn: string,
): Promise<FoundBackup> {
  const named = partInArn(arn, 'backup');
  if (named === undefined) throw validation('Invalid Backup ARN');
  const { table, label: id } = named;
  const making = (await tables.find(table))?.backingUp?.find((each) => each.id === id);
  // The id becomes part of a file name, so its format is checked first.
  const found = making ?? (idForm.test(id) ? await archive?.backups.find(id) : undefined);
  if (found?.table.name !== table || isExpired(found, nowMs()))
    throw noSuch('BackupNotFoundException', `Backup not found: ${arn}`);
  return found;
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

const tableNames = ['TableName', 'TableId', 'TableArn'];

export const backupSummary = (backup: FoundBackup): Json => ({
  ...pick(tableDescription(backup.table), tableNames),
  ...backupDetails(backup),
});

export function backupDescription(backup: FoundBackup): Json {
  const { table } = backup;
  const told = tableDescription(table);
  const settings = ['KeySchema', 'ProvisionedThroughput', 'OnDemandThroughput'];
  const indexes = (kind: string, names = settings): Json => ({
    [kind]: (told[kind] as Json[] | undefined)?.map((index) =>
      pick(index, ['IndexName', 'Projection', ...names]),
    ),
  });
  return {
    BackupDetails: backupDetails(backup),
    SourceTableDetails: {
      ...pick(told, [...tableNames, ...settings]),
      TableCreationDateTime: told['CreationDateTime'],
      TableSizeBytes: backup.bytes ?? 0,
      ItemCount: backup.items ?? 0,
      BillingMode: table.throughput === undefined ? 'PAY_PER_REQUEST' : 'PROVISIONED',
    },
    SourceTableFeatureDetails: {
      ...indexes('LocalSecondaryIndexes'),
      ...indexes('GlobalSecondaryIndexes'),
      ...indexes('VectorIndexes', [
        'VectorAttribute',
        'SearchSchema',
        'Dimensions',
        'DistanceFunction',
      ]),
      SSEDescription: told['SSEDescription'],
      StreamDescription: told['StreamSpecification'],
      TimeToLiveDescription: table.timeToLive && {
        TimeToLiveStatus: 'ENABLED',
        AttributeName: table.timeToLive.attribute,
      },
    },
  };
}
