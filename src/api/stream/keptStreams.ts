/**
 * The streams of deleted tables: items of one partition say which there are, and the archive has their records. What
 * must hold: a stream stands here before the record of its table says so.
 */
import { severalText } from '../../item/change.ts';
import { keptPrefix } from '../../services/backup/keptStream.ts';
import { ownId } from '../../services/metadata/placements.ts';
import { partitionPrefix } from '../../services/requests/keyLayout.ts';
import { hasPassed } from '../jobs/agreedTime.ts';
import type { Context } from '../context.ts';
import type { Stream, Table } from '../table/table.ts';

/** So long records are kept, and a stream that has ended. */
export const keptMs = 86_400_000;
const streamsAtOnce = 100;
const prefix = partitionPrefix(ownId('keptStreams'), '');

/** What readers of a stream are told of its table. */
export type StreamedTable = Pick<Table, 'name' | 'partition' | 'sort'>;

export interface KeptStream {
  readonly table: StreamedTable;
  /** It has ended. */
  readonly stream: Stream;
  /** The object of the archive that lists its shards. */
  readonly shards: string;
}

const keyOf = ({ table, stream }: KeptStream): string =>
  `${prefix}${table.name}/${stream.createdMs}`;

const lastMs = ({ stream }: KeptStream): number => stream.endedMs! + keptMs;

const isOver = ({ nowMs }: Context, kept: KeptStream): boolean => nowMs() > lastMs(kept);

/** The first one stands. */
export async function addKept({ items }: Context, kept: KeptStream): Promise<void> {
  await items.change(
    keyOf(kept),
    severalText({ expected: null, value: JSON.stringify(kept), also: [] }),
  );
}

/** `label`: as its ARN has it. */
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

/** `table`: of those alone that had this name. */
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
