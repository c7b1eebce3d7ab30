/**
 * The DynamoDB API as a function of a request and the `Contents` that it runs on, for
 * `bisim/dynamodb`. All runs share the tables' definitions.
 */
import { attributesToJson } from '../../item/json.ts';
import { decodeStoredItem } from '../../item/storedText.ts';
import { realClock } from '../../platform/clock.ts';
import { itemKeyPrefix, tableIdLength, tableOfKey } from '../../services/requests/keyLayout.ts';
import { apiErrorOf } from '../apiErrorOf.ts';
import type { Context } from '../context.ts';
import { dispatchRequest } from '../dispatch.ts';
import type { Json } from '../errors.ts';
import type { Table } from '../table/table.ts';
import { Tables } from '../table/tables.ts';
import { TableService } from '../tableService.ts';
import { Contents, type AtomicWrite } from './contents.ts';
import { noClient, ScratchStorage } from './scratchStorage.ts';
import type { Access, Conditions } from './scratchStorage.ts';

export interface Reply {
  readonly status: number;
  readonly body: Json;
}

export interface TableAccess extends Access {
  readonly isGlobalIndex: boolean;
}

interface Outcome {
  readonly reply: Reply;
  readonly writes: readonly AtomicWrite[];
  /** What the token of a committed transaction stands for. */
  readonly content: string | undefined;
}

/** What is known about all requests that differ only in their idempotency tokens. */
export interface Plan {
  readonly operation: string;
  readonly accesses: readonly TableAccess[];
  /** By the items that the request found. */
  readonly outcomes: Map<string, Outcome>;
}

/** The limit on plans and outcomes together. */
const cachedCountMax = 10_000;

const tokenOf = (input: Json): string | undefined =>
  input['ClientRequestToken'] as string | undefined;

function rethrow(error: unknown): never {
  throw error;
}

export class ScratchApi {
  /** What each run starts with. */
  readonly seed = new Contents();
  readonly #context: Context;
  readonly #tables: Table[] = [];
  #plans = new Map<string, Plan>();
  #cachedCount = 0;

  constructor() {
    // On a clock that stands still, cached definitions never expire.
    const nowMs = (): number => 0;
    const clock = { ...realClock, nowMs };
    const options = { client: noClient, groups: 1, host: '', acceptsSse: true, warn: rethrow };
    const items = new ScratchStorage({ contents: new Contents(), nowMs: 0 });
    let ids = 0;
    this.#context = {
      ...new TableService({ ...options, clock, nowMs }).context,
      tables: new Tables({ items, clock, nowMs }),
      newId: () => String((ids += 1)).padEnd(tableIdLength, 'x'),
    };
  }

  async createTable(definition: Json): Promise<Reply> {
    const reply = await this.answer('CreateTable', definition, { contents: this.seed, nowMs: 0 });
    if (reply.status === 200)
      this.#tables.push(await this.#context.tables.get(definition['TableName'] as string));
    return reply;
  }

  /** Rejects only if triad itself has failed. */
  answer(operation: string, input: Json, conditions: Conditions): Promise<Reply> {
    return this.#dispatch(operation, input, new ScratchStorage(conditions));
  }

  /** Finds the keys of a request by running it on empty tables. They do not depend on the data. */
  async plan(operation: string, input: Json): Promise<Plan> {
    const request = operation + JSON.stringify({ ...input, ClientRequestToken: undefined });
    // The API checks only the length of a token.
    const key = request + String(tokenOf(input)?.length);
    if (this.#cachedCount >= cachedCountMax) [this.#plans, this.#cachedCount] = [new Map(), 0];
    let plan = this.#plans.get(key);
    if (plan !== undefined) return plan;
    const storage = new ScratchStorage({ contents: new Contents(), nowMs: 0 });
    await this.#dispatch(operation, input, storage);
    const accesses = storage.accesses.map((access) => this.#locate(access));
    this.#plans.set(key, (plan = { operation, accesses, outcomes: new Map() }));
    this.#cachedCount += 1;
    return plan;
  }

  /**
   * Like `answer`, but evaluates a request only once on the same items, since a search repeats it
   * thousands of times. No other request may change `contents` meanwhile.
   */
  async answerPlanned(plan: Plan, input: Json, contents: Contents, nowMs: number): Promise<Reply> {
    const { operation, accesses, outcomes } = plan;
    const token = tokenOf(input) ?? '';
    if (contents.tokens.has(token)) return this.answer(operation, input, { contents, nowMs });
    const items = JSON.stringify(
      accesses.map((each) => (each.isRange ? contents.valuesIn(each) : contents.get(each.from))),
    );
    if (!outcomes.has(items)) {
      const copy = contents.copyWith([]);
      const reply = await this.answer(operation, input, { contents: copy, nowMs });
      outcomes.set(items, {
        reply,
        writes: copy.log.map(({ redo }) => redo),
        content: copy.tokens.get(token)?.content,
      });
      this.#cachedCount += 1;
    }
    const { reply, writes, content } = outcomes.get(items)!;
    for (const each of writes) contents.apply(each);
    if (content !== undefined) contents.tokens.set(token, { content, atMs: nowMs });
    return reply;
  }

  /** The items of each table, in DynamoDB's JSON. */
  dump(contents: Contents): [table: string, items: Json[]][] {
    return this.#tables.map(({ name, id }) => {
      const from = itemKeyPrefix + id;
      const texts = contents.valuesIn({ from, until: `${from}\u007f` });
      return [name, texts.map((text) => attributesToJson(decodeStoredItem(text)))];
    });
  }

  #locate(access: Access): TableAccess {
    const indexIds = this.#tables.flatMap(({ global = [] }) => global.map(({ id }) => id));
    return { ...access, isGlobalIndex: indexIds.includes(tableOfKey(access.from)) };
  }

  #dispatch(operation: string, input: Json, items: ScratchStorage): Promise<Reply> {
    const transactions = items.transactions(this.#context.tables);
    return dispatchRequest(operation, input, { ...this.#context, items, transactions }).then(
      (body) => ({ status: 200, body }),
      (error: unknown) => apiErrorOf(error, rethrow),
    );
  }
}
