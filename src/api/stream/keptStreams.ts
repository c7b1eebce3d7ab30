/**
 * The retained streams of deleted tables. They are listed as items of one partition, and their
 * records are in the archive.
 *
 * Invariant: a stream is listed here before its table's metadata marks it as retained.
 */
import { severalText } from '../../item/change.ts';
import { keptPrefix } from '../../services/backup/keptStream.ts';
import { ownId } from '../../services/metadata/placements.ts';
import { partitionPrefix } from '../../services/requests/keyLayout.ts';
import { hasPassed } from '../jobs/agreedTime.ts';
import type { Context } from '../context.ts';
import type { Stream, Table } from '../table/table.ts';

/** How long stream records and ended streams are retained. */
export const retentionMs = 86_400_000;
const streamsAtOnce = 100;
const prefix = partitionPrefix(ownId('keptStreams'), '');

/** The table metadata that readers of a stream need. */
export type StreamedTable = Pick<Table, 'name' | 'partition' | 'sort'>;

export interface KeptStream {
  readonly table: StreamedTable;
  /** Always `DISABLED`. */
  readonly stream: Stream;
  /** The name of the archive object that lists the stream's shards. */
  readonly shards: string;
}

const keyOf = ({ table, stream }: KeptStream): string =>
  `${prefix}${table.name}/${stream.createdMs}`;

const lastMs = ({ stream }: KeptStream): number => stream.endedMs! + retentionMs;

const isOver = ({ nowMs }: Context, kept: KeptStream): boolean => nowMs() > lastMs(kept);

/** Does nothing if the stream is already listed. */
export async function addKept({ items }: Context, kept: KeptStream): Promise<void> {
  await items.change(
    keyOf(kept),
    severalText({ expected: null, value: JSON.stringify(kept), also: [] }),
  );
}

/** `label` is the stream label from the ARN. */
export async function findKept(
  context: Context,
  { table, label }: { readonly table: string; readonly label: string },
): Promise<KeptStream | undefined> {
  const createdMs = Date.parse(`${label}Z`);
  if (context.archive === undefined || Number.isNaN(createdMs)) return undefined;
  const text = await context.items.get(`${prefix}${table}/${createdMs}`, false);
  const kept = text === null ? undefined : (JSON.parse(text) as KeptStream);
  return kept && !isOver(context, kept) ? kept : undefined;
}

async function allKept({ items }: Context, begin: string): Promise<readonly KeptStream[]> {
  const all: KeptStream[] = [];
  const range = { until: `${prefix}${begin}\u007f`, isEventual: false, itemsMax: streamsAtOnce };
  for (let from = prefix + begin; ; from = `${keyOf(all.at(-1)!)}\0`) {
    const page = await items.range({ ...range, from });
    all.push(...page.items.map((text) => JSON.parse(text) as KeptStream));
    if (!page.isCut) return all;
  }
}

/** If `table` is given, lists only the streams of tables that had this name. */
export async function listKept(
  context: Context,
  table: string | undefined,
): Promise<readonly KeptStream[]> {
  const all = await allKept(context, table === undefined ? '' : `${table}/`);
  return all.filter((kept) => !isOver(context, kept));
}

async function removeIfOld(context: Context, kept: KeptStream): Promise<void> {
  if (!(await hasPassed(context, lastMs(kept)))) return;
  await context.archive?.objects.remove(keptPrefix(kept.stream.id));
  await context.items.change(keyOf(kept), severalText({ value: null, also: [] }));
}

export async function removeOldStreams(context: Context): Promise<void> {
  for (const kept of await allKept(context, ''))
    await removeIfOld(context, kept).catch(context.failed);
}
