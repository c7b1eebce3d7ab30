/**
 * A put, update or delete of one item: its encoding for the leader, and its evaluation there.
 *
 * Invariants: The outcome depends only on the change and the current item, so an endpoint that is
 * sent that item computes the same outcome. Only the result is written to the log.
 */
import {
  checkParentsExist,
  checkNesting,
  applyUpdate,
  updateTooLarge,
} from './expressions/applyUpdate.ts';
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
  /** The version of the table that the change was built for. Undefined means the first version. */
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
 * applied. Set `isDone` if a leader has already applied the change. That skips two checks that
 * leaders of earlier versions lack: they ignore paths whose parent is missing, and allow one more
 * level of nesting.
 */
export function evaluateChange(
  change: Change,
  current: Attributes | undefined,
  { isDone = false } = {},
): Outcome {
  const outcome = evaluateWithoutIndexes(change, current);
  if (outcome.kind !== 'changed' || outcome.item === undefined) return outcome;
  if (change.kind === 'update' && !isDone) {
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
  // Earlier versions accepted larger items. Such an item can be updated as long as it does not
  // grow.
  if (bytes > itemBytesMax && bytes > bytesWithLocalEntries(indexing, before ?? noAttributes))
    throw new ValidationError(updateTooLarge);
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
  if (attributesBytes(item) > itemBytesMax) throw new ValidationError(updateTooLarge);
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
}

/**
 * Encodes a change for the leader. `isBlind` means that the caller does not need the previous item.
 */
export function encodeChange(change: Change, { isBlind = false } = {}): string {
  const { condition, values, indexing, version } = change;
  const json: ChangeJson = {
    ...(indexing !== undefined && { indexing }),
    ...(version !== undefined && { version }),
    ...(change.kind === 'put' && { put: encodeStoredItem(change.item) }),
    ...(change.kind === 'update' && { key: encodeStoredItem(change.key), update: change.update }),
    ...(condition !== undefined && { condition }),
    ...(values.size > 0 && { values: encodeStoredItem(values) }),
    ...(isBlind && { isBlind }),
  };
  return JSON.stringify(json);
}

/**
 * Returns the fence of a key's table or index: the oldest version of its definition for which the
 * group accepts writes, or Infinity if the table or index has been deleted.
 */
export type FenceLookup = (key: string) => number;

/**
 * The function that the leader runs to decide a write. Given a key's current value and the log slot
 * of the write, it returns the key's new value and, in `also`, additional keys to write atomically
 * with it. It returns undefined to leave everything unchanged.
 */
export type Decision = (
  current: string | null,
  slot: number,
  fences: FenceLookup,
) => { readonly value: string | null; readonly also?: readonly KeyWrite[] } | undefined;

/**
 * Whether an encoded change may write more than one key: it has index data, or is a `MultiWrite`
 * (JSON key `several`).
 */
export const mayWriteMultipleKeys = (text: string): boolean =>
  text.startsWith('{"indexing"') || text.startsWith('{"several"');

/**
 * Whether an encoded change is for a table that has a stream, has no Kinesis destination and is not
 * global.
 */
export const isStreamed = (text: string): boolean => text.startsWith('{"indexing":{"stream"');

/** Whether an encoded change is for a table that has a Kinesis destination and is not global. */
export const hasKinesisDestination = (text: string): boolean =>
  text.startsWith('{"indexing":{"destination"');

/** Whether an encoded change is for a global table. */
export const isReplicated = (text: string): boolean => text.startsWith('{"indexing":{"replicas"');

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

export const encodeMultiWrite = (several: MultiWrite): string => JSON.stringify({ several });

interface ChangeOrMultiWriteJson extends ChangeJson {
  /** Present if the JSON encodes a write of several keys instead of an item change. */
  readonly several?: MultiWrite;
}

function changeFromJson({ indexing, put, key, update, condition, values }: ChangeJson): Change {
  const decodedValues = values === undefined ? noAttributes : decodeStoredItem(values);
  const common = { condition, indexing, values: decodedValues };
  if (put !== undefined) return { kind: 'put', item: decodeStoredItem(put), ...common };
  if (update === undefined) return { kind: 'delete', ...common };
  return { kind: 'update', key: decodeStoredItem(key ?? ''), update, ...common };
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

function createMultiWriteDecision({ expected, value, also }: MultiWrite): Decision {
  const areAllStrings = [{ key: '', value }, ...also].every(
    (each) =>
      typeof each.key === 'string' && [null, 'string'].includes(each.value && typeof each.value),
  );
  if (!areAllStrings) throw new Error('invalid multi-item change: a value is not a string');
  return (current, _, fences) => {
    if (expected !== undefined && current !== expected) return undefined;
    // Drop the entries of deleted indexes, because the sender may not know of the deletion yet.
    const accepted = also.filter((each) => each.value === null || fences(each.key) < Infinity);
    return { value, also: accepted };
  };
}

/**
 * An error while evaluating a decoded change rejects only that change, and affects no other
 * request.
 */
function createDecision(json: ChangeOrMultiWriteJson, key: string): Decision {
  const { put, condition, indexing, several, version = 0 } = json;
  if (several !== undefined) return createMultiWriteDecision(several);
  if (typeof put === 'string' && condition === undefined && indexing === undefined)
    return (_, _slot, fences) => (version < fences(key) ? undefined : { value: put });
  checkDepth(json);
  const change = changeFromJson(json);
  return (current, slot, fences) => {
    const fence = fences(key);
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
 * Returns the keys that an encoded change of `key` may set, as opposed to delete. Throws if the
 * text is malformed.
 */
export function keysSetByChange(text: string, key: string): readonly string[] {
  const { put, update, several } = JSON.parse(text) as ChangeOrMultiWriteJson;
  if (several === undefined) return (put ?? update) === undefined ? [] : [key];
  const writes = [{ key, value: several.value }, ...several.also];
  return writes.flatMap((write) => (write.value === null ? [] : write.key));
}

export interface PreparedChange {
  readonly decision: Decision;
  /** The caller does not need the previous item. */
  readonly isBlind: boolean;
  /**
   * Neither the caller nor the decision reads the previous item: this is an unconditional put or
   * delete.
   */
  readonly isPlain: boolean;
  readonly indexing: Indexing | undefined;
}

/**
 * Decodes a change of `key` into the form that the leader executes. Throws if the text is
 * malformed.
 */
export function prepareChange(text: string, key: string): PreparedChange {
  const json = JSON.parse(text) as ChangeOrMultiWriteJson;
  const decision = createDecision(json, key);
  const { isBlind = false, update, condition, indexing, several } = json;
  const isPlain = isBlind && (update ?? condition ?? indexing ?? several) === undefined;
  return { decision, isBlind, isPlain, indexing };
}
