/**
 * The table of the generated workload, and a compact form of its items. Nothing here uses the
 * database's code, so that each can be checked against the other.
 */
export type Json = Readonly<Record<string, unknown>>;

/** A string, a number, a set of strings, or a list of numbers. */
export type Value = string | number | readonly string[] | readonly number[];

/**
 * - `k` and `s` are the partition key and the sort key.
 * - `v` is unique to the last write of the item.
 * - `n`, `g` and `point` are the keys of indexes, and may be absent.
 * - `tags` is a set, and `trail` a list.
 * - `padding` is stored as a string of this many bytes.
 */
export interface Item extends Attributes {
  readonly k: string;
  readonly s: number;
}
export type Attributes = Readonly<Record<string, Value | undefined>>;

export const TableName = 'simulated';
/** Their numeric order differs from their order as text. */
export const sortKeys = [-20, -1.5, 3, 100];

/** `keys` must all be present in an indexed item. `projected` is absent if all attributes are. */
interface Index {
  readonly keys: readonly [string, ...string[]];
  readonly projected?: readonly string[];
}

export type IndexName = 'local' | 'global' | 'later';

/** `later` is a global index that is repeatedly created and deleted while the table is written. */
export const indexes: Readonly<Record<IndexName, Index>> = {
  local: { keys: ['k', 'n'], projected: ['k', 's', 'n', 'v'] },
  global: { keys: ['g'] },
  later: { keys: ['g', 'n'], projected: ['k', 's', 'g', 'n', 'v'] },
};
export const vectorIndex = 'nearest';

export function pick(item: Attributes, names: readonly string[] | undefined): Attributes {
  if (names === undefined) return item;
  return Object.fromEntries(Object.entries(item).filter(([name]) => names.includes(name)));
}

/** The entry that an item has in an index, if any. */
export function entryOf(name: IndexName, item: Attributes | undefined): Attributes | undefined {
  const { keys, projected } = indexes[name];
  return item && keys.every((key) => item[key] !== undefined) ? pick(item, projected) : undefined;
}

/** The first character takes two bytes. */
const paddingOf = (bytes: number): string => `é${'x'.repeat(bytes - 2)}`;

export function valueToJson(name: string, value: Value): Json {
  if (typeof value === 'string') return { S: value };
  if (typeof value === 'number')
    return name === 'padding' ? { S: paddingOf(value) } : { N: String(value) };
  return typeof value[0] === 'string'
    ? { SS: value }
    : { L: value.map((each) => valueToJson(name, each)) };
}

export const toJson = (item: Attributes): Json =>
  Object.fromEntries(
    Object.entries(item).flatMap(([name, value]) =>
      value === undefined ? [] : [[name, valueToJson(name, value)]],
    ),
  );

/** A value that no client could have written stays as JSON, which equals no expected value. */
function valueFromJson(name: string, json: Json): Value {
  const { S, N, SS, L } = json as { S?: string; N?: string; SS?: string[]; L?: { N: string }[] };
  if (name === 'padding' && S && S === paddingOf(S.length + 1)) return S.length + 1;
  if (N !== undefined) return Number(N);
  return S ?? SS?.toSorted() ?? L?.map((each) => Number(each.N)) ?? JSON.stringify(json);
}

export const fromJson = (json: unknown): Item =>
  Object.fromEntries(
    Object.entries(json as Record<string, Json>).map(([name, value]) => [
      name,
      valueFromJson(name, value),
    ]),
  ) as Item;

export const itemsOf = ({ Items }: Json): readonly Item[] => (Items as Json[]).map(fromJson);

/** Equal items have the same text. */
export function itemText(item: Attributes | undefined): string {
  if (item === undefined) return 'none';
  const names = Object.keys(item).filter((name) => item[name] !== undefined);
  const fields = names.sort().map((name) => `${name}:${JSON.stringify(item[name])}`);
  return `{${fields.join(' ').replaceAll('"', "'")}}`;
}

export const jsonItemText = (json: unknown): string =>
  itemText(json === undefined ? undefined : fromJson(json));

/** Shortens the padding in a text that contains stored items. */
export const withoutPadding = (text: string): string =>
  text.replaceAll(/éx{20,}/g, (padding) => `(${padding.length + 1} bytes)`);

export const sum = (numbers: readonly number[]): number => numbers.reduce((a, b) => a + b, 0);

/** A byte for each digit in base 100, one for the exponent, and one for a minus sign. */
function numberBytes(number: number): number {
  let digits = Math.abs(number) * 100;
  if (digits === 0) return 1;
  while (digits % 100 === 0) digits /= 100;
  return Math.ceil(String(digits).length / 2) + 1 + (number < 0 ? 1 : 0);
}

function valueBytes(name: string, value: Value): number {
  if (typeof value === 'string') return Buffer.byteLength(value);
  if (typeof value === 'number') return name === 'padding' ? value : numberBytes(value);
  const elementBytes = sum(value.map((each) => valueBytes(name, each)));
  return typeof value[0] === 'string' ? elementBytes : 3 + value.length + elementBytes;
}

/** The size by which DynamoDB charges for an item. */
export const bytesOf = (item: Attributes = {}): number =>
  sum(
    Object.entries(item).map(([name, value]) =>
      value === undefined ? 0 : name.length + valueBytes(name, value),
    ),
  );

const keySchemaOf = (keys: readonly string[]): Json[] =>
  keys.map((AttributeName, i) => ({ AttributeName, KeyType: i === 0 ? 'HASH' : 'RANGE' }));

const definitionsOf = (types: Readonly<Record<string, string>>): Json[] =>
  Object.entries(types).map(([AttributeName, AttributeType]) => ({ AttributeName, AttributeType }));

const indexDefinition = (name: IndexName): Json => ({
  IndexName: name,
  KeySchema: keySchemaOf(indexes[name].keys),
  Projection: indexes[name].projected
    ? { ProjectionType: 'INCLUDE', NonKeyAttributes: ['v'] }
    : { ProjectionType: 'ALL' },
});

export const createPlainTable: Json = {
  TableName,
  BillingMode: 'PAY_PER_REQUEST',
  AttributeDefinitions: definitionsOf({ k: 'S', s: 'N' }),
  KeySchema: keySchemaOf(['k', 's']),
};

export const createTable: Json = {
  ...createPlainTable,
  AttributeDefinitions: definitionsOf({ k: 'S', s: 'N', n: 'N', g: 'S' }),
  LocalSecondaryIndexes: [indexDefinition('local')],
  GlobalSecondaryIndexes: [indexDefinition('global')],
  VectorIndexes: [
    {
      IndexName: vectorIndex,
      VectorAttribute: { AttributeName: 'point' },
      Projection: { ProjectionType: 'ALL' },
      Dimensions: 2,
      DistanceFunction: 'DOT_PRODUCT',
    },
  ],
  StreamSpecification: { StreamEnabled: true, StreamViewType: 'NEW_AND_OLD_IMAGES' },
};

export const createLaterIndex: Json = {
  TableName,
  AttributeDefinitions: definitionsOf({ g: 'S', n: 'N' }),
  GlobalSecondaryIndexUpdates: [{ Create: indexDefinition('later') }],
};

export const deleteLaterIndex: Json = {
  TableName,
  GlobalSecondaryIndexUpdates: [{ Delete: { IndexName: 'later' } }],
};
