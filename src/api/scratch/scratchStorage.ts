/**
 * Takes the place of the storage nodes for one request. It evaluates changes with the nodes' own
 * functions, but needs no log, locks or timers, because requests run one at a time.
 */
import { prepareChange } from '../../item/change.ts';
import { indexWrites } from '../../item/indexes.ts';
import { decodeStoredItem } from '../../item/storedText.ts';
import type { Attributes } from '../../item/value.ts';
import type { Client } from '../../services/requests/client.ts';
import { ItemClient } from '../../services/requests/itemClient.ts';
import type { ChangeResult, RangeRequest } from '../../services/requests/itemClient.ts';
import type { ItemsPage } from '../../services/requests/itemRequests.ts';
import type { TransactionOutcome, WriteRequest } from '../../services/transactions/coordinator.ts';
import { evaluateStepChange } from '../../services/transactions/itemSteps.ts';
import { tokenRetentionMs } from '../../services/transactions/ledgerSteps.ts';
import type { Answer, StepOf, Vote } from '../../services/transactions/steps.ts';
import type { Context } from '../context.ts';
import { throughputExceeded, transactionConflict } from '../errors.ts';
import { indexingOf } from '../indexes/indexing.ts';
import type { StoredKeyRange } from '../items/itemsRead.ts';
import type { Tables } from '../table/tables.ts';
import type { Contents } from './contents.ts';

/** A stored key, which is `from`, or a range of keys that a request reads or writes. */
export interface Access extends StoredKeyRange {
  readonly kind: 'read' | 'eventual-read' | 'write' | 'transactional-read' | 'transactional-write';
  readonly isRange: boolean;
}

/** The circumstances in which one request runs. */
export interface Conditions {
  readonly contents: Contents;
  readonly nowMs: number;
  /** The keys that another request is using. */
  readonly contendedKeys?: readonly string[];
  /** The keys whose partitions have no capacity left. */
  readonly throttledKeys?: readonly string[];
}

/** There are no nodes. Any use of this client is a bug, and throws. */
export const noClient = {} as Client;

const decode = (text: string | null): Attributes | undefined =>
  text === null ? undefined : decodeStoredItem(text);

export class ScratchStorage extends ItemClient {
  readonly accesses: Access[] = [];
  readonly #conditions: Conditions;

  constructor(conditions: Conditions) {
    super(noClient, 1);
    this.#conditions = conditions;
  }

  override async get(key: string, isEventual: boolean): Promise<string | null> {
    return this.#access(key, isEventual ? 'eventual-read' : 'read');
  }

  override async range(request: RangeRequest): Promise<ItemsPage> {
    const { from, until, isEventual, isReverse, itemsMax } = request;
    this.accesses.push({ from, until, kind: isEventual ? 'eventual-read' : 'read', isRange: true });
    const items = this.#conditions.contents.valuesIn(request);
    if (isReverse === true) items.reverse();
    return { items: items.slice(0, itemsMax), isCut: items.length > itemsMax };
  }

  override async change(key: string, change: string): Promise<ChangeResult> {
    const seen = this.#access(key, 'write');
    if (this.#isContended(key)) throw transactionConflict();
    const result = prepareChange(change, key).decision(seen, 0, () => 0);
    if (result) this.#conditions.contents.write({ key, value: result.value }, result.also ?? []);
    return { isDone: result !== undefined, seen };
  }

  /** The methods of the transaction services that operations on items call. */
  transactions(tables: Tables): Context['transactions'] {
    const coordinator: Partial<Context['transactions']['coordinator']> = {
      write: (request) => this.#transact(request, tables),
      findEarlierOutcome: async (request) => this.#earlierOutcome(request),
    };
    const sendItemStep = async ({ kind, key }: StepOf<'read' | 'confirm'>): Promise<Answer> => {
      if (kind === 'confirm') return { kind: 'done' };
      const value = this.#access(key, 'transactional-read');
      return this.#isContended(key) ? { kind: 'written' } : { kind: 'seen', value, position: 0 };
    };
    return { coordinator, steps: { sendItemStep } } as Context['transactions'];
  }

  #access(key: string, kind: Access['kind']): string | null {
    this.accesses.push({ from: key, until: `${key}\u0000`, kind, isRange: false });
    if (this.#conditions.throttledKeys?.includes(key) === true)
      throw throughputExceeded({ reason: 'Table', resource: key });
    return this.#conditions.contents.get(key);
  }

  #isContended(key: string): boolean {
    return this.#conditions.contendedKeys?.includes(key) === true;
  }

  #earlierOutcome(request: WriteRequest['request']): TransactionOutcome | undefined {
    const { contents, nowMs } = this.#conditions;
    const earlier = request && contents.tokens.get(request.token);
    if (earlier === undefined || nowMs - earlier.atMs > tokenRetentionMs) return undefined;
    return { kind: earlier.content === request!.content ? 'repeated' : 'mismatch' };
  }

  async #transact(transaction: WriteRequest, tables: Tables): Promise<TransactionOutcome> {
    const { parts, request, beforeCommit } = transaction;
    const { contents, nowMs } = this.#conditions;
    const earlier = this.#earlierOutcome(request);
    if (earlier !== undefined) return earlier;
    const prepared = parts.map((part) => {
      const indexing = indexingOf(tables.cached(part.table)!, part.key, nowMs);
      const before = this.#access(part.key, 'transactional-write');
      const result = evaluateStepChange({ ...part, shape: { version: 0, indexing } }, before);
      return { key: part.key, indexing, before, ...result };
    });
    const votes = prepared.map(({ key, vote }): Vote =>
      this.#isContended(key) ? { kind: 'late', stamp: '' } : vote,
    );
    if (votes.some(({ kind }) => kind !== 'yes')) return { kind: 'cancelled', votes };
    for (const { key, indexing, before, staged: value = null } of prepared) {
      const position = { slot: 0, fence: 0 };
      const entries = indexing && indexWrites(indexing, decode(before), decode(value), position);
      contents.write({ key, value }, entries ?? []);
    }
    if (request) contents.tokens.set(request.token, { content: request.content, atMs: nowMs });
    // Without admission control it only measures, so it can follow the commit, which stays atomic.
    await beforeCommit?.(votes);
    return { kind: 'committed', votes };
  }
}
