/**
 * A change is a put, update or delete of one item. The API endpoint encodes it as JSON and sends it
 * to the leader of the item's replication group, which evaluates it against the current item and
 * logs the result.
 *
 * Each version of a table's definition has a number. A group's fence is the oldest version for
 * which the group still accepts writes, so it rejects changes that were built from a stale
 * definition.
 *
 * Invariants: The outcome depends only on the change and the current item, so an endpoint that is
 * sent that item computes the same outcome. Only the result is written to the log.
 */
import {
  checkParentsExist,
  checkNesting,
  applyUpdate,
  updateTooLargeMessage,
} from './expressions/applyUpdate.ts';
import type { WriteLimit } from './capacityUnits.ts';
import { evaluateCondition } from './expressions/evaluate.ts';
import type { Condition, Update } from './expressions/tree.ts';
import { bytesWithLocalEntries, checkIndexedItem, checkIndexedResult } from './indexChecks.ts';
import { indexWrites } from './indexes.ts';
import type { Indexing, KeyWrite } from './indexes.ts';
import { ValidationError } from './validationError.ts';
import { attributesBytes, itemBytesMax } from './size.ts';
import { decodeStoredItem, encodeStoredItem } from './storedText.ts';
import type { Attributes } from './value.ts';

export type Change = {
  readonly condition?: Condition | undefined;
  /** The values that the expressions refer to, by placeholder. */
  readonly values: Attributes;
  /**
   * Describes the other keys that the leader must write with the item. Present if the table has
   * secondary indexes or a stream, or is a global table.
   */
  readonly indexing?: Indexing | undefined;
  /**
   * The version of the table's definition that the change was built from. Undefined means the first
   * version.
   */
  readonly version?: number | undefined;
} & (
  | { readonly kind: 'put'; readonly item: Attributes }
  | { readonly kind: 'delete' }
  /** `key` holds the key attributes, from which the item is created if it does not exist. */
  | { readonly kind: 'update'; readonly key: Attributes; readonly update: Update }
);

const noAttributes: Attributes = new Map();

export type Outcome =
  | { readonly kind: 'changed'; readonly item: Attributes | undefined }
  | { readonly kind: 'conditionFailed' };

/** An update that only removes data does not create a missing item. */
const onlyRemoves = ({ set, add, remove, delete: deletions }: Update): boolean =>
  set.length + add.length === 0 && remove.length + deletions.length > 0;

/**
 * Evaluates a change against the current item, and throws a validation error if it cannot be
 * applied.
 *
 * The last argument says whether a leader has already applied the change. In that case the checks
 * for missing parents and for nesting depth are skipped, because the leader's decision is final.
 */
export function evaluateChange(
  change: Change,
  current: Attributes | undefined,
  { isDone: isAlreadyApplied = false } = {},
): Outcome {
  const outcome = evaluateWithoutIndexes(change, current);
  if (outcome.kind !== 'changed' || outcome.item === undefined) return outcome;
  if (change.kind === 'update' && !isAlreadyApplied) {
    const item = current ?? change.key;
    checkParentsExist(change.update, item);
    checkNesting(change.update, { item, values: change.values });
  }
  const { indexing } = change;
  if (indexing === undefined) return outcome;
  if (change.kind === 'put') checkIndexedItem(indexing, outcome.item);
  else checkUpdatedIndexes(indexing, current, outcome.item);
  return outcome;
}

function checkUpdatedIndexes(
  indexing: Indexing,
  before: Attributes | undefined,
  after: Attributes,
): void {
  checkIndexedResult(indexing, before, after);
  if (indexing.local.length === 0) return;
  const bytes = bytesWithLocalEntries(indexing, after);
  // Earlier releases accepted larger items. Such an item can be updated as long as it does not
  // grow.
  if (bytes > itemBytesMax && bytes > bytesWithLocalEntries(indexing, before ?? noAttributes))
    throw new ValidationError(updateTooLargeMessage);
}

function evaluateWithoutIndexes(change: Change, current: Attributes | undefined): Outcome {
  const { condition, values } = change;
  if (
    condition !== undefined &&
    !evaluateCondition(condition, { item: current ?? noAttributes, values })
  )
    return { kind: 'conditionFailed' };
  if (change.kind === 'delete') return { kind: 'changed', item: undefined };
  if (change.kind === 'put') return { kind: 'changed', item: change.item };
  if (current === undefined && onlyRemoves(change.update))
    return { kind: 'changed', item: undefined };
  const item = applyUpdate(change.update, { item: current ?? change.key, values });
  if (attributesBytes(item) > itemBytesMax) throw new ValidationError(updateTooLargeMessage);
  return { kind: 'changed', item };
}

/** A change as it is sent to the leader. `put`, `key` and `values` are encoded as stored items. */
interface ChangeJson {
  readonly indexing?: Indexing;
  readonly version?: number;
  readonly put?: string;
  readonly key?: string;
  readonly update?: Update;
  readonly condition?: Condition;
  readonly values?: string;
  readonly isBlind?: true;
  readonly limit?: WriteLimit;
}

export interface EncodingOptions {
  /** Set for a blind write, whose caller does not need the previous item. */
  readonly isBlind?: boolean;
  readonly limit?: WriteLimit | undefined;
}

export function encodeChange(change: Change, { isBlind, limit }: EncodingOptions = {}): string {
  const { condition, values, indexing, version } = change;
  const json: ChangeJson = {
    ...(indexing !== undefined && { indexing }),
    ...(version !== undefined && { version }),
    ...(change.kind === 'put' && { put: encodeStoredItem(change.item) }),
    ...(change.kind === 'update' && { key: encodeStoredItem(change.key), update: change.update }),
    ...(condition !== undefined && { condition }),
    ...(values.size > 0 && { values: encodeStoredItem(values) }),
    ...(isBlind === true && { isBlind }),
    ...(limit !== undefined && { limit }),
  };
  return JSON.stringify(json);
}

/**
 * Returns the fence for a key's table or index, or Infinity if the table or index has been deleted.
 */
export type FenceLookup = (key: string) => number;

/**
 * The function that the leader runs to decide a write. Given a key's current value and the log slot
 * of the write, it returns the key's new value and, in `also`, additional keys to write atomically
 * with it. It returns undefined to leave everything unchanged.
 */
export type WriteDecider = (
  current: string | null,
  slot: number,
  fenceOf: FenceLookup,
) => { readonly value: string | null; readonly also?: readonly KeyWrite[] } | undefined;

/**
 * Whether an encoded change may write more than one key: it has index data, or is a `MultiWrite`.
 * This and the next three functions test how the JSON starts, to avoid parsing it.
 */
export const mayWriteMultipleKeys = (text: string): boolean =>
  text.startsWith('{"indexing"') || text.startsWith('{"several"');

/**
 * Whether an encoded change is for a table that has a stream, has no Kinesis destination and is not
 * global.
 */
export const hasStream = (text: string): boolean => text.startsWith('{"indexing":{"stream"');

/** Whether an encoded change is for a table that has a Kinesis destination and is not global. */
export const hasKinesisDestination = (text: string): boolean =>
  text.startsWith('{"indexing":{"destination"');

/** Whether an encoded change is for a global table. */
export const isForGlobalTable = (text: string): boolean =>
  text.startsWith('{"indexing":{"replicas"');

/**
 * An atomic write of one key and of additional keys, optionally conditional on the first key's
 * current value. The field names are part of the wire format.
 */
export interface MultiWrite {
  /** The value that the first key must have. Undefined makes the write unconditional. */
  readonly expected?: string | null;
  readonly value: string | null;
  /** The additional keys to write. */
  readonly also: readonly KeyWrite[];
}

export const encodeMultiWrite = (write: MultiWrite): string => JSON.stringify({ several: write });

interface ChangeOrMultiWriteJson extends ChangeJson {
  /** Present if the JSON encodes a write of several keys instead of an item change. */
  readonly several?: MultiWrite;
}

function changeFromJson({ indexing, put, key, update, condition, values }: ChangeJson): Change {
  const decodedValues = values === undefined ? noAttributes : decodeStoredItem(values);
  const sharedFields = { condition, indexing, values: decodedValues };
  if (put !== undefined) return { kind: 'put', item: decodeStoredItem(put), ...sharedFields };
  if (update === undefined) return { kind: 'delete', ...sharedFields };
  return { kind: 'update', key: decodeStoredItem(key ?? ''), update, ...sharedFields };
}

/** No expression that the grammar accepts is nested deeper than this. */
const depthMax = 1_000;

function isDeeperThan(expression: unknown, levels: number): boolean {
  if (typeof expression !== 'object' || expression === null) return false;
  if (levels === 0) return true;
  const parts = expression as Readonly<Record<string, unknown>>;
  for (const name in parts) if (isDeeperThan(parts[name], levels - 1)) return true;
  return false;
}

function checkDepth({ condition, update }: ChangeJson): void {
  if (isDeeperThan([condition, update], depthMax))
    throw new Error('invalid item change: nested too deeply');
}

/** Decodes a change, and throws if the text is malformed. */
export function decodeChange(text: string): Change {
  const json = JSON.parse(text) as ChangeJson;
  checkDepth(json);
  return changeFromJson(json);
}

function createMultiWriteDecision({ expected, value, also }: MultiWrite): WriteDecider {
  const isWellTyped = [{ key: '', value }, ...also].every(
    (each) =>
      typeof each.key === 'string' && [null, 'string'].includes(each.value && typeof each.value),
  );
  if (!isWellTyped) throw new Error('invalid multi-item change: a value is not a string');
  return (current, _, fenceOf) => {
    if (expected !== undefined && current !== expected) return undefined;
    // Drop writes to the entries of deleted indexes, because the sender may not know of the
    // deletion yet.
    const accepted = also.filter((each) => each.value === null || fenceOf(each.key) < Infinity);
    return { value, also: accepted };
  };
}

/**
 * Builds the leader's function for a decoded change. If evaluating the change throws, the function
 * rejects that change, and no other request is affected.
 */
function createDecision(json: ChangeOrMultiWriteJson, key: string): WriteDecider {
  const { put, condition, indexing, several: multiWrite, version = 0 } = json;
  if (multiWrite !== undefined) return createMultiWriteDecision(multiWrite);
  if (typeof put === 'string' && condition === undefined && indexing === undefined)
    return (_, _slot, fenceOf) => (version < fenceOf(key) ? undefined : { value: put });
  checkDepth(json);
  const change = changeFromJson(json);
  return (current, slot, fenceOf) => {
    const fence = fenceOf(key);
    if (version < fence) return undefined;
    try {
      const before = current === null ? undefined : decodeStoredItem(current);
      const outcome = evaluateChange(change, before);
      if (outcome.kind !== 'changed') return undefined;
      const { item } = outcome;
      const value = item === undefined ? null : encodeStoredItem(item);
      return {
        value,
        ...(indexing && { also: indexWrites(indexing, before, item, { slot, fence }) }),
      };
    } catch {
      return undefined;
    }
  };
}

/**
 * Returns the keys to which an encoded change of `key` may assign a value. Keys that it only
 * deletes are left out. Throws if the text is malformed.
 */
export function keysSetByChange(text: string, key: string): readonly string[] {
  const { put, update, several: multiWrite } = JSON.parse(text) as ChangeOrMultiWriteJson;
  if (multiWrite === undefined) return (put ?? update) === undefined ? [] : [key];
  const writes = [{ key, value: multiWrite.value }, ...multiWrite.also];
  return writes.flatMap((write) => (write.value === null ? [] : write.key));
}

export interface PreparedChange {
  readonly decision: WriteDecider;
  /** The caller does not need the previous item (a blind write). */
  readonly isBlind: boolean;
  /**
   * Neither the caller nor the decision reads the previous item: this is a blind, unconditional put
   * or delete.
   */
  readonly isPlain: boolean;
  readonly indexing: Indexing | undefined;
  readonly limit: WriteLimit | undefined;
}

function checkLimit({ table, global, charged }: WriteLimit): void {
  const amounts = [table, charged, ...global.map(([, units]) => units)];
  if (!amounts.every((units) => Number.isSafeInteger(units) && units >= 0))
    throw new Error('invalid item change: a limit is not a number of units');
}

/**
 * Decodes a change of `key` into the form that the leader executes. Throws if the text is
 * malformed.
 */
export function prepareChange(text: string, key: string): PreparedChange {
  const json = JSON.parse(text) as ChangeOrMultiWriteJson;
  const decision = createDecision(json, key);
  const { isBlind = false, update, condition, indexing, limit, several: multiWrite } = json;
  if (limit !== undefined) checkLimit(limit);
  const isPlain = isBlind && (update ?? condition ?? indexing ?? multiWrite) === undefined;
  return { decision, isBlind, isPlain, indexing, limit };
}
