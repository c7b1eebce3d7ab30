/**
 * A change of one item, as it goes to the leader and is decided there. What must hold: what comes of it
 * follows from the change and the item that is seen alone, so that whoever is told that item finds
 * the same; only the result stands in the log.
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
  /** Of the expressions, by their placeholders. */
  readonly values: Attributes;
  /** Where the item's table has secondary indexes, or a stream. */
  readonly indexing?: Indexing | undefined;
  /** The version of the item's table that it was made for; undefined: the first. */
  readonly version?: number | undefined;
} & (
  | { readonly kind: 'put'; readonly item: Attributes }
  | { readonly kind: 'delete' }
  /** `key`: the item that is made where there is none. */
  | { readonly kind: 'update'; readonly key: Attributes; readonly update: Update }
);

const nothing: Attributes = new Map();

export type Outcome =
  | { readonly kind: 'changed'; readonly item: Attributes | undefined }
  | { readonly kind: 'conditionFailed' };

/** Where there is no item, there is nothing to remove: none is made then. */
const onlyRemoves = ({ set, add, remove, delete: taken }: Update): boolean =>
  set.length + add.length === 0 && remove.length + taken.length > 0;

/**
 * Throws Refused where it cannot be done to this item. `isDone`: a leader has done it, and that stands, though
 * one of an earlier version passes over paths that lead nowhere, and allows one more level of nesting.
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
  // Earlier versions took larger items: these may stay as large as they are.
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

/** `isBlind`: whoever asks for it does not look at the item that it is done to. */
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
 * Since which version of the table or index that a key is of its group takes writes; Infinity: it is
 * gone.
 */
export type Fences = (key: string) => number;

/** What a stored value becomes, and others with it; undefined: it stays as it is. */
export type Decision = (
  seen: string | null,
  slot: number,
  fences: Fences,
) => { readonly value: string | null; readonly also?: readonly KeyWrite[] } | undefined;

/** Whether a text of a change may write more than one key. */
export const writesSeveral = (text: string): boolean =>
  text.startsWith('{"indexing"') || text.startsWith('{"several"');

/** Whether it is of a table with a stream. */
export const isStreamed = (text: string): boolean => text.startsWith('{"indexing":{"stream"');

/** Whether it is of a table with a Kinesis destination. */
export const isForwarded = (text: string): boolean => text.startsWith('{"indexing":{"destination"');

/** Whether it is of a global table. */
export const isReplicated = (text: string): boolean => text.startsWith('{"indexing":{"replicas"');

/** Writes to many keys, if one of them has the value that is expected. */
export interface Several {
  /** Undefined: whatever it is. */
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

/** Conditions and sums stand in one another no deeper where the grammar made them. */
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

/** Throws where it is no text of `changeText`. */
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
    // Who writes entries of an index may not know yet that it is gone.
    const taken = also.filter((each) => each.value === null || fences(each.key) < Infinity);
    return { value, also: taken };
  };
}

/** What is wrong with a change that was read refuses it when it is decided, and harms nobody else. */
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

/** The keys that a change of this key may give a value, as opposed to deleting them. Throws if it is malformed. */
export function storedKeysOf(text: string, key: string): readonly string[] {
  const { put, update, several } = JSON.parse(text) as Read;
  if (several === undefined) return (put ?? update) === undefined ? [] : [key];
  const writes = [{ key, value: several.value }, ...several.also];
  return writes.flatMap((write) => (write.value === null ? [] : write.key));
}

export interface Order {
  readonly decision: Decision;
  /** Nobody looks at the item that it is done to. */
  readonly isBlind: boolean;
  /** Nor does the decision. */
  readonly isPlain: boolean;
  readonly indexing: Indexing | undefined;
}

/** What the leader does with the text of a change of this key. Throws where it is none. */
export function orderOf(text: string, key: string): Order {
  const written = JSON.parse(text) as Read;
  const decision = decisionOf(written, key);
  const { isBlind = false, update, condition, indexing, several } = written;
  const isPlain = isBlind && (update ?? condition ?? indexing ?? several) === undefined;
  return { decision, isBlind, isPlain, indexing };
}
