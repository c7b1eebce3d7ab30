/** The tables of one instance of the code. Each request pauses before it runs and before its reply. */
import { refuse, storeError } from 'bisim/internal/guard';
import type { AttachedStore, StoreCall, StoreDump, StoreHost } from 'bisim/store';
import type { Json } from '../../api/errors.ts';
import type { Contents } from '../../api/scratch/contents.ts';
import type { Plan, Reply, ScratchApi } from '../../api/scratch/scratchApi.ts';
import { isWrite, variationsOf } from './behaviours.ts';
import type { Request, Settings, Variation } from './behaviours.ts';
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

function accessOf({ accesses }: Request): NonNullable<StoreCall['access']> {
  if (accesses.some(isWrite)) return 'write';
  return accesses.some(({ kind }) => kind === 'eventual-read') ? 'eventual-read' : 'read';
}

export class Session implements AttachedStore {
  readonly host: StoreHost;
  readonly api: ScratchApi;
  readonly #options: Settings;
  readonly #contents: Contents;
  readonly #ongoing = new Set<Request>();
  readonly #lastWrites = new Map<string, Request>();
  /** By caller. */
  readonly #sequels = new Map<unknown, Variation['sequel']>();
  #lastApiCall: Promise<unknown> = Promise.resolve();

  constructor(host: StoreHost, api: ScratchApi, options: Settings) {
    [this.host, this.api, this.#options] = [host, api, options];
    this.#contents = api.seed.copyWith([]);
  }

  /** Resolves to undefined if the reply is lost, and rejects with an injected fault. */
  async send(
    sent: Omit<Request, 'accesses' | 'caller'>,
    site: StoreCall['site'],
  ): Promise<Reply | undefined> {
    const { host } = this;
    const { operation, input } = sent;
    if (!supported.has(operation))
      return this.#refuse(
        `bisim/dynamodb does not support ${operation}`,
        'Leave that call out of the binding. Declare tables and indexes in `tables` of scratchTables.',
      );
    const plan = await this.#callApi(() => this.api.plan(operation, input));
    if (!host.isServingActions) {
      host.passRequestTime?.(this.#options.requestMs);
      return this.#answer(plan, input).finally(() => this.#contents.settle());
    }
    const request = { ...sent, accesses: plan.accesses, caller: host.runningCall };
    const storeCall: StoreCall = {
      method: operation,
      args: [toPlainMessage({ ...input, ClientRequestToken: undefined })],
      site,
      access: accessOf(request),
      choices: () => this.#variationsOf(request),
    };
    this.#ongoing.add(request);
    try {
      await host.pause({ kind: 'before', storeCall });
      storeCall.chosen ??= this.#sequelFor(request);
      const variation = storeCall.chosen as Variation | undefined;
      const reply = await this.#serve(plan, request, variation);
      storeCall.result =
        reply.status === 200
          ? { value: toPlainMessage(reply.body) }
          : { error: errorTextOf(reply) };
      await host.pause({ kind: 'after', storeCall });
      return variation?.losesReply === true ? undefined : reply;
    } finally {
      this.#ongoing.delete(request);
      host.passRequestTime?.(this.#options.requestMs);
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
    if (this.#sequelFor(request) !== undefined) return [];
    return variationsOf(request, {
      contents: this.#contents,
      ongoing: this.#ongoing,
      lastWrites: this.#lastWrites,
      settings: this.#options,
    });
  }

  #sequelFor(request: Request): Variation | undefined {
    return this.#sequels.get(request.caller)?.(request);
  }

  async #serve(plan: Plan, request: Request, variation?: Variation): Promise<Reply> {
    const { input = request.input, sequel, lateRequest, changeBody } = variation ?? {};
    if (sequel !== undefined) this.#sequels.set(request.caller, sequel);
    const reply = await this.#answer(plan, input, variation);
    if (lateRequest !== undefined) {
      const conditions = { contents: this.#contents, nowMs: this.host.nowMs };
      await this.#callApi(() =>
        this.api.answer(lateRequest.operation, lateRequest.input, conditions),
      );
    }
    if (reply.status !== 200) return reply;
    for (const { from } of request.accesses.filter(isWrite)) this.#lastWrites.set(from, request);
    return changeBody === undefined ? reply : { ...reply, body: changeBody(reply.body) };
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
