/**
 * The background workers that replicate a region's global tables.
 *
 * Invariant: each remote member has its own loops for heartbeats, backfill, sending changes and
 * anti-entropy, so an unreachable region delays no other member.
 */
import { sleep } from '../../world/clock.ts';
import { claimed } from '../jobs/claimed.ts';
import type { Context } from '../context.ts';
import type { Table } from '../table/table.ts';
import { carry, fill, isFilling } from './carrying.ts';
import type { Way } from './carrying.ts';
import { compare } from './comparing.ts';
import type { Suspects } from './comparing.ts';
import { sweepMarks, unswept } from './deadMarks.ts';
import { greet } from './greeting.ts';
import { everything } from './itemSteps.ts';
import { leaveIfDue } from './leaving.ts';
import { Link } from './link.ts';
import { current, fence } from './record.ts';
import { hasRecord, isFenced, isStrong, othersOf, selfOf } from '../table/replication.ts';
import type { Replica } from '../table/replication.ts';
import { learnStretch } from './strong.ts';

const tablesMs = 500;
const greetMs = 1_000;
/** How often to poll for unsent writes that were made through other endpoints. */
const marksMs = 1_000;
const compareMs = 10_000;
/** The pause after each range of 500 items in a comparison. */
const stretchRestMs = 250;

interface Job {
  readonly context: Context;
  readonly link: Link;
  readonly signal: AbortSignal;
}

/**
 * Runs `step` in a loop until the signal aborts. A failure is reported and followed by a backoff.
 */
async function repeat(
  { context, signal }: Pick<Job, 'context' | 'signal'>,
  step: () => Promise<void>,
): Promise<void> {
  while (!signal.aborted) {
    try {
      await step();
    } catch (error) {
      if (!signal.aborted) context.failed(error);
      await sleep(context.clock, greetMs, signal);
    }
  }
}

async function greetOnce({ context, link, signal }: Job, way: Way): Promise<void> {
  try {
    await greet(context, way);
    link.away = undefined;
    link.greetedMs = context.clock.nowMs();
  } catch (error) {
    link.away = (error as Error).message;
    throw error;
  }
  await sleep(context.clock, greetMs, signal);
}

async function carryOnce({ context, link, signal }: Job, way: Way): Promise<void> {
  const beganMs = context.nowMs();
  // Until the table is fenced, a write that is unaware of the other regions may still change an
  // item without updating its timestamp.
  if (isFenced(way.table) && (await carry(context, way, signal))) link.carriedUntilMs = beganMs;
  await link.rest(context.clock, marksMs);
}

async function fillOnce({ context, signal }: Job, way: Way): Promise<void> {
  // Wait for cached table records to expire, so that no endpoint still assumes that only this
  // region writes the table.
  await sleep(context.clock, greetMs, signal);
  const { table, to } = way;
  if (isFilling(way) && isFenced(table) && selfOf(table).state !== 'filling')
    await claimed(context, `fill ${to.id}`, () => fill(context, way, signal));
}

function comparer({ context, link, signal }: Job): (way: Way) => Promise<void> {
  let before: Suspects = new Map();
  const rest = async (): Promise<void> => {
    await sleep(context.clock, stretchRestMs, signal);
    signal.throwIfAborted();
  };
  return async (way) => {
    const { table, to } = way;
    if (to.state === 'active' && selfOf(table).state === 'active' && isFenced(table)) {
      // A value left undecided by a crashed proposer is invisible to eventually consistent reads
      // until a consistent read completes it.
      if (isStrong(table)) await learnStretch(context, table, everything);
      before = await compare(context, way, { link, before, rest });
    }
    await sleep(context.clock, compareMs, signal);
  };
}

async function serve(job: Job, table: Replica): Promise<void> {
  const { context, link, signal } = job;
  const withWay = (when: 'now' | 'lately', step: (way: Way) => Promise<void>): Promise<void> =>
    repeat(job, async () => {
      const now = await current(context, table, when);
      const to = othersOf(now).find(({ id }) => id === link.to.id);
      await (to === undefined ? sleep(context.clock, tablesMs, signal) : step({ table: now, to }));
    });
  context.regions.links.set(link.to.id, link);
  signal.addEventListener('abort', () => {
    context.regions.links.delete(link.to.id);
    link.wake();
  });
  await Promise.all([
    withWay('now', (way) => greetOnce(job, way)),
    withWay('lately', (way) => carryOnce(job, way)),
    withWay('lately', (way) => fillOnce(job, way)),
    withWay('lately', comparer(job)),
  ]);
}

/**
 * Does the local work that a membership change requires: fencing the groups, and leaving if
 * necessary.
 */
function tend(context: Context, table: Replica, signal: AbortSignal): Promise<void> {
  return repeat({ context, signal }, async () => {
    await leaveIfDue(context, await fence(context, await current(context, table)), signal);
    await sleep(context.clock, tablesMs, signal);
  });
}

type Work = (signal: AbortSignal) => Promise<void>;

const sweeper =
  (context: Context, table: Replica, id: string): Work =>
  (signal) =>
    repeat({ context, signal }, async () => {
      await sweepMarks(context, { table, id }, signal);
      await sleep(context.clock, greetMs, signal);
    });

/** Returns the tasks that a replica needs, each keyed by the member that it serves. */
function workFor(context: Context, table: Replica): readonly (readonly [string, Work])[] {
  const { id, state, isWitness } = selfOf(table);
  const others = othersOf(table);
  const isSteady = state === 'gone' || state === 'active';
  const isTended = !isFenced(table) || !isSteady || isWitness === true;
  return [
    ...(isTended ? [[id, (signal: AbortSignal) => tend(context, table, signal)] as const] : []),
    ...unswept(table).map((gone) => [`marks of ${gone}`, sweeper(context, table, gone)] as const),
    ...others.map((to): readonly [string, Work] => [
      to.id,
      (signal) => serve({ context, link: new Link(table.name, to, context), signal }, table),
    ]),
  ];
}

const dueOf = (context: Context, tables: readonly Table[]): ReadonlyMap<string, Work> =>
  new Map(
    tables
      .filter(hasRecord)
      .flatMap((table) => (table.status === 'ACTIVE' ? workFor(context, table) : [])),
  );

async function look(context: Context, running: Map<string, AbortController>): Promise<void> {
  const due = dueOf(context, await context.tables.all());
  for (const [id, work] of due) {
    if (running.has(id)) continue;
    const over = new AbortController();
    running.set(id, over);
    context.later(() => work(over.signal));
  }
  const left = [...running].filter(([id]) => !due.has(id));
  if (left.length === 0) return;
  // The list above may lack a table only because its metadata group is unavailable, so confirm
  // before stopping a task.
  const still = dueOf(context, await context.tables.readAll());
  for (const [id, over] of left) {
    if (still.has(id)) continue;
    over.abort();
    running.delete(id);
  }
}

/** Starts and stops the replication of each global table. */
export async function runGlobalReplication(context: Context, signal: AbortSignal): Promise<void> {
  const running = new Map<string, AbortController>();
  signal.addEventListener('abort', () => running.forEach((over) => over.abort()));
  await repeat({ context, signal }, async () => {
    await look(context, running);
    await sleep(context.clock, tablesMs, signal);
  });
}
