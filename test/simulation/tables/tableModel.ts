/**
 * A reference model of a table: the items of one partition key in memory, and the result and the
 * cost of each call on them. A request becomes one call for each item that it names, since every
 * item is linearizable, also in batches and transactions. A Query is a single call.
 */
import type { Model, Operation } from '../../../conformance/history.ts';
import { bytesOf, entryOf, indexes, itemText, pick, sum } from './items.ts';
import type { Attributes, IndexName, Item, Value } from './items.ts';

/** `operator` is a `ComparisonOperator` of the API. */
export interface Comparison {
  readonly name: string;
  readonly operator: string;
  readonly values: readonly (string | number)[];
}

export interface Condition {
  readonly comparisons: readonly Comparison[];
  /** Whether the comparisons are joined by OR instead of AND. */
  readonly isAny?: boolean;
  readonly isNegated?: boolean;
}

/** As in `AttributeUpdates`: DELETE without a value removes the attribute, and ADD appends to a list. */
export interface Change {
  readonly name: string;
  readonly action: 'PUT' | 'ADD' | 'DELETE';
  readonly value?: Value;
}

export interface Write extends Pick<Item, 'k' | 's'> {
  readonly kind: 'put' | 'update' | 'delete' | 'check';
  /** The whole item of a put. */
  readonly item?: Item;
  readonly changes?: readonly Change[];
  readonly condition?: Condition | undefined;
  /** PartiQL's INSERT needs an absent item, its UPDATE an existing one, and its DELETE neither. */
  readonly isStatement?: boolean;
  readonly isTransactional?: boolean;
  readonly returnValues?: string | undefined;
  readonly returnsOldOnFailure?: boolean;
}

export type Consistency = 'eventual' | 'consistent' | 'transactional';

interface Read {
  readonly k: string;
  readonly consistency: Consistency;
  readonly filter?: Condition | undefined;
  readonly attributes?: readonly string[] | undefined;
}

export interface Get extends Read {
  readonly kind: 'get';
  readonly s: number;
}

export interface Query extends Read {
  readonly kind: 'query';
  readonly usesLocalIndex?: boolean;
  /** The condition on the sort key. */
  readonly range?: Comparison | undefined;
  readonly isReverse?: boolean;
  readonly limit?: number | undefined;
  readonly startKey?: Item | undefined;
  readonly select?: string | undefined;
  /** PartiQL reports no counts. */
  readonly isStatement?: boolean;
}

export type Call = Write | Get | Query;

export type Units = Readonly<Partial<Record<IndexName | 'table', number>>>;

/** The consumed capacity that a response reports. */
export interface Cost {
  readonly total: number;
  readonly parts?: Units | undefined;
  /** A write that was sent to its group again may no longer know the item that it replaced. */
  readonly isLowerBound?: boolean;
}

export interface Result {
  readonly text: string;
  readonly cost?: Cost | undefined;
}

export const isRead = (call: Call): call is Get | Query =>
  call.kind === 'get' || call.kind === 'query';

function compare(item: Attributes | undefined, { name, operator, values }: Comparison): boolean {
  const value = item?.[name];
  const [first, second] = values as [string | number, string | number];
  if (value === undefined) return operator === 'NULL' || operator === 'NE';
  const contains = (): boolean => (value as readonly unknown[]).includes(first);
  const tests: Readonly<Record<string, () => boolean>> = {
    NULL: () => false,
    NOT_NULL: () => true,
    EQ: () => value === first,
    NE: () => value !== first,
    LT: () => value < first,
    LE: () => value <= first,
    GT: () => value > first,
    GE: () => value >= first,
    BETWEEN: () => value >= first && value <= second,
    IN: () => values.some((each) => each === value),
    BEGINS_WITH: () => String(value).startsWith(String(first)),
    CONTAINS: contains,
    NOT_CONTAINS: () => !contains(),
  };
  return tests[operator]!();
}

export function holds(item: Attributes | undefined, condition: Condition | undefined): boolean {
  if (condition === undefined) return true;
  const { comparisons, isAny = false, isNegated = false } = condition;
  return comparisons[isAny ? 'some' : 'every']((each) => compare(item, each)) !== isNegated;
}

function changedValue(old: Value | undefined, { action, value }: Change): Value | undefined {
  if (action === 'PUT' || value === undefined) return value;
  if (typeof value === 'number') return Number(old ?? 0) + value;
  if (typeof value[0] === 'number') return [...((old ?? []) as number[]), ...(value as number[])];
  const [members, operands] = [(old ?? []) as string[], value as string[]];
  const kept = members.filter((each) => !operands.includes(each));
  const set = action === 'ADD' ? [...kept, ...operands].sort() : kept;
  return set.length === 0 ? undefined : set;
}

function itemAfter(before: Item | undefined, write: Write): Item | undefined {
  const { kind, k, s, item, changes = [] } = write;
  if (kind !== 'update') return kind === 'check' ? before : item;
  const changed = changes.map((each) => [each.name, changedValue(before?.[each.name], each)]);
  const attributes = Object.entries({ k, s, ...before, ...Object.fromEntries(changed) });
  return Object.fromEntries(attributes.filter(([, value]) => value !== undefined)) as Item;
}

function isAllowed(before: Item | undefined, { kind, condition, isStatement }: Write): boolean {
  if (isStatement !== true) return holds(before, condition);
  if (before === undefined) return kind === 'put' || kind === 'delete';
  return kind !== 'put' && holds(before, condition);
}

function returnedText(write: Write, before: Item | undefined, after: Item | undefined): string {
  const { returnValues = 'NONE', changes = [] } = write;
  const item = returnValues.endsWith('_OLD') ? before : after;
  if (returnValues === 'NONE' || item === undefined) return itemText(undefined);
  const names = returnValues.startsWith('ALL_') ? undefined : changes.map(({ name }) => name);
  const returned = pick(item, names);
  return itemText(Object.keys(returned).length === 0 ? undefined : returned);
}

export const writeUnits = (item: Attributes | undefined): number =>
  Math.max(1, Math.ceil(bytesOf(item) / 1_024));

const readFactors = { eventual: 0.5, consistent: 1, transactional: 2 };
const readBlocks = (items: readonly (Attributes | undefined)[]): number =>
  Math.max(1, Math.ceil(sum(items.map((item) => bytesOf(item))) / 4_096));

/** The cost of reading these items together. */
export const readUnits = (
  items: readonly (Attributes | undefined)[],
  consistency: Consistency,
): number => readBlocks(items) * readFactors[consistency];

function indexUnits(name: IndexName, before: Item | undefined, after: Item | undefined): number {
  const entries = [entryOf(name, before), entryOf(name, after)].filter((each) => !!each);
  const [oldEntry, newEntry] = entries;
  const units = entries.map(writeUnits);
  if (!newEntry || indexes[name].keys.some((key) => oldEntry![key] !== newEntry[key]))
    return sum(units);
  return itemText(oldEntry) === itemText(newEntry) ? 0 : Math.max(...units);
}

function unitsOfWrite(write: Write, before: Item | undefined, after: Item | undefined): Units {
  const factor = write.isTransactional === true ? 2 : 1;
  return {
    table: factor * Math.max(writeUnits(before), writeUnits(after)),
    local: indexUnits('local', before, after),
    global: indexUnits('global', before, after),
    later: indexUnits('later', before, after),
  };
}

/** The items of one partition key, in the order of their sort keys. */
type Items = readonly Item[];

interface Effect {
  readonly items: Items;
  readonly text: string;
  readonly units: () => Units;
}

export const conditionFailedText = (oldItem: string): string => `condition failed: ${oldItem}`;

function applyWrite(items: Items, write: Write): Effect {
  const before = items.find(({ s }) => s === write.s);
  if (!isAllowed(before, write)) {
    const isDuplicate = write.isStatement === true && write.kind === 'put';
    const returned = write.returnsOldOnFailure === true && !isDuplicate ? before : undefined;
    // It pays the table for the larger of the existing item and the one that it carried.
    const units = (): Units => ({ table: unitsOfWrite(write, before, write.item).table! });
    return { items, text: conditionFailedText(itemText(returned)), units };
  }
  const after = itemAfter(before, write);
  const others = items.filter((item) => item !== before);
  return {
    items: after === undefined ? others : [...others, after].sort((a, b) => a.s - b.s),
    text: returnedText(write, before, after),
    units: () => unitsOfWrite(write, before, after),
  };
}

function applyGet(items: Items, { s, filter, attributes, consistency }: Get): Effect {
  const item = items.find((each) => each.s === s);
  const text = itemText(item && holds(item, filter) ? pick(item, attributes) : undefined);
  return { items, text, units: () => ({ table: readUnits([item], consistency) }) };
}

interface Page {
  readonly items: readonly Attributes[] | undefined;
  /** The numbers of items after and before the filter. */
  readonly counts: readonly unknown[] | undefined;
  readonly lastKey: Attributes | undefined;
}

export function pageText({ items, counts, lastKey }: Page): string {
  const parts = [
    items && `[${items.map(itemText).join(' ')}]`,
    counts?.join(' of '),
    lastKey && `until ${itemText(lastKey)}`,
  ];
  return parts.filter((part) => part !== undefined).join(', ');
}

function applyQuery(items: Items, query: Query): Effect {
  const { usesLocalIndex = false, range, startKey, limit, select, attributes, consistency } = query;
  const direction = query.isReverse === true ? -1 : 1;
  const order = (a: Item, b: Item): number =>
    direction * ((usesLocalIndex ? Number(a['n']) - Number(b['n']) : 0) || a.s - b.s);
  const storedOf = (item: Item): Attributes | undefined =>
    usesLocalIndex ? entryOf('local', item) : item;
  const scanned = items
    .filter((item) => storedOf(item) && (!range || compare(item, range)))
    .filter((item) => !startKey || order(item, startKey) > 0)
    .sort(order)
    .slice(0, limit);
  const found = scanned.filter((item) => holds(item, query.filter));
  const needsWholeItems =
    select === 'ALL_ATTRIBUTES' ||
    attributes?.some((name) => !indexes.local.projected!.includes(name)) === true;
  const returned = found.map((item) => pick(needsWholeItems ? item : storedOf(item)!, attributes));
  const keyNames = usesLocalIndex ? ['k', 's', 'n'] : ['k', 's'];
  const text = pageText({
    items: select === 'COUNT' ? undefined : returned,
    counts: query.isStatement === true ? undefined : [found.length, scanned.length],
    lastKey: scanned.length === limit ? pick(scanned.at(-1)!, keyNames) : undefined,
  });
  const units = (): Units => {
    const rangeUnits = readUnits(scanned.map(storedOf), consistency);
    if (!usesLocalIndex) return { table: rangeUnits };
    const fetched = needsWholeItems ? scanned : [];
    return { local: rangeUnits, table: sum(fetched.map((item) => readUnits([item], consistency))) };
  };
  return { items, text, units };
}

export function applyCall(items: Items, call: Call): Effect {
  if (call.kind === 'get') return applyGet(items, call);
  return call.kind === 'query' ? applyQuery(items, call) : applyWrite(items, call);
}

/** A client cannot know whether the index `later` existed, so both costs are right. */
function isRightCost({ total, parts, isLowerBound }: Cost, expected: Units): boolean {
  if (isLowerBound === true) return total <= sum(Object.values(expected));
  const names = ['table', 'local', 'global', 'later'] as const;
  return [expected, { ...expected, later: 0 }].some(
    (units) =>
      total === sum(Object.values(units)) &&
      (!parts || names.every((name) => (parts[name] ?? 0) === (units[name] ?? 0))),
  );
}

/** An operation's key is a partition key, its value a `Call`, and its result a `Result`. */
export const partitionModel: Model<Items> = {
  name: 'partition',
  operations: ['put', 'update', 'delete', 'check', 'get', 'query'],
  init: [],
  step(items, { value, result, status }: Operation) {
    const effect = applyCall(items, value as Call);
    // The status `info` marks an unknown outcome, which is consistent with any response.
    if (status === 'info') return effect.items;
    const { text, cost } = result as Result;
    const isRight = text === effect.text && (!cost || isRightCost(cost, effect.units()));
    return isRight ? effect.items : undefined;
  },
  partition: ({ key }) => key,
  pure: ({ op, status, result }) =>
    ['get', 'query', 'check'].includes(op) ||
    (status === 'ok' && (result as Result).text.startsWith(conditionFailedText(''))),
  hash: (items) => items.map(itemText).join(),
};
