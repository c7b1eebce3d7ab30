/**
 * Forwards a table's change records to its Kinesis destination. The records are stored in the
 * table's replication groups, and a group that splits becomes the parent of a new one.
 *
 * Invariants:
 * - A record is deleted from its group only after Kinesis has accepted it, or when it is abandoned,
 *   which is reported. The remaining records are therefore all the state that another endpoint
 *   needs to take over.
 * - A group's records are sent only after the records that its parent had at the split.
 */
import { KinesisFailed } from '../../services/kinesis/kinesis.ts';
import type { KinesisRecord } from '../../services/kinesis/kinesis.ts';
import { GroupGone, Unavailable } from '../../services/requests/client.ts';
import { lineageOf, parentOf } from '../../services/requests/lineage.ts';
import type { LineageGroup } from '../../services/requests/lineage.ts';
import { endOfSlot, ShardReader } from '../../services/requests/shardReader.ts';
import { sleep } from '../../platform/clock.ts';
import { hasPassed } from '../jobs/deletionTime.ts';
import { withClaim } from '../jobs/workClaim.ts';
import type { Context } from '../context.ts';
import { raiseFence } from '../jobs/fence.ts';
import { trimAll, trimExpired } from '../stream/trimming.ts';
import type { Destination, Table } from '../table/table.ts';
import {
  activateDestination,
  updateDestination,
  parseDataStreamName,
  markDisabling,
  liveDestination,
} from './destinations.ts';
import { toKinesisRecord } from './kinesisRecord.ts';

/** Kinesis accepts up to 500 records and 5 MiB per request. */
const putRecordsMax = 500;
const putBytesMax = 4 << 20;
const putAttemptsMax = 10;
const pollMs = 500;
const retryMs = 2_000;
/**
 * An endpoint claims a destination while it forwards (see src/api/jobs/workClaim.ts). It releases
 * the claim after this time, which limits how long two endpoints can both believe that they hold
 * it.
 */
const claimHoldMs = 60_000;
/**
 * While Kinesis fails, records are retained for `retentionMs`, as in AWS. A destination that is
 * being disabled waits only for `disablingTimeoutMs`.
 */
const retentionMs = 168 * 3_600_000;
const disablingTimeoutMs = 60_000;
/**
 * A request to an unavailable group takes seconds to fail, so the other groups may send for this
 * long before it is retried.
 */
const unavailableRetryMs = 10_000;
/**
 * Stands for the oldest unsent record of an unavailable group. It sorts before all sequence
 * numbers, because any of that group's records may be unsent.
 */
const minSequence = '';
const abandonedMessage = 'the last records were given up';

interface ForwardingContext {
  readonly context: Context;
  readonly table: Table;
  readonly destination: Destination;
  readonly reader: ShardReader;
  readonly signal: AbortSignal;
}

interface GroupStatus {
  /**
   * The table's groups, parents first. Omits descendants that only an unavailable group knows
   * about.
   */
  readonly groups: readonly LineageGroup[];
  readonly unavailable: Set<number>;
}

interface Round extends GroupStatus {
  /** Some records remain unsent. */
  hasMore: boolean;
  /** Kinesis accepted at least one record. */
  hasSent: boolean;
  /** The error for each group from which Kinesis accepted no record. */
  readonly failures: Map<number, KinesisFailed>;
}

/**
 * Returns the length of the prefix of `records` that Kinesis accepted, which is at least one.
 * Retries only the rejected records.
 */
async function putAll(
  { context, destination, signal }: ForwardingContext,
  records: readonly KinesisRecord[],
): Promise<number> {
  const { kinesis, clock } = context;
  if (kinesis === undefined) throw new KinesisFailed('`kinesis` is not configured in region.json');
  let remaining = records;
  for (let tries = 0; remaining.length > 0 && tries < putAttemptsMax; tries += 1) {
    if (tries > 0) await sleep(clock, pollMs, signal);
    remaining = await kinesis.put(parseDataStreamName(destination.arn)!, remaining);
  }
  if (remaining[0] === records[0]) throw new KinesisFailed('Kinesis repeatedly rejects a record');
  return remaining[0] === undefined ? records.length : records.indexOf(remaining[0]);
}

/**
 * Sends a group's oldest records. Returns the sequence number of the oldest record that may remain,
 * or undefined if none does.
 */
async function sendOldest(
  forwarding: ForwardingContext,
  group: number,
  round: Round,
): Promise<string | undefined> {
  const { table, destination, reader } = forwarding;
  const oldest = await reader.readOldest(group, putRecordsMax);
  const { records, hasMore } = oldest;
  if (records.length === 0) return undefined;
  let bytes = 0;
  const batch = records
    .map((record) => toKinesisRecord(record, { tableName: table.name, destination, group }))
    .filter(({ Data }) => (bytes += Data.length) <= putBytesMax);
  const acceptedCount = await putAll(forwarding, batch).catch((error: unknown) => {
    if (!(error instanceof KinesisFailed)) throw error;
    round.failures.set(group, error);
    return 0;
  });
  if (acceptedCount > 0) round.hasSent = true;
  if (acceptedCount === 0 || !(await reader.deleteOldest(oldest, acceptedCount)))
    return records[0]!.sequence;
  return records[acceptedCount]?.sequence ?? (hasMore ? records.at(-1)!.sequence : undefined);
}

function markUnavailable(unavailable: Set<number>, group: number, error: unknown): string {
  if (!(error instanceof Unavailable) || error instanceof GroupGone) throw error;
  unavailable.add(group);
  return minSequence;
}

/** Sends one page from each group. A failed or unavailable group blocks only its descendants. */
async function sendRound(
  forwarding: ForwardingContext,
  { groups, unavailable }: GroupStatus,
): Promise<Round> {
  const round: Round = { groups, unavailable, hasMore: false, hasSent: false, failures: new Map() };
  const oldestUnsent = new Map<number, Promise<string | undefined>>();
  for (const each of groups) {
    const { group, base: splitSlot } = each;
    const parent = parentOf(groups, each);
    const send = async (): Promise<string | undefined> => {
      const parentUnsent = parent && (await oldestUnsent.get(parent.group));
      if (parentUnsent !== undefined && parentUnsent <= endOfSlot(splitSlot)) return parentUnsent;
      if (unavailable.has(group)) return minSequence;
      return sendOldest(forwarding, group, round).catch((error: unknown) =>
        markUnavailable(unavailable, group, error),
      );
    };
    oldestUnsent.set(group, send());
  }
  await Promise.allSettled(oldestUnsent.values());
  round.hasMore = (await Promise.all(oldestUnsent.values())).some(
    (sequence) => sequence !== undefined,
  );
  return round;
}

/** Sends one round, or several if a group is unavailable. Returns the last round. */
async function sendRounds(forwarding: ForwardingContext): Promise<Round> {
  const { context, table, signal } = forwarding;
  const unavailable = new Set<number>();
  const groups = await lineageOf(context.items, table.id, (group, error) =>
    markUnavailable(unavailable, group, error),
  );
  for (const untilMs = context.clock.nowMs() + unavailableRetryMs; ;) {
    const round = await sendRound(forwarding, { groups, unavailable });
    if (unavailable.size === 0 || !round.hasSent || round.failures.size > 0) return round;
    if (signal.aborted || context.clock.nowMs() >= untilMs) return round;
  }
}

/** Versions up to 0.4.0 store this only in the text of the failure. */
const hasAbandonedRecords = ({ hasLostRecords, failure = '' }: Destination): boolean =>
  hasLostRecords ?? failure.endsWith(abandonedMessage);

/**
 * Records a failure and trims old records. A destination that is being disabled abandons the
 * records of the failing groups once Kinesis has accepted nothing for a minute.
 */
async function handleFailure(forwarding: ForwardingContext, round: Round): Promise<void> {
  const { groups, unavailable, failures, hasSent } = round;
  const { context, table, destination, reader } = forwarding;
  const nowMs = context.nowMs();
  const { endedMs = Infinity } = destination;
  // The time since which Kinesis has been failing. While the destination is being disabled, any
  // accepted record restarts it.
  const failedMs = hasSent && endedMs !== Infinity ? nowMs : (destination.failedMs ?? nowMs);
  const hasTimedOut = await hasPassed(
    context,
    Math.max(endedMs, failedMs) + disablingTimeoutMs,
  ).catch(context.reportError);
  // Reread the table: this endpoint may have been paused while another saw Kinesis recover.
  const current = hasTimedOut === true ? await context.tables.find(table.name) : undefined;
  const shouldAbandon = current?.id === table.id && liveDestination(current)?.failedMs === failedMs;
  const error = failures.get(Math.min(...failures.keys()))!;
  const hasLostRecords = shouldAbandon || hasAbandonedRecords(destination);
  const failure = `${error.message}; ${hasLostRecords ? abandonedMessage : 'records wait for 7 days'}`;
  if (destination.failure !== failure)
    context.reportError(
      new Error(`the destination of ${table.name}: ${failure}`, { cause: error }),
    );
  if (destination.failure !== failure || destination.failedMs !== failedMs)
    await updateDestination(context, table, {
      before: destination,
      change: { failure, failedMs, ...(hasLostRecords && { hasLostRecords }) },
    });
  for (const { group } of groups) {
    if (shouldAbandon && failures.has(group)) await trimAll(reader, group);
    else if (!unavailable.has(group))
      await trimExpired(context, reader, { group, retentionMs }).catch(context.reportError);
  }
}

/** Returns the delay before the next step, in milliseconds. */
async function forwardOnce(forwarding: ForwardingContext): Promise<number> {
  const { context, table, destination } = forwarding;
  if (table.status === 'DELETING' && destination.status !== 'DISABLING') {
    await context.tables.update(table.name, (current) =>
      current.id === table.id ? markDisabling(current, context.nowMs()) : current,
    );
    return 0;
  }
  await activateDestination(context, table);
  // Make all groups reject writes for table versions before the destination's end (`until`). After
  // that, no write adds a record for it.
  if (destination.until !== undefined) await raiseFence(context.items, table.id, destination.until);
  const round = await sendRounds(forwarding);
  if (round.failures.size > 0) {
    await handleFailure(forwarding, round);
    return round.hasSent ? pollMs : retryMs;
  }
  if (round.unavailable.size > 0) return pollMs;
  if (destination.failure !== undefined) {
    // Keep reporting that records were abandoned.
    const failure = hasAbandonedRecords(destination) ? destination.failure : undefined;
    await updateDestination(context, table, {
      before: destination,
      change: { failure, failedMs: undefined },
    });
  }
  if (round.hasMore) return 0;
  if (destination.until !== undefined)
    await updateDestination(context, table, {
      before: destination,
      change: { status: 'DISABLED' },
    });
  return pollMs;
}

async function forwardWhileClaimed(
  context: Context,
  { name, id }: Table,
  signal: AbortSignal,
): Promise<void> {
  const { clock, tables } = context;
  for (const untilMs = clock.nowMs() + claimHoldMs; !signal.aborted && clock.nowMs() < untilMs;) {
    const table = await tables.find(name);
    const destination = table?.id === id ? liveDestination(table) : undefined;
    if (table === undefined || destination === undefined) return;
    const reader = new ShardReader(context.items, { table: id, stream: destination.id });
    const waitMs = await forwardOnce({ context, table, destination, reader, signal });
    if (waitMs > 0) await sleep(clock, waitMs, signal);
  }
}

/**
 * Starts forwarding in the background, unless the table has no destination or an endpoint is
 * already forwarding it.
 */
export function startForwarding(context: Context, table: Table, signal: AbortSignal): void {
  const id = liveDestination(table)?.id;
  if (id === undefined || context.activeDestinations.has(id)) return;
  context.activeDestinations.add(id);
  withClaim(context, id, () => forwardWhileClaimed(context, table, signal))
    .catch((error: unknown) => error instanceof GroupGone || context.reportError(error))
    .finally(() => context.activeDestinations.delete(id));
}
