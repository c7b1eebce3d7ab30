/**
 * An API endpoint that runs the real index builder and index feeder against in-memory groups. The
 * feeder reads marks (stored notes that an item's index entries need updating) and applies them to
 * the index. Each request to a group waits until the test answers it, so the pending request shows
 * which step of the spec the endpoint has reached.
 */
import type { Context } from '../../../../src/api/context.ts';
import { IndexFeed } from '../../../../src/api/indexes/feed.ts';
import { workOnIndexes } from '../../../../src/api/indexes/indexWork.ts';
import type { Table } from '../../../../src/api/table/table.ts';
import type { ChangeResult, RangeRequest } from '../../../../src/services/requests/itemClient.ts';
import { RouteCache } from '../../../../src/services/requests/routeCache.ts';
import {
  isFence,
  itemGroupOf,
  keyInGroup,
  keyHashOfKey,
  tableOfKey,
} from '../../../../src/storage/placement.ts';
import type { Clock } from '../../../../src/platform/clock.ts';
import { index, itemKey, initialRanges, plainTable } from './groups.ts';
import type { Groups } from './groups.ts';

export interface Request {
  /**
   * - `marks` reads a group's marks, and `clear` deletes them.
   * - `count` reads the index's write counter, and `entries` writes index entries.
   * - `item` reads the item, and `page` scans the table or the index.
   * - `fence` makes a group reject writes that are based on an older table record.
   * - `record` updates the table's record.
   */
  readonly kind: 'marks' | 'count' | 'item' | 'entries' | 'clear' | 'fence' | 'page' | 'record';
  readonly key: string;
  readonly group: number;
  /** The encoded change, if the request is a write. */
  readonly text?: string;
  /** Executes the request and returns the response. */
  readonly run: () => unknown;
  readonly reply: (response: unknown) => void;
}

export interface EndpointEnvironment {
  readonly groups: Groups;
  /** The table's record. */
  table: Table;
  /**
   * The number of unique names that the feeders have generated. Each index write stores a new one.
   */
  names: number;
}

const inertTimer = { cancel: () => undefined };
/** Time does not advance, timeouts fire immediately, and periodic timers never fire. */
const clock: Clock = {
  nowMs: () => 0,
  every: () => inertTimer,
  after: (_, run) => (queueMicrotask(run), inertTimer),
  soon: queueMicrotask,
};

export class Endpoint {
  /** The unanswered requests, oldest first. */
  readonly pendingRequests: Request[] = [];
  readonly #environment: EndpointEnvironment;
  readonly #routes = new RouteCache();
  readonly #items = this.#createItemClient();
  readonly #feed: IndexFeed;
  #failure: { readonly error: unknown } | undefined;

  constructor(environment: EndpointEnvironment) {
    this.#environment = environment;
    this.#routes.registerTable([plainTable.id, index.id], initialRanges);
    this.#feed = new IndexFeed(this.#items, clock, () => `${(environment.names += 1)}`);
  }

  #enqueue<T>(request: Omit<Request, 'reply' | 'run'>, run: () => T): Promise<T> {
    return new Promise((reply) => this.pendingRequests.push({ ...request, run, reply } as Request));
  }

  #createItemClient(): Context['items'] {
    const routes = this.#routes;
    const groupOf = (key: string): number =>
      routes.ownerOf(tableOfKey(key), keyHashOfKey(key))?.group ?? itemGroupOf(key, 1);
    const items: Partial<Context['items']> = {
      groupOf,
      rootOf: (group) => routes.rootOf(group),
      routeIndexWithTable: (id, key) => routes.registerIndex(id, tableOfKey(key)),
      hasDedicatedGroups: (id) => routes.has(id),
      groupsOf: (id) => routes.ownersOf(id)!.map(({ group }) => group),
      fetchRange: async () => undefined,
      get: async (key, _, group = groupOf(key)) => {
        const { groups } = this.#environment;
        if (isFence(key)) return groups.get(key, group);
        if (key === itemKey)
          return this.#enqueue({ kind: 'item', key, group }, () => groups.get(key));
        return this.#enqueue({ kind: 'count', key, group }, () => groups.get(key, group));
      },
      change: (key, text, group = groupOf(key)) => {
        const isClear = key === keyInGroup(group, 'marks');
        const kind = isFence(key) ? 'fence' : isClear ? 'clear' : 'entries';
        return this.#enqueue({ kind, key, group, text }, (): ChangeResult => {
          return { isDone: this.#environment.groups.change(key, text, group), seen: undefined };
        });
      },
      range: (query: RangeRequest) => {
        const { from: key, group } = query;
        const kind = group === undefined ? 'page' : 'marks';
        return this.#enqueue({ kind, key, group: group ?? 0 }, () => {
          return { items: this.#environment.groups.range(query, group), isCut: false };
        });
      },
    };
    return items as Context['items'];
  }

  /** Lets the code run until it blocks on a response or finishes. */
  async settle(): Promise<void> {
    await new Promise((resolve) => setImmediate(resolve));
    if (this.#failure !== undefined) throw this.#failure.error;
  }

  #start(work: Promise<unknown>): Promise<void> {
    work.catch((error: unknown) => (this.#failure = { error }));
    return this.settle();
  }

  /** Starts one round of the feeder on the marks of `group`. */
  startFeeder(group: number): Promise<void> {
    return this.#start(this.#feed.step(group));
  }

  /**
   * Starts the backfill or deletion listed in the table's record. `staleRecord` is a record that was read
   * earlier.
   */
  startIndexWork(staleRecord?: Table): Promise<void> {
    const environment = this.#environment;
    const tables = {
      find: async () => staleRecord ?? environment.table,
      update: (key: string, change: (table: Table) => Table) =>
        this.#enqueue(
          { kind: 'record', key, group: 0 },
          () => (environment.table = change(environment.table)),
        ),
    };
    const context = { tables, items: this.#items, feed: this.#feed, clock, nowMs: () => 0 };
    const { signal } = new AbortController();
    return this.#start(workOnIndexes(context as unknown as Context, plainTable.name, signal));
  }

  learnSplits(): void {
    for (const range of this.#environment.groups.ranges.values()) this.#routes.learnRange(range);
  }

  isWaitingFor(kind: Request['kind']): boolean {
    return this.pendingRequests[0]?.kind === kind;
  }

  /**
   * Answers the oldest request, which must be of this kind, and returns the response. The request
   * is executed unless a `cannedResponse` is given.
   */
  async answer<T>(kind: Request['kind'], cannedResponse?: T): Promise<T> {
    const request = this.pendingRequests.shift();
    if (request?.kind !== kind)
      throw new Error(`the next request should be for ${kind}, but is for ${request?.kind}`);
    const response = cannedResponse ?? (request.run() as T);
    request.reply(response);
    await this.settle();
    return response;
  }
}
