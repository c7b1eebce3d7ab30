/**
 * Random data requests, each with the capacity that DynamoDB's documentation gives for it. Nothing
 * here uses `src`. A client writes only under a partition key of its own, one change at a time, so
 * it knows the items that each request touches.
 */
import type { SeededRandom } from './seededRandom.ts';
import type { EndpointResponse } from './simulatedEndpoint.ts';
import { ensure } from './tables/plan.ts';

export const TableName = 'limited';
const IndexName = 'global';
const itemsPerClient = 3;
/** The most keys that DynamoDB accepts in one batch. */
const batchKeysMax = { read: 100, write: 25 };

export const accounts = ['table read', 'table write', 'index read', 'index write'] as const;
export type Account = (typeof accounts)[number];
/** In capacity units. */
export type Cost = Readonly<Partial<Record<Account, number>>>;

type Json = EndpointResponse['json'];
/** `k` and `s` are the table's key, `g` that of both indexes, and `v` gives the item its size. */
type Item = Readonly<Record<string, { readonly S: string }>>;

export interface Request {
  readonly operation: string;
  readonly body: object;
  /** The error that the request gets unless it is throttled. */
  readonly expectedError?: string | undefined;
  /**
   * Call once if the request is served. Updates the client's items, and returns the cost. Throws
   * `WrongResponse` if the response is wrong.
   */
  readonly onServed: (response: Json) => Cost;
}

interface Write {
  readonly kind: 'Put' | 'Update' | 'Delete';
  readonly Key: Item;
  readonly before: Item | undefined;
  readonly after: Item | undefined;
}

const bytesOf = (item: Item | undefined): number =>
  Object.entries(item ?? {}).reduce((sum, [name, { S }]) => sum + name.length + S.length, 0);
const writeUnits = (item: Item | undefined): number => Math.ceil(bytesOf(item) / 1_024) || 1;
const sum = (numbers: readonly number[]): number => numbers.reduce((a, b) => a + b, 0);

const readUnits = (items: readonly (Item | undefined)[], isConsistent: boolean): number =>
  (Math.ceil(sum(items.map(bytesOf)) / 4_096) || 1) / (isConsistent ? 1 : 2);

const total = (costs: readonly Cost[]): Cost =>
  Object.fromEntries(accounts.map((each) => [each, sum(costs.map((cost) => cost[each] ?? 0))]));

const ofTable = <T>(byTable: unknown): T | undefined => (byTable as Record<string, T>)[TableName];

/** Returns the members of a batch that its response does not list as unprocessed. */
function processedOf<T>(requested: readonly T[], unprocessed: readonly T[] = []): readonly T[] {
  const left = new Set(unprocessed.map((each) => JSON.stringify(each)));
  const processed = requested.filter((each) => !left.has(JSON.stringify(each)));
  ensure(
    processed.length + unprocessed.length === requested.length,
    'an unprocessed key is listed twice, or was not requested',
  );
  ensure(processed.length > 0, 'a batch succeeds without processing a key');
  return processed;
}

export function tableOf(units: number, indexUnits: number | undefined): object {
  const keys = (...names: string[]): object[] =>
    names.map((AttributeName, i) => ({ AttributeName, KeyType: i === 0 ? 'HASH' : 'RANGE' }));
  const throughput = (each: number): object => ({
    ProvisionedThroughput: { ReadCapacityUnits: each, WriteCapacityUnits: each },
  });
  const names = indexUnits === undefined ? ['k', 's'] : ['k', 's', 'g'];
  const index = (name: string, KeySchema: object[], ProjectionType: string): object => ({
    IndexName: name,
    KeySchema,
    Projection: { ProjectionType },
  });
  return {
    TableName,
    AttributeDefinitions: names.map((AttributeName) => ({ AttributeName, AttributeType: 'S' })),
    KeySchema: keys('k', 's'),
    ...throughput(units),
    ...(indexUnits !== undefined && {
      LocalSecondaryIndexes: [index('local', keys('k', 'g'), 'KEYS_ONLY')],
      GlobalSecondaryIndexes: [
        { ...index(IndexName, keys('g'), 'ALL'), ...throughput(indexUnits) },
      ],
    }),
  };
}

function statementOf({ kind, Key, before, after }: Write): object {
  const [table, where] = [`"${TableName}"`, 'WHERE k = ? AND s = ?'];
  const key = [Key['k'], Key['s']];
  if (kind === 'Delete') return { Statement: `DELETE FROM ${table} ${where}`, Parameters: key };
  const values = [after!['g'], after!['v']];
  if (before !== undefined)
    return {
      Statement: `UPDATE ${table} SET g = ?, v = ? ${where}`,
      Parameters: [...values, ...key],
    };
  return {
    Statement: `INSERT INTO ${table} VALUE {'k': ?, 's': ?, 'g': ?, 'v': ?}`,
    Parameters: [...key, ...values],
  };
}

function parametersOf({ kind, Key, after }: Write): object {
  if (kind !== 'Update') return kind === 'Put' ? { Item: after } : { Key };
  const ExpressionAttributeValues = { ':g': after!['g'], ':v': after!['v'] };
  return { Key, UpdateExpression: 'SET g = :g, v = :v', ExpressionAttributeValues };
}

export interface ClientOptions {
  readonly random: SeededRandom;
  /** Item sizes in KB. */
  readonly sizes: readonly number[];
  readonly hasIndexes: boolean;
}

export class CapacityClient {
  /** The served writes that cost more than their requests show, and that asked for no result. */
  blindWritesOverLargerItems = 0;
  /** The batches of the largest size in which some keys were served and others throttled. */
  fullBatchesServedInPart = 0;
  readonly #options: ClientOptions;
  readonly #items = new Map<string, Item | undefined>();
  #partitionKey: string;

  constructor(name: string, options: ClientOptions) {
    this.#options = options;
    this.#partitionKey = name;
  }

  /** Starts again without items. Call after a write whose outcome is unknown. */
  forgetItems(): void {
    this.#partitionKey += '+';
    this.#items.clear();
  }

  #keyOf(index: number): Item {
    return { k: { S: this.#partitionKey }, s: { S: `${index}` } };
  }

  #writeOf(index: number, kind: Write['kind'], kb: number): Write {
    const Key = this.#keyOf(index);
    const g = { S: this.#options.random.pick(['a', 'b']) };
    const after = { ...Key, g, v: { S: 'x'.repeat(kb * 1_024 - 50) } };
    const before = this.#items.get(`${index}`);
    return { kind, Key, before, after: kind === 'Delete' ? undefined : after };
  }

  /** Returns the cost of a write. A transaction pays `times` as much for the item itself. */
  #apply({ Key, before, after }: Write, times = 1): Cost {
    this.#items.set(Key['s']!.S, after);
    const larger = Math.max(writeUnits(before), writeUnits(after));
    if (!this.#options.hasIndexes) return { 'table write': times * larger };
    const versions = [before, after].filter((item) => item !== undefined);
    const isSameKey = before?.['g']!.S === after?.['g']!.S;
    const isUnchanged = before?.['v']!.S === after?.['v']!.S;
    const unitsInPlace = isUnchanged ? 0 : larger;
    return {
      'table write': times * larger + (isSameKey ? 0 : versions.length),
      'index write': isSameKey ? unitsInPlace : sum(versions.map(writeUnits)),
    };
  }

  #single(write: Write, flags: object): Request {
    return {
      operation: `${write.kind}Item`,
      body: { TableName, ...parametersOf(write), ...flags },
      onServed: () => {
        const isBlind = Object.keys(flags).length === 0;
        if (isBlind && writeUnits(write.before) > writeUnits(write.after))
          this.blindWritesOverLargerItems += 1;
        return this.#apply(write);
      },
    };
  }

  /**
   * Requests that cost much more than their admission, for all clients to send at once. The argument
   * scales their number, which must outweigh the tokens that an endpoint has asked for in advance.
   */
  readonly volleys: readonly ((scale: number) => readonly Request[])[] = [
    () => [this.#single(this.#writeOf(0, 'Put', Math.max(...this.#options.sizes)), {})],
    (scale) => Array.from({ length: 4 * scale }, () => this.#get(this.#keyOf(0), true)),
    (scale) => Array.from({ length: scale }, () => this.#updateWithoutChange(this.#keyOf(0))),
    () => [this.#single(this.#writeOf(0, 'Delete', 1), {})],
  ];

  #updateWithoutChange(Key: Item): Request {
    return {
      operation: 'UpdateItem',
      body: { TableName, Key, UpdateExpression: 'REMOVE z' },
      onServed: () => ({ 'table write': writeUnits(this.#items.get(Key['s']!.S)) }),
    };
  }

  /** One request of each kind, on large items. Each must be answered before the next is drawn. */
  *everyKind(): Generator<Request> {
    const indexes = [0, 1];
    // The hidden cost of these fits into their credit, so the node charges it without a second attempt.
    yield this.#single(this.#writeOf(0, 'Put', 2), {});
    yield this.#updateWithoutChange(this.#keyOf(0));
    yield this.#single(this.#writeOf(0, 'Delete', 1), {});
    const kb = Math.max(...this.#options.sizes);
    for (const index of indexes) yield this.#single(this.#writeOf(index, 'Put', kb), {});
    for (const isConsistent of [true, false]) yield* this.#readRequests(indexes, isConsistent);
    for (let kind = 0; ; kind += 1) {
      const request = this.#writeRequests(indexes, {})[kind];
      if (request === undefined) return;
      yield request;
    }
  }

  /** The largest batch, with the client's items at random positions among keys that have none. */
  fullBatch(kind: 'read' | 'write'): Request {
    const { random } = this.#options;
    const length = batchKeysMax[kind];
    const offset = random.below(length);
    const indexes = Array.from({ length }, (_, i) => (i + offset) % length);
    const writeOf = (index: number): Write =>
      this.#writeOf(index, index < itemsPerClient ? 'Put' : 'Delete', 1);
    return kind === 'read' ? this.#batchGet(indexes, true) : this.#batchWrite(indexes.map(writeOf));
  }

  #countBatch(kind: 'read' | 'write', requested: number, processed: number): void {
    if (requested === batchKeysMax[kind] && processed < requested)
      this.fullBatchesServedInPart += 1;
  }

  #batchWrite(writes: readonly Write[]): Request {
    const batch = writes.map(({ Key, after }): object =>
      after === undefined ? { DeleteRequest: { Key } } : { PutRequest: { Item: after } },
    );
    return {
      operation: 'BatchWriteItem',
      body: { RequestItems: { [TableName]: batch } },
      onServed: ({ UnprocessedItems }) => {
        const processed = processedOf(batch, ofTable<object[]>(UnprocessedItems));
        this.#countBatch('write', batch.length, processed.length);
        return total(processed.map((each) => this.#apply(writes[batch.indexOf(each)]!)));
      },
    };
  }

  #batchGet(indexes: readonly number[], ConsistentRead: boolean): Request {
    const Keys = indexes.map((index) => this.#keyOf(index));
    return {
      operation: 'BatchGetItem',
      body: { RequestItems: { [TableName]: { Keys, ConsistentRead } } },
      onServed: ({ Responses, UnprocessedKeys }) => {
        const found = ofTable<Item[]>(Responses) ?? [];
        const processed = processedOf(Keys, ofTable<{ Keys: Item[] }>(UnprocessedKeys)?.Keys);
        this.#countBatch('read', Keys.length, processed.length);
        const items = processed.map(({ s }) => {
          const item = found.find((each) => each['s']!.S === s!.S);
          const isLatest = item?.['v']!.S === this.#items.get(s!.S)?.['v']!.S;
          ensure(isLatest || !ConsistentRead, `the item ${s!.S} is missing or out of date`);
          return item;
        });
        ensure(items.filter(Boolean).length === found.length, 'an unprocessed item is returned');
        return { 'table read': sum(items.map((item) => readUnits([item], ConsistentRead))) };
      },
    };
  }

  next(): Request {
    const { random } = this.#options;
    const first = random.below(itemsPerClient);
    const indexes = [first, (first + 1) % itemsPerClient];
    const capacity = random.chance(0.2) ? { ReturnConsumedCapacity: 'TOTAL' } : {};
    const requests = random.chance(0.5)
      ? this.#writeRequests(indexes, capacity)
      : this.#readRequests(indexes, random.chance(0.7));
    const request = random.pick(requests);
    return { ...request, body: { ...request.body, ...capacity } };
  }

  #writeRequests(indexes: readonly number[], capacity: object): readonly Request[] {
    const { random, sizes } = this.#options;
    const writes = indexes.map((index) =>
      this.#writeOf(index, random.pick(['Put', 'Update', 'Delete'] as const), random.pick(sizes)),
    );
    const write = writes[0]!;
    const applyAll = (some: readonly Write[], times = 1): Cost =>
      total(some.map((each) => this.#apply(each, times)));
    const never = { TableName, ...parametersOf(write), ConditionExpression: 'attribute_exists(z)' };
    const failedUnits = Math.max(
      writeUnits(write.before),
      write.kind === 'Put' ? writeUnits(write.after) : 1,
    );
    const TransactItems = writes.map((each) => ({
      [each.kind]: { TableName, ...parametersOf(each) },
    }));
    return [
      this.#single(write, capacity),
      this.#single(writes[1]!, capacity),
      this.#single(write, { ReturnValues: 'ALL_OLD' }),
      {
        operation: `${write.kind}Item`,
        body: never,
        expectedError: 'ConditionalCheckFailed',
        onServed: () => ({ 'table write': failedUnits }),
      },
      this.#batchWrite(writes),
      {
        operation: 'TransactWriteItems',
        body: { TransactItems },
        onServed: () => applyAll(writes, 2),
      },
      {
        operation: 'TransactWriteItems',
        expectedError: 'TransactionCanceled',
        body: { TransactItems: [{ [write.kind]: never }] },
        onServed: () => ({ 'table write': 2 * failedUnits }),
      },
      {
        operation: 'ExecuteStatement',
        body: statementOf(write),
        onServed: () => applyAll([write]),
      },
      {
        operation: 'BatchExecuteStatement',
        body: { Statements: writes.map(statementOf) },
        onServed: ({ Responses }) =>
          applyAll(writes.filter((_, i) => !('Error' in (Responses as object[])[i]!))),
      },
      {
        operation: 'ExecuteTransaction',
        body: { TransactStatements: writes.map(statementOf) },
        onServed: () => applyAll(writes, 2),
      },
    ];
  }

  /** An eventually consistent read may find an older item, so it is judged by what it returns. */
  #get(Key: Item, ConsistentRead: boolean): Request {
    const projection = ConsistentRead ? { ProjectionExpression: 'k' } : {};
    return {
      operation: 'GetItem',
      body: { TableName, Key, ConsistentRead, ...projection },
      onServed: ({ Item: returned }) => {
        const item = ConsistentRead ? this.#items.get(Key['s']!.S) : (returned as Item | undefined);
        return { 'table read': readUnits([item], ConsistentRead) };
      },
    };
  }

  #readRequests(indexes: readonly number[], ConsistentRead: boolean): readonly Request[] {
    const Keys = indexes.map((index) => this.#keyOf(index));
    const items = indexes.map((index) => this.#items.get(`${index}`));
    const k = Keys[0]!['k'];
    const query = { KeyConditionExpression: 'k = :k', ExpressionAttributeValues: { ':k': k } };
    const costOfPage = ({ Items }: Json): Cost => ({
      'table read': readUnits(Items as Item[], ConsistentRead),
    });
    const transactionCost = (): Cost => ({
      'table read': 2 * sum(items.map((item) => readUnits([item], true))),
    });
    const selects = Keys.map((Key) => ({
      Statement: `SELECT * FROM "${TableName}" WHERE k = ? AND s = ?`,
      Parameters: [Key['k'], Key['s']],
    }));
    const indexScan: Request = {
      operation: 'Scan',
      body: { TableName, IndexName, Limit: 2 },
      onServed: ({ Items }) => ({ 'index read': readUnits(Items as Item[], false) }),
    };
    return [
      this.#get(Keys[0]!, ConsistentRead),
      { operation: 'Query', body: { TableName, ConsistentRead, ...query }, onServed: costOfPage },
      { operation: 'Scan', body: { TableName, ConsistentRead, Limit: 3 }, onServed: costOfPage },
      {
        operation: 'Query',
        body: { TableName, ConsistentRead: true, Select: 'COUNT', ...query },
        onServed: () => ({ 'table read': readUnits([...this.#items.values()], true) }),
      },
      this.#batchGet(indexes, ConsistentRead),
      {
        operation: 'TransactGetItems',
        onServed: transactionCost,
        body: { TransactItems: Keys.map((Key) => ({ Get: { TableName, Key } })) },
      },
      {
        operation: 'ExecuteStatement',
        body: { ...selects[0], ConsistentRead },
        onServed: costOfPage,
      },
      {
        operation: 'ExecuteTransaction',
        body: { TransactStatements: selects },
        onServed: transactionCost,
      },
      ...(this.#options.hasIndexes ? [indexScan] : []),
    ];
  }
}
