/**
 * The Paxos proposer that reads and writes one item of a strongly consistent global table. Each
 * region is an acceptor, and each version of the item is chosen by its own Paxos instance. Spec:
 * specs/global/StrongTable.tla.
 *
 * A vote is an acceptor's latest accepted proposal. A vote whose ballot is the special value
 * `learned` is known to be chosen; any other is still open. A consistent read first completes an
 * open proposal.
 *
 * Each version lists the IDs of its last 16 writes, so that a proposer can find out whether its own
 * write was chosen.
 *
 * Invariants:
 * - A write is applied at most once, and is reported as failed only if it can never be applied.
 * - This region has stored a version before a client sees it.
 */
import { highestVote, learned, propose } from '../../protocol/strongTable.ts';
import { sleep } from '../../platform/clock.ts';
import type { Clock } from '../../platform/clock.ts';
import { randomBelow, randomBytes } from '../../platform/random.ts';
import { OutcomeUnknown, Unavailable } from '../requests/client.ts';
import { writersMax } from './copies.ts';
import type { ItemCopy, CopyVote, VoteReply } from './copies.ts';

/**
 * Without a ballot, the request only reads the vote. With a ballot it is a Prepare, and with a
 * proposal too it is an Accept.
 */
export interface VoteRequest {
  readonly ballot?: number | undefined;
  readonly proposal?: ItemCopy | undefined;
}

export type Acceptor = (request: VoteRequest) => Promise<VoteReply>;

export interface ProposerOptions {
  readonly region: string;
  /**
   * This region's acceptor. It is part of every quorum, because a region that is still being
   * backfilled knows too little to form a quorum with a third region.
   */
  readonly localAcceptor: Acceptor;
  readonly remoteAcceptors: readonly Acceptor[];
  /** Stores a chosen version as this region's item. */
  readonly learn: (chosen: ItemCopy) => Promise<void>;
  readonly clock: Clock;
  /**
   * Reads the wall clock. Ballots start from the current time, so that a first attempt is rarely
   * refused. Safety does not depend on that.
   */
  readonly nowMs: () => number;
}

/** Other regions kept contending for the item. Nothing was written. */
export class Contended extends Unavailable {
  override readonly name = 'Contended';
}

/**
 * A write gives up after this many rounds. Once it has been proposed its outcome is unknown, and it
 * continues up to the second limit to find out. Reads use the second limit too.
 */
const roundsMax = 4;
const roundsAfterProposalMax = 12;
/** After a conflict, a proposer waits for up to this long multiplied by the round number. */
const backOffMs = 20;
const writeIdBytes = 6;

/** Computes an item's new value from its current one. Returns undefined to leave it unchanged. */
type Decide = (previous: string | null) => string | null | undefined;

interface PendingWrite {
  readonly previous: string | null;
  readonly copy: ItemCopy;
}

export class Proposer {
  readonly #options: ProposerOptions;
  #ballot = 0;
  /** The version that this region is known to have. */
  #localVersion = 0;
  /** This proposer's write, for as long as it may still be chosen. */
  #pendingWrite: PendingWrite | undefined;

  constructor(options: ProposerOptions) {
    this.#options = options;
  }

  /**
   * Brings this region's item up to date. Afterwards it reflects every write that was acknowledged
   * before the call.
   */
  async read(): Promise<void> {
    const latestVote = await this.#fetchLatestVote({});
    if (latestVote?.ballot === learned) return this.#learn(latestVote);
    for (let round = 1; round <= roundsAfterProposalMax; round += 1) {
      // Wait first, because the open proposal's own proposer is usually about to complete it.
      await this.#backOff(round);
      const voteAfterWait = await this.#fetchLatestVote({});
      if (voteAfterWait?.ballot === learned) return this.#learn(voteAfterWait);
      const preparedVote = await this.#prepare();
      if (preparedVote === undefined) continue;
      if (preparedVote.ballot === learned) return this.#learn(preparedVote);
      if (await this.#tryToChoose(propose(preparedVote, this.#ballot, preparedVote.write))) return;
    }
    throw new Contended('an item is under continuous write contention from other regions');
  }

  /**
   * Writes the value that `decide` computes from the current one, and returns that current value.
   * Throws `Unavailable` only if nothing was written.
   */
  async write(decide: Decide): Promise<string | null> {
    try {
      for (
        let round = 1;
        round <= (this.#pendingWrite ? roundsAfterProposalMax : roundsMax);
        round += 1
      ) {
        const result = await this.#runRound(decide);
        if (result !== undefined) return result.previous;
        await this.#backOff(round);
      }
      throw new Contended('an item is being written in another region');
    } catch (cause) {
      if (this.#pendingWrite === undefined) throw cause;
      throw new OutcomeUnknown('a write was proposed, and may still be chosen', { cause });
    }
  }

  async #runRound(decide: Decide): Promise<Pick<PendingWrite, 'previous'> | undefined> {
    const latestVote = await this.#settleLatest();
    if (latestVote === undefined) return undefined;
    const previousProposal = this.#pendingWrite;
    // The version of our earlier proposal, which its copy holds in `time`, has been decided. The
    // list of writers shows which write won it.
    if (previousProposal !== undefined && latestVote.version >= previousProposal.copy.time) {
      const winningWriteId =
        latestVote.write.writers?.[latestVote.version - previousProposal.copy.time];
      if (winningWriteId === undefined)
        throw new OutcomeUnknown('too many later writes to determine the outcome');
      if (winningWriteId === previousProposal.copy.writers![0]) return previousProposal;
      this.#pendingWrite = undefined;
    }
    this.#pendingWrite ??= this.#buildProposal(latestVote, decide);
    const pending = this.#pendingWrite;
    if (pending === undefined) return { previous: latestVote.write.value };
    return (await this.#tryToChoose(propose(latestVote, this.#ballot, pending.copy)))
      ? pending
      : undefined;
  }

  #buildProposal({ version, write }: CopyVote, decide: Decide): PendingWrite | undefined {
    const value = decide(write.value);
    if (value === undefined) return undefined;
    const writers = [randomBytes(writeIdBytes).toString('base64url'), ...(write.writers ?? [])];
    const { region } = this.#options;
    const copy = { time: version + 1, region, value, writers: writers.slice(0, writersMax) };
    return { previous: write.value, copy };
  }

  /**
   * Returns the latest version, once it is chosen, this region has stored it, and a quorum has
   * promised a ballot for the next version. Returns undefined if another proposer got ahead.
   */
  async #settleLatest(): Promise<CopyVote | undefined> {
    let latestVote = await this.#prepare();
    if (latestVote !== undefined && latestVote.ballot !== learned) {
      if (!(await this.#tryToChoose(propose(latestVote, this.#ballot, latestVote.write))))
        return undefined;
      latestVote = await this.#prepare();
    }
    if (latestVote?.ballot !== learned) return undefined;
    await this.#learn(latestVote);
    return latestVote;
  }

  #prepare(): Promise<CopyVote | undefined> {
    this.#ballot = Math.max(this.#ballot + 1, Math.floor(this.#options.nowMs()));
    return this.#fetchLatestVote({ ballot: this.#ballot });
  }

  async #tryToChoose({ ballot, write }: CopyVote): Promise<boolean> {
    if ((await this.#askQuorum({ ballot, proposal: write })) === undefined) return false;
    await this.#options.learn(write);
    return true;
  }

  async #learn({ version, write }: CopyVote): Promise<void> {
    if (version > this.#localVersion) await this.#options.learn(write);
  }

  async #fetchLatestVote(request: VoteRequest): Promise<CopyVote | undefined> {
    const votes = (await this.#askQuorum(request))?.flatMap((reply) =>
      reply.kind === 'vote' ? reply.vote : [],
    );
    if (votes?.[0]?.ballot === learned) this.#localVersion = votes[0].version;
    return votes && highestVote(votes);
  }

  /**
   * Returns the replies of this region and of the first other region to respond, or undefined if
   * either refused.
   */
  async #askQuorum(request: VoteRequest): Promise<readonly VoteReply[] | undefined> {
    const remoteReply = Promise.any(
      this.#options.remoteAcceptors.map((acceptor) => acceptor(request)),
    ).catch((cause: unknown) => {
      throw new Unavailable('no other region of the table answers', { cause });
    });
    const replies = await Promise.all([this.#options.localAcceptor(request), remoteReply]);
    const higherBallots = replies.flatMap((reply) =>
      reply.kind === 'refused' ? reply.promised : [],
    );
    this.#ballot = Math.max(this.#ballot, ...higherBallots);
    return higherBallots.length === 0 ? replies : undefined;
  }

  #backOff(round: number): Promise<void> {
    return sleep(this.#options.clock, 1 + randomBelow(backOffMs * round));
  }
}
