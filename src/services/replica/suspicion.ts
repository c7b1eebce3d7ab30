/**
 * Decides, for one replica, when the group's leader should be replaced. It runs the failure
 * detector of specs/detection once per leader's term, and a failed election starts a new term. A
 * replica that knows of no leader behaves as if the leader were silent.
 *
 * Invariant: The detector's state changes only through its own actions.
 */
import * as detector from '../../protocol/failureDetector.ts';
import type { Follower, Setup } from '../../protocol/failureDetector.ts';
import { sameBallot } from '../../protocol/replication/ballot.ts';
import type { Ballot } from '../../protocol/replication/ballot.ts';
import type { Message } from '../../protocol/replication/state.ts';
import type { Answer, Question } from './messageCodec.ts';

export interface SuspicionTimes {
  /** The leader is suspected after this much silence. */
  readonly suspectMs: number;
  /** The extra delay for each candidate that ranks ahead of this replica. */
  readonly staggerMs: number;
  /** The delay before a failed question or election is retried. It doubles with each election. */
  readonly retryMs: number;
  /** At startup, a further delay for each candidate that ranks ahead of this replica. */
  readonly beginMs: number;
  /** The current extra delay for this whole node, which is nonzero while its disk is slow. */
  readonly holdBackMs?: () => number;
}

const nobody = '';
/**
 * The maximum number of times that the election timeout doubles. A slow disk can take a second to
 * persist a promise.
 */
const doubledMax = 2;
/** How long an announced successor is preferred, in case the leader decides not to hand over. */
const successorMs = 2_000;
/** The number of timeouts between two probes. An ordinary failover ends before the first probe. */
const probeTimeouts = 2;

export class Suspicion {
  readonly #times: SuspicionTimes;
  readonly #candidates: readonly string[];
  /**
   * The number of candidates ahead of this replica, excluding the last known leader. -1 if it
   * cannot lead.
   */
  #rank: number;
  readonly #ask: (message: Question) => void;
  readonly #elect: () => void;
  readonly #isBurden: (nowMs: number) => boolean;
  readonly #beganMs: number;
  #hasAbstained = false;
  #setup: Setup;
  #state: Follower;
  /**
   * The number of questions asked in earlier terms. It offsets question numbers, so that old
   * answers are ignored.
   */
  #askedBefore = 0;
  #seenMs: number;
  /** The time of the latest heartbeat that has not been applied to the detector yet, or -1. */
  #heardMs = -1;
  /** The earliest time for the next question or election. */
  #nextMs = 0;
  /** The number of elections that this replica has started since there last was a leader. */
  #elections = 0;
  #successor: { readonly replica: string; readonly untilMs: number } | undefined;

  constructor(o: {
    readonly self: string;
    readonly members: readonly string[];
    /** The members that may lead. */
    readonly candidates: readonly string[];
    readonly times: SuspicionTimes;
    readonly nowMs: number;
    readonly ask: (message: Question) => void;
    readonly elect: () => void;
    /**
     * Whether the others can elect a leader without this replica's vote, and that leader could then
     * serve sooner.
     */
    readonly isBurden?: (nowMs: number) => boolean;
  }) {
    this.#times = o.times;
    this.#candidates = o.candidates;
    this.#rank = o.candidates.indexOf(o.self);
    this.#ask = o.ask;
    this.#elect = o.elect;
    this.#isBurden = o.isBurden ?? (() => false);
    this.#beganMs = o.nowMs;
    this.#seenMs = o.nowMs;
    this.#setup = this.#setupFor(o.self, o.members, nobody);
    this.#state = this.#silent();
    this.#nextMs = o.nowMs + this.#rank * o.times.beginMs + this.#patience();
  }

  #setupFor(self: string, members: readonly string[], leader: string): Setup {
    const { suspectMs } = this.#times;
    return {
      self,
      members,
      leader,
      timeout: suspectMs,
      interval: 1,
      questionMax: Number.MAX_SAFE_INTEGER,
    };
  }

  /** The detector's state for a term whose leader has been silent for the whole timeout. */
  #silent(): Follower {
    return detector.advance(detector.init('follower', this.#setup), {
      elapsed: this.#setup.timeout,
    });
  }

  /** Starts a new term. */
  #begin(state: Follower): void {
    this.#askedBefore += this.#state.question;
    this.#state = state;
  }

  #retryMs(): number {
    return this.#times.retryMs * 2 ** Math.min(this.#elections, doubledMax);
  }

  /** Starts an election, and postpones further questions so that they do not disrupt it. */
  #stand(nowMs: number): void {
    this.#nextMs = Math.max(this.#nextMs, nowMs + this.#retryMs());
    this.#elections += 1;
    this.#elect();
  }

  #patience(): number {
    return this.#rank * this.#times.staggerMs + (this.#times.holdBackMs?.() ?? 0);
  }

  /** The leader as this replica knows it, or '' for none. */
  get leader(): string {
    return this.#setup.leader;
  }

  /** Records a heartbeat from the current leader or a new one. */
  heard(leader: string, nowMs: number): void {
    // While the leader is not suspected, only its latest heartbeat matters, so defer the work.
    if (leader === this.#setup.leader && this.#state.phase === 'following') this.#heardMs = nowMs;
    else this.#hear(leader, nowMs);
  }

  /** Applies the deferred heartbeat, if any. */
  #catchUp(): void {
    if (this.#heardMs >= 0) this.#hear(this.#setup.leader, this.#heardMs);
  }

  #hear(leader: string, nowMs: number): void {
    this.#heardMs = -1;
    this.#advance(nowMs);
    if (leader !== this.#setup.leader) {
      const { self, members } = this.#setup;
      this.#setup = this.#setupFor(self, members, leader);
      this.#rank = this.#candidates.filter((each) => each !== leader).indexOf(self);
      this.#begin(detector.init('follower', this.#setup));
      this.#elections = 0;
      this.#nextMs = nowMs + this.#state.left + this.#patience();
      return;
    }
    this.#take(detector.receiveHeartbeat(this.#state, this.#setup), nowMs);
    if (this.#state.left > 0) this.#nextMs = nowMs + this.#state.left + this.#patience();
  }

  /**
   * Treats any message that only the leader of the promised ballot sends as a heartbeat. Returns
   * true if the known leader changed.
   */
  hear({ type, ballot }: Message, promised: Ballot, nowMs: number): boolean {
    const before = this.leader;
    if (type === 'relinquish') {
      if (before === ballot.replica) this.handedOver(nowMs);
    } else if (sameBallot(ballot, promised)) {
      if (type === 'prepare') this.yields(nowMs);
      if (type === 'renew' || type === 'accept' || type === 'commit' || type === 'join')
        this.heard(ballot.replica, nowMs);
    }
    return this.leader !== before;
  }

  /**
   * Called when the group has no leader. This replica waits `waitMs` to let the others campaign
   * first.
   */
  vacant(nowMs: number, waitMs: number): void {
    const { self, members } = this.#setup;
    this.#setup = this.#setupFor(self, members, nobody);
    this.#heardMs = -1;
    this.#begin(this.#silent());
    this.#elections = 0;
    this.#seenMs = nowMs;
    this.#nextMs = nowMs + waitMs + this.#patience();
  }

  /** If the leader hands over soon, `replica` campaigns first. */
  expectSuccessor(replica: string, nowMs: number): void {
    this.#successor = { replica, untilMs: nowMs + successorMs };
  }

  /**
   * Called when the leader announces that it has stepped down. No questions are needed, so the
   * first candidate campaigns at once. The others wait, because two winners in a row make the group
   * wait out a lease.
   */
  handedOver(nowMs: number): void {
    const successor = this.#successor;
    this.#successor = undefined;
    if (successor !== undefined && nowMs < successor.untilMs && this.#rank >= 0)
      this.#rank = successor.replica === this.#setup.self ? 0 : Math.max(1, this.#rank);
    this.vacant(nowMs, this.#rank > 0 ? this.#times.retryMs : 0);
    if (this.#rank < 0 || this.#patience() > 0) return;
    this.#stand(nowMs);
  }

  /**
   * Called after promising another candidate's ballot. Gives that candidate time to win, and
   * ignores answers to earlier questions, because two winners in a row make the group wait out a
   * lease.
   */
  yields(nowMs: number): void {
    this.#catchUp();
    if (this.#state.phase === 'asking') {
      this.#advance(nowMs);
      this.#begin(this.#silent());
    }
    this.#nextMs = Math.max(this.#nextMs, nowMs + this.#retryMs() + this.#patience());
  }

  /**
   * Whether to ignore a candidate's prepare. This happens at most once: a candidate that needs this
   * vote campaigns again, and one that has won sends the prepare again.
   */
  abstains(nowMs: number): boolean {
    if (this.#hasAbstained || !this.#isBurden(nowMs)) return false;
    this.#hasAbstained = true;
    this.yields(nowMs);
    return true;
  }

  /**
   * Lets the others campaign first. They may not yet have timed out on the leader from before this
   * replica's restart.
   */
  #standBack(): void {
    const { suspectMs, retryMs } = this.#times;
    this.#nextMs = Math.max(this.#nextMs, this.#beganMs + suspectMs + retryMs);
  }

  #advance(nowMs: number): void {
    this.#state = detector.advance(this.#state, { elapsed: nowMs - this.#seenMs });
    if (this.#state.left > 0) this.#nextMs = nowMs + this.#state.left + this.#patience();
    this.#seenMs = nowMs;
  }

  #take(step: detector.Step<Follower> | undefined, nowMs: number): void {
    if (step === undefined) return;
    this.#state = step.state;
    for (const output of step.outputs) if (output.kind === 'elect') this.#stand(nowMs);
  }

  /** Ticks before this time have nothing to do, unless a message arrives. */
  get dueMs(): number {
    if (this.#heardMs >= 0)
      return this.#heardMs + this.#setup.timeout + Math.max(0, this.#patience());
    return Math.max(this.#seenMs + this.#state.left, this.#nextMs);
  }

  /**
   * Asks the other members about the leader when that is due. After a failed election, starts a new
   * term.
   */
  tick(nowMs: number): void {
    this.#catchUp();
    // Fast path: the leader was heard recently.
    if (nowMs - this.#seenMs < this.#state.left) return;
    this.#advance(nowMs);
    // Only the first candidate asks early enough to learn whether the others still hear a leader.
    // The rest lose nothing by waiting.
    if (this.#rank > 0 && this.#isBurden(nowMs)) this.#standBack();
    if (this.#state.left > 0 || nowMs < this.#nextMs) return;
    this.#nextMs = nowMs + this.#times.retryMs + this.#patience();
    if (this.#state.phase === 'electing') this.#begin(this.#silent());
    const step = detector.ask(this.#state, this.#setup);
    if (step === undefined) return;
    this.#state = step.state;
    const number = this.#askedBefore + this.#state.question;
    this.#ask({ type: 'question', from: this.#setup.self, number });
    // A group with a single member needs no answers.
    this.#take(detector.elect(this.#state, this.#setup), nowMs);
  }

  /**
   * Replaces `tick` for a replica that cannot lead. While there is no leader, it asks the other members
   * whether they hear one. The detector takes no step, so it ignores the answers.
   */
  probe(nowMs: number): void {
    this.#catchUp();
    if (nowMs < this.#nextMs + probeTimeouts * this.#times.suspectMs) return;
    this.#nextMs = nowMs;
    this.#ask({ type: 'question', from: this.#setup.self, number: 0 });
  }

  /** Answers whether this replica hears the leader. */
  answer({ from, number }: Question, nowMs: number): Answer {
    this.#catchUp();
    this.#advance(nowMs);
    const to = this.#setup.self;
    const asked = { type: 'Question', from, to, number } as const;
    const [output] = detector.answer(this.#state, { message: asked }).outputs;
    const hears =
      output?.kind === 'send' && output.message.type === 'Answer' && output.message.hears;
    return { type: 'answer', from: to, number, hears };
  }

  receiveAnswer({ from, number: asked, hears }: Answer, nowMs: number): void {
    this.#catchUp();
    this.#advance(nowMs);
    const to = this.#setup.self;
    if (hears && this.#isBurden(nowMs)) this.#standBack();
    const number = asked - this.#askedBefore;
    const message = { type: 'Answer', from, to, number, hears } as const;
    this.#take(detector.receiveAnswer(this.#state, { message }, this.#setup), nowMs);
    this.#take(detector.elect(this.#state, this.#setup), nowMs);
  }
}
