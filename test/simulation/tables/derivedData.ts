/**
 * Compares what a region derives from a table with the table itself, after the clients have stopped:
 * its indexes, its stream, the items that expire, and a restored backup.
 */
import { retryUs } from '../endpoints.ts';
import type { Endpoints } from '../endpoints.ts';
import type { EventQueue } from '../events.ts';
import type { SeededRandom } from '../seededRandom.ts';
import type { StreamReader } from '../streamReader.ts';
import { entryOf, fromJson, itemText, sum, TableName, toJson, withoutPadding } from './items.ts';
import type { Attributes, IndexName, Json } from './items.ts';
import { searchRequest } from './readPlans.ts';
import type { UniqueWrite } from './tableHistory.ts';

type Problem = string | undefined;

/** After the faults end, derived data must match its table within this time. */
const convergenceLimitUs = 60_000_000;
/** An endpoint's cached definition of a table is at most this old. */
const definitionCacheUs = 1_500_000;

function difference(name: string, found: readonly Attributes[], expected: readonly Attributes[]) {
  const [foundTexts, expectedTexts] = [found.map(itemText), expected.map(itemText)];
  if (foundTexts.sort().join() === expectedTexts.sort().join()) return undefined;
  const extra = foundTexts.filter(
    (text, i) => !expectedTexts.includes(text) || foundTexts[i - 1] === text,
  );
  const missing = expectedTexts.filter((text) => !foundTexts.includes(text));
  return `${name} lacks [${missing.join(' ')}], and should not have [${extra.join(' ')}]`;
}

export class DerivedData {
  readonly #endpoints: Endpoints;
  readonly #events: EventQueue;
  readonly #random: SeededRandom;

  constructor(endpoints: Endpoints, events: EventQueue, random: SeededRandom) {
    this.#endpoints = endpoints;
    this.#events = events;
    this.#random = random;
  }

  /** Repeats a check until it passes. Returns the problem that remains at the time limit. */
  async eventually(check: () => Promise<Problem>): Promise<Problem> {
    const endUs = this.#events.nowUs + convergenceLimitUs;
    for (let problem = await check(); problem !== undefined; problem = await check()) {
      if (this.#events.nowUs >= endUs) return `after ${convergenceLimitUs / 1e6} s, ${problem}`;
      await this.#endpoints.wait(2 * retryUs);
    }
    return undefined;
  }

  /** Reads a table or an index in several segments and pages. */
  async #scan(fields: Json): Promise<readonly Json[]> {
    const [TotalSegments, Limit] = [this.#random.between(1, 3), this.#random.between(4, 30)];
    const scanSegment = async (_: unknown, Segment: number): Promise<Json[]> => {
      const items: Json[] = [];
      for (let start: Json | undefined = {}; start !== undefined;) {
        const request: Json = { TableName, Segment, TotalSegments, Limit, ...start, ...fields };
        const { Items, LastEvaluatedKey } = await this.#endpoints.askUntilDone('Scan', request);
        items.push(...(Items as Json[]));
        start =
          LastEvaluatedKey === undefined ? undefined : { ExclusiveStartKey: LastEvaluatedKey };
      }
      return items;
    };
    return (await Promise.all(Array.from({ length: TotalSegments }, scanSegment))).flat();
  }

  async #describe(name: string): Promise<Json> {
    return (await this.#endpoints.askUntilDone('DescribeTable', { TableName: name }))[
      'Table'
    ] as Json;
  }

  async checkLedger(): Promise<Problem> {
    const [first] = await this.#endpoints.all[0]!.context.transactions.sweep.listAllRunning();
    return first && `the ledger has not finished ${JSON.stringify(first)}`;
  }

  async checkIndexes(name = TableName): Promise<Problem> {
    const { GlobalSecondaryIndexes } = await this.#describe(name);
    const globalIndexes = GlobalSecondaryIndexes as { IndexName: IndexName; IndexStatus: string }[];
    const inactive = globalIndexes.find(({ IndexStatus }) => IndexStatus !== 'ACTIVE');
    if (inactive !== undefined) return `the index ${inactive.IndexName} is ${inactive.IndexStatus}`;
    const names = globalIndexes.map((index) => index.IndexName);
    if (names.includes('later')) await this.#endpoints.wait(definitionCacheUs);
    const items = (await this.#scan({ TableName: name, ConsistentRead: true })).map(fromJson);
    for (const index of ['local', ...names] as const) {
      const fields = { TableName: name, IndexName: index, ConsistentRead: index === 'local' };
      const entries = (await this.#scan(fields)).map(fromJson);
      const expected = items.map((item) => entryOf(index, item)).filter((entry) => !!entry);
      const problem = difference(`the index ${index} of ${name}`, entries, expected);
      if (problem !== undefined) return problem;
    }
    return this.#checkVectorIndex(name, items);
  }

  async #checkVectorIndex(name: string, items: readonly Attributes[]): Promise<Problem> {
    const [target, topK] = [[2, -3], 100] as const;
    const request = { ...searchRequest(target, topK), TableName: name };
    const { SearchResults } = await this.#endpoints.askUntilDone('SearchVectors', request);
    const found = (SearchResults as Json[]).map(({ Score }) => Score).join();
    const expected = items
      .flatMap(({ point }) => (point ? sum(target.map((x, i) => x * (point as number[])[i]!)) : []))
      .sort((a, b) => b - a)
      .slice(0, topK)
      .join();
    if (found === expected) return undefined;
    return `the vector index of ${name} gives the scores ${found} instead of ${expected}`;
  }

  /**
   * The stream must lead to the table's items. It must have each acknowledged write once, no rejected
   * one, and all or none of a transaction's.
   */
  async checkStream(
    reader: StreamReader<Json>,
    writes: ReadonlyMap<string, UniqueWrite>,
  ): Promise<Problem> {
    while (await reader.poll(1_000));
    const problem = reader.judge(await this.#scan({ ConsistentRead: true }));
    if (problem !== undefined) return withoutPadding(problem);
    const counts = new Map<unknown, number>();
    for (const { eventName, dynamodb } of reader.records) {
      const { OldImage, NewImage } = dynamodb;
      if (eventName !== (NewImage ? (OldImage ? 'MODIFY' : 'INSERT') : 'REMOVE'))
        return withoutPadding(`the stream calls this ${eventName}: ${JSON.stringify(dynamodb)}`);
      const value = NewImage && fromJson(NewImage)['v'];
      counts.set(value, (counts.get(value) ?? 0) + 1);
    }
    for (const [value, { k, s, outcome, transaction }] of writes) {
      const count = counts.get(value) ?? 0;
      if (!{ applied: [1], rejected: [0], unknown: [0, 1] }[outcome].includes(count))
        return `the stream has the ${outcome} write of ${value} to ${k} ${s} ${count} times`;
      if (transaction.some((other) => counts.has(other) !== counts.has(value)))
        return `the stream has only a part of the transaction that writes ${transaction.join(', ')}`;
    }
    return undefined;
  }

  /** Only the first of these items may expire. AWS ignores a time that is over five years old. */
  async checkExpiry(): Promise<Problem> {
    const endpoints = this.#endpoints;
    const now = Math.floor(endpoints.all[0]!.context.nowMs() / 1_000);
    const times = [now - 600, now + 86_400, now - 6 * 365 * 86_400, String(now - 600)];
    const items = times.map((expires, s) => ({ k: 'expiring', s, g: 'x', n: 0, expires }));
    for (const item of items)
      await endpoints.askUntilDone('PutItem', { TableName, Item: toJson(item) });
    // The scan for expired items reads any replica, and the next one is a minute later.
    await endpoints.wait(5 * retryUs);
    const TimeToLiveSpecification = { Enabled: true, AttributeName: 'expires' };
    const request = { TableName, TimeToLiveSpecification };
    await endpoints.askUntilDone('UpdateTimeToLive', request, { alreadyDoneError: 'Validation' });
    return this.eventually(async () => {
      const found = (await this.#scan({ ConsistentRead: true })).map(fromJson);
      const remaining = found.filter(({ k }) => k === 'expiring');
      return difference('the table with a time to live', remaining, items.slice(1));
    });
  }

  async checkRestore(): Promise<Problem> {
    const endpoints = this.#endpoints;
    const [BackupName, TargetTableName] = ['backup', 'restored'];
    const { BackupDetails } = await endpoints.askUntilDone('CreateBackup', {
      TableName,
      BackupName,
    });
    const request = { BackupArn: (BackupDetails as Json)['BackupArn'], TargetTableName };
    const problem =
      (await this.eventually(async () => {
        const { error, json } = await endpoints.ask('RestoreTableFromBackup', request);
        const hasStarted = error === undefined || /^Table(InUse|AlreadyExists)/.test(error);
        return hasStarted ? undefined : `a restore fails with ${JSON.stringify(json)}`;
      })) ??
      (await this.eventually(async () => {
        const { TableStatus } = await this.#describe(TargetTableName);
        return TableStatus === 'ACTIVE'
          ? undefined
          : `the restored table is ${String(TableStatus)}`;
      }));
    if (problem !== undefined) return problem;
    await endpoints.wait(definitionCacheUs);
    const itemsOf = async (name: string): Promise<readonly Attributes[]> =>
      (await this.#scan({ TableName: name, ConsistentRead: true })).map(fromJson);
    return (
      difference('the restored table', await itemsOf(TargetTableName), await itemsOf(TableName)) ??
      this.eventually(() => this.checkIndexes(TargetTableName))
    );
  }
}
