/**
 * A workload whose clients write batches of large items faster than a partition admits them, and
 * read them back page by page. Each client has its own partition key and writes every sort key
 * once, so it knows which items a consistent Query or Scan must return and which it must not.
 */
import type { Operation } from 'bisim/history';
import { Endpoints } from './endpoints.ts';
import { SeededRandom } from './seededRandom.ts';
import type { TableWorkloadOptions } from './tables/tableWorkload.ts';

const TableName = 'bulk';
const clientCount = 2;
/** A client's items together exceed both a result page and a chunk of a snapshot transfer. */
const itemBytes = 150_000;
/**
 * Binary values take more space in a node than DynamoDB counts for them, so both size limits are
 * reached.
 */
const payload = { B: Buffer.alloc(itemBytes, 0xff).toString('base64') };
const itemsPerClient = 16;
const meanPauseUs = 150_000;
const noEffectErrors = ['ServiceUnavailable', 'Throttling', 'ProvisionedThroughputExceeded'];

const table = {
  TableName,
  BillingMode: 'PAY_PER_REQUEST',
  AttributeDefinitions: [
    { AttributeName: 'k', AttributeType: 'S' },
    { AttributeName: 's', AttributeType: 'N' },
  ],
  KeySchema: [
    { AttributeName: 'k', KeyType: 'HASH' },
    { AttributeName: 's', KeyType: 'RANGE' },
  ],
};

interface Item {
  readonly k: { readonly S: string };
  readonly s: { readonly N: string };
}

/** The outcome of each write, indexed by sort key. */
type Outcomes = ('written' | 'refused' | 'unknown')[];

export class BulkWorkload {
  /** Always empty, because reads are checked as they return. */
  readonly history: readonly Operation[] = [];
  readonly endpoints: Endpoints;
  readonly #random: SeededRandom;
  readonly #outcomes = new Map<string, Outcomes>();

  constructor(options: TableWorkloadOptions) {
    this.#random = new SeededRandom(options.seed, 7);
    this.endpoints = new Endpoints({ ...options, random: this.#random, hasDedicatedGroups: false });
    for (const endpoint of this.endpoints.all)
      endpoint.extraOptions = () => ({ admission: { isEnforced: true } });
  }

  /** Fills the table before the faults, so that replicas have a lot of data to copy. */
  async prepare(): Promise<void> {
    this.endpoints.start();
    await this.endpoints.askUntilDone('CreateTable', table, { alreadyDoneError: 'ResourceInUse' });
    for (let index = 0; index < clientCount; index += 1) this.#outcomes.set(`b${index}`, []);
    const fill = async ([key, outcomes]: [string, Outcomes]): Promise<void> => {
      while (outcomes.filter((each) => each === 'written').length < itemsPerClient) {
        await this.#write(key, outcomes, this.#random.between(2, 6));
        await this.endpoints.wait(this.#random.exponential(meanPauseUs));
      }
    };
    await Promise.all([...this.#outcomes].map(fill));
  }

  start(): void {
    const { endpoints } = this;
    for (const [key, outcomes] of this.#outcomes) {
      endpoints.run(async () => {
        while (!endpoints.areClientsStopped) {
          await this.#write(key, outcomes, 1);
          await this.#read(key, outcomes);
          await endpoints.idle(this.#random.exponential(10 * meanPauseUs));
        }
      });
    }
  }

  async #write(key: string, outcomes: Outcomes, count: number): Promise<void> {
    const sortKeys = Array.from({ length: count }, () => outcomes.push('unknown') - 1);
    const writes = sortKeys.map((sortKey) => ({
      PutRequest: { Item: { k: { S: key }, s: { N: `${sortKey}` }, v: payload } },
    }));
    const { error, json } = await this.endpoints.ask('BatchWriteItem', {
      RequestItems: { [TableName]: writes },
    });
    if (error !== undefined && !noEffectErrors.includes(error))
      return this.endpoints.expectTransient('BatchWriteItem', error, json);
    const unprocessedByTable = json['UnprocessedItems'] as
      | Record<string, typeof writes>
      | undefined;
    const unprocessed = (unprocessedByTable?.[TableName] ?? []).map(({ PutRequest }) =>
      Number(PutRequest.Item.s.N),
    );
    for (const sortKey of sortKeys)
      outcomes[sortKey] =
        error === undefined && !unprocessed.includes(sortKey) ? 'written' : 'refused';
  }

  /** Gives up at the first page that cannot be read, unless `mustFinish` is set. */
  async #read(key: string, outcomes: Outcomes, mustFinish = false): Promise<void> {
    const operation = this.#random.pick(['Query', 'Scan']);
    const request = {
      TableName,
      ConsistentRead: true,
      ProjectionExpression: 'k, s',
      [operation === 'Query' ? 'KeyConditionExpression' : 'FilterExpression']: 'k = :k',
      ExpressionAttributeValues: { ':k': { S: key } },
    };
    const foundSortKeys: number[] = [];
    let startKey: unknown;
    for (let hasMore = true; hasMore;) {
      const page = { ...request, ...(startKey !== undefined && { ExclusiveStartKey: startKey }) };
      const { error, json } = await this.endpoints.ask(operation, page);
      if (error !== undefined && !noEffectErrors.includes(error))
        this.endpoints.expectTransient(operation, error, json);
      if (error !== undefined) {
        if (!mustFinish) return;
        // Starting again from the first page would use up the partition's capacity each time.
        await this.endpoints.wait(meanPauseUs);
        continue;
      }
      foundSortKeys.push(...(json['Items'] as Item[]).map(({ s: sortKey }) => Number(sortKey.N)));
      startKey = json['LastEvaluatedKey'];
      hasMore = startKey !== undefined;
    }
    const expected = [...outcomes.keys()].filter(
      (sortKey) =>
        outcomes[sortKey] === 'written' ||
        (outcomes[sortKey] === 'unknown' && foundSortKeys.includes(sortKey)),
    );
    if (foundSortKeys.join() !== expected.join())
      this.endpoints.fail(
        `${operation} of ${key} returns the sort keys ${foundSortKeys.join()} instead of ${expected.join()}`,
      );
  }

  /** Reads everything once more after the faults. Problems are reported through `judge`. */
  async checkConvergence(): Promise<string | undefined> {
    for (const [key, outcomes] of this.#outcomes) await this.#read(key, outcomes, true);
    return undefined;
  }

  judge(): string | undefined {
    return this.endpoints.failure;
  }
}
