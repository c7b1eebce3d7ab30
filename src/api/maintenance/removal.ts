/**
 * Removes the items of a deleted table, and then frees its name.
 *
 * Invariants:
 * - Every group rejects writes to the table before its items are removed.
 * - Any endpoint can restart the deletion at any time.
 * - The name is freed only after every endpoint's cached definition has expired.
 */
import { sleep } from '../../world/clock.ts';
import { isSpare } from '../backup/backupWork.ts';
import type { Context } from '../context.ts';
import { deletePage, gone, raiseFence } from '../jobs/fence.ts';
import { itemPages } from '../indexes/itemPages.ts';
import { knownMs } from '../table/tables.ts';
import type { Table } from '../table/table.ts';
import { forEachTable } from '../jobs/tableRounds.ts';
import { removeRecords } from '../stream/streamWork.ts';

const restMs = 1;
/** The interval between checks of whether the groups have been dropped. */
const goneMs = 50;
/**
 * Polling slows down after this many checks, because all deleted tables poll at once while the
 * control plane is down.
 */
const quickLooksMax = 100;
/** The interval at which tables are checked for unfinished deletions. */
const tablesMs = 1_000;

/** Does nothing if this endpoint is already deleting the table. */
export async function removeItems(
  context: Context,
  table: Table,
  signal: AbortSignal,
): Promise<void> {
  const { removing } = context;
  if (removing.has(table.id)) return;
  removing.add(table.id);
  try {
    // A backup, job or Kinesis destination may still need data that is only in the table's groups.
    if (!(await isSpare(context, table))) return;
    await (table.parts === undefined ? removeEach : removeGroups)(context, table, signal);
  } finally {
    removing.delete(table.id);
  }
}

async function removeEach(context: Context, table: Table, signal: AbortSignal): Promise<void> {
  const { local = [], global = [] } = table;
  const forgotten = context.isTestMode === true ? undefined : sleep(context.clock, knownMs, signal);
  for (const each of [table, ...global]) await raiseFence(context.items, each.id, gone);
  // Local index entries are found through the items, so the items are deleted last.
  for (const index of [...local, ...global, undefined]) {
    const asked = { table, ...(index && { index }), isEventual: false, restMs, signal };
    for await (const page of itemPages(context, asked)) await deletePage(context.items, page);
  }
  for (const stream of table.streams ?? []) await removeRecords(context, table, stream);
  await forgotten;
  if (!signal.aborted) await context.tables.endDeletion(table);
}

/** Drops the table's dedicated groups, which removes all its items at once. */
async function removeGroups(
  { tables, groups, clock }: Context,
  table: Table,
  signal: AbortSignal,
): Promise<void> {
  const forgotten = sleep(clock, knownMs, signal);
  for (let looks = 1; !signal.aborted && (await groups?.drop(table.id)) !== true; looks += 1)
    await sleep(clock, looks < quickLooksMax ? goneMs : tablesMs, signal);
  await forgotten;
  if (!signal.aborted) await tables.endDeletion(table);
}

/** Resumes table deletions that an endpoint left unfinished. */
export function runTableDeletion(context: Context, signal: AbortSignal): Promise<void> {
  return forEachTable(context, { pauseMs: tablesMs, signal }, async (table) => {
    if (table.status === 'DELETING') await removeItems(context, table, signal);
  });
}
