/**
 * What goes on beside requests for the global tables of a region. What must hold: each member in another region
 * is greeted, filled, sent changes and compared with by work of its own, so that none waits for a region that is
 * away.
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
/** Marks that were left by other endpoints are looked for so often. */
const marksMs = 1_000;
const compareMs = 10_000;
/** After each stretch of 500 items. */
const stretchRestMs = 250;

interface Job {
  readonly context: Context;
  readonly link: Link;
  readonly signal: AbortSignal;
}

/** Tries `step` again and again, until its job is over. A failure is followed by a longer rest. */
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
  // Before that, a write that knows of no other region may still change an item behind its stamp.
  if (isFenced(way.table) && (await carry(context, way, signal))) link.carriedUntilMs = beganMs;
  await link.rest(context.clock, marksMs);
}

async function fillOnce({ context, signal }: Job, way: Way): Promise<void> {
  // By then no endpoint reads the table for one that only this region writes.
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
      // What a proposer has left open when it ended is not known to eventual reads until somebody asks.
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

/** What a change of members asks of the replica itself. */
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

/** By the id of the member that each is for. */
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
  // A table may be missing above only because the group is away that lists it.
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
