/**
 * The Paxos proposer that reads and writes one item of a strongly consistent global table; spec:
 * specs/global/StrongTable.tla.
 *
 * Invariants:
 * - A write is applied at most once, and is reported as failed only if it can never be applied.
 * - This region has learned a version before a client sees it.
 *
 * Versions list their last 16 writers so that proposers can resolve unknown outcomes. Consistent
 * reads first settle open proposals.
 */
import { latest, learned, propose } from '../../protocol/strongTable.ts';
import { sleep } from '../../world/clock.ts';
import type { Clock } from '../../world/clock.ts';
import { randomBelow, randomBytes } from '../../world/random.ts';
import { OutcomeUnknown, Unavailable } from '../requests/client.ts';
import { writersMax } from './copies.ts';
import type { Copy, CopyVote, Voted } from './copies.ts';

/**
 * Without a ballot, the request only reads the vote. With a ballot it is a Prepare, and with a
 * proposal too it is an Accept.
 */
export interface VoteAsked {
  readonly ballot?: number | undefined;
  readonly proposal?: Copy | undefined;
}

export type Acceptor = (asked: VoteAsked) => Promise<Voted>;

export interface ProposerOptions {
  readonly region: string;
  /**
   * This region's acceptor is part of every quorum, because a region that is still being backfilled
   * knows too little to form one with a third region.
   */
  readonly own: Acceptor;
  readonly others: readonly Acceptor[];
  /** Stores a chosen version as this region's item. */
  readonly learn: (chosen: Copy) => Promise<void>;
  readonly clock: Clock;
  /**
   * Reads the wall clock. Ballots start from it, which only spares most proposers a refusal and is
   * not needed for safety.
   */
  readonly nowMs: () => number;
}

/** Other regions kept contending for the item. Nothing was written. */
export class Contended extends Unavailable {
  override readonly name = 'Contended';
}

/**
 * A write gives up after this many rounds. Once it has been proposed, it continues for longer to
 * find out its outcome.
 */
const roundsMax = 4;
const roundsInDoubtMax = 12;
/** After a conflict, a proposer waits for up to this long multiplied by the round number. */
const backOffMs = 20;
const writerBytes = 6;

/** Computes an item's new value from its current one. Returns undefined to leave it unchanged. */
type Decide = (previous: string | null) => string | null | undefined;

interface Proposed {
  readonly previous: string | null;
  readonly copy: Copy;
}

export class Proposer {
  readonly #o: ProposerOptions;
  #ballot = 0;
  /** The version that this region is known to have. */
  #known = 0;
  /** This proposer's write, for as long as it may still be chosen. */
  #proposed: Proposed | undefined;

  constructor(o: ProposerOptions) {
    this.#o = o;
  }

  /** Afterwards this region has every write that was acknowledged before the call. */
  async read(): Promise<void> {
    const top = await this.#latest({});
    if (top?.ballot === learned) return this.#learn(top);
    for (let round = 1; round <= roundsInDoubtMax; round += 1) {
      // Wait first, because the open proposal's own proposer is usually about to complete it.
      await this.#backOff(round);
      const later = await this.#latest({});
      if (later?.ballot === learned) return this.#learn(later);
      const promised = await this.#prepare();
      if (promised === undefined) continue;
      if (promised.ballot === learned) return this.#learn(promised);
      if (await this.#choose(propose(promised, this.#ballot, promised.write))) return;
    }
    throw new Contended('an item is under continuous write contention from other regions');
  }

  /**
   * Returns the value that `decide` was applied to. Throws `Unavailable` only if nothing was
   * written.
   */
  async write(decide: Decide): Promise<string | null> {
    try {
      for (let round = 1; round <= (this.#proposed ? roundsInDoubtMax : roundsMax); round += 1) {
        const done = await this.#round(decide);
        if (done !== undefined) return done.previous;
        await this.#backOff(round);
      }
      throw new Contended('an item is being written in another region');
    } catch (cause) {
      if (this.#proposed === undefined) throw cause;
      throw new OutcomeUnknown('a write was proposed, and may still be chosen', { cause });
    }
  }

  async #round(decide: Decide): Promise<Pick<Proposed, 'previous'> | undefined> {
    const top = await this.#settled();
    if (top === undefined) return undefined;
    const earlier = this.#proposed;
    if (earlier !== undefined && top.version >= earlier.copy.time) {
      const winner = top.write.writers?.[top.version - earlier.copy.time];
      if (winner === undefined)
        throw new OutcomeUnknown('too many later writes to determine the outcome');
      if (winner === earlier.copy.writers![0]) return earlier;
      this.#proposed = undefined;
    }
    this.#proposed ??= this.#next(top, decide);
    const own = this.#proposed;
    if (own === undefined) return { previous: top.write.value };
    return (await this.#choose(propose(top, this.#ballot, own.copy))) ? own : undefined;
  }

  #next({ version, write }: CopyVote, decide: Decide): Proposed | undefined {
    const value = decide(write.value);
    if (value === undefined) return undefined;
    const writers = [randomBytes(writerBytes).toString('base64url'), ...(write.writers ?? [])];
    const { region } = this.#o;
    const copy = { time: version + 1, region, value, writers: writers.slice(0, writersMax) };
    return { previous: write.value, copy };
  }

  /**
   * Returns the latest version, once it is chosen and learned here and a quorum has promised for
   * the next one. Returns undefined if another proposer got ahead.
   */
  async #settled(): Promise<CopyVote | undefined> {
    let top = await this.#prepare();
    if (top !== undefined && top.ballot !== learned) {
      if (!(await this.#choose(propose(top, this.#ballot, top.write)))) return undefined;
      top = await this.#prepare();
    }
    if (top?.ballot !== learned) return undefined;
    await this.#learn(top);
    return top;
  }

  #prepare(): Promise<CopyVote | undefined> {
    this.#ballot = Math.max(this.#ballot + 1, Math.floor(this.#o.nowMs()));
    return this.#latest({ ballot: this.#ballot });
  }

  async #choose({ ballot, write }: CopyVote): Promise<boolean> {
    if ((await this.#quorum({ ballot, proposal: write })) === undefined) return false;
    await this.#o.learn(write);
    return true;
  }

  async #learn({ version, write }: CopyVote): Promise<void> {
    if (version > this.#known) await this.#o.learn(write);
  }

  async #latest(asked: VoteAsked): Promise<CopyVote | undefined> {
    const votes = (await this.#quorum(asked))?.flatMap((each) =>
      each.is === 'vote' ? each.vote : [],
    );
    if (votes?.[0]?.ballot === learned) this.#known = votes[0].version;
    return votes && latest(votes);
  }

  /**
   * Returns the replies of this region and of the first other region to respond, or undefined if
   * either refused.
   */
  async #quorum(asked: VoteAsked): Promise<readonly Voted[] | undefined> {
    const other = Promise.any(this.#o.others.map((ask) => ask(asked))).catch((cause: unknown) => {
      throw new Unavailable('no other region of the table answers', { cause });
    });
    const answers = await Promise.all([this.#o.own(asked), other]);
    const refusals = answers.flatMap((each) => (each.is === 'refused' ? each.promised : []));
    this.#ballot = Math.max(this.#ballot, ...refusals);
    return refusals.length === 0 ? answers : undefined;
  }

  #backOff(round: number): Promise<void> {
    return sleep(this.#o.clock, 1 + randomBelow(backOffMs * round));
  }
}
