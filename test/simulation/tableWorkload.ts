/**
 * A workload of simulated DynamoDB clients. They write, read and query a table through endpoints
 * that are killed at random, while a global index is repeatedly created and deleted.
 *
 * Invariants:
 * - The calls on each partition key are linearizable, and an eventually consistent read sees a
 *   prefix of that order.
 * - After the writes stop, the table is as those calls left it, and every index matches the table.
 */
import { checkLinearizable } from 'bisim/history';
import type { Operation } from 'bisim/history';
import { SeededRandom } from './seededRandom.ts';
import { Endpoints, retryUs } from './endpoints.ts';
import { changeLater, raceWithLater } from './laterIndex.ts';
import type { SimulatedRegion } from './simulatedRegion.ts';
import { splitNowAndThen } from './splits.ts';
import { askedFor, itemsOf, laterIndex, table, TableName } from './tableCalls.ts';
import { failed, itemText, partitionModel } from './tableModel.ts';
import type { Call, Item } from './tableModel.ts';
import type { TrafficWatch } from './traffic/trafficWatch.ts';

const partitionsAtOnce = 3;
/**
 * A partition key is replaced by a new one after this many calls, or this many with an unknown
 * outcome. That keeps the linearizability check tractable.
 */
const callsMax = 80;
const unknownMax = 5;
const sortKeys = 3;
const groupsOfIndex = ['x', 'y', undefined];
const clientsCount = 5;
/** The fraction of seeds in which the table has dedicated groups. */
const ownShare = 0.5;
/** The mean pause between a client's calls. */
const restUs = 100_000;
/** After the faults end, the indexes must match their table within this time. */
const evenUs = 60_000_000;
/** Delayed index updates arrive within this time, after which the indexes must still match. */
const lateUs = 10_000_000;

export interface TableWorkloadOptions {
  readonly region: SimulatedRegion;
  readonly seed: number;
  /** Whether the table's groups split. */
  readonly splits: boolean;
  /** Whether the run ends with writes that race with the creation of an index. */
  readonly aimed: boolean;
  /** The hosts on which the endpoints run. */
  readonly hosts: readonly string[];
  /** See `BankOptions`. */
  readonly isImpatient?: boolean;
  readonly traffic?: Pick<TrafficWatch, 'mayTakeEffect'> | undefined;
}

interface Partition {
  readonly k: string;
  calls: number;
  unknown: number;
}

interface Called {
  readonly partition: Partition;
  readonly call: Call;
  readonly isStale: boolean;
}

export class TableWorkload {
  readonly history: Operation[] = [];
  readonly #o: TableWorkloadOptions;
  readonly #random: SeededRandom;
  readonly endpoints: Endpoints;
  readonly #partitions: Partition[] = [];
  #written = 0;
  #keys = 0;

  constructor(o: TableWorkloadOptions) {
    this.#o = o;
    this.#random = new SeededRandom(o.seed, 7);
    const places = o.splits || new SeededRandom(o.seed, 8).chance(ownShare);
    this.endpoints = new Endpoints({ ...o, random: this.#random, places });
  }

  start(): void {
    const { endpoints } = this;
    endpoints.begin();
    endpoints.endNowAndThen(5_000_000);
    endpoints.run(async () => {
      await endpoints.insist('CreateTable', table, { already: 'ResourceInUse' });
      for (let i = 0; i < clientsCount; i += 1) endpoints.run(() => this.#client(`t${i}`));
      const isOver = (): boolean => endpoints.isEnded;
      if (this.#o.splits)
        endpoints.run(() => splitNowAndThen({ ...this.#o, table: TableName, isOver }));
      await this.#changeIndexes();
    });
  }

  /** Repeatedly creates and deletes an index while the table is being written. */
  async #changeIndexes(): Promise<void> {
    for (let isThere = false; !this.endpoints.isEnded; isThere = !isThere) {
      await this.endpoints.wait(this.#random.around(2_000_000));
      await changeLater(this.endpoints, isThere ? 'delete' : 'make');
    }
  }

  async #client(name: string): Promise<void> {
    const random = this.#random;
    const seen = new Map<string, string | null>();
    for (let round = 0; ; round += 1) {
      await this.endpoints.wait(1 + random.around(restUs));
      if (this.endpoints.isEnded) return;
      const partition = this.#partition();
      const { k } = partition;
      if (random.chance(0.1)) {
        await this.#readGlobal();
        continue;
      }
      const s = random.below(sortKeys);
      const call = this.#draw(s, seen.get(`${k} ${s}`));
      const isRead = call.kind === 'get' || call.kind === 'query';
      const isStale = isRead && random.chance(0.3);
      const told = await this.#call(`${name}.${round}`, { partition, call, isStale });
      if (call.kind !== 'get' || told === undefined) continue;
      seen.set(`${k} ${s}`, told === 'none' ? null : told.split(':')[3]!);
    }
  }

  #partition(): Partition {
    const at = this.#random.below(partitionsAtOnce);
    const now = this.#partitions[at];
    if (now === undefined || now.calls >= callsMax || now.unknown >= unknownMax)
      this.#partitions[at] = { k: `k${(this.#keys += 1)}`, calls: 0, unknown: 0 };
    const partition = this.#partitions[at]!;
    partition.calls += 1;
    return partition;
  }

  #draw(s: number, seen: string | null | undefined): Call {
    const random = this.#random;
    const item = (): Item => {
      this.#written += 1;
      return { s, g: random.pick(groupsOfIndex), n: random.below(3), v: `v${this.#written}` };
    };
    const kind = random.below(10);
    if (kind < 2) return { kind: 'put', item: item() };
    if (kind < 4) return { kind: 'put', item: item(), seen };
    if (kind < 6) {
      const { n: _, ...rest } = item();
      return { kind: 'update', item: rest };
    }
    if (kind < 7) return { kind: 'delete', s };
    if (kind < 9) return { kind: 'get', s };
    const [by, isReverse] = [random.pick(['s', 'n'] as const), random.chance(0.5)];
    return by === 's' && !isReverse && s > 0 ? { kind: 'scan' } : { kind: 'query', by, isReverse };
  }

  /**
   * Performs a call and records it in the history. Returns its result, or undefined if it got none.
   */
  async #call(process: string, { partition, call, isStale }: Called): Promise<string | undefined> {
    const { events } = this.#o.region;
    const { k } = partition;
    const { operation, request, told } = askedFor(k, call, !isStale);
    // A stale read may return any earlier state, so it is recorded as invoked at time 0.
    const invoke = isStale ? 0 : events.nowUs;
    const own = { process, op: call.kind, key: k, value: call, invoke };
    const at = this.history.push({ ...own, status: 'info', return: null }) - 1;
    const { error, json } = await this.endpoints.ask(operation, request);
    if (error === 'ConditionalCheckFailed' || error === 'ServiceUnavailable')
      this.#checkNoEffect(call, error);
    const result = error === undefined ? told(json) : failed;
    if (error === undefined || error === 'ConditionalCheckFailed') {
      this.history[at] = { ...own, status: 'ok', result, return: events.nowUs };
      return result;
    }
    this.endpoints.expect(operation, error, json);
    if (error === 'ServiceUnavailable')
      this.history[at] = { ...own, status: 'fail', return: events.nowUs };
    else partition.unknown += 1;
    return undefined;
  }

  /**
   * Checks that a write reported as rejected cannot take effect. The history would expose it only
   * if it were applied and then read before being overwritten.
   */
  #checkNoEffect(call: Call, error: string): void {
    if (!('item' in call)) return;
    const { v } = call.item;
    // A change contains its values in the stored form, whose length prefix keeps v1 from matching
    // v12.
    if (this.#o.traffic?.mayTakeEffect(`s${v.length}:${v}`) === true)
      this.endpoints.fail(
        `the write of ${v} is answered by ${error}, but an attempt of it was not rejected`,
      );
  }

  /** Queries the global index, and checks that every entry was produced by some write. */
  async #readGlobal(): Promise<void> {
    const g = this.#random.pick(['x', 'y']);
    const request = {
      ...{ TableName, IndexName: 'global', KeyConditionExpression: 'g = :g' },
      ExpressionAttributeValues: { ':g': { S: g } },
    };
    const { error, json } = await this.endpoints.ask('Query', request);
    if (error !== undefined) return this.endpoints.expect('Query', error, json);
    const writes = new Map<string, Omit<Item, 'n'>>();
    for (const { value } of this.history)
      if (typeof value === 'object' && value !== null && 'item' in value)
        writes.set((value as { item: Item }).item.v, (value as { item: Item }).item);
    const strange = itemsOf(json).find((item) => {
      const write = writes.get(item.v);
      return write?.s !== item.s || write.g !== g || item.g !== g;
    });
    if (strange !== undefined)
      this.endpoints.fail(`the global index has an entry that was never written: ${itemText(strange)}`);
  }

  async #scan(IndexName?: string): Promise<readonly string[]> {
    const isGlobal = IndexName !== undefined && IndexName !== 'local';
    const request = { TableName, ...(IndexName && { IndexName }), ConsistentRead: !isGlobal };
    return itemsOf(await this.endpoints.insist('Scan', request))
      .filter(({ g }) => !isGlobal || g !== undefined)
      .map(itemText)
      .sort();
  }

  /** Describes how an index differs from the table. Returns undefined if all indexes match. */
  async #uneven(): Promise<string | undefined> {
    const described = await this.endpoints.insist('DescribeTable', { TableName });
    const { GlobalSecondaryIndexes } = described['Table'] as Record<string, unknown>;
    const all = GlobalSecondaryIndexes as { IndexName: string; IndexStatus: string }[];
    const busy = all.find(({ IndexStatus }) => IndexStatus !== 'ACTIVE');
    if (busy !== undefined) return `${busy.IndexName} is ${busy.IndexStatus}`;
    // An endpoint's cached definition may still show the index as being built.
    if (all.some(({ IndexName }) => IndexName === laterIndex)) await this.endpoints.wait(1_500_000);
    const items = await this.#scan();
    for (const name of ['local', ...all.map(({ IndexName }) => IndexName)]) {
      const right = items.filter((text) => name === 'local' || text.split(':')[1] !== '');
      const entries = await this.#scan(name);
      if (entries.join() !== right.join())
        return `${name} has ${entries.join()}, and the table ${right.join()}`;
    }
    return undefined;
  }

  /**
   * Waits for the indexes to converge, and returns the difference that remains at the time limit.
   */
  async #stillUneven(): Promise<string | undefined> {
    const { events } = this.#o.region;
    const endUs = events.nowUs + evenUs;
    let why = await this.#uneven();
    while (why !== undefined && events.nowUs < endUs) {
      await this.endpoints.wait(retryUs);
      why = await this.#uneven();
    }
    return why && `indexes do not match the table within ${evenUs / 1e6} s: ${why}`;
  }

  async #raced(isBrokenOff: boolean): Promise<string | undefined> {
    const { endpoints } = this;
    await changeLater(endpoints, 'delete');
    const left = await this.#stillUneven();
    if (left !== undefined) return left;
    const name = isBrokenOff ? 'broken off' : 'raced';
    await raceWithLater({ endpoints, random: this.#random, name, isBrokenOff });
    return this.#stillUneven();
  }

  /**
   * Call after all clients have stopped. Checks the indexes, and adds a final read of every
   * partition key to the history.
   */
  async checkConvergence(): Promise<string | undefined> {
    let wrong = await this.#stillUneven();
    for (const isBrokenOff of this.#o.aimed ? [false, true] : [])
      wrong ??= await this.#raced(isBrokenOff);
    if (wrong !== undefined) return wrong;
    await this.endpoints.wait(lateUs);
    const why = await this.#uneven();
    if (why !== undefined) return `indexes no longer match the table: ${why}`;
    await Promise.all(Array.from({ length: this.#keys }, (_, i) => this.#readLast(`k${i + 1}`)));
    return undefined;
  }

  /**
   * Adds a final read to the history. Otherwise a write that was lost after a partition key's last
   * call would go unnoticed.
   */
  async #readLast(k: string): Promise<void> {
    const call = { kind: 'query', by: 's', isReverse: false } as const;
    const called = { partition: { k, calls: 0, unknown: 0 }, call, isStale: false };
    for (let round = 0; (await this.#call(`last.${k}.${round}`, called)) === undefined; round += 1)
      await this.endpoints.wait(retryUs);
  }

  judge(): string | undefined {
    const limits = { explainMs: 1_000, limitMs: 60_000 };
    const { verdict, reason } = checkLinearizable(this.history, partitionModel, limits);
    return verdict === 'ok'
      ? undefined
      : `the history of the table is invalid: ${verdict}: ${reason ?? ''}`;
  }
}
