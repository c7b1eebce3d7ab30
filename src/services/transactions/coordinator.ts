/**
 * The two-phase commit coordinator for write transactions; spec: specs/transaction/Transaction.tla.
 * It registers a transaction in the ledger (the replicated table of transaction states), prepares
 * its items, records the decision and releases the items. It is stateless and may crash at any
 * time.
 *
 * Invariants:
 * - Items receive only decisions that the ledger has recorded.
 * - A commit is acknowledged only after every item has applied it.
 * - Any error other than `OutcomeUnknown` means that the transaction had no effect.
 *
 * There is no single-partition shortcut, because the SDKs' idempotency tokens need the ledger
 * anyway. Preparing in parallel with registration could leave locks that recovery never finds. A
 * transaction of two 1 KB puts writes 5.8 KB per replica, and leaves 29 bytes of metadata per item.
 *
 * src/services/transactions/steps.ts defines the messages, whose `is` field is their type. An item
 * votes `late` if the transaction's timestamp (`stamp`) is too old, and the ledger answers `over`
 * if the transaction has already finished.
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

/**
 * The write to one item. `tellsSeen` asks for the item's current value in the vote, and `toll` is
 * the capacity charge.
 */
export type WritePart = TransactionPart &
  Pick<StepOf<'prepare'>, 'change' | 'isCheck' | 'tellsSeen' | 'toll'>;

export interface WriteRequest {
  readonly parts: readonly WritePart[];
  /** The client's idempotency token, and a string that is equal only for identical requests. */
  readonly request: { readonly token: string; readonly content: string } | undefined;
  /** Returns an upper bound on the time since the request arrived. */
  readonly ageMs: () => number;
}

export type Outcome =
  | { readonly is: 'committed' | 'cancelled'; readonly votes: readonly Vote[] }
  /**
   * The token is already in use: by an identical request that has committed (`repeated`) or is in
   * progress (`running`), or by a different request (`mismatch`).
   */
  | { readonly is: 'repeated' | 'running' | 'mismatch' };

export interface CoordinatorOptions {
  readonly steps: StepClient;
  readonly ledger: Ledger;
  readonly timestamps: TimestampGenerator;
  readonly clock: Clock;
  /**
   * Looks up the table's definition version and indexes, which steps carry as `shape`. Returns
   * undefined if the table was deleted. `isStale` says that the previous result is out of date.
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

  async write(transaction: WriteRequest): Promise<Outcome> {
    const { timestamps, clock } = this.#options;
    for (let attempt = 1; ; attempt += 1) {
      const startedMs = clock.nowMs();
      const outcome = await this.#attempt(transaction);
      if (outcome.is === 'committed') this.counts.committed += 1;
      if (outcome.is !== 'cancelled') return outcome;
      // Retries take a timestamp in the future, or a slow transaction would be overtaken every
      // time.
      const leadMs = (attempt - 1) * (clock.nowMs() - startedMs);
      for (const vote of outcome.votes)
        if (vote.is === 'late') timestamps.advancePast(vote.stamp, leadMs);
      const shouldRetry =
        attempt < attemptsMax && outcome.votes.every(({ is }) => is === 'yes' || is === 'late');
      this.counts[shouldRetry ? 'late' : 'cancelled'] += 1;
      if (!shouldRetry) return outcome;
    }
  }

  async #attempt(transaction: WriteRequest): Promise<Outcome> {
    const { request } = transaction;
    const token = request === undefined ? randomName() : digestOf(request.token);
    const holder = { token, stamp: this.#options.timestamps.next() };
    const digest = request && digestOf(request.content);
    const parts = transaction.parts.map(({ table, key }) => ({ table, key }));
    const reply = await this.#options.ledger.ask({ is: 'begin', ...holder, digest, parts });
    if (reply.is === 'begun') this.#options.timestamps.advancePast(reply.latest);
    if (reply.is === 'begun' || reply.entry?.stamp === holder.stamp) {
      // The age is checked only now, because the `begin` step may have been delayed too.
      if (transaction.ageMs() <= requestAgeMsMax) return this.#run(holder, transaction);
      await this.#cancel(holder, parts).catch(leaveToSweeper);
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
  }: NonNullable<WriteRequest['request']>): Promise<Outcome | undefined> {
    const { ledger } = this.#options;
    if ((await ledger.groups()).length === 0) return undefined;
    const { entry } = await ledger.ask({ is: 'look', token: digestOf(token) });
    return entry === null ? undefined : this.#outcomeOfExisting(entry, digestOf(content));
  }

  async #outcomeOfExisting(entry: LedgerEntry, digest: string | undefined): Promise<Outcome> {
    if (entry.digest !== digest) return { is: 'mismatch' };
    if (entry.state === 'open' || entry.state === 'cancel') return { is: 'running' };
    if (entry.state === 'commit') await this.recover(entry).catch(throwOutcomeUnknown);
    return { is: 'repeated' };
  }

  async #run(holder: Holder, { parts }: WriteRequest): Promise<Outcome> {
    let votes: readonly Vote[];
    try {
      votes = await Promise.all(parts.map((part) => this.#prepare(holder, part)));
    } catch (error) {
      this.recover({ ...holder, parts }).catch(leaveToSweeper);
      throw error;
    }
    if (votes.every(({ is }) => is === 'yes')) {
      await this.#commit(holder, parts);
      return { is: 'committed', votes };
    }
    await this.#cancel(holder, parts).catch(leaveToSweeper);
    return { is: 'cancelled', votes };
  }

  async #prepare(holder: Holder, part: WritePart): Promise<Vote> {
    const { table, ...fields } = part;
    for (let attempt = 0; attempt < staleAttemptsMax; attempt += 1) {
      const shape = await this.#options.lookUpDefinitionForPrepare(part, attempt > 0);
      const vote = await this.#options.steps.sendItemStep({
        is: 'prepare',
        ...holder,
        ...fields,
        shape,
      });
      if (vote.is !== 'stale') return vote;
    }
    throw new Unavailable(`the groups of table ${table} have a newer version of its definition`);
  }

  async #commit(holder: Holder, parts: readonly TransactionPart[]): Promise<void> {
    const { ledger } = this.#options;
    const decided = await ledger
      .ask({ is: 'decide', ...holder, isAgreed: true })
      .catch(throwOutcomeUnknown);
    if (decided.is === 'over')
      throw new OutcomeUnknown('transaction recovery finished a slow transaction');
    if (decided.is === 'cancel')
      throw new Unavailable('transaction recovery cancelled a slow transaction');
    await Promise.all(parts.map((part) => this.release(holder, part, 'commit'))).catch(
      throwOutcomeUnknown,
    );
    ledger.ask({ is: 'finish', ...holder }, { isBackground: true }).catch(leaveToSweeper);
  }

  /**
   * Waits until the cancellation is complete, because the client may retry immediately with the
   * same token.
   */
  async #cancel(holder: Holder, parts: readonly TransactionPart[]): Promise<void> {
    const decided = await this.#options.ledger.ask({ is: 'decide', ...holder, isAgreed: false });
    if (decided.is !== 'over') await this.#releaseAndFinish(holder, parts, decided.is);
  }

  /**
   * Completes a transaction that any coordinator started. An undecided transaction is cancelled.
   */
  async recover({ token, stamp, parts }: Holder & Pick<LedgerEntry, 'parts'>): Promise<void> {
    const decided = await this.#options.ledger.ask({ is: 'recover', token, stamp });
    if (decided.is !== 'over') await this.#releaseAndFinish({ token, stamp }, parts, decided.is);
  }

  async #releaseAndFinish(
    holder: Holder,
    parts: readonly TransactionPart[],
    decision: Decision,
  ): Promise<void> {
    await Promise.all(parts.map((part) => this.release(holder, part, decision)));
    await this.#options.ledger.ask({ is: 'finish', ...holder });
  }

  /** Applies the decision to one item and unlocks it. Does nothing if the table was deleted. */
  async release({ stamp }: Holder, part: TransactionPart, decision: Decision): Promise<void> {
    for (let attempt = 0; attempt < staleAttemptsMax; attempt += 1) {
      try {
        const shape = await this.#options.lookUpDefinition(part, attempt > 0);
        if (shape === undefined) return;
        const step = { is: 'release', key: part.key, stamp, decision, shape } as const;
        if ((await this.#options.steps.sendItemStep(step)).is === 'done') return;
      } catch (error) {
        if (!(error instanceof GroupGone)) throw error;
      }
    }
    throw new Unavailable(`no group of table ${part.table} accepts a ${decision}`);
  }
}
