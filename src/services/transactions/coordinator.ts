/**
 * The two-phase commit coordinator for write transactions; spec: specs/transaction/Transaction.tla.
 * It registers a transaction in the ledger (the replicated table of transaction states), prepares
 * and locks the transaction's items, records the decision and releases the items. It is stateless
 * and may crash at any time: a background sweeper completes abandoned transactions.
 *
 * The messages, called steps, are defined in src/services/transactions/steps.ts.
 *
 * Invariants:
 * - Items receive only decisions that the ledger has recorded.
 * - A commit is acknowledged only after every item has applied it.
 * - Any error other than `OutcomeUnknown` means that the transaction had no effect.
 *
 * There is no single-partition shortcut, because the SDKs' idempotency tokens need the ledger
 * anyway. Preparing in parallel with registration could leave locks that recovery never finds. A
 * transaction of two 1 KB puts writes 5.8 KB per replica, and leaves 29 bytes of metadata per item.
 */
import type { Decision } from '../../protocol/transaction.ts';
import type { Clock } from '../../platform/clock.ts';
import { randomName } from '../../platform/random.ts';
import { GroupGone, OutcomeUnknown, Unavailable } from '../requests/client.ts';
import type { Holder } from './guards.ts';
import { digestOf } from './ledger.ts';
import type { Ledger } from './ledger.ts';
import { tokenRetentionMs } from './ledgerSteps.ts';
import type { TimestampGenerator } from './timestampGenerator.ts';
import type { StepClient } from './stepClient.ts';
import type { LedgerEntry, TransactionPart, TableShape, StepOf, Vote } from './steps.ts';

/** The write to one item. */
export type WritePart = TransactionPart &
  Pick<StepOf<'prepare'>, 'change' | 'isCheck' | 'returnsItem' | 'charge'>;

export interface WriteRequest {
  readonly parts: readonly WritePart[];
  /** The client's idempotency token, and a string that is equal only for identical requests. */
  readonly request: { readonly token: string; readonly content: string } | undefined;
  /** Returns an upper bound on the time since the request arrived. */
  readonly ageMs: () => number;
  /** Called once every item has voted yes. If it throws, the transaction is cancelled. */
  readonly beforeCommit?: (votes: readonly Vote[]) => Promise<void>;
}

export type TransactionOutcome =
  | { readonly kind: 'committed' | 'cancelled'; readonly votes: readonly Vote[] }
  /**
   * The token is already in use: by an identical request that has committed (`repeated`) or is in
   * progress (`running`), or by a different request (`mismatch`).
   */
  | { readonly kind: 'repeated' | 'running' | 'mismatch' };

export interface CoordinatorOptions {
  readonly steps: StepClient;
  readonly ledger: Ledger;
  readonly timestamps: TimestampGenerator;
  readonly clock: Clock;
  /**
   * Looks up the table's definition version and indexes. Returns undefined if the table was
   * deleted. `isStale` says that the previous result is out of date.
   */
  readonly lookUpDefinition: (
    part: TransactionPart,
    isStale: boolean,
  ) => Promise<TableShape | undefined>;
  /** Like `lookUpDefinition`, but throws if the table accepts no new transactions. */
  readonly lookUpDefinitionForPrepare: (
    part: TransactionPart,
    isStale: boolean,
  ) => Promise<TableShape>;
}

/** The limit on attempts for a transaction that fails only because its timestamp was too old. */
const attemptsMax = 8;
/**
 * A request older than this is not started: its client may have retried it, and the ledger may have
 * forgotten the retry's token.
 */
const requestAgeMsMax = tokenRetentionMs / 2;
/** The limit on attempts for one step while the table's definition keeps changing. */
const staleAttemptsMax = 8;

/**
 * Once a commit has been requested, no error may tell the client that the transaction had no
 * effect.
 */
function throwOutcomeUnknown(cause: unknown): never {
  throw new OutcomeUnknown('a transaction may have committed', { cause });
}

/** Ignores an error. The unfinished transaction stays in the ledger, where the sweeper finds it. */
const leaveToSweeper = (): void => undefined;

export class Coordinator {
  /**
   * Counts this coordinator's transactions. `late` counts attempts that were retried because their
   * timestamp was too old.
   */
  readonly counts = { committed: 0, cancelled: 0, late: 0 };
  readonly #options: CoordinatorOptions;

  constructor(options: CoordinatorOptions) {
    this.#options = options;
  }

  async write(transaction: WriteRequest): Promise<TransactionOutcome> {
    const { timestamps, clock } = this.#options;
    for (let attempt = 1; ; attempt += 1) {
      const startedMs = clock.nowMs();
      const outcome = await this.#attempt(transaction);
      if (outcome.kind === 'committed') this.counts.committed += 1;
      if (outcome.kind !== 'cancelled') return outcome;
      // An item votes `late` if the transaction's timestamp is older than the item's. Later retries
      // take a timestamp in the future, or a slow transaction would be overtaken every time.
      const headStartMs = (attempt - 1) * (clock.nowMs() - startedMs);
      for (const vote of outcome.votes)
        if (vote.kind === 'late') timestamps.advancePast(vote.stamp, headStartMs);
      const shouldRetry =
        attempt < attemptsMax &&
        outcome.votes.every(({ kind }) => kind === 'yes' || kind === 'late');
      this.counts[shouldRetry ? 'late' : 'cancelled'] += 1;
      if (!shouldRetry) return outcome;
    }
  }

  async #attempt(transaction: WriteRequest): Promise<TransactionOutcome> {
    const { request } = transaction;
    const token = request === undefined ? randomName() : digestOf(request.token);
    const transactionId = { token, stamp: this.#options.timestamps.next() };
    const digest = request && digestOf(request.content);
    const parts = transaction.parts.map(({ table, key }) => ({ table, key }));
    const reply = await this.#options.ledger.ask({
      kind: 'begin',
      ...transactionId,
      digest,
      parts,
    });
    if (reply.kind === 'begun') this.#options.timestamps.advancePast(reply.latest);
    if (reply.kind === 'begun' || reply.entry?.stamp === transactionId.stamp) {
      // This transaction is now in the ledger. The request's age is checked only now, because the
      // `begin` step may have been delayed too.
      if (transaction.ageMs() <= requestAgeMsMax) return this.#run(transactionId, transaction);
      await this.#cancel(transactionId, parts).catch(leaveToSweeper);
      throw new Unavailable('a transaction timed out before it could start');
    }
    if (reply.entry === null) throw new Unavailable('a transaction was aborted at its start');
    return this.#outcomeOfExisting(reply.entry, digest);
  }

  /**
   * Returns the outcome of an earlier request with the same token, or undefined if there was none.
   */
  async findEarlierOutcome({
    token,
    content,
  }: NonNullable<WriteRequest['request']>): Promise<TransactionOutcome | undefined> {
    const { ledger } = this.#options;
    if ((await ledger.groups()).length === 0) return undefined;
    const { entry } = await ledger.ask({ kind: 'look', token: digestOf(token) });
    return entry === null ? undefined : this.#outcomeOfExisting(entry, digestOf(content));
  }

  async #outcomeOfExisting(
    entry: LedgerEntry,
    digest: string | undefined,
  ): Promise<TransactionOutcome> {
    if (entry.digest !== digest) return { kind: 'mismatch' };
    if (entry.state === 'open' || entry.state === 'cancel') return { kind: 'running' };
    if (entry.state === 'commit') await this.recover(entry).catch(throwOutcomeUnknown);
    return { kind: 'repeated' };
  }

  async #run(
    transactionId: Holder,
    { parts, beforeCommit }: WriteRequest,
  ): Promise<TransactionOutcome> {
    let votes: readonly Vote[];
    try {
      votes = await Promise.all(parts.map((part) => this.#prepare(transactionId, part)));
    } catch (error) {
      this.recover({ ...transactionId, parts }).catch(leaveToSweeper);
      throw error;
    }
    if (votes.every(({ kind }) => kind === 'yes')) {
      await beforeCommit?.(votes).catch(async (error: unknown) => {
        this.counts.cancelled += 1;
        await this.recover({ ...transactionId, parts }).catch(leaveToSweeper);
        throw error;
      });
      await this.#commit(transactionId, parts);
      return { kind: 'committed', votes };
    }
    await this.#cancel(transactionId, parts).catch(leaveToSweeper);
    return { kind: 'cancelled', votes };
  }

  async #prepare(transactionId: Holder, part: WritePart): Promise<Vote> {
    const { table, ...fields } = part;
    for (let attempt = 0; attempt < staleAttemptsMax; attempt += 1) {
      const definition = await this.#options.lookUpDefinitionForPrepare(part, attempt > 0);
      const vote = await this.#options.steps.sendItemStep({
        kind: 'prepare',
        ...transactionId,
        ...fields,
        shape: definition,
      });
      if (vote.kind !== 'stale') return vote;
    }
    throw new Unavailable(`the groups of table ${table} have a newer version of its definition`);
  }

  async #commit(transactionId: Holder, parts: readonly TransactionPart[]): Promise<void> {
    const { ledger } = this.#options;
    const ledgerDecision = await ledger
      .ask({ kind: 'decide', ...transactionId, isAgreed: true })
      .catch(throwOutcomeUnknown);
    if (ledgerDecision.kind === 'over')
      throw new OutcomeUnknown('transaction recovery finished a slow transaction');
    if (ledgerDecision.kind === 'cancel')
      throw new Unavailable('transaction recovery cancelled a slow transaction');
    await Promise.all(parts.map((part) => this.release(transactionId, part, 'commit'))).catch(
      throwOutcomeUnknown,
    );
    ledger.ask({ kind: 'finish', ...transactionId }, { isBackground: true }).catch(leaveToSweeper);
  }

  /**
   * Cancels a transaction, unless the ledger answers that it has already finished (`over`). Waits
   * until the cancellation is complete, because the client may retry immediately with the same
   * token.
   */
  async #cancel(transactionId: Holder, parts: readonly TransactionPart[]): Promise<void> {
    const ledgerDecision = await this.#options.ledger.ask({
      kind: 'decide',
      ...transactionId,
      isAgreed: false,
    });
    if (ledgerDecision.kind !== 'over')
      await this.#releaseAndFinish(transactionId, parts, ledgerDecision.kind);
  }

  /**
   * Completes a transaction that any coordinator started. An undecided transaction is cancelled.
   */
  async recover({ token, stamp, parts }: Holder & Pick<LedgerEntry, 'parts'>): Promise<void> {
    const ledgerDecision = await this.#options.ledger.ask({ kind: 'recover', token, stamp });
    if (ledgerDecision.kind !== 'over')
      await this.#releaseAndFinish({ token, stamp }, parts, ledgerDecision.kind);
  }

  async #releaseAndFinish(
    transactionId: Holder,
    parts: readonly TransactionPart[],
    decision: Decision,
  ): Promise<void> {
    await Promise.all(parts.map((part) => this.release(transactionId, part, decision)));
    await this.#options.ledger.ask({ kind: 'finish', ...transactionId });
  }

  /** Applies the decision to one item and unlocks it. Does nothing if the table was deleted. */
  async release({ stamp }: Holder, part: TransactionPart, decision: Decision): Promise<void> {
    for (let attempt = 0; attempt < staleAttemptsMax; attempt += 1) {
      try {
        const definition = await this.#options.lookUpDefinition(part, attempt > 0);
        if (definition === undefined) return;
        const step = {
          kind: 'release',
          key: part.key,
          stamp,
          decision,
          shape: definition,
        } as const;
        if ((await this.#options.steps.sendItemStep(step)).kind === 'done') return;
      } catch (error) {
        if (!(error instanceof GroupGone)) throw error;
      }
    }
    throw new Unavailable(`no group of table ${part.table} accepts a ${decision}`);
  }
}
