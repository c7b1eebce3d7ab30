/**
 * Sends planned requests, records their calls, and judges them.
 *
 * Invariants:
 * - The calls on each partition key are linearizable, and an eventually consistent read sees a
 *   prefix of that order.
 * - A request that asks for consistency never makes an endpoint read from just any replica.
 * - A write that is reported as rejected cannot take effect.
 */
import { checkLinearizable } from 'bisim/history';
import type { Operation } from 'bisim/history';
import type { Request } from '../../../src/services/requests/requestCodec.ts';
import { keyHashOfKey, partitionPrefix, tableIdLength } from '../../../src/storage/placement.ts';
import type { Endpoints } from '../endpoints.ts';
import type { EventQueue } from '../events.ts';
import type { EndpointResponse, SimulatedEndpoint } from '../simulatedEndpoint.ts';
import type { TrafficWatch } from '../traffic/trafficWatch.ts';
import { itemText, withoutPadding } from './items.ts';
import type { Item } from './items.ts';
import { ensure, isApplied, WrongResponse } from './plan.ts';
import type { Outcome, Plan } from './plan.ts';
import { isRead, partitionModel } from './tableModel.ts';
import type { Call, Result, Write } from './tableModel.ts';
import { searchVerdict } from '../searchVerdict.ts';

/** One request, and the response to it once that has arrived. */
interface Exchange {
  readonly client: string;
  readonly endpoint: SimulatedEndpoint;
  readonly operation: string;
  readonly plan: Plan;
  readonly sentUs: number;
  response?: EndpointResponse & { readonly atUs: number };
}

/** A put or an update, which gives the attribute `v` a unique value. */
export interface UniqueWrite extends Pick<Item, 'k' | 's'> {
  outcome: 'applied' | 'rejected' | 'unknown';
  /** The values of all such writes in its transaction, if it is part of one. */
  readonly transaction: readonly string[];
}

interface TableHistoryOptions {
  readonly events: EventQueue;
  readonly endpoints: Endpoints;
  readonly traffic?: Pick<TrafficWatch, 'mayTakeEffect' | 'requestListeners'> | undefined;
}

const responseCharsMax = 600;
const exchangesShownMax = 12;

const isEventual = (call: Call): boolean => isRead(call) && call.consistency === 'eventual';

const hashOf = (k: string): string =>
  keyHashOfKey(partitionPrefix('0'.repeat(tableIdLength), `S${k}`));

export function uniqueValueOf(call: Call): string | undefined {
  if (isRead(call)) return undefined;
  return (call.item?.['v'] ?? call.changes?.find(({ name }) => name === 'v')?.value) as string;
}

function exchangeText({ client, endpoint, operation, plan, sentUs, response }: Exchange): string {
  const textOf = (json: unknown): string => withoutPadding(JSON.stringify(json));
  const sent = `${sentUs / 1e6} s, ${client} to ${endpoint.host}: ${operation} ${textOf(plan.request)}`;
  if (response === undefined) return `  ${sent}`;
  const body = textOf(response.json).slice(0, responseCharsMax);
  return `  ${sent}\n    ${response.atUs / 1e6} s, ${response.error ?? 'ok'}: ${body}`;
}

export class TableHistory {
  readonly operations: Operation[] = [];
  /** By the value that each gives to `v`. */
  readonly uniqueWrites = new Map<string, UniqueWrite>();
  /** How often each check ran, such as that of the successful responses to an operation. */
  readonly counts: Record<string, number> = {};
  readonly #options: TableHistoryOptions;
  /** The exchange of each operation, by its index, which is also its process. */
  readonly #exchanges: Exchange[] = [];
  readonly #pending = new Set<Exchange>();
  /** The partition keys of eventually consistent reads that failed, and may still be retried. */
  readonly #abandonedReads = new Set<string>();
  /** Stored keys contain only the hash of their partition key. */
  readonly #partitionsByHash = new Map<string, string>();
  readonly #sentTokens = new Set<string>();
  /** When a write to each partition key was last sent again. */
  readonly #lastResendUs = new Map<string | undefined, number>();

  constructor(options: TableHistoryOptions) {
    this.#options = options;
    options.traffic?.requestListeners.push((request) => this.#onNodeRequest(request));
  }

  /** Describes the unanswered requests for the partition keys that the failure names, or their hashes. */
  pendingCallsIn(failure: string): readonly string[] {
    const words = new Set(failure.split(/[^\w-]/));
    const isNamed = ({ k }: Call): boolean =>
      words.has(k) || failure.includes(JSON.stringify(hashOf(k)).slice(1, -1));
    return [...this.#pending].filter(({ plan }) => plan.calls.some(isNamed)).map(exchangeText);
  }

  /** Whether a request has named the partition key of a stored key. */
  hasPartitionOf(storedKey: string): boolean {
    return this.#partitionsByHash.has(keyHashOfKey(storedKey));
  }

  /** The writes of pending transactions to the partition key of a stored key. */
  transactionalWritesNear(storedKey: string): readonly Write[] {
    const k = this.#partitionsByHash.get(keyHashOfKey(storedKey));
    return [...this.#pending]
      .flatMap(({ plan }) => plan.calls)
      .filter((call): call is Write => call.k === k && !isRead(call) && !!call.isTransactional);
  }

  #count(name: string): void {
    this.counts[name] = (this.counts[name] ?? 0) + 1;
  }

  #onNodeRequest({ key, op }: Request): void {
    const keyHash = keyHashOfKey(key);
    const partition = this.#partitionsByHash.get(keyHash);
    if ('token' in op) {
      if (this.#sentTokens.has(op.token))
        this.#lastResendUs.set(partition, this.#options.events.nowUs);
      this.#sentTokens.add(op.token);
    }
    const k = 'isEventual' in op && op.isEventual ? partition : undefined;
    // Background workers scan across partition keys.
    if (k === undefined || ('until' in op && !op.until.includes(keyHash.slice(0, -1)))) return;
    this.#count('eventual reads traced to their request');
    const isAllowed = ({ plan }: Exchange): boolean =>
      plan.calls.some((call) => call.k === k && isEventual(call));
    if (this.#abandonedReads.has(k) || [...this.#pending].some(isAllowed)) return;
    this.#options.endpoints.fail(
      `an endpoint reads ${k} from any replica, but no request for that key allows a stale read`,
    );
  }

  /** Returns the outcome of each call of the plan. */
  async send(exchangeFields: Omit<Exchange, 'sentUs'>): Promise<readonly Outcome[]> {
    const { events, endpoints } = this.#options;
    const exchange: Exchange = { ...exchangeFields, sentUs: events.nowUs };
    const { endpoint, operation, plan } = exchange;
    const indexes = plan.calls.map((call) => this.#recordCall(call, exchange));
    this.#pending.add(exchange);
    const response = await endpoint.ask(operation, plan.request);
    exchange.response = { ...response, atUs: events.nowUs };
    this.#pending.delete(exchange);
    try {
      const outcomes = plan.outcomesOf(response);
      ensure(outcomes.length === indexes.length, 'the response omits or adds an item');
      for (const [i, index] of indexes.entries()) this.#recordOutcome(index, outcomes[i]!);
      if (response.error !== undefined) return outcomes;
      for (const entry of plan.entriesOf?.(response.json) ?? []) this.#checkEntry(entry);
      this.#count(`${operation} responses`);
      return outcomes;
    } catch (error) {
      // Any other error means that the response lacks a field.
      const problem = error instanceof WrongResponse ? error.message : String(error);
      endpoints.fail(`a response to ${operation} is wrong: ${problem}\n${exchangeText(exchange)}`);
      return [];
    }
  }

  #recordCall(call: Call, exchange: Exchange): number {
    const value = uniqueValueOf(call);
    if (value !== undefined && !isRead(call)) {
      const members = call.isTransactional === true ? exchange.plan.calls : [];
      const transaction = members.flatMap((each) => uniqueValueOf(each) ?? []);
      this.uniqueWrites.set(value, { k: call.k, s: call.s, outcome: 'unknown', transaction });
    }
    this.#partitionsByHash.set(hashOf(call.k), call.k);
    const process = this.#exchanges.push(exchange) - 1;
    // An eventually consistent read may return any earlier state, so it counts as invoked at time 0.
    const invoke = isEventual(call) ? 0 : exchange.sentUs;
    const invocation = { process, op: call.kind, key: call.k, value: call, invoke };
    this.operations.push({ ...invocation, status: 'info', return: null });
    return process;
  }

  #recordOutcome(index: number, outcome: Outcome): void {
    const { events, traffic } = this.#options;
    const operation = this.operations[index]!;
    const call = operation.value as Call;
    if (typeof outcome === 'string') {
      if (isEventual(call)) this.#abandonedReads.add(call.k);
      if (outcome === 'unknown' && !isRead(call)) return;
      this.operations[index] = { ...operation, status: 'fail', return: events.nowUs };
    } else {
      // The steps of transactions travel in batches, under the key of any one of them.
      const resendUs =
        'isTransactional' in call
          ? Math.max(...this.#lastResendUs.values())
          : (this.#lastResendUs.get(call.k) ?? -1);
      const mayBeResent = traffic === undefined || resendUs >= operation.invoke;
      const cost = outcome.cost && { ...outcome.cost, isLowerBound: mayBeResent && !isRead(call) };
      if (cost?.isLowerBound === true) this.#count('costs of resent writes only bounded');
      const result: Result = { text: outcome.text, cost };
      this.operations[index] = { ...operation, status: 'ok', result, return: events.nowUs };
    }
    const value = uniqueValueOf(call) ?? '';
    const write = this.uniqueWrites.get(value);
    if (write === undefined) return;
    write.outcome = isApplied(outcome) ? 'applied' : 'rejected';
    // The history would expose such a write only if it were applied and then read in time. A
    // change holds its values in the stored form, which has a length prefix.
    // The steps of a cancelled transaction are applied, although its writes are not.
    if (write.outcome === 'rejected' && write.transaction.length === 0)
      ensure(
        traffic?.mayTakeEffect(`s${value.length}:${value}`) !== true,
        `the write of ${value} is rejected, but one of its attempts may still take effect`,
      );
  }

  #checkEntry(entry: Item): void {
    const write = this.uniqueWrites.get(String(entry['v']));
    ensure(
      write?.k === entry.k && write.s === entry.s && write.outcome !== 'rejected',
      `the index has an entry that was never written: ${itemText(entry)}`,
    );
  }

  /** Returns the violation, with the requests involved, if the history is not linearizable. */
  judge(): string | undefined {
    const limits = { explainMs: 5_000, limitMs: 60_000 };
    const result = checkLinearizable(this.operations, partitionModel, limits);
    const { verdict, key, reason = '', operationsInvolved = [] } = result;
    if (searchVerdict(result) === 'ok') return undefined;
    if (verdict !== 'violation') return `the history of the table is ${verdict}: ${reason}`;
    const withoutCosts = this.operations
      .filter((operation) => operation.key === key)
      .map((each) => ({ ...each, result: { text: (each.result as Result | undefined)?.text } }));
    const isCostWrong =
      searchVerdict(
        checkLinearizable(withoutCosts, partitionModel, { ...limits, explainMs: 0 }),
      ) === 'ok';
    const isExplained = operationsInvolved.length > 0;
    const shown = isExplained ? operationsInvolved : this.operations.filter((o) => o.key === key);
    const exchanges = new Set(shown.map((each) => this.#exchanges[Number(each.process)]!));
    const problem = isCostWrong ? 'their consumed capacity' : 'their responses';
    return [
      `the history of the table is invalid: violation: no order of the requests for ${String(key)} explains ${problem}`,
      isExplained ? 'the requests involved:' : `${reason}\nthe last requests for that key:`,
      ...[...exchanges]
        .sort((a, b) => a.sentUs - b.sentUs)
        .slice(-exchangesShownMax)
        .map(exchangeText),
    ].join('\n');
  }
}
