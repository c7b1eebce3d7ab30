/**
 * The items of a deleted table leave, and then its name is free. What must hold: no group takes writes
 * for it before they do; it can be begun again at any time, by any endpoint; the name is free once no
 * endpoint takes the table for what it was.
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
/** Between two looks whether groups are gone. */
const goneMs = 50;
/** All deleted tables wait together for a control plane that is down: after so many looks they slow down. */
const quickLooksMax = 100;
/** The tables are looked at so often. */
const tablesMs = 1_000;

/** Does nothing where this endpoint is at it already. */
export async function removeItems(
  context: Context,
  table: Table,
  signal: AbortSignal,
): Promise<void> {
  const { removing } = context;
  if (removing.has(table.id)) return;
  removing.add(table.id);
  try {
    // Its groups may not have archived all of it yet.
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
  // What local indexes have is found by way of the items, which go last.
  for (const index of [...local, ...global, undefined]) {
    const asked = { table, ...(index && { index }), isEventual: false, restMs, signal };
    for await (const page of itemPages(context, asked)) await deletePage(context.items, page);
  }
  for (const stream of table.streams ?? []) await removeRecords(context, table, stream);
  await forgotten;
  if (!signal.aborted) await context.tables.endDeletion(table);
}

/** Its items go with them, at once. */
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
