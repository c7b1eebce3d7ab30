/** Write transactions, shared by TransactWriteItems and ExecuteTransaction. */
import { changeText, outcomeOf } from '../../item/change.ts';
import type { Change } from '../../item/change.ts';
import { attributesJson } from '../../item/json.ts';
import { isObject } from '../../item/jsonTypes.ts';
import { attributesBytes } from '../../item/size.ts';
import { readStored } from '../../item/storedText.ts';
import type { Attributes } from '../../item/value.ts';
import type { Outcome, WriteAsk, WritePart } from '../../services/transactions/coordinator.ts';
import type { Vote } from '../../services/transactions/steps.ts';
import { ageFromNow } from '../../world/age.ts';
import {
  consumedByAll,
  doubled,
  isTold,
  unitsOfTable,
  wantedCapacity,
  writeUnits,
} from '../capacity/capacity.ts';
import type { Units, Wanted } from '../capacity/capacity.ts';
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
import { chargeIndexes, chargesIndexes } from '../capacity/indexCharges.ts';
import { unitsOfWrite } from '../capacity/indexUnits.ts';
import { collectionsOf, wantsCollection } from '../items/itemCollection.ts';
import { Meter, unlessThrottled } from '../capacity/metering.ts';
import type { Parameters } from '../input/parameters.ts';
import { transactionBytesMax } from '../input/limits.ts';
import { byTable, membersOf, payFor } from './members.ts';
import type { Asked, Member, Paid } from './members.ts';
import { unitsOfRead } from './readAll.ts';

export interface Write {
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

type PaidWrite = Member<Write> & Paid;

const itemBytes = ({ change }: Write): number =>
  change.kind === 'put' ? attributesBytes(change.item) : 0;
const itemIn = (seen: string | null | undefined): Attributes | undefined =>
  typeof seen === 'string' ? readStored(seen) : undefined;

/** No operation reads anything that is nested more deeply than this. */
const levelsMax = 100;

/**
 * Serializes JSON canonically, because a client that retries a request may reorder its properties.
 */
function contentOf(json: unknown, levels = levelsMax): string {
  if (levels === 0) return '';
  if (Array.isArray(json)) return `[${json.map((each) => contentOf(each, levels - 1)).join()}]`;
  if (!isObject(json)) return typeof json === 'string' ? `${json.length}"${json}` : String(json);
  const names = Object.keys(json).sort();
  return `{${names.map((name) => contentOf(name) + contentOf(json[name], levels - 1)).join()}}`;
}

function requestOf(given: Parameters): WriteAsk['request'] {
  const token = given.text('ClientRequestToken');
  if (token === undefined) return undefined;
  // Omit default values, so that the result matches that of earlier versions, which compare only
  // the items.
  const told = ['ReturnConsumedCapacity', 'ReturnItemCollectionMetrics']
    .map((name) => given.text(name) ?? 'NONE')
    .filter((capacityLevel) => capacityLevel !== 'NONE');
  const items = [given.list('TransactItems'), given.list('TransactStatements')];
  return { token, content: contentOf([...items, ...told]) };
}

function partOf(
  context: Context,
  { table, key, change, isCheck, returnsOldOnFailure, toll }: PaidWrite,
  capacityLevel: Wanted,
): WritePart {
  // The capacity that indexes consume depends on the old item.
  const isMetered =
    table.local !== undefined ||
    (table.global !== undefined && isTold(capacityLevel)) ||
    chargesIndexes(context, table);
  return {
    table: table.name,
    key,
    change: changeText(change),
    isCheck,
    toll,
    tellsSeen: returnsOldOnFailure || isMetered,
  };
}

type Images = readonly [after: Attributes | undefined, before: Attributes | undefined];

/** Returns undefined if the group did not return the old item, or if nothing is written. */
function imagesOf({ change, isCheck }: PaidWrite, vote: Vote): Images | undefined {
  if (vote.is !== 'yes' || vote.seen === undefined || isCheck) return undefined;
  const before = itemIn(vote.seen);
  const outcome = outcomeOf(change, before, { isDone: true });
  return [outcome.kind === 'changed' ? outcome.item : before, before];
}

function unitsOf(write: PaidWrite, vote: Vote): Units {
  const images = imagesOf(write, vote);
  if (images === undefined) return 2 * writeUnits('bytes' in vote ? vote.bytes : 0);
  const [after, before] = images;
  return doubled(unitsOfWrite(write.table, before, after));
}

function errorOf({ transactions }: Context, write: PaidWrite, vote: Vote): ApiError | undefined {
  switch (vote.is) {
    case 'yes':
      return undefined;
    case 'failed': {
      const before = write.returnsOldOnFailure ? itemIn(vote.seen) : undefined;
      return write.isInsert === true
        ? duplicateItem()
        : conditionFailed(before && attributesJson(before));
    }
    case 'invalid':
      return validation(vote.why);
    case 'throttled':
      return write.unpaid();
    case 'locked':
      transactions.sweep.suspect({ table: write.table.name, key: write.key }, vote.by);
      return transactionConflict();
    case 'late':
      return transactionConflict();
  }
}

function cancellation(
  context: Context,
  writes: readonly PaidWrite[],
  votes: readonly Vote[],
): ApiError {
  // A `late` vote, for a timestamp that is too old, is internal to the protocol. Report it only if
  // no other item failed.
  const hasOther = votes.some(({ is }) => is !== 'yes' && is !== 'late');
  return transactionCancelled(
    votes.map((vote, i) =>
      hasOther && vote.is === 'late' ? undefined : errorOf(context, writes[i]!, vote),
    ),
  );
}

/** Charges for a retry of a completed transaction, which costs as much as reading its items. */
async function consumedAgain(
  context: Context,
  writes: readonly Member[],
  capacityLevel: Wanted,
): Promise<Json> {
  // The transaction is applied, so a failed read must not become an error that says otherwise.
  const sizeUnknown = (error: unknown): null => {
    context.failed(error);
    return null;
  };
  const found = await Promise.all(
    writes.map(({ key }) => context.items.get(key, false).catch(sizeUnknown)),
  );
  const units = found.map((text) => unitsOfRead(attributesBytes(itemIn(text) ?? new Map())));
  const meters = new Map<string, Meter>();
  for (const [i, { table, attributes }] of writes.entries()) {
    const meter = new Meter(context, { table, kind: 'read', key: attributes });
    meter.charge(units[i]!);
    meters.set(table.id, meter);
  }
  // Pay now. With no later read to settle it, the debt would grow while the table's capacity goes
  // unused. A payment may wait for tokens, so each table makes only one, and they run concurrently.
  await Promise.all([...meters.values()].map((each) => each.checkPaidUp().catch(unlessThrottled)));
  return consumedByAll(capacityLevel, byTable(writes, units), 'ReadCapacityUnits');
}

function refuseKnown({ is }: Outcome): void {
  if (is === 'mismatch') throw tokenMismatch();
  if (is === 'running') throw transactionInProgress();
}

/**
 * Rethrows `error` unless the request's idempotency token belongs to an earlier transaction. A
 * retry of a completed transaction must not fail because the original used up the capacity, or
 * because the table has changed.
 */
async function unlessDone(
  { transactions }: Context,
  given: Parameters,
  error: unknown,
): Promise<undefined> {
  const request = error instanceof ApiError ? requestOf(given) : undefined;
  const earlier = request && (await transactions.coordinator.earlier(request));
  if (earlier === undefined) throw error;
  refuseKnown(earlier);
}

async function admitted(
  context: Context,
  members: readonly Member<Write>[],
): Promise<readonly PaidWrite[]> {
  const bytes = members.reduce(
    (sum, each) => sum + itemBytes(each) + attributesBytes(each.change.values),
    0,
  );
  if (bytes > transactionBytesMax) throw transactionTooLarge();
  const minUnitsOf = (write: Write): number => 2 * writeUnits(itemBytes(write));
  return payFor(context, members, { kind: 'write', minUnitsOf });
}

/** Returns the response fields for consumed capacity and item collection metrics. */
export async function writeAll(
  context: Context,
  asked: readonly Asked<Write>[],
  given: Parameters,
): Promise<Json> {
  const ageMs = ageFromNow(context);
  const capacityLevel = wantedCapacity(given);
  const orDone = (error: unknown): Promise<undefined> => unlessDone(context, given, error);
  const members = await membersOf(context, asked).catch(orDone);
  if (members === undefined) return {};
  const writes = await admitted(context, members).catch(orDone);
  if (writes === undefined) return consumedAgain(context, members, capacityLevel);
  const outcome = await context.transactions.coordinator.write({
    parts: writes.map((write) => partOf(context, write, capacityLevel)),
    request: requestOf(given),
    ageMs,
  });
  if (!('votes' in outcome)) {
    for (const { meter } of writes) meter.giveBack();
    refuseKnown(outcome);
    return consumedAgain(context, writes, capacityLevel);
  }
  const units = writes.map((write, i) => unitsOf(write, outcome.votes[i]!));
  for (const [i, { settle }] of writes.entries()) settle(unitsOfTable(units[i]!));
  if (outcome.is === 'cancelled') throw cancellation(context, writes, outcome.votes);
  for (const { table, key } of writes) if (table.global !== undefined) context.feed.wake(key);
  for (const { table } of writes) context.regions.wake(table);
  for (const [i, write] of writes.entries())
    if (chargesIndexes(context, write.table))
      chargeIndexes(context, write.table, units[i]!, imagesOf(write, outcome.votes[i]!) ?? []);
  const collected = writes.filter(({ isCheck }) => !isCheck);
  return {
    ...(isTold(capacityLevel) && consumedByAll(capacityLevel, byTable(writes, units), 'WriteCapacityUnits')),
    ...(wantsCollection(given) && collectionsOf(collected)),
  };
}
