/**
 * A put, update or delete of one item: its encoding for the leader, and its evaluation there.
 *
 * Invariants: The outcome depends only on the change and the current item, so an endpoint that is
 * sent that item computes the same outcome. Only the result is written to the log.
 */
import { checkHolders, checkNesting, updated, updateTooLarge } from './expressions/applyUpdate.ts';
import { holds } from './expressions/evaluate.ts';
import type { Condition, Update } from './expressions/tree.ts';
import { bytesWithEntries, checkIndexedItem, checkIndexedResult } from './indexChecks.ts';
import { indexWrites } from './indexes.ts';
import type { Indexing, KeyWrite } from './indexes.ts';
import { Refused } from './refused.ts';
import { attributesBytes, itemBytesMax } from './size.ts';
import { readStored, storedText } from './storedText.ts';
import type { Attributes } from './value.ts';

export type Change = {
  readonly condition?: Condition | undefined;
  /** The values that the expressions refer to, by placeholder. */
  readonly values: Attributes;
  /** Present if the item's table has secondary indexes, a stream or replicas. */
  readonly indexing?: Indexing | undefined;
  /** The version of the table that the change was built for. Undefined means the first version. */
  readonly version?: number | undefined;
} & (
  | { readonly kind: 'put'; readonly item: Attributes }
  | { readonly kind: 'delete' }
  /** `key` holds the key attributes, from which the item is created if it does not exist. */
  | { readonly kind: 'update'; readonly key: Attributes; readonly update: Update }
);

const nothing: Attributes = new Map();

export type Outcome =
  | { readonly kind: 'changed'; readonly item: Attributes | undefined }
  | { readonly kind: 'conditionFailed' };

/** An update that only removes data does not create a missing item. */
const onlyRemoves = ({ set, add, remove, delete: taken }: Update): boolean =>
  set.length + add.length === 0 && remove.length + taken.length > 0;

/**
 * Evaluates a change against the current item, and throws a validation error if it cannot be
 * applied. Set `isDone` if a leader has already applied the change. That skips two checks that
 * leaders of earlier versions lack: they ignore paths whose parent is missing, and allow one more
 * level of nesting.
 */
export function outcomeOf(
  change: Change,
  seen: Attributes | undefined,
  { isDone = false } = {},
): Outcome {
  const outcome = unindexed(change, seen);
  if (outcome.kind !== 'changed' || outcome.item === undefined) return outcome;
  if (change.kind === 'update' && !isDone) {
    const item = seen ?? change.key;
    checkHolders(change.update, item);
    checkNesting(change.update, { item, values: change.values });
  }
  const { indexing } = change;
  if (indexing === undefined) return outcome;
  if (change.kind === 'put') checkIndexedItem(indexing, outcome.item);
  else checkUpdated(indexing, seen, outcome.item);
  return outcome;
}

function checkUpdated(indexing: Indexing, before: Attributes | undefined, after: Attributes): void {
  checkIndexedResult(indexing, before, after);
  if (indexing.local.length === 0) return;
  const bytes = bytesWithEntries(indexing, after);
  // Earlier versions accepted larger items. Such an item can be updated as long as it does not
  // grow.
  if (bytes > itemBytesMax && bytes > bytesWithEntries(indexing, before ?? nothing))
    throw new Refused(updateTooLarge);
}

function unindexed(change: Change, seen: Attributes | undefined): Outcome {
  const { condition, values } = change;
  if (condition !== undefined && !holds(condition, { item: seen ?? nothing, values }))
    return { kind: 'conditionFailed' };
  if (change.kind === 'delete') return { kind: 'changed', item: undefined };
  if (change.kind === 'put') return { kind: 'changed', item: change.item };
  if (seen === undefined && onlyRemoves(change.update)) return { kind: 'changed', item: undefined };
  const item = updated(change.update, { item: seen ?? change.key, values });
  if (attributesBytes(item) > itemBytesMax) throw new Refused(updateTooLarge);
  return { kind: 'changed', item };
}

/** A change as it is sent to the leader. `put`, `key` and `values` are encoded as stored items. */
interface Written {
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
export function changeText(change: Change, { isBlind = false } = {}): string {
  const { condition, values, indexing, version } = change;
  const written: Written = {
    ...(indexing !== undefined && { indexing }),
    ...(version !== undefined && { version }),
    ...(change.kind === 'put' && { put: storedText(change.item) }),
    ...(change.kind === 'update' && { key: storedText(change.key), update: change.update }),
    ...(condition !== undefined && { condition }),
    ...(values.size > 0 && { values: storedText(values) }),
    ...(isBlind && { isBlind }),
  };
  return JSON.stringify(written);
}

/**
 * Returns the oldest version of a key's table or index for which the group accepts writes, or
 * Infinity if that table or index has been deleted.
 */
export type Fences = (key: string) => number;

/**
 * Computes a key's new value from its current one, and other keys to write with it (`also`).
 * Returns undefined to leave everything unchanged.
 */
export type Decision = (
  seen: string | null,
  slot: number,
  fences: Fences,
) => { readonly value: string | null; readonly also?: readonly KeyWrite[] } | undefined;

/** Whether an encoded change may write more than one key. */
export const writesSeveral = (text: string): boolean =>
  text.startsWith('{"indexing"') || text.startsWith('{"several"');

/**
 * Whether an encoded change is for a table with a stream, but without a destination or replicas.
 */
export const isStreamed = (text: string): boolean => text.startsWith('{"indexing":{"stream"');

/** Whether an encoded change is for a table with a Kinesis destination, but without replicas. */
export const isForwarded = (text: string): boolean => text.startsWith('{"indexing":{"destination"');

/** Whether an encoded change is for a global table. */
export const isReplicated = (text: string): boolean => text.startsWith('{"indexing":{"replicas"');

/**
 * An atomic write of one key (`value`) and further keys (`also`), optionally conditional on the
 * first.
 */
export interface Several {
  /** The value that the first key must have. Undefined makes the write unconditional. */
  readonly expected?: string | null;
  readonly value: string | null;
  readonly also: readonly KeyWrite[];
}

export const severalText = (several: Several): string => JSON.stringify({ several });

interface Read extends Written {
  readonly several?: Several;
}

function changeOf({ indexing, put, key, update, condition, values }: Written): Change {
  const given = values === undefined ? nothing : readStored(values);
  const common = { condition, indexing, values: given };
  if (put !== undefined) return { kind: 'put', item: readStored(put), ...common };
  if (update === undefined) return { kind: 'delete', ...common };
  return { kind: 'update', key: readStored(key ?? ''), update, ...common };
}

/** No expression that the grammar accepts is nested deeper than this. */
const depthMax = 1_000;

function isDeeper(expression: unknown, levels: number): boolean {
  if (typeof expression !== 'object' || expression === null) return false;
  if (levels === 0) return true;
  const parts = expression as Readonly<Record<string, unknown>>;
  for (const name in parts) if (isDeeper(parts[name], levels - 1)) return true;
  return false;
}

function checkDepth({ condition, update }: Written): void {
  if (isDeeper([condition, update], depthMax))
    throw new Error('invalid item change: nested too deeply');
}

/** Decodes a change, and throws if the text is malformed. */
export function readChange(text: string): Change {
  const written = JSON.parse(text) as Written;
  checkDepth(written);
  return changeOf(written);
}

function decisionOfSeveral({ expected, value, also }: Several): Decision {
  const areTexts = [{ key: '', value }, ...also].every(
    (each) =>
      typeof each.key === 'string' && [null, 'string'].includes(each.value && typeof each.value),
  );
  if (!areTexts) throw new Error('invalid multi-item change: a value is not a string');
  return (seen, _, fences) => {
    if (expected !== undefined && seen !== expected) return undefined;
    // The writer of index entries may not know yet that the index has been deleted.
    const taken = also.filter((each) => each.value === null || fences(each.key) < Infinity);
    return { value, also: taken };
  };
}

/**
 * An error while evaluating a decoded change rejects only that change, and affects no other
 * request.
 */
function decisionOf(written: Read, key: string): Decision {
  const { put, condition, indexing, several, version = 0 } = written;
  if (several !== undefined) return decisionOfSeveral(several);
  if (typeof put === 'string' && condition === undefined && indexing === undefined)
    return (_, _slot, fences) => (version < fences(key) ? undefined : { value: put });
  checkDepth(written);
  const change = changeOf(written);
  return (seen, slot, fences) => {
    const fence = fences(key);
    if (version < fence) return undefined;
    try {
      const before = seen === null ? undefined : readStored(seen);
      const outcome = outcomeOf(change, before);
      if (outcome.kind !== 'changed') return undefined;
      const { item } = outcome;
      const value = item === undefined ? null : storedText(item);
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
export function storedKeysOf(text: string, key: string): readonly string[] {
  const { put, update, several } = JSON.parse(text) as Read;
  if (several === undefined) return (put ?? update) === undefined ? [] : [key];
  const writes = [{ key, value: several.value }, ...several.also];
  return writes.flatMap((write) => (write.value === null ? [] : write.key));
}

export interface Order {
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
export function orderOf(text: string, key: string): Order {
  const written = JSON.parse(text) as Read;
  const decision = decisionOf(written, key);
  const { isBlind = false, update, condition, indexing, several } = written;
  const isPlain = isBlind && (update ?? condition ?? indexing ?? several) === undefined;
  return { decision, isBlind, isPlain, indexing };
}
