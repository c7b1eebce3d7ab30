/**
 * Takes transactions that write from the ledger to their items and back; spec:
 * specs/transaction/Transaction.tla. It keeps nothing, and may end at any time. What must hold: items are
 * told only what the ledger has decided; a commit is acknowledged once all of them have it; whatever is
 * thrown, other than `OutcomeUnknown`, had no effect.
 *
 * There is no single-partition shortcut, because SDK tokens need the ledger anyway. Preparing in
 * parallel with registration could leave locks that recovery never finds. Two 1 KB puts write 5.8
 * KB per replica and leave 29 bytes per item.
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
  /** The client's token, and a text that is the same for the same request alone. */
  readonly request: { readonly token: string; readonly content: string } | undefined;
  /** How long ago the request came, at most. */
  readonly ageMs: () => number;
}

export type Outcome =
  | { readonly is: 'committed' | 'cancelled'; readonly votes: readonly Vote[] }
  /** Its token is known: of the same request, which was done or still runs, or of another one. */
  | { readonly is: 'repeated' | 'running' | 'mismatch' };

export interface CoordinatorOptions {
  readonly steps: StepClient;
  readonly ledger: Ledger;
  readonly stamps: Stamps;
  readonly clock: Clock;
  /** Undefined: the table is gone. `isStale`: what was told last is not so any more. */
  readonly shapeOf: (part: Part, isStale: boolean) => Promise<Shape | undefined>;
  /** The same, but throws where the table takes no new transactions. */
  readonly shapeToPrepare: (part: Part, isStale: boolean) => Promise<Shape>;
}

/** A transaction whose stamp was too early, and nothing else, is begun so often. */
const triesMax = 8;
/** No request begins later: its client may have sent it again, and the token of that one be forgotten. */
const beginsMsMax = keptMs / 2;
/** So often a table may change under one step. */
const shapesMax = 8;

/** Once a commit was requested, no error may reach the client as one that had no effect. */
function unknown(cause: unknown): never {
  throw new OutcomeUnknown('a transaction may have committed', { cause });
}

/** What is left undone stands in the ledger, where a sweep finds it. */
const leftToSweep = (): void => undefined;

export class Coordinator {
  /** Of the transactions here: those that committed, and tries that were too early. */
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
      // A slow one would be overtaken again and again.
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
      // Only now, since the step may have been held up, too.
      if (ask.ageMs() <= beginsMsMax) return this.#run(own, ask);
      await this.#cancel(own, parts).catch(leftToSweep);
      throw new Unavailable('a transaction timed out before it could start');
    }
    if (begun.entry === null) throw new Unavailable('a transaction was aborted at its start');
    return this.#known(begun.entry, digest);
  }

  /** What has become of the same request before; undefined: nothing. */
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

  /** To its end: whoever is told may try again at once, under the same token. */
  async #cancel(own: Holder, parts: readonly Part[]): Promise<void> {
    const ruling = await this.#o.ledger.ask({ is: 'decide', ...own, isAgreed: false });
    if (ruling.is !== 'over') await this.#end(own, parts, ruling.is);
  }

  /** Ends a transaction, whoever began it: one that is not decided yet is cancelled. */
  async recover({ token, stamp, parts }: Holder & Pick<Listed, 'parts'>): Promise<void> {
    const ruling = await this.#o.ledger.ask({ is: 'recover', token, stamp });
    if (ruling.is !== 'over') await this.#end({ token, stamp }, parts, ruling.is);
  }

  async #end(own: Holder, parts: readonly Part[], decision: Decision): Promise<void> {
    await Promise.all(parts.map((part) => this.release(own, part, decision)));
    await this.#o.ledger.ask({ is: 'finish', ...own });
  }

  /** Of a table that is gone nothing is left to tell. */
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
