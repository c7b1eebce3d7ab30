/** Plans the requests of the operations that read, apart from PartiQL's. */
import { counters, fieldsIn, globalKeys } from './generator.ts';
import type { Flags, Generator } from './generator.ts';
import { fromJson, indexes, itemsOf, itemText, jsonItemText, sortKeys, sum } from './items.ts';
import { TableName, toJson, valueToJson, vectorIndex } from './items.ts';
import type { Item, Json } from './items.ts';
import { consistencyOf, costsOf, ensure, unlessError } from './plan.ts';
import type { Outcome, Plan, Planner } from './plan.ts';
import { equals, expressionFields } from './syntax.ts';
import { holds, pageText, readUnits } from './tableModel.ts';
import type { Condition, Get, Query } from './tableModel.ts';

const keyJson = ({ k, s }: Get): Json => toJson({ k, s });

/** The outcomes of reads that have one cost together. `items` has what each of them returned. */
export function readOutcomes(
  gets: readonly Get[],
  { flags, json, items }: { flags: Flags; json: Json; items: readonly (Item | undefined)[] },
): readonly Outcome[] {
  const [cost] = costsOf(flags, json);
  const units = sum(gets.map(({ consistency }, i) => readUnits([items[i]], consistency)));
  // An item costs its whole size, which the client sees only without a projection or a filter.
  const isExact = gets.every(({ attributes, filter }) => !attributes && !filter);
  if (cost) ensure(isExact ? cost.total === units : cost.total >= units, `expected ${units} units`);
  return gets.map((_, i) => ({
    text: itemText(items[i]),
    cost: gets.length === 1 ? cost : undefined,
  }));
}

export const responseItems = ({ Responses }: Json): readonly (Item | undefined)[] =>
  (Responses as Json[]).map(({ Item }) => (Item === undefined ? undefined : fromJson(Item)));

function getItem(generator: Generator): Plan {
  const flags = generator.flags('GetItem');
  const attributes = generator.maybe(0.3, () => generator.projection());
  const get: Get = {
    kind: 'get',
    ...generator.key(),
    consistency: consistencyOf(flags),
    attributes,
  };
  return {
    request: { TableName, Key: keyJson(get), ...fieldsIn(generator.syntax(), get), ...flags },
    calls: [get],
    outcomesOf: unlessError([get], (json) => [
      { text: jsonItemText(json['Item']), cost: costsOf(flags, json)[0] },
    ]),
  };
}

function batchGetItem(generator: Generator): Plan {
  const flags = generator.flags('BatchGetItem');
  const tableFlags = generator.flags('BatchGetItem.RequestItems');
  const attributes = generator.maybe(0.3, () => generator.projection());
  const common = { kind: 'get', consistency: consistencyOf(tableFlags), attributes } as const;
  const calls = generator.keys().map((key): Get => ({ ...common, ...key }));
  const read = { Keys: calls.map(keyJson), ...fieldsIn(generator.syntax(), common), ...tableFlags };
  const onSuccess = (json: Json): readonly Outcome[] => {
    const found = (json['Responses'] as Record<string, Json[]>)[TableName]!.map(fromJson);
    const items = calls.map(({ k, s }) => found.find((item) => item.k === k && item.s === s));
    ensure(items.filter(Boolean).length === found.length, 'an item was not requested');
    // Nothing is throttled, and the items are far below the limit of a response.
    ensure(Object.keys(json['UnprocessedKeys'] as Json).length === 0, 'a key is unprocessed');
    return readOutcomes(calls, { flags, json, items });
  };
  const request = { RequestItems: { [TableName]: read }, ...flags };
  return { request, calls, outcomesOf: unlessError(calls, onSuccess) };
}

function transactGetItems(generator: Generator): Plan {
  const flags = generator.flags('TransactGetItems');
  const calls = generator.keys().map((key): Get => {
    const attributes = generator.maybe(0.2, () => generator.projection());
    return { kind: 'get', ...key, consistency: 'transactional', attributes };
  });
  const TransactItems = calls.map((get) => ({
    Get: { TableName, Key: keyJson(get), ...expressionFields(get) },
  }));
  const outcomesOf = unlessError(calls, (json) =>
    readOutcomes(calls, { flags, json, items: responseItems(json) }),
  );
  return { request: { TransactItems, ...flags }, calls, outcomesOf };
}

export function pageOutcome(query: Query, flags: Flags, json: Json): Outcome {
  const { Items, Count, ScannedCount, LastEvaluatedKey } = json;
  const text = pageText({
    items: Items === undefined ? undefined : itemsOf(json),
    counts: query.isStatement === true ? undefined : [Count, ScannedCount],
    lastKey: LastEvaluatedKey === undefined ? undefined : fromJson(LastEvaluatedKey),
  });
  return { text, cost: costsOf(flags, json)[0] };
}

/** Plans a request whose only check is on the entries that it returns. */
const indexRead = (request: Json, entriesOf: NonNullable<Plan['entriesOf']>): Plan => ({
  request,
  calls: [],
  outcomesOf: unlessError([], () => []),
  entriesOf,
});

function queryGlobalIndex(generator: Generator): Plan {
  const g = generator.random.pick(globalKeys);
  const keyCondition = { comparisons: [equals('g', g)] };
  const request = {
    TableName,
    IndexName: 'global',
    ReturnConsumedCapacity: 'INDEXES',
    ...expressionFields({ keyCondition }),
  };
  return indexRead(request, (json) => {
    const entries = itemsOf(json);
    ensure(!entries.some((entry) => entry['g'] !== g), 'an entry has another index key');
    return entries;
  });
}

/** The choices that `Select` leaves for a Query or a Scan. */
function selectionFor(generator: Generator, flags: Flags) {
  const select = flags['Select'] as string | undefined;
  const syntax = generator.syntax();
  const usesLocalIndex = select === 'ALL_PROJECTED_ATTRIBUTES' || generator.random.chance(0.3);
  const attributes = select === 'SPECIFIC_ATTRIBUTES' ? generator.projection() : undefined;
  // Most conditions are on attributes that the index lacks, or on its key.
  const filter = generator.maybe(usesLocalIndex ? 0 : 0.5, () =>
    generator.condition(syntax === 'legacy'),
  );
  return { syntax, usesLocalIndex, select, attributes, filter, consistency: consistencyOf(flags) };
}

function queryItems(generator: Generator): Plan {
  const { random } = generator;
  if (random.chance(0.15)) return queryGlobalIndex(generator);
  const flags = generator.flags('Query');
  const { syntax, ...selection } = selectionFor(generator, flags);
  const { usesLocalIndex } = selection;
  const key = { ...generator.key(), ...(usesLocalIndex && { n: random.pick(counters) }) };
  const range = generator.maybe(0.6, () => generator.range(usesLocalIndex ? 'n' : 's'));
  const keyCondition: Condition = { comparisons: [equals('k', key.k), range ?? []].flat() };
  const startKey = random.chance(0.4) && holds(key, keyCondition) ? key : undefined;
  const limit = generator.maybe(0.4, () => random.between(1, 3));
  const isReverse = flags['ScanIndexForward'] === false;
  const query: Query = { kind: 'query', k: key.k, ...selection, range, startKey, limit, isReverse };
  const request = {
    TableName,
    ...(usesLocalIndex && { IndexName: 'local' }),
    ...(startKey && { ExclusiveStartKey: toJson(startKey) }),
    ...(limit && { Limit: limit }),
    ...fieldsIn(syntax, { ...selection, keyCondition }),
    ...flags,
  };
  const outcomesOf = unlessError([query], (json) => [pageOutcome(query, flags, json)]);
  return { request, calls: [query], outcomesOf };
}

/** A Scan is no snapshot, so it counts as a separate read of each item under one partition key. */
function scanItems(generator: Generator): Plan {
  const flags = generator.flags('Scan');
  const { syntax, usesLocalIndex, select, ...selection } = selectionFor(generator, flags);
  const { consistency, attributes, filter } = selection;
  const indexed = {
    filter: { comparisons: [{ name: 'n', operator: 'NOT_NULL', values: [] }] },
    attributes: select === 'ALL_ATTRIBUTES' ? undefined : (attributes ?? indexes.local.projected),
  };
  const k = generator.partition();
  const calls = (select === 'COUNT' ? [] : sortKeys).map((s): Get => ({
    kind: 'get',
    k,
    s,
    ...selection,
    ...(usesLocalIndex && indexed),
  }));
  const onSuccess = (json: Json): readonly Outcome[] => {
    const [cost] = costsOf(flags, json);
    ensure('Items' in json === (select !== 'COUNT'), 'Select is ignored');
    if (select === 'COUNT' || 'LastEvaluatedKey' in json) return calls.map(() => 'rejected');
    const items = itemsOf(json);
    const keys = new Set(items.map((item) => `${item.k} ${item.s}`));
    ensure(keys.size === items.length || usesLocalIndex, 'an item is returned twice');
    ensure(json['Count'] === items.length, 'Count is wrong');
    const units = readUnits(items, consistency);
    const isExact = !attributes && !filter && !usesLocalIndex;
    if (cost)
      ensure(isExact ? cost.total === units : cost.total >= units, `expected ${units} units`);
    return calls.map(({ s }) => ({ text: itemText(items.find((i) => i.k === k && i.s === s)) }));
  };
  const index = usesLocalIndex && { IndexName: 'local' };
  const request = { TableName, ...index, ...fieldsIn(syntax, selection), ...flags };
  const scan: Query = { kind: 'query', k, usesLocalIndex, select, ...selection };
  return { request, calls, scan, outcomesOf: unlessError(calls, onSuccess) };
}

export const searchRequest = (point: readonly number[], TopK: number): Json => ({
  TableName,
  IndexName: vectorIndex,
  SearchVector: valueToJson('point', point)['L'],
  TopK,
});

function searchVectors(generator: Generator): Plan {
  const request = { ...searchRequest(generator.point(), 3), ...generator.flags('SearchVectors') };
  return indexRead(request, ({ SearchResults }) =>
    (SearchResults as Json[]).map(({ Item }) => fromJson(Item)),
  );
}

export const readPlanners: Readonly<Record<string, Planner>> = {
  GetItem: getItem,
  BatchGetItem: batchGetItem,
  TransactGetItems: transactGetItems,
  Query: queryItems,
  Scan: scanItems,
  SearchVectors: searchVectors,
};
