/**
 * The records of a destination go from the groups of its table to Kinesis. What must hold: a record leaves its group
 * only after Kinesis has taken it, or when it is given up, which is told; so what is left is all that anybody
 * needs to go on. A group's records are not sent before those that its parent had when it split.
 */
import { KinesisFailed } from '../../services/kinesis/kinesis.ts';
import type { KinesisRecord } from '../../services/kinesis/kinesis.ts';
import { GroupGone, Unavailable } from '../../services/requests/client.ts';
import { lineageOf, parentOf } from '../../services/requests/lineage.ts';
import type { LineageGroup } from '../../services/requests/lineage.ts';
import { endOfSlot, ShardReader } from '../../services/requests/shardReader.ts';
import { sleep } from '../../world/clock.ts';
import { hasPassed } from '../jobs/agreedTime.ts';
import { claimed } from '../jobs/claimed.ts';
import type { Context } from '../context.ts';
import { raiseFence } from '../jobs/fence.ts';
import { trimAll, trimOld } from '../stream/trimming.ts';
import type { Destination, Table } from '../table/table.ts';
import {
  activate,
  changeDestination,
  dataStreamIn,
  disabling,
  liveDestination,
} from './destinations.ts';
import { kinesisRecord } from './kinesisRecord.ts';

/** Kinesis takes 500 records and 5 MiB at once. */
const putRecordsMax = 500;
const putBytesMax = 4 << 20;
const putsMax = 10;
const restMs = 500;
const againMs = 2_000;
/** Then the claim is given back: where two endpoints both think that they have it, that ends. */
const turnMs = 60_000;
/** While Kinesis fails records are kept so long, as AWS does; and so long by a destination that is to end. */
const keptMs = 168 * 3_600_000;
const endingMs = 60_000;
/** Asking a group that is away takes seconds: so long the others may send before it is asked again. */
const awayMs = 10_000;
/** Before all sequence numbers: any record may be left in a group that is away. */
const anyLeft = '';
const givenUp = 'the last records were given up';

interface Forwarding {
  readonly context: Context;
  readonly table: Table;
  readonly destination: Destination;
  readonly reader: ShardReader;
  readonly signal: AbortSignal;
}

interface Groups {
  /** Without those that a group names which is away. */
  readonly groups: readonly LineageGroup[];
  readonly away: Set<number>;
}

interface Round extends Groups {
  /** Records are left of those that were there. */
  isMore: boolean;
  /** Kinesis has taken some. */
  hasSent: boolean;
  /** By the groups of which it has taken none. */
  readonly failures: Map<number, KinesisFailed>;
}

/** Gives how many of the first ones were taken, one at least. Those that are refused go again by themselves. */
async function putAll(
  { context, destination, signal }: Forwarding,
  records: readonly KinesisRecord[],
): Promise<number> {
  const { kinesis, clock } = context;
  if (kinesis === undefined) throw new KinesisFailed('`kinesis` is not configured in region.json');
  let left = records;
  for (let tries = 0; left.length > 0 && tries < putsMax; tries += 1) {
    if (tries > 0) await sleep(clock, restMs, signal);
    left = await kinesis.put(dataStreamIn(destination.arn)!, left);
  }
  if (left[0] === records[0]) throw new KinesisFailed('Kinesis repeatedly rejects a record');
  return left[0] === undefined ? records.length : records.indexOf(left[0]);
}

/** Gives the sequence number of the oldest record that may be left; undefined: none was. */
async function sendOldest(
  forwarding: Forwarding,
  group: number,
  round: Round,
): Promise<string | undefined> {
  const { table, destination, reader } = forwarding;
  const oldest = await reader.oldest(group, putRecordsMax);
  const { records, isCut } = oldest;
  if (records.length === 0) return undefined;
  let bytes = 0;
  const fitting = records
    .map((record) => kinesisRecord(record, { tableName: table.name, destination, group }))
    .filter(({ Data }) => (bytes += Data.length) <= putBytesMax);
  const taken = await putAll(forwarding, fitting).catch((error: unknown) => {
    if (!(error instanceof KinesisFailed)) throw error;
    round.failures.set(group, error);
    return 0;
  });
  if (taken > 0) round.hasSent = true;
  if (taken === 0 || !(await reader.drop(oldest, taken))) return records[0]!.sequence;
  return records[taken]?.sequence ?? (isCut ? records.at(-1)!.sequence : undefined);
}

function noteAway(away: Set<number>, group: number, error: unknown): string {
  if (!(error instanceof Unavailable) || error instanceof GroupGone) throw error;
  away.add(group);
  return anyLeft;
}

/** A page of each group. One that fails, or is away, holds up its children alone. */
async function sendRound(forwarding: Forwarding, { groups, away }: Groups): Promise<Round> {
  const round: Round = { groups, away, isMore: false, hasSent: false, failures: new Map() };
  const left = new Map<number, Promise<string | undefined>>();
  for (const each of groups) {
    const { group, base } = each;
    const parent = parentOf(groups, each);
    const send = async (): Promise<string | undefined> => {
      const ofParent = parent && (await left.get(parent.group));
      if (ofParent !== undefined && ofParent <= endOfSlot(base)) return ofParent;
      if (away.has(group)) return anyLeft;
      return sendOldest(forwarding, group, round).catch((error: unknown) =>
        noteAway(away, group, error),
      );
    };
    left.set(group, send());
  }
  await Promise.allSettled(left.values());
  round.isMore = (await Promise.all(left.values())).some((sequence) => sequence !== undefined);
  return round;
}

/** One, unless a group is away. Gives the last. */
async function sendRounds(forwarding: Forwarding): Promise<Round> {
  const { context, table, signal } = forwarding;
  const away = new Set<number>();
  const groups = await lineageOf(context.items, table.id, (group, error) =>
    noteAway(away, group, error),
  );
  for (const untilMs = context.clock.nowMs() + awayMs; ;) {
    const round = await sendRound(forwarding, { groups, away });
    if (away.size === 0 || !round.hasSent || round.failures.size > 0) return round;
    if (signal.aborted || context.clock.nowMs() >= untilMs) return round;
  }
}

/** A destination that is to end gives up the groups that fail, once nothing has been taken for a minute. */
async function afterFailure(forwarding: Forwarding, round: Round): Promise<void> {
  const { groups, away, failures, hasSent } = round;
  const { context, table, destination: before, reader } = forwarding;
  const nowMs = context.nowMs();
  const { endedMs = Infinity } = before;
  const failedMs = hasSent && endedMs !== Infinity ? nowMs : (before.failedMs ?? nowMs);
  const isOver = await hasPassed(context, Math.max(endedMs, failedMs) + endingMs).catch(
    context.failed,
  );
  // This endpoint may have been held up, while another one found that records are taken again.
  const now = isOver === true ? await context.tables.find(table.name) : undefined;
  const isGivenUp = now?.id === table.id && liveDestination(now)?.failedMs === failedMs;
  const error = failures.get(Math.min(...failures.keys()))!;
  const hasLost = isGivenUp || before.failure?.endsWith(givenUp) === true;
  const failure = `${error.message}; ${hasLost ? givenUp : 'records wait for 7 days'}`;
  if (before.failure !== failure)
    context.failed(new Error(`the destination of ${table.name}: ${failure}`, { cause: error }));
  if (before.failure !== failure || before.failedMs !== failedMs)
    await changeDestination(context, table, { before, change: { failure, failedMs } });
  for (const { group } of groups) {
    if (isGivenUp && failures.has(group)) await trimAll(reader, group);
    else if (!away.has(group))
      await trimOld(context, reader, { group, keptMs }).catch(context.failed);
  }
}

/** Gives how long to wait before the next one. */
async function step(forwarding: Forwarding): Promise<number> {
  const { context, table, destination: before } = forwarding;
  if (table.status === 'DELETING' && before.status !== 'DISABLING') {
    await context.tables.update(table.name, (now) =>
      now.id === table.id ? disabling(now, context.nowMs()) : now,
    );
    return 0;
  }
  await activate(context, table);
  // After it no record is written any more.
  if (before.until !== undefined) await raiseFence(context.items, table.id, before.until);
  const round = await sendRounds(forwarding);
  if (round.failures.size > 0) {
    await afterFailure(forwarding, round);
    return round.hasSent ? restMs : againMs;
  }
  if (round.away.size > 0) return restMs;
  if (before.failure !== undefined) {
    // That records were given up stays told.
    const failure = before.failure?.endsWith(givenUp) === true ? before.failure : undefined;
    await changeDestination(context, table, { before, change: { failure, failedMs: undefined } });
  }
  if (round.isMore) return 0;
  if (before.until !== undefined)
    await changeDestination(context, table, { before, change: { status: 'DISABLED' } });
  return restMs;
}

async function takeTurn(context: Context, { name, id }: Table, signal: AbortSignal): Promise<void> {
  const { clock, tables } = context;
  for (const untilMs = clock.nowMs() + turnMs; !signal.aborted && clock.nowMs() < untilMs;) {
    const table = await tables.find(name);
    const destination = table?.id === id ? liveDestination(table) : undefined;
    if (table === undefined || destination === undefined) return;
    const reader = new ShardReader(context.items, { table: id, stream: destination.id });
    const waitMs = await step({ context, table, destination, reader, signal });
    if (waitMs > 0) await sleep(clock, waitMs, signal);
  }
}

/** Does nothing where the table has no destination, or some endpoint is at it. */
export function forward(context: Context, table: Table, signal: AbortSignal): void {
  const id = liveDestination(table)?.id;
  if (id === undefined || context.forwarding.has(id)) return;
  context.forwarding.add(id);
  claimed(context, id, () => takeTurn(context, table, signal))
    .catch((error: unknown) => error instanceof GroupGone || context.failed(error))
    .finally(() => context.forwarding.delete(id));
}
