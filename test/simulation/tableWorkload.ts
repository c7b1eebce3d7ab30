/**
 * Clients of DynamoDB in a simulated world: they write, read and query a table by endpoints that end at
 * any time, while a global index comes and goes. What must hold: all that they see of one partition key
 * follows from one order of the calls, and what may be stale from a beginning of it; once nobody writes,
 * the table is as those calls left it, and every index has what the table has.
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
 * Another partition key takes the place of one with so many calls, or so many that nobody answered: so
 * it can be found out whether there is a right order of them.
 */
const callsMax = 80;
const unknownMax = 5;
const sortKeys = 3;
const groupsOfIndex = ['x', 'y', undefined];
const clientsCount = 5;
/** Of the seeds, in so many the table has groups for itself. */
const ownShare = 0.5;
/** Of one client, between two calls, on average. */
const restUs = 100_000;
/** Once nothing is wrong any more, indexes are as their table within this time. */
const evenUs = 60_000_000;
/** And stay so: what was on its way arrives within this one. */
const lateUs = 10_000_000;

export interface TableWorkloadOptions {
  readonly region: SimulatedRegion;
  readonly seed: number;
  /** Groups of the table split. */
  readonly splits: boolean;
  /** In the end writes are aimed at the making of an index. */
  readonly aimed: boolean;
  /** Where endpoints run. */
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

  begin(): void {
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

  /** An index is made, and deleted, while its table is written to. */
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

  /** What it was told; undefined: nothing. */
  async #call(process: string, { partition, call, isStale }: Called): Promise<string | undefined> {
    const { events } = this.#o.region;
    const { k } = partition;
    const { operation, request, told } = askedFor(k, call, !isStale);
    // What may be stale is what anybody could have read since the beginning.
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

  /** The history would show such a write only if it is applied, and read before it is overwritten. */
  #checkNoEffect(call: Call, error: string): void {
    if (!('item' in call)) return;
    const { v } = call.item;
    // A change has its values in the stored form, where the length keeps v1 from matching v12.
    if (this.#o.traffic?.mayTakeEffect(`s${v.length}:${v}`) === true)
      this.endpoints.fail(
        `the write of ${v} is answered by ${error}, but an attempt of it was not rejected`,
      );
  }

  /** Every entry is some item as a write has left it. */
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
      this.endpoints.fail(`the global index has what nobody wrote: ${itemText(strange)}`);
  }

  async #scan(IndexName?: string): Promise<readonly string[]> {
    const isGlobal = IndexName !== undefined && IndexName !== 'local';
    const request = { TableName, ...(IndexName && { IndexName }), ConsistentRead: !isGlobal };
    return itemsOf(await this.endpoints.insist('Scan', request))
      .filter(({ g }) => !isGlobal || g !== undefined)
      .map(itemText)
      .sort();
  }

  /** What an index has, and should have; undefined: all is even. */
  async #uneven(): Promise<string | undefined> {
    const described = await this.endpoints.insist('DescribeTable', { TableName });
    const { GlobalSecondaryIndexes } = described['Table'] as Record<string, unknown>;
    const all = GlobalSecondaryIndexes as { IndexName: string; IndexStatus: string }[];
    const busy = all.find(({ IndexStatus }) => IndexStatus !== 'ACTIVE');
    if (busy !== undefined) return `${busy.IndexName} is ${busy.IndexStatus}`;
    // An endpoint may take an index for one that is not whole yet.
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

  /** What is not even by the time that all should be. */
  async #stillUneven(): Promise<string | undefined> {
    const { events } = this.#o.region;
    const endUs = events.nowUs + evenUs;
    let why = await this.#uneven();
    while (why !== undefined && events.nowUs < endUs) {
      await this.endpoints.wait(retryUs);
      why = await this.#uneven();
    }
    return why && `indexes are not even in ${evenUs / 1e6} s: ${why}`;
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

  /** Once all clients are done. */
  async uneven(): Promise<string | undefined> {
    let wrong = await this.#stillUneven();
    for (const isBrokenOff of this.#o.aimed ? [false, true] : [])
      wrong ??= await this.#raced(isBrokenOff);
    if (wrong !== undefined) return wrong;
    await this.endpoints.wait(lateUs);
    const why = await this.#uneven();
    if (why !== undefined) return `indexes are not even any more: ${why}`;
    await Promise.all(Array.from({ length: this.#keys }, (_, i) => this.#readLast(`k${i + 1}`)));
    return undefined;
  }

  /** Into the history: else nobody would miss what was lost after the last call of a partition key. */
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
      : `the history of the table is no right one: ${verdict}: ${reason ?? ''}`;
  }
}
