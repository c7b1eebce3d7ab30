/**
 * The clients of a fleet run, and the record of their calls. Every write is the only one of its key, so
 * the final read shows whether it took effect, whatever its reply said.
 *
 * Invariant: the record holds only what a client sees. A cost follows from the size of an item.
 */
import type { Operation } from 'bisim/history';
import type { Endpoints } from '../endpoints.ts';
import type { EventQueue } from '../events.ts';
import type { EndpointResponse, SimulatedEndpoint } from '../simulatedEndpoint.ts';

export interface FleetTable {
  readonly name: string;
  /** Provisioned write units per second. */
  readonly rate: number;
}

/** A put shows its cost at once, whereas an update is admitted at the least cost and pays the rest later. */
export const writeKinds = ['put', 'update', 'batch', 'transaction'] as const;
export type WriteKind = (typeof writeKinds)[number];

export interface Write {
  readonly table: FleetTable;
  readonly host: string;
  readonly kind: WriteKind;
  readonly key: string;
  readonly units: number;
  readonly fromUs: number;
  readonly untilUs: number;
  readonly reply: 'served' | 'throttled' | 'unknown';
}

interface FinalRead {
  readonly fromUs: number;
  readonly untilUs: number;
  readonly keys: ReadonlySet<string>;
}

/** The final read is never short of capacity. */
const readUnits = 10_000;
/** Leaves room for the names and the key of an item. */
const overheadBytes = 100;
const pollUs = 100_000;

function requestOf(
  kind: WriteKind,
  TableName: string,
  key: string,
  units: number,
): [operation: string, body: object] {
  const kilobytes = kind === 'transaction' ? units / 2 : units;
  const Key = { k: { S: key } };
  const v = { S: 'x'.repeat(kilobytes * 1_024 - overheadBytes) };
  const Item = { ...Key, v };
  const update = { UpdateExpression: 'SET v = :v', ExpressionAttributeValues: { ':v': v } };
  switch (kind) {
    case 'put':
      return ['PutItem', { TableName, Item }];
    case 'update':
      // Asking for the consumed capacity makes the endpoint read the item's size from the reply.
      return ['UpdateItem', { TableName, Key, ...update, ReturnConsumedCapacity: 'TOTAL' }];
    case 'batch':
      return ['BatchWriteItem', { RequestItems: { [TableName]: [{ PutRequest: { Item } }] } }];
    case 'transaction':
      return ['TransactWriteItems', { TransactItems: [{ Update: { TableName, Key, ...update } }] }];
  }
}

export const isThrottled = ({ error, json }: EndpointResponse): boolean =>
  error !== undefined &&
  (error === 'ProvisionedThroughputExceeded' ||
    JSON.stringify(json['CancellationReasons'] ?? '').includes('ProvisionedThroughputExceeded'));

const isUnprocessed = ({ json }: EndpointResponse): boolean =>
  Object.keys(json['UnprocessedItems'] ?? {}).length > 0;

export class FleetClients {
  readonly writes: Write[] = [];
  readonly #finalReads = new Map<FleetTable, FinalRead>();
  readonly #endpoints: Endpoints;
  readonly #events: EventQueue;
  #keyCount = 0;

  constructor(endpoints: Endpoints, events: EventQueue) {
    this.#endpoints = endpoints;
    this.#events = events;
  }

  async createTable({ name: TableName, rate }: FleetTable): Promise<void> {
    const definition = {
      TableName,
      KeySchema: [{ AttributeName: 'k', KeyType: 'HASH' }],
      AttributeDefinitions: [{ AttributeName: 'k', AttributeType: 'S' }],
      ProvisionedThroughput: { ReadCapacityUnits: readUnits, WriteCapacityUnits: rate },
    };
    const endpoints = this.#endpoints;
    await endpoints.askUntilDone('CreateTable', definition, { alreadyDoneError: 'ResourceInUse' });
    for (;;) {
      const { Table } = await endpoints.askUntilDone('DescribeTable', { TableName });
      if ((Table as { TableStatus: string }).TableStatus === 'ACTIVE') return;
      await endpoints.wait(pollUs);
    }
  }

  async changeRate({ name: TableName, rate }: FleetTable): Promise<void> {
    const ProvisionedThroughput = { ReadCapacityUnits: readUnits, WriteCapacityUnits: rate };
    await this.#endpoints.askUntilDone('UpdateTable', { TableName, ProvisionedThroughput });
  }

  /** Writes a new item. `units` must be even, because a transaction pays twice for each kilobyte. */
  async write(
    endpoint: SimulatedEndpoint,
    table: FleetTable,
    kind: WriteKind,
    units: number,
  ): Promise<Write['reply']> {
    this.#keyCount += 1;
    const key = `${table.name} ${this.#keyCount}`;
    const [operation, body] = requestOf(kind, table.name, key, units);
    const fromUs = this.#events.nowUs;
    const reply = this.#replyOf(operation, await endpoint.ask(operation, body));
    const untilUs = this.#events.nowUs;
    this.writes.push({ table, host: endpoint.host, kind, key, units, fromUs, untilUs, reply });
    return reply;
  }

  #replyOf(operation: string, response: EndpointResponse): Write['reply'] {
    if (isThrottled(response) || isUnprocessed(response)) return 'throttled';
    if (response.error === undefined) return 'served';
    // A transaction is cancelled if it cannot reach an item in time.
    if (response.error !== 'TransactionCanceled')
      this.#endpoints.expectTransient(operation, response.error, response.json);
    return 'unknown';
  }

  /** Call this once all writes have returned. */
  async readTable(table: FleetTable): Promise<void> {
    const scan = { TableName: table.name, ConsistentRead: true, ProjectionExpression: 'k' };
    const fromUs = this.#events.nowUs;
    const keys = new Set<string>();
    let ExclusiveStartKey: unknown;
    do {
      const page = await this.#endpoints.askUntilDone('Scan', { ...scan, ExclusiveStartKey });
      for (const { k } of page['Items'] as { k: { S: string } }[]) keys.add(k.S);
      ExclusiveStartKey = page['LastEvaluatedKey'];
    } while (ExclusiveStartKey !== undefined);
    this.#finalReads.set(table, { fromUs, untilUs: this.#events.nowUs, keys });
  }

  /** Whether the final read of its table has found a write. */
  isStored({ table, key }: Write): boolean {
    return this.#finalReads.get(table)!.keys.has(key);
  }

  /** Each write, and the final read of its key. A throttled write is a failed operation. */
  get history(): Operation[] {
    const statuses = { served: 'ok', throttled: 'fail', unknown: 'info' } as const;
    return this.writes.flatMap((write): Operation[] => {
      const { host, key, kind, reply, fromUs, untilUs } = write;
      const read = this.#finalReads.get(write.table)!;
      const written = { op: 'put', key, value: kind, status: statuses[reply] };
      const found = { op: 'get', key, result: this.isStored(write) ? kind : null };
      return [
        { ...written, process: host, invoke: fromUs, return: reply === 'unknown' ? null : untilUs },
        { ...found, process: 'reader', invoke: read.fromUs, return: read.untilUs, status: 'ok' },
      ];
    });
  }
}
