/**
 * The registers workload: a few items that all clients contend for. Every request is recorded in a
 * history for the linearizability checker. A write is recorded as failed only if its response
 * guarantees that it had no effect.
 */
import { partitionPrefix, keyHashOfKey, tableIdLength } from '../../storage/placement.ts';
import { checkResponse, callUntilKnown } from './customer.ts';
import type { Customer } from './customer.ts';
import type { EndpointResponse, ItemJson } from './endpointCalls.ts';

/** As in Jepsen histories, `info` means that the outcome is unknown. */
type Status = 'ok' | 'fail' | 'info';

/** The history recorder of `bisim/history`, which services do not import. */
export interface HistorySink {
  invoke(call: { process: string; op: string; key: string; value?: unknown }): void;
  return(process: string, status: Status, result?: unknown): void;
}

export interface RegisterCounts {
  readonly keys: number;
  /** Requests by kind. */
  readonly requests: Readonly<Record<string, number>>;
  /**
   * Requests that were sent again after an unknown outcome, or after a success with the same
   * idempotency token.
   */
  readonly retries: number;
  readonly failedConditions: number;
  readonly unknownOutcomes: number;
}

const keys = ['a', 'b', 'c', 'd', 'e'];
/** A split at this key hash moves the first register to a new partition. */
export const splitKeyHash = keyHashOfKey(partitionPrefix('0'.repeat(tableIdLength), `S${keys[0]}`));

const operationWeights = {
  get: 3,
  query: 1,
  put: 2,
  delete: 1,
  putIf: 3,
  updateIf: 1,
  deleteIf: 1,
  transactIf: 1,
};
type Kind = keyof typeof operationWeights;
const conditionFailed = 'ConditionalCheckFailedException';
const conflict = 'TransactionConflictException';
const cancelled = 'TransactionCanceledException';

const valueIn = (item: ItemJson | undefined): string | null => item?.['v']?.S ?? null;

interface Write {
  readonly kind: Kind;
  readonly key: string;
  readonly value: string | null;
  /** Undefined for an unconditional write. */
  readonly expected?: string | null;
}

export class Registers {
  readonly #table: string;
  readonly #history: HistorySink;
  /**
   * The value that was last seen under each key. Conditional writes expect it, so that many of them
   * succeed.
   */
  readonly #lastSeen = new Map<string, string | null>();
  readonly #counts = {
    requests: {} as Record<string, number>,
    retries: 0,
    failedConditions: 0,
    unknownOutcomes: 0,
  };
  #callCount = 0;
  #valueCount = 0;

  constructor(table: string, history: HistorySink) {
    this.#table = table;
    this.#history = history;
  }

  get counts(): RegisterCounts {
    return { keys: keys.length, ...this.#counts };
  }

  /** Sends one random read or write to a random register. */
  runRandomOperation(customer: Customer): Promise<void> {
    return this.#run(
      customer,
      customer.random.weighted(operationWeights),
      customer.random.oneOf(keys),
    );
  }

  /** Sends one write to the register that the split moves. Most are conditional. */
  contend(customer: Customer): Promise<void> {
    return this.#run(
      customer,
      customer.random.weighted({ put: 1, putIf: 2, updateIf: 1 }),
      keys[0]!,
    );
  }

  async #run(customer: Customer, kind: Kind, key: string): Promise<void> {
    if (kind === 'get' || kind === 'query') return void (await this.#read(customer, key, kind));
    const value = kind.startsWith('delete') ? null : `v${(this.#valueCount += 1)}`;
    const condition = kind.endsWith('If') && { expected: this.#lastSeen.get(key) ?? null };
    const write = { kind, key, value, ...condition };
    if (kind === 'transactIf') return this.#transact(customer, write);
    if ((await this.#write(customer, write)) !== 'info') return;
    // The checker treats each unknown outcome as pending forever, so retry only once the key is
    // served again.
    await this.#readUntilAnswered(customer, key);
    this.#counts.retries += 1;
    await this.#write(customer, write);
  }

  /** A final read of every key exposes a lost write that no client has read. */
  async readAll(customer: Customer): Promise<void> {
    for (const key of keys) await this.#readUntilAnswered(customer, key);
  }

  #readUntilAnswered(customer: Customer, key: string): Promise<void> {
    return customer.waiter.until(async () =>
      (await this.#read(customer, key, 'get')) ? undefined : `register ${key} cannot be read`,
    );
  }

  /**
   * A call whose outcome is unknown never returns in the history, so each call gets its own process
   * name.
   */
  #invoke(
    { name }: Customer,
    kind: Kind,
    call: { op: string; key: string; value?: unknown },
  ): string {
    const process = `${name}/${(this.#callCount += 1)} ${kind}`;
    this.#counts.requests[kind] = (this.#counts.requests[kind] ?? 0) + 1;
    this.#history.invoke({ process, ...call });
    return process;
  }

  async #read(customer: Customer, key: string, kind: 'get' | 'query'): Promise<boolean> {
    const process = this.#invoke(customer, kind, { op: 'get', key });
    const common = { TableName: this.#table, ConsistentRead: true };
    const query = {
      KeyConditionExpression: 'id = :id',
      ExpressionAttributeValues: { ':id': { S: key } },
    };
    const response = await (kind === 'get'
      ? customer.call('GetItem', { ...common, Key: { id: { S: key } } })
      : customer.call('Query', { ...common, ...query }));
    checkResponse(customer, response);
    const value = valueIn(response.body.Item ?? response.body.Items?.[0]);
    this.#history.return(process, response.outcome === 'ok' ? 'ok' : 'fail', value);
    if (response.outcome === 'ok') this.#lastSeen.set(key, value);
    return response.outcome === 'ok';
  }

  #buildRequest({ kind, key, value, expected }: Write): readonly [string, object] {
    const Key = { id: { S: key } };
    const isUpdate = kind === 'updateIf';
    const values = {
      ...(typeof expected === 'string' && { ':expected': { S: expected } }),
      ...(isUpdate && { ':value': { S: value } }),
    };
    const common = {
      TableName: this.#table,
      ...(expected !== undefined && {
        ConditionExpression: expected === null ? 'attribute_not_exists(v)' : 'v = :expected',
      }),
      ...(Object.keys(values).length > 0 && { ExpressionAttributeValues: values }),
    };
    if (value === null) return ['DeleteItem', { ...common, Key }];
    if (isUpdate) return ['UpdateItem', { ...common, Key, UpdateExpression: 'SET v = :value' }];
    return ['PutItem', { ...common, Item: { ...Key, v: { S: value } } }];
  }

  #recordInvocation(customer: Customer, { kind, key, value, expected }: Write): string {
    if (expected !== undefined)
      return this.#invoke(customer, kind, { op: 'cas', key, value: [expected, value] });
    return this.#invoke(
      customer,
      kind,
      value === null ? { op: 'delete', key } : { op: 'put', key, value },
    );
  }

  #recordReturn(
    process: string,
    { key, value }: Write,
    { outcome, error, body }: EndpointResponse,
  ): Status {
    const didConditionFail =
      error === conditionFailed || body.CancellationReasons?.[0]?.Code === 'ConditionalCheckFailed';
    const status =
      outcome === 'unknown' ? 'info' : outcome === 'ok' || didConditionFail ? 'ok' : 'fail';
    this.#history.return(process, status, status === 'ok' ? !didConditionFail : null);
    if (outcome === 'ok') this.#lastSeen.set(key, value);
    if (status === 'info') this.#counts.unknownOutcomes += 1;
    else if (didConditionFail) this.#counts.failedConditions += 1;
    return status;
  }

  async #write(customer: Customer, write: Write): Promise<Status> {
    const process = this.#recordInvocation(customer, write);
    const response = await customer.call(...this.#buildRequest(write));
    const didConditionFail = write.expected !== undefined && response.error === conditionFailed;
    checkResponse(customer, response, didConditionFail ? conditionFailed : conflict);
    return this.#recordReturn(process, write, response);
  }

  /**
   * All attempts with one idempotency token count as one call. A successful request is sent once
   * more, as if its response had been lost, to test that it is not applied twice.
   */
  async #transact(customer: Customer, write: Write): Promise<void> {
    const process = this.#recordInvocation(customer, write);
    const input = {
      ClientRequestToken: `${this.#table}${write.value}`.slice(-36),
      TransactItems: [{ Put: this.#buildRequest(write)[1] }],
    };
    const response = await callUntilKnown(customer, 'TransactWriteItems', input);
    checkResponse(customer, response, cancelled);
    // An unanswered attempt may still be in flight when a later one is cancelled.
    const isOutcomeUnknown = response.wasUnknown && response.outcome !== 'ok';
    this.#recordReturn(
      process,
      write,
      isOutcomeUnknown ? { ...response, outcome: 'unknown' } : response,
    );
    if (response.wasUnknown || response.outcome === 'ok') this.#counts.retries += 1;
    if (response.outcome === 'ok')
      checkResponse(customer, await callUntilKnown(customer, 'TransactWriteItems', input));
  }
}
