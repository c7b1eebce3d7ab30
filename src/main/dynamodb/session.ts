/** The tables of one instance of the code. Each request pauses before it runs and before its reply. */
import { refuse, storeError } from 'bisim/store';
import type { AttachedStore, StoreCall, StoreDump, StoreHost } from 'bisim/store';
import type { Json } from '../../api/errors.ts';
import type { Contents } from '../../api/scratch/contents.ts';
import type { Plan, Reply, ScratchApi } from '../../api/scratch/scratchApi.ts';
import { behaviours, type Request, type Variation } from './behaviours.ts';
import type { DynamoBehaviour, ScratchTablesOptions } from './options.ts';
import { toPlainItem, toPlainMessage } from './plainValues.ts';

const descriptions = ['DescribeTable', 'DescribeTimeToLive', 'ListTables'];
const supported = new Set([
  'GetItem',
  'PutItem',
  'UpdateItem',
  'DeleteItem',
  'Query',
  'Scan',
  'BatchGetItem',
  'BatchWriteItem',
  'TransactGetItems',
  'TransactWriteItems',
  'ExecuteStatement',
  'BatchExecuteStatement',
  'ExecuteTransaction',
  ...descriptions,
]);

const errorNameOf = ({ body }: Reply): string | undefined =>
  (body['__type'] as string | undefined)?.split('#')[1];

export const errorTextOf = (reply: Reply): string =>
  `${errorNameOf(reply)}: ${String(reply.body['message'] ?? reply.body['Message'])}`;

export class Session implements AttachedStore {
  readonly host: StoreHost;
  readonly api: ScratchApi;
  readonly #options: Required<ScratchTablesOptions>;
  readonly #contents: Contents;
  readonly #ongoing = new Set<Request>();
  #lastApiCall: Promise<unknown> = Promise.resolve();

  constructor(host: StoreHost, api: ScratchApi, options: Required<ScratchTablesOptions>) {
    [this.host, this.api, this.#options] = [host, api, options];
    this.#contents = api.seed.copyWith([]);
  }

  /** Resolves to undefined if the reply is lost, and rejects with an injected fault. */
  async send(sent: Omit<Request, 'accesses'>, site: StoreCall['site']): Promise<Reply | undefined> {
    const { host } = this;
    const { operation, input } = sent;
    if (!supported.has(operation))
      return this.#refuse(
        `bisim/dynamodb does not support ${operation}`,
        'Leave that call out of the binding. Declare tables and indexes in `tables` of scratchTables.',
      );
    const plan = await this.#callApi(() => this.api.plan(operation, input));
    if (!host.isServingActions)
      return this.#answer(plan, input).finally(() => this.#contents.settle());
    const request = { ...sent, accesses: plan.accesses };
    const storeCall: StoreCall = {
      method: operation,
      args: [toPlainMessage({ ...input, ClientRequestToken: undefined })],
      site,
      choices: () => this.#variationsOf(request),
    };
    this.#ongoing.add(request);
    try {
      await host.pause({ kind: 'before', storeCall });
      const variation = storeCall.chosen as Variation | undefined;
      const reply = await this.#answer(plan, variation?.input ?? input, variation);
      storeCall.result =
        reply.status === 200
          ? { value: toPlainMessage(reply.body) }
          : { error: errorTextOf(reply) };
      await host.pause({ kind: 'after', storeCall });
      return variation?.losesReply === true ? undefined : reply;
    } finally {
      this.#ongoing.delete(request);
    }
  }

  async dump(): Promise<StoreDump> {
    const { ignore } = this.#options;
    const rowOf = (table: string, item: Json): Json => {
      const kept = Object.entries(item).filter(([name]) => !ignore.includes(`${table}.${name}`));
      return toPlainItem(Object.fromEntries(kept));
    };
    const tables = this.api
      .dump(this.#contents)
      .filter(([table]) => !ignore.includes(table))
      .map(([table, items]) => [table, items.map((item) => rowOf(table, item))] as const);
    const keys = this.#options.tables
      .map((each) => [each.TableName!, each.KeySchema!.map((key) => key.AttributeName!)] as const)
      .filter(([table, names]) => !names.some((name) => ignore.includes(`${table}.${name}`)));
    // The order of items follows from their keys, so the state says all.
    return { state: Object.fromEntries(tables), key: '', primaryKeys: Object.fromEntries(keys) };
  }

  /** DynamoDB finishes a transaction without its client. */
  crash(): void {
    this.#ongoing.clear();
  }

  stop(): void {
    this.#ongoing.clear();
  }

  #variationsOf(request: Request): Variation[] {
    return Object.entries(behaviours)
      .filter(([name]) => !this.#options.without.includes(name as DynamoBehaviour))
      .flatMap(([, behaviour]) => behaviour(request, this.#contents, this.#ongoing, this.#options));
  }

  async #answer(plan: Plan, input: Json, variation?: Variation): Promise<Reply> {
    const contents = variation?.staleContents?.() ?? this.#contents;
    const { operation } = plan;
    const { nowMs } = this.host;
    const reply = await this.#callApi(() =>
      variation === undefined || variation.losesReply === true
        ? this.api.answerPlanned(plan, input, contents, nowMs)
        : this.api.answer(operation, input, { ...variation, contents, nowMs }),
    );
    if (errorNameOf(reply) !== 'ResourceNotFoundException' || descriptions.includes(operation))
      return reply;
    const names = this.#options.tables.map(({ TableName }) => TableName).join(', ');
    const table = (input['TableName'] as string | undefined) ?? 'a table';
    return this.#refuse(
      `${operation} uses ${table}, which is not among the scratch tables (${names})`,
      'Add it to `tables` of scratchTables, or correct the name that the code uses.',
    );
  }

  /** Parallel requests run one at a time, so their order does not depend on what is cached. */
  #callApi<T>(work: () => Promise<T>): Promise<T> {
    const result = this.host.awaitStore(() => this.#lastApiCall.then(work));
    this.#lastApiCall = result;
    return result.catch((error: unknown) =>
      this.#refuse(`bisim/dynamodb failed: ${String(error)}`, 'Report this as a bug in Bisim.'),
    );
  }

  #refuse(message: string, next: string): Promise<never> {
    return refuse(this.host, () => storeError(message, next));
  }
}
