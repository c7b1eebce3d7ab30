/**
 * Builds and deletes the global indexes of an existing table. Spec:
 * specs/indexes/IndexBackfill.tla.
 *
 * Invariants:
 * - The backfill starts only after every group records index updates (marks) for new writes.
 * - Entries are deleted only after every group rejects new ones.
 * - Any endpoint can resume where another stopped.
 *
 * A backfill handles thousands of items per second and checkpoints every second. Another endpoint
 * takes over after five seconds without a checkpoint.
 */
import type { Context } from '../context.ts';
import { deletePage, gone, raiseFence } from '../jobs/fence.ts';
import { foundMark } from './entries.ts';
import { itemPages } from './itemPages.ts';
import type { ItemPage } from './itemPages.ts';
import type { Index, IndexWork, Table } from '../table/table.ts';
import { forEachTable } from '../jobs/tableRounds.ts';

const restMs = 2;
/** How often an endpoint checkpoints its progress. */
const toldMs = 1_000;
/** An endpoint that has not checkpointed for this long is presumed to have failed. */
const silentMs = 5_000;
/** How often the tables are checked for abandoned work. */
const tablesMs = 1_000;

interface Job {
  readonly context: Context;
  readonly table: Table;
  readonly index: Index;
  readonly work: IndexWork;
  readonly signal: AbortSignal;
}

export const beginning = (phase: IndexWork['phase'], atMs: number): IndexWork => ({
  phase,
  group: 1,
  after: '',
  atMs,
});

function jobOf(context: Context, table: Table | undefined, signal: AbortSignal): Job | undefined {
  const index = table?.global?.find((each) => each.work !== undefined);
  if (table?.status !== 'ACTIVE' || index?.work === undefined || signal.aborted) return undefined;
  return { context, table, index, work: index.work, signal };
}

/**
 * Updates the index in the table's record, or removes it if `become` returns undefined. Does
 * nothing and returns false if the index has left the job's phase.
 */
async function change(
  { context, table, index, work }: Job,
  become: (index: Index) => Index | undefined,
): Promise<boolean> {
  let isSame = false;
  await context.tables.update(table.name, (now) => {
    const at = now.global?.findIndex(({ id }) => id === index.id) ?? -1;
    const found = now.global?.[at];
    isSame = found?.work?.phase === work.phase && now.status === 'ACTIVE';
    if (!isSame) return now;
    const { global = [], ...rest } = now;
    const next = become(found!);
    const left = global.toSpliced(at, 1, ...(next === undefined ? [] : [next]));
    return left.length === 0 ? rest : { ...rest, global: left };
  });
  return isSame;
}

/**
 * Processes every page from the last checkpoint on. Returns false if the job was aborted or the
 * index has changed phase.
 */
async function goThrough(
  job: Job,
  index: Index | undefined,
  each: (page: ItemPage) => Promise<void>,
): Promise<boolean> {
  const { context, table, work, signal } = job;
  const asked = { table, ...(index && { index }), from: work, isEventual: false, restMs, signal };
  let toldAtMs = context.nowMs();
  for await (const page of itemPages(context, asked)) {
    await each(page);
    const atMs = context.nowMs();
    if (atMs - toldAtMs < toldMs) continue;
    toldAtMs = atMs;
    const { group, after } = page;
    const isSame = await change(job, (now) => ({ ...now, work: { ...work, group, after, atMs } }));
    if (!isSame) return false;
  }
  return !signal.aborted;
}

async function make(job: Job): Promise<void> {
  const { context, table } = job;
  await raiseFence(context.items, table.id, table.version ?? 0);
  const work = beginning('filling', context.nowMs());
  await change(job, (index) => ({ ...index, work }));
}

async function fill(job: Job): Promise<void> {
  const { context, table, index } = job;
  const isFilled = await goThrough(job, undefined, ({ items, keys }) => {
    const marks = items.map((item, i) => foundMark(table, index, item, keys[i]!));
    return context.feed.fill(marks);
  });
  if (isFilled) await change(job, ({ work: _, ...filled }) => filled);
}

/** Deletes the entries of an index, and then the index itself. */
async function empty(job: Job): Promise<void> {
  const { context, index } = job;
  await raiseFence(context.items, index.id, gone);
  const isEmpty = await goThrough(job, index, (page) => deletePage(context.items, page));
  if (isEmpty) await change(job, () => undefined);
}

const steps = { made: make, filling: fill, gone: empty };

/** Runs until no index of the table is being built or deleted. */
export async function workOnIndexes(
  context: Context,
  name: string,
  signal: AbortSignal,
): Promise<void> {
  for (;;) {
    const job = jobOf(context, await context.tables.find(name), signal);
    if (job === undefined) return;
    await steps[job.work.phase](job);
  }
}

/** Takes over index builds and deletions whose endpoint has stopped making progress. */
export function runIndexBuilds(context: Context, signal: AbortSignal): Promise<void> {
  return forEachTable(context, { pauseMs: tablesMs, signal }, async (table) => {
    const work = jobOf(context, table, signal)?.work;
    if (work !== undefined && Math.abs(context.nowMs() - work.atMs) > silentMs)
      await workOnIndexes(context, table.name, signal);
  });
}
