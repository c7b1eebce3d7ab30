/**
 * The two-phase commit coordinator for write transactions; spec: specs/transaction/Transaction.tla.
 * It registers a transaction in the ledger, prepares its items, records the decision and releases
 * the items. It is stateless and may crash at any time.
 *
 * Invariants:
 * - Items receive only decisions that the ledger has recorded.
 * - A commit is acknowledged only after every item has applied it.
 * - Any error other than `OutcomeUnknown` means that the transaction had no effect.
 *
 * There is no single-partition shortcut, because the SDKs' idempotency tokens need the ledger
 * anyway. Preparing in parallel with registration could leave locks that recovery never finds. Two
 * 1 KB puts write 5.8 KB per replica and leave 29 bytes per item.
 */
import type { Decision } from '../../protocol/transaction.ts';
import type { Clock } from '../../world/clock.ts';
import { randomName } from '../../world/random.ts';
import { GroupGone, OutcomeUnknown, Unavailable } from '../requests/client.ts';
import type { Holder } from './guards.ts';
import { digestOf } from './ledger.ts';
import type { Ledger } from './ledger.ts';
import { keptMs } from './ledgerSteps.ts';
import type { Stamps } from './stamps.ts';
import type { StepClient } from './stepClient.ts';
import type { Listed, Part, Shape, StepOf, Vote } from './steps.ts';

export type WritePart = Part & Pick<StepOf<'prepare'>, 'change' | 'isCheck' | 'tellsSeen' | 'toll'>;

export interface WriteAsk {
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
  readonly stamps: Stamps;
  readonly clock: Clock;
  /**
   * Looks up the table's version and indexes, or returns undefined if the table was deleted.
   * `isStale` says that the previous result is out of date.
   */
  readonly shapeOf: (part: Part, isStale: boolean) => Promise<Shape | undefined>;
  /** Like `shapeOf`, but throws if the table accepts no new transactions. */
  readonly shapeToPrepare: (part: Part, isStale: boolean) => Promise<Shape>;
}

/** The limit on attempts for a transaction that fails only because its timestamp was too old. */
const triesMax = 8;
/**
 * An older request is not started: its client may have retried it, and the ledger may have
 * forgotten the retry's token.
 */
const beginsMsMax = keptMs / 2;
/** The limit on attempts for one step while the table's definition keeps changing. */
const shapesMax = 8;

/**
 * Once a commit has been requested, no error may tell the client that the transaction had no
 * effect.
 */
function unknown(cause: unknown): never {
  throw new OutcomeUnknown('a transaction may have committed', { cause });
}

/** Ignores an error. The unfinished transaction stays in the ledger, where the sweeper finds it. */
const leftToSweep = (): void => undefined;

export class Coordinator {
  /**
   * Counts this coordinator's transactions. `late` counts attempts that were retried because their
   * timestamp was too old.
   */
  readonly counts = { committed: 0, cancelled: 0, late: 0 };
  readonly #o: CoordinatorOptions;

  constructor(o: CoordinatorOptions) {
    this.#o = o;
  }

  async write(ask: WriteAsk): Promise<Outcome> {
    const { stamps, clock } = this.#o;
    for (let tries = 1; ; tries += 1) {
      const beganMs = clock.nowMs();
      const outcome = await this.#try(ask);
      if (outcome.is === 'committed') this.counts.committed += 1;
      if (outcome.is !== 'cancelled') return outcome;
      // Retries take a timestamp in the future, or a slow transaction would be overtaken every
      // time.
      const leadMs = (tries - 1) * (clock.nowMs() - beganMs);
      for (const vote of outcome.votes) if (vote.is === 'late') stamps.pass(vote.stamp, leadMs);
      const isAgain =
        tries < triesMax && outcome.votes.every(({ is }) => is === 'yes' || is === 'late');
      this.counts[isAgain ? 'late' : 'cancelled'] += 1;
      if (!isAgain) return outcome;
    }
  }

  async #try(ask: WriteAsk): Promise<Outcome> {
    const { request } = ask;
    const token = request === undefined ? randomName() : digestOf(request.token);
    const own = { token, stamp: this.#o.stamps.next() };
    const digest = request && digestOf(request.content);
    const parts = ask.parts.map(({ table, key }) => ({ table, key }));
    const begun = await this.#o.ledger.ask({ is: 'begin', ...own, digest, parts });
    if (begun.is === 'begun') this.#o.stamps.pass(begun.latest);
    if (begun.is === 'begun' || begun.entry?.stamp === own.stamp) {
      // The age is checked only now, because the `begin` step may have been delayed too.
      if (ask.ageMs() <= beginsMsMax) return this.#run(own, ask);
      await this.#cancel(own, parts).catch(leftToSweep);
      throw new Unavailable('a transaction timed out before it could start');
    }
    if (begun.entry === null) throw new Unavailable('a transaction was aborted at its start');
    return this.#known(begun.entry, digest);
  }

  /**
   * Returns the outcome of an earlier request with the same token, or undefined if there was none.
   */
  async earlier({
    token,
    content,
  }: NonNullable<WriteAsk['request']>): Promise<Outcome | undefined> {
    const { ledger } = this.#o;
    if ((await ledger.groups()).length === 0) return undefined;
    const { entry } = await ledger.ask({ is: 'look', token: digestOf(token) });
    return entry === null ? undefined : this.#known(entry, digestOf(content));
  }

  async #known(entry: Listed, digest: string | undefined): Promise<Outcome> {
    if (entry.digest !== digest) return { is: 'mismatch' };
    if (entry.state === 'open' || entry.state === 'cancel') return { is: 'running' };
    if (entry.state === 'commit') await this.recover(entry).catch(unknown);
    return { is: 'repeated' };
  }

  async #run(own: Holder, { parts }: WriteAsk): Promise<Outcome> {
    let votes: readonly Vote[];
    try {
      votes = await Promise.all(parts.map((part) => this.#prepare(own, part)));
    } catch (error) {
      this.recover({ ...own, parts }).catch(leftToSweep);
      throw error;
    }
    if (votes.every(({ is }) => is === 'yes')) {
      await this.#commit(own, parts);
      return { is: 'committed', votes };
    }
    await this.#cancel(own, parts).catch(leftToSweep);
    return { is: 'cancelled', votes };
  }

  async #prepare(own: Holder, part: WritePart): Promise<Vote> {
    const { table, ...asked } = part;
    for (let tries = 0; tries < shapesMax; tries += 1) {
      const shape = await this.#o.shapeToPrepare(part, tries > 0);
      const vote = await this.#o.steps.ofItem({ is: 'prepare', ...own, ...asked, shape });
      if (vote.is !== 'stale') return vote;
    }
    throw new Unavailable(`the groups of table ${table} have a newer version of its definition`);
  }

  async #commit(own: Holder, parts: readonly Part[]): Promise<void> {
    const { ledger } = this.#o;
    const ruling = await ledger.ask({ is: 'decide', ...own, isAgreed: true }).catch(unknown);
    if (ruling.is === 'over')
      throw new OutcomeUnknown('transaction recovery finished a slow transaction');
    if (ruling.is === 'cancel')
      throw new Unavailable('transaction recovery cancelled a slow transaction');
    await Promise.all(parts.map((part) => this.release(own, part, 'commit'))).catch(unknown);
    ledger.ask({ is: 'finish', ...own }, { isIdle: true }).catch(leftToSweep);
  }

  /**
   * Waits until the cancellation is complete, because the client may retry immediately with the
   * same token.
   */
  async #cancel(own: Holder, parts: readonly Part[]): Promise<void> {
    const ruling = await this.#o.ledger.ask({ is: 'decide', ...own, isAgreed: false });
    if (ruling.is !== 'over') await this.#end(own, parts, ruling.is);
  }

  /**
   * Completes a transaction that any coordinator started. An undecided transaction is cancelled.
   */
  async recover({ token, stamp, parts }: Holder & Pick<Listed, 'parts'>): Promise<void> {
    const ruling = await this.#o.ledger.ask({ is: 'recover', token, stamp });
    if (ruling.is !== 'over') await this.#end({ token, stamp }, parts, ruling.is);
  }

  async #end(own: Holder, parts: readonly Part[], decision: Decision): Promise<void> {
    await Promise.all(parts.map((part) => this.release(own, part, decision)));
    await this.#o.ledger.ask({ is: 'finish', ...own });
  }

  /** Applies the decision to one item and unlocks it. Does nothing if the table was deleted. */
  async release({ stamp }: Holder, part: Part, decision: Decision): Promise<void> {
    for (let tries = 0; tries < shapesMax; tries += 1) {
      try {
        const shape = await this.#o.shapeOf(part, tries > 0);
        if (shape === undefined) return;
        const step = { is: 'release', key: part.key, stamp, decision, shape } as const;
        if ((await this.#o.steps.ofItem(step)).is === 'done') return;
      } catch (error) {
        if (!(error instanceof GroupGone)) throw error;
      }
    }
    throw new Unavailable(`no group of table ${part.table} accepts a ${decision}`);
  }
}
