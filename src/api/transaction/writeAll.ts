/**
 * Write transactions, shared by TransactWriteItems and ExecuteTransaction. They use two-phase
 * commit, in which each item's replication group returns a vote. A vote's `seen` is the old item,
 * if that was requested.
 */
import { encodeChange, evaluateChange } from '../../item/change.ts';
import type { Change } from '../../item/change.ts';
import { attributesToJson } from '../../item/json.ts';
import { isObject } from '../../item/jsonTypes.ts';
import { attributesBytes } from '../../item/size.ts';
import { decodeStoredItem } from '../../item/storedText.ts';
import type { Attributes } from '../../item/value.ts';
import type {
  TransactionOutcome,
  WriteRequest,
  WritePart,
} from '../../services/transactions/coordinator.ts';
import type { CapacityCharge } from '../../services/admission/capacityCharge.ts';
import type { Vote } from '../../services/transactions/steps.ts';
import { startStopwatch } from '../../platform/age.ts';
import { unitsOfTable, unitsOfWrite, writeUnits } from '../../item/capacityUnits.ts';
import {
  consumedCapacityByTable,
  transactionalUnits,
  shouldReportCapacity,
  requestedCapacityDetail,
} from '../capacity/capacity.ts';
import type { Units } from '../../item/capacityUnits.ts';
import type { CapacityDetail } from '../capacity/capacity.ts';
import type { Context } from '../context.ts';
import {
  ApiError,
  conditionFailed,
  duplicateItem,
  tokenMismatch,
  transactionCancelled,
  transactionConflict,
  transactionInProgress,
  transactionTooLarge,
  validation,
} from '../errors.ts';
import type { Json } from '../errors.ts';
import { needsIndexCharges } from '../capacity/writeMeter.ts';
import { indexingOf } from '../indexes/indexing.ts';
import { collectionMetricsByTable, wantsCollectionMetrics } from '../items/itemCollection.ts';
import { Meter, minimumUnits, rethrowUnlessThrottled } from '../capacity/metering.ts';
import type { Parameters } from '../input/parameters.ts';
import { transactionBytesMax } from '../input/limits.ts';
import { unitsByTable, resolveMembers } from './members.ts';
import type { MemberRequest, TransactionMember } from './members.ts';
import { transactionReadUnits } from './readAll.ts';
import { TransactionMeter } from './transactionMeter.ts';

export interface TransactionWrite {
  readonly key: string;
  readonly change: Change;
  /** Only the condition of `change` is evaluated, and nothing is written. */
  readonly isCheck: boolean;
  /** A PartiQL INSERT, which has its own error if the item already exists. */
  readonly isInsert?: boolean;
  readonly returnsOldOnFailure: boolean;
  /** The item or its key. */
  readonly attributes: Attributes;
}

type Write = TransactionMember<TransactionWrite>;

const itemBytes = ({ change }: TransactionWrite): number =>
  change.kind === 'put' ? attributesBytes(change.item) : 0;
const decodeOldItem = (stored: string | null | undefined): Attributes | undefined =>
  typeof stored === 'string' ? decodeStoredItem(stored) : undefined;

/** Limits recursion. No valid parameter is nested more deeply than this. */
const levelsMax = 100;

/**
 * Serializes JSON canonically, because a client that retries a request may reorder its properties.
 */
function canonicalText(json: unknown, levels = levelsMax): string {
  if (levels === 0) return '';
  if (Array.isArray(json)) return `[${json.map((each) => canonicalText(each, levels - 1)).join()}]`;
  if (!isObject(json)) return typeof json === 'string' ? `${json.length}"${json}` : String(json);
  const names = Object.keys(json).sort();
  return `{${names.map((name) => canonicalText(name) + canonicalText(json[name], levels - 1)).join()}}`;
}

function idempotentRequestOf(input: Parameters): WriteRequest['request'] {
  const token = input.text('ClientRequestToken');
  if (token === undefined) return undefined;
  // Omit default values, so that a request without them has the content that the ledger stores for
  // its items alone.
  const nonDefaults = ['ReturnConsumedCapacity', 'ReturnItemCollectionMetrics']
    .map((name) => input.text(name) ?? 'NONE')
    .filter((capacityLevel) => capacityLevel !== 'NONE');
  const items = [input.list('TransactItems'), input.list('TransactStatements')];
  return { token, content: canonicalText([...items, ...nonDefaults]) };
}

function toWritePart(
  context: Context,
  { table, key, change, isCheck, returnsOldOnFailure }: Write,
  charge: CapacityCharge | undefined,
  capacityLevel: CapacityDetail,
): WritePart {
  // The capacity that indexes consume depends on the old item.
  const needsExactCost =
    table.local !== undefined ||
    (table.global !== undefined && shouldReportCapacity(capacityLevel)) ||
    needsIndexCharges(context, table);
  return {
    table: table.name,
    key,
    change: encodeChange(change),
    isCheck,
    charge,
    returnsItem: returnsOldOnFailure || needsExactCost,
  };
}

type NewAndOldItem = readonly [after: Attributes | undefined, before: Attributes | undefined];

/** Returns undefined if the group did not return the old item, or if nothing is written. */
function newAndOldItemOf({ change, isCheck }: Write, vote: Vote): NewAndOldItem | undefined {
  if (vote.kind !== 'yes' || vote.seen === undefined || isCheck) return undefined;
  const before = decodeOldItem(vote.seen);
  const outcome = evaluateChange(change, before, { isDone: true });
  return [outcome.kind === 'changed' ? outcome.item : before, before];
}

const minUnitsOf = (write: TransactionWrite): number => 2 * writeUnits(itemBytes(write));

function unitsOf(write: Write, vote: Vote, images: NewAndOldItem | undefined): Units {
  if (images === undefined)
    return Math.max(minUnitsOf(write), 2 * writeUnits('bytes' in vote ? vote.bytes : 0));
  const [after, before] = images;
  return transactionalUnits(unitsOfWrite(indexingOf(write.table, write.key, 0), before, after));
}

function cancellationReason(
  { transactions }: Context,
  write: Write,
  vote: Vote,
  onThrottled: () => ApiError,
): ApiError | undefined {
  switch (vote.kind) {
    case 'yes':
      return undefined;
    case 'failed': {
      const before = write.returnsOldOnFailure ? decodeOldItem(vote.seen) : undefined;
      return write.isInsert === true
        ? duplicateItem()
        : conditionFailed(before && attributesToJson(before));
    }
    case 'invalid':
      return validation(vote.why);
    case 'throttled':
      return onThrottled();
    case 'locked':
      transactions.sweep.reportLock({ table: write.table.name, key: write.key }, vote.by);
      return transactionConflict();
    case 'late':
      return transactionConflict();
  }
}

function cancellationError(
  context: Context,
  writes: readonly Write[],
  votes: readonly Vote[],
  meter: TransactionMeter,
): ApiError {
  // A `late` vote means that the transaction's timestamp is older than the item's. That is internal
  // to the protocol, so it is reported only if no other item failed.
  const hasOtherFailure = votes.some(({ kind }) => kind !== 'yes' && kind !== 'late');
  return transactionCancelled(
    votes.map((vote, i) =>
      hasOtherFailure && vote.kind === 'late'
        ? undefined
        : cancellationReason(context, writes[i]!, vote, () => meter.recordThrottled(i)),
    ),
  );
}

/** Charges for a retry of a completed transaction, which costs as much as reading its items. */
async function chargeForRetry(
  context: Context,
  writes: readonly TransactionMember[],
  capacityLevel: CapacityDetail,
): Promise<Json> {
  // The transaction is already applied, so a failed read must not make the request fail.
  const reportAndTreatAsMissing = (error: unknown): null => {
    context.reportError(error);
    return null;
  };
  const storedItems = await Promise.all(
    writes.map(({ key }) => context.items.get(key, false).catch(reportAndTreatAsMissing)),
  );
  const units = storedItems.map((text) =>
    transactionReadUnits(attributesBytes(decodeOldItem(text) ?? new Map())),
  );
  const meters = new Map<string, Meter>();
  for (const [i, { table, attributes }] of writes.entries()) {
    const meter = new Meter(context, { table, kind: 'read', key: attributes });
    meter.charge(units[i]!);
    meters.set(table.id, meter);
  }
  // After an outage of the token servers, only an admission makes the endpoint repay its debt again.
  // If no read followed, the debt would grow while the table's capacity goes unused. An admission
  // may have to wait, so it is done once per table, for all tables concurrently.
  await Promise.all(
    [...meters.values()].map((each) =>
      each.admit(minimumUnits).then(() => each.refund(), rethrowUnlessThrottled),
    ),
  );
  return consumedCapacityByTable(capacityLevel, unitsByTable(writes, units), 'ReadCapacityUnits');
}

function rejectTokenConflict({ kind }: TransactionOutcome): void {
  if (kind === 'mismatch') throw tokenMismatch();
  if (kind === 'running') throw transactionInProgress();
}

/**
 * Rethrows `error` unless the request's idempotency token belongs to an earlier transaction. A
 * retry of a completed transaction must not fail because the original used up the capacity, or
 * because the table has changed.
 */
async function rethrowUnlessCompleted(
  { transactions }: Context,
  input: Parameters,
  error: unknown,
): Promise<undefined> {
  const request = error instanceof ApiError ? idempotentRequestOf(input) : undefined;
  const earlier = request && (await transactions.coordinator.findEarlierOutcome(request));
  if (earlier === undefined) throw error;
  rejectTokenConflict(earlier);
}

async function admitWrites(
  context: Context,
  members: readonly TransactionMember<TransactionWrite>[],
): Promise<TransactionMeter> {
  const bytes = members.reduce(
    (sum, each) => sum + itemBytes(each) + attributesBytes(each.change.values),
    0,
  );
  if (bytes > transactionBytesMax) throw transactionTooLarge();
  const meter = new TransactionMeter(context, members, 'write', members.map(minUnitsOf));
  await meter.admit();
  return meter;
}

/** Returns the response fields for consumed capacity and item collection metrics. */
export async function runWriteTransaction(
  context: Context,
  requests: readonly MemberRequest<TransactionWrite>[],
  input: Parameters,
): Promise<Json> {
  const ageMs = startStopwatch(context);
  const capacityLevel = requestedCapacityDetail(input);
  const ignoreIfCompleted = (error: unknown): Promise<undefined> =>
    rethrowUnlessCompleted(context, input, error);
  const writes = await resolveMembers(context, requests).catch(ignoreIfCompleted);
  if (writes === undefined) return {};
  const meter = await admitWrites(context, writes).catch(ignoreIfCompleted);
  if (meter === undefined) return chargeForRetry(context, writes, capacityLevel);
  const charges = meter.partitionCharges();
  let units: readonly Units[] = [];
  let images: readonly (NewAndOldItem | undefined)[] = [];
  const measure = (votes: readonly Vote[]): readonly Units[] => {
    images = writes.map((write, i) => newAndOldItemOf(write, votes[i]!));
    return writes.map((write, i) => unitsOf(write, votes[i]!, images[i]));
  };
  const outcome = await context.transactions.coordinator.write({
    parts: writes.map((write, i) => toWritePart(context, write, charges[i], capacityLevel)),
    request: idempotentRequestOf(input),
    ageMs,
    beforeCommit: (votes) => meter.settle((units = measure(votes))),
  });
  if (!('votes' in outcome)) {
    meter.refund();
    rejectTokenConflict(outcome);
    return chargeForRetry(context, writes, capacityLevel);
  }
  if (outcome.kind === 'cancelled') {
    // A cancelled transaction is charged too, unless it was throttled, but not to global indexes.
    const isThrottled = outcome.votes.some(({ kind }) => kind === 'throttled');
    units = measure(outcome.votes).map((each) => (isThrottled ? 0 : unitsOfTable(each)));
    await meter.settle(units);
    meter.complete(units);
    throw cancellationError(context, writes, outcome.votes, meter);
  }
  meter.complete(
    units,
    images.map((each) => each ?? []),
  );
  // Wake the workers that update global indexes and replicate to other regions.
  for (const { table, key } of writes) if (table.global !== undefined) context.feed.wake(key);
  for (const { table } of writes) context.regions.wake(table);
  const modifications = writes.filter(({ isCheck }) => !isCheck);
  return {
    ...(shouldReportCapacity(capacityLevel) &&
      consumedCapacityByTable(capacityLevel, unitsByTable(writes, units), 'WriteCapacityUnits')),
    ...(wantsCollectionMetrics(input) && collectionMetricsByTable(modifications)),
  };
}
