/**
 * Builds and deletes the global indexes of an existing table. An index's `work` records the phase:
 * `made` (defined, but not yet enforced by every group), `filling` (being backfilled) or `gone`
 * (its entries are being deleted). It also holds the checkpoint: the `group` and key (`after`) of
 * the last item that was processed, and the time (`atMs`). Spec: specs/indexes/IndexBackfill.tla.
 *
 * Invariants:
 * - The backfill starts only after every group records pending index updates (marks) for new
 *   writes.
 * - Entries are deleted only after every group rejects new ones.
 * - Any endpoint can resume where another stopped.
 *
 * A backfill handles thousands of items per second and checkpoints every second. Another endpoint
 * takes over after five seconds without a checkpoint.
 */
import type { Context } from '../context.ts';
import { deletePage, deletedFence, raiseFence } from '../jobs/fence.ts';
import { backfillMark } from './entries.ts';
import { itemPages } from './itemPages.ts';
import type { ItemPage } from './itemPages.ts';
import type { Index, IndexWork, Table } from '../table/table.ts';
import { forEachTable } from '../jobs/tableRounds.ts';

const pagePauseMs = 2;
const checkpointIntervalMs = 1_000;
/** An endpoint that has not checkpointed for this long is presumed to have failed. */
const takeoverTimeoutMs = 5_000;
/** How often the tables are checked for abandoned work. */
const pollIntervalMs = 1_000;

interface Job {
  readonly context: Context;
  readonly table: Table;
  readonly index: Index;
  readonly work: IndexWork;
  readonly signal: AbortSignal;
}

export const newIndexWork = (phase: IndexWork['phase'], atMs: number): IndexWork => ({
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
 * Updates the index in the table's record, or removes it if `transform` returns undefined. Does
 * nothing and returns false if the index has left the job's phase.
 */
async function updateIndex(
  { context, table, index, work }: Job,
  transform: (index: Index) => Index | undefined,
): Promise<boolean> {
  let isSamePhase = false;
  await context.tables.update(table.name, (latest) => {
    const position = latest.global?.findIndex(({ id }) => id === index.id) ?? -1;
    const currentIndex = latest.global?.[position];
    isSamePhase = currentIndex?.work?.phase === work.phase && latest.status === 'ACTIVE';
    if (!isSamePhase) return latest;
    const { global = [], ...rest } = latest;
    const updatedIndex = transform(currentIndex!);
    const indexes = global.toSpliced(
      position,
      1,
      ...(updatedIndex === undefined ? [] : [updatedIndex]),
    );
    return indexes.length === 0 ? rest : { ...rest, global: indexes };
  });
  return isSamePhase;
}

/**
 * Processes every page from the last checkpoint on: the entries of `index`, or the table's items if
 * that is undefined. Returns false if the job was aborted or the index has changed phase.
 */
async function processPages(
  job: Job,
  index: Index | undefined,
  processPage: (page: ItemPage) => Promise<void>,
): Promise<boolean> {
  const { context, table, work, signal } = job;
  const scan = {
    table,
    ...(index && { index }),
    from: work,
    isEventual: false,
    pauseMs: pagePauseMs,
    signal,
  };
  let checkpointedAtMs = context.nowMs();
  for await (const page of itemPages(context, scan)) {
    await processPage(page);
    const atMs = context.nowMs();
    if (atMs - checkpointedAtMs < checkpointIntervalMs) continue;
    checkpointedAtMs = atMs;
    const { group, after } = page;
    const isSamePhase = await updateIndex(job, (latest) => ({
      ...latest,
      work: { ...work, group, after, atMs },
    }));
    if (!isSamePhase) return false;
  }
  return !signal.aborted;
}

/**
 * Raises the table's fence, the oldest table version whose writes a group accepts, so that every
 * later write updates the new index. Then starts the backfill phase.
 */
async function fenceForNewIndex(job: Job): Promise<void> {
  const { context, table } = job;
  await raiseFence(context.items, table.id, table.version ?? 0);
  const work = newIndexWork('filling', context.nowMs());
  await updateIndex(job, (index) => ({ ...index, work }));
}

async function backfillIndex(job: Job): Promise<void> {
  const { context, table, index } = job;
  const isBackfilled = await processPages(job, undefined, ({ items, keys }) => {
    const marks = items.map((item, i) => backfillMark(table, index, item, keys[i]!));
    return context.feed.backfill(marks);
  });
  if (isBackfilled) await updateIndex(job, ({ work: _, ...completedIndex }) => completedIndex);
}

/** Deletes the entries of an index, and then the index itself. */
async function deleteIndex(job: Job): Promise<void> {
  const { context, index } = job;
  await raiseFence(context.items, index.id, deletedFence);
  const isEmpty = await processPages(job, index, (page) => deletePage(context.items, page));
  if (isEmpty) await updateIndex(job, () => undefined);
}

const phaseHandlers = { made: fenceForNewIndex, filling: backfillIndex, gone: deleteIndex };

/** Runs until no index of the table is being built or deleted. */
export async function workOnIndexes(
  context: Context,
  name: string,
  signal: AbortSignal,
): Promise<void> {
  for (;;) {
    const job = jobOf(context, await context.tables.find(name), signal);
    if (job === undefined) return;
    await phaseHandlers[job.work.phase](job);
  }
}

/** Takes over index builds and deletions whose endpoint has stopped making progress. */
export function runIndexBuilds(context: Context, signal: AbortSignal): Promise<void> {
  return forEachTable(context, { pauseMs: pollIntervalMs, signal }, async (table) => {
    const work = jobOf(context, table, signal)?.work;
    if (work !== undefined && Math.abs(context.nowMs() - work.atMs) > takeoverTimeoutMs)
      await workOnIndexes(context, table.name, signal);
  });
}
