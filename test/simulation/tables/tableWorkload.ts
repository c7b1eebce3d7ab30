/**
 * A workload that is generated from the API's own schemas. Concurrent clients send every data
 * operation, with random flags, syntaxes and item sizes, to a few contended items. Meanwhile
 * endpoints are killed, a global index is created and deleted, and a client follows the stream.
 *
 * tableHistory.ts judges the responses, and derivedData.ts everything that is derived from the table.
 *
 * Everything is judged from the request that the client sent:
 * - The calls on each partition key are linearizable under a reference model that shares no code
 *   with the store.
 * - `ConsumedCapacity` equals the model's. Only a lower bound is checked for writes of several
 *   items, for resent writes, and for some filtered or projected reads. Without `--held`, that
 *   applies to every write. The capacity of reads from global and vector indexes is not checked.
 *   costAudit.ts checks exact costs.
 * - Indexes match the table within 60 seconds.
 * - The stream has each acknowledged write once, no rejected write, and all or none of a
 *   transaction.
 */
import type { Operation } from 'bisim/history';
import { streamArnOf } from '../bankRequests.ts';
import { Endpoints, retryUs } from '../endpoints.ts';
import { SeededRandom } from '../seededRandom.ts';
import type { SimulatedRegion } from '../simulatedRegion.ts';
import { splitAtRandom, splitRepeatedly } from '../splits.ts';
import { StreamReader } from '../streamReader.ts';
import type { TrafficWatch } from '../traffic/trafficWatch.ts';
import { DerivedData } from './derivedData.ts';
import { Generator } from './generator.ts';
import { createTable, TableName, toJson } from './items.ts';
import type { Json } from './items.ts';
import { changeLaterIndex, raceWithIndexCreation } from './laterIndex.ts';
import { loseRepliesDuring } from './lostReplies.ts';
import { isApplied, unlessError } from './plan.ts';
import type { Outcome, Plan } from './plan.ts';
import { planRequest } from './planners.ts';
import { pageOutcome } from './readPlans.ts';
import { dataOperations } from './surface.ts';
import { equals, expressionFields } from './syntax.ts';
import { TableHistory, uniqueValueOf } from './tableHistory.ts';
import { isRead } from './tableModel.ts';
import type { Query } from './tableModel.ts';

const activePartitionKeys = 3;
/**
 * A partition key is replaced by a new one after this many calls, or this many writes with an unknown
 * outcome. That keeps the linearizability check tractable.
 */
const callsMax = 100;
const unknownOutcomesMax = 4;
const clientCount = 8;
/** The fraction of seeds in which the table has dedicated groups. */
const dedicatedGroupsShare = 0.5;
/** The mean pause between a client's requests during the faults. */
const meanPauseUs = 150_000;
/**
 * Under faults, clients mostly wait and splits are refused, so a burst of requests comes first.
 * Its clients barely pause, so that they meet each other's writes before those are chosen.
 */
const burst = { requestsPerClient: 45, meanPauseUs: 3_000, splits: 2, splitUs: 300_000 };
const chasingOperations = ['UpdateItem', 'UpdateItem', 'UpdateItem', 'DeleteItem', 'PutItem'];
/** The requests that each client sends while replies are lost. Transactions lose theirs to faults. */
const lostReplyRounds = 4;
const lostReplyOperations = [
  ...chasingOperations,
  'PutItem',
  'DeleteItem',
  'BatchWriteItem',
  'ExecuteStatement',
  'BatchExecuteStatement',
];
/** Delayed index updates arrive within this time, after which the indexes must still match. */
const lateUpdateUs = 10_000_000;

export interface TableWorkloadOptions {
  readonly region: SimulatedRegion;
  readonly seed: number;
  /** Whether the table's groups split. */
  readonly splits: boolean;
  /** Whether the run ends with writes that race with the creation of an index. */
  readonly aimed: boolean;
  /** Whether the run ends with items that expire, and with a backup that is restored. */
  readonly restores?: boolean | undefined;
  /** Whether the run ends with writes whose first response is lost. This needs `traffic`. */
  readonly losesReplies?: boolean | undefined;
  /** The hosts on which the endpoints run. */
  readonly hosts: readonly string[];
  /** Whether the run lasts only a few seconds. */
  readonly isBrief?: boolean;
  readonly traffic?: TrafficWatch | undefined;
}

interface Partition {
  readonly k: string;
  callCount: number;
  unknownOutcomeCount: number;
}

export class TableWorkload {
  readonly endpoints: Endpoints;
  readonly #options: TableWorkloadOptions;
  readonly #random: SeededRandom;
  readonly #generator: Generator;
  readonly #history: TableHistory;
  readonly #derivedData: DerivedData;
  readonly #partitions = new Map<string, Partition>();
  readonly #activePartitions: Partition[] = [];
  #streamReader: StreamReader<Json> | undefined;
  #lostReplyCount = 0;

  constructor(options: TableWorkloadOptions) {
    const { region, seed, splits, traffic } = options;
    const random = new SeededRandom(seed, 7);
    const hasDedicatedGroups = splits || new SeededRandom(seed, 8).chance(dedicatedGroupsShare);
    const endpoints = new Endpoints({ ...options, random, hasDedicatedGroups });
    this.#options = options;
    this.#random = random;
    this.endpoints = endpoints;
    this.#generator = new Generator(random, () => this.#choosePartition());
    this.#history = new TableHistory({ events: region.events, endpoints, traffic });
    this.#derivedData = new DerivedData(endpoints, region.events, random);
    for (const endpoint of endpoints.all)
      endpoint.stepDelayUs = (step) => {
        if (step.kind === 'release') this.#chase(step.key);
        return 0;
      };
  }

  get history(): readonly Operation[] {
    return this.#history.operations;
  }

  get counts(): Readonly<Record<string, number>> {
    return { ...this.#history.counts, 'replies to table writes lost': this.#lostReplyCount };
  }

  pendingCallsIn(failure: string): readonly string[] {
    return this.#history.pendingCallsIn(failure);
  }

  /** Runs before the faults, so that they hit requests instead of the creation of groups. */
  async prepare(): Promise<void> {
    const { endpoints } = this;
    endpoints.start();
    await endpoints.askUntilDone('CreateTable', createTable, { alreadyDoneError: 'ResourceInUse' });
    const arn = streamArnOf(await endpoints.askUntilDone('DescribeTable', { TableName }));
    this.#streamReader = new StreamReader((...args) => endpoints.askUntilDone(...args), arn);
    // The first transaction creates the ledger.
    const TransactItems = [{ Delete: { TableName, Key: toJson({ k: 'first', s: 0 }) } }];
    const options = { alreadyDoneError: 'TransactionCanceled' };
    await endpoints.askUntilDone('TransactWriteItems', { TransactItems }, options);
    const clients = this.#clients(burst.meanPauseUs, (round) => round >= burst.requestsPerClient);
    const running = Promise.all(clients.map((client) => client()));
    for (let i = 0; this.#options.splits && i < burst.splits; i += 1) {
      await endpoints.wait(this.#random.exponential(burst.splitUs));
      await splitAtRandom(this.#options.region, this.#random, TableName);
    }
    await running;
  }

  start(): void {
    const { endpoints } = this;
    const isOver = (): boolean => endpoints.areClientsStopped;
    endpoints.killRepeatedly(5_000_000);
    for (const client of this.#clients(meanPauseUs, isOver)) endpoints.run(client);
    if (this.#options.splits)
      endpoints.run(() => splitRepeatedly({ ...this.#options, table: TableName, isOver }));
    endpoints.run(() => this.#changeIndexes());
    endpoints.run(() => this.#followStream());
  }

  async #changeIndexes(): Promise<void> {
    for (let hasIndex = false; !this.endpoints.areClientsStopped; hasIndex = !hasIndex) {
      await changeLaterIndex(this.endpoints, hasIndex ? 'delete' : 'create');
      await this.endpoints.idle(1_000_000 + this.#random.exponential(2_000_000));
    }
  }

  async #followStream(): Promise<void> {
    while (!this.endpoints.areClientsStopped) {
      await this.#streamReader!.poll(this.#random.between(1, 40));
      await this.endpoints.idle(1 + this.#random.exponential(1_000_000));
    }
  }

  #clients(
    pauseUs: number,
    isOver: (round: number) => boolean,
    operations: readonly string[] = dataOperations,
  ): (() => Promise<void>)[] {
    return Array.from({ length: clientCount }, (_, i) => async () => {
      for (let round = 0; !isOver(round); round += 1) {
        const operation = this.#random.pick(operations);
        const plan = planRequest(operation, this.#generator);
        const outcomes = await this.#send(`t${i}`, operation, plan);
        // A transaction that is sent again with its token must not be applied again.
        if ('ClientRequestToken' in plan.request && outcomes.every(isApplied))
          await this.endpoints.ask(operation, plan.request);
        await this.endpoints.wait(1 + this.#random.exponential(pauseUs));
      }
    });
  }

  /**
   * Sends a request right behind the step that ends a transaction on an item. It then meets that
   * step in the leader's log, which random timing achieves too rarely for a short run.
   */
  #chase(storedKey: string): void {
    const writes = this.#history.transactionalWritesNear(storedKey);
    if (writes.length === 0 || this.endpoints.areClientsStopped) return;
    const write = this.#random.pick(writes);
    this.endpoints.run(async () => {
      await this.endpoints.wait(this.#random.between(500, 3_000));
      const operation = this.#random.pick(chasingOperations);
      this.#generator.nextKey = write;
      await this.#send('a chaser', operation, planRequest(operation, this.#generator));
    });
  }

  async #send(client: string, operation: string, plan: Plan): Promise<readonly Outcome[]> {
    const endpoint = this.#random.pick(this.endpoints.all);
    const outcomes = await this.#history.send({ client, endpoint, operation, plan });
    for (const [i, outcome] of outcomes.entries()) {
      const call = plan.calls[i]!;
      const value = uniqueValueOf(call);
      if (value !== undefined && isApplied(outcome)) this.#generator.appliedValues.push(value);
      if (outcome === 'unknown' && !isRead(call))
        this.#partitions.get(call.k)!.unknownOutcomeCount += 1;
    }
    return outcomes;
  }

  #choosePartition(): string {
    const index = this.#random.below(activePartitionKeys);
    let partition = this.#activePartitions[index];
    if (
      partition === undefined ||
      partition.callCount >= callsMax ||
      partition.unknownOutcomeCount >= unknownOutcomesMax
    ) {
      const k = `part-${this.#partitions.size + 1}`;
      partition = { k, callCount: 0, unknownOutcomeCount: 0 };
      this.#partitions.set(k, partition);
      this.#activePartitions[index] = partition;
    }
    partition.callCount += 1;
    return partition.k;
  }

  async #checkIndexRace(isInterrupted: boolean): Promise<string | undefined> {
    const { endpoints } = this;
    await changeLaterIndex(endpoints, 'delete');
    const mismatch = await this.#waitForIndexes();
    if (mismatch !== undefined) return mismatch;
    const name = isInterrupted ? 'broken off' : 'raced';
    await raceWithIndexCreation({ endpoints, random: this.#random, name, isInterrupted });
    return this.#waitForIndexes();
  }

  #waitForIndexes(): Promise<string | undefined> {
    return this.#derivedData.eventually(() => this.#derivedData.checkIndexes());
  }

  /** Call after all clients have stopped. Returns the first difference in the derived data. */
  async checkConvergence(): Promise<string | undefined> {
    const { aimed, restores, losesReplies, isBrief } = this.#options;
    const data = this.#derivedData;
    let problem = await data.eventually(() => data.checkLedger());
    if (restores === true) problem ??= await data.checkExpiry();
    problem ??= await this.#waitForIndexes();
    for (const isInterrupted of aimed ? [false, true] : [])
      problem ??= await this.#checkIndexRace(isInterrupted);
    if (problem === undefined && isBrief !== true) {
      await this.endpoints.wait(lateUpdateUs);
      problem = await data.checkIndexes();
    }
    problem ??= await data.eventually(() =>
      data.checkStream(this.#streamReader!, this.#history.uniqueWrites),
    );
    if (restores === true) problem ??= await data.checkRestore();
    await this.#recordFinalReads();
    // This comes last, because its writes would repair an incorrect item or index entry.
    if (losesReplies === true && problem === undefined) await this.#writeWithLostReplies();
    return problem;
  }

  async #writeWithLostReplies(): Promise<void> {
    const { region, traffic, hosts } = this.#options;
    const isAffected = (key: string): boolean => this.#history.hasPartitionOf(key);
    const isOver = (round: number): boolean => round >= lostReplyRounds;
    const clients = this.#clients(burst.meanPauseUs, isOver, lostReplyOperations);
    this.#lostReplyCount = await loseRepliesDuring(
      { network: region.network, traffic: traffic!, hosts, isAffected },
      () => Promise.all(clients.map((client) => client())),
    );
    await this.#recordFinalReads();
  }

  async #recordFinalReads(): Promise<void> {
    await Promise.all([...this.#partitions.keys()].map((k) => this.#recordFinalRead(k)));
  }

  /** Without it, a write that was lost after a partition key's last call would go unnoticed. */
  async #recordFinalRead(k: string): Promise<void> {
    const query: Query = { kind: 'query', k, consistency: 'consistent' };
    const keyCondition = { comparisons: [equals('k', k)] };
    const plan: Plan = {
      request: { TableName, ConsistentRead: true, ...expressionFields({ keyCondition }) },
      calls: [query],
      outcomesOf: unlessError([query], (json) => [pageOutcome(query, {}, json)]),
    };
    while (typeof (await this.#send('the final reader', 'Query', plan))[0] === 'string')
      await this.endpoints.wait(retryUs);
  }

  judge(): string | undefined {
    return this.#history.judge();
  }
}
