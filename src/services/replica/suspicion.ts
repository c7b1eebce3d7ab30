/**
 * Whether the leader of a group is to be replaced, as one replica sees it: the failure detector of
 * specs/detection over the term of one leader after the other; an election that came to nothing begins
 * another one. A replica that knows of no leader treats the group as one whose leader is silent. What must
 * hold: the detector's state changes by its own actions alone.
 */
import * as detector from '../../protocol/failureDetector.ts';
import type { Follower, Setup } from '../../protocol/failureDetector.ts';
import { sameBallot } from '../../protocol/replication/ballot.ts';
import type { Ballot } from '../../protocol/replication/ballot.ts';
import type { Message } from '../../protocol/replication/state.ts';
import type { Answer, Question } from './messageCodec.ts';

export interface SuspicionTimes {
  /** Silence after which the leader is suspected. */
  readonly suspectMs: number;
  /** How long a replica waits longer for each one that stands before it in the group. */
  readonly staggerMs: number;
  /** Between two questions, or two elections, that came to nothing; each next election has twice as long. */
  readonly retryMs: number;
  /** How long a replica that begins waits longer for each one that stands before it. */
  readonly beginMs: number;
  /** How much later than others this node does anything of it now: its disk is slow. */
  readonly holdBackMs?: () => number;
}

const nobody = '';
/** How often the time that an election has is doubled: a slow disk takes a second to keep a promise. */
const doubledMax = 2;
/** How long an announced successor is preferred, in case the leader decides not to hand over. */
const successorMs = 2_000;
/** Timeouts between two probes: an ordinary failover is over before the first. */
const probeTimeouts = 2;

export class Suspicion {
  readonly #times: SuspicionTimes;
  readonly #candidates: readonly string[];
  /** How many of those that may lead stand before it, the leader it knew last not counted; or -1. */
  #rank: number;
  readonly #ask: (message: Question) => void;
  readonly #elect: () => void;
  readonly #isBurden: (nowMs: number) => boolean;
  readonly #beganMs: number;
  #hasAbstained = false;
  #setup: Setup;
  #state: Follower;
  /** Questions of earlier terms: nobody takes an answer to one of them for one of this. */
  #askedBefore = 0;
  #seenMs: number;
  /** When the leader was heard last, if nobody has looked since; else -1. */
  #heardMs = -1;
  /** When the next question or election may be made. */
  #nextMs = 0;
  /** In which this replica stood since there was a leader. */
  #elections = 0;
  #successor: { readonly replica: string; readonly untilMs: number } | undefined;

  constructor(o: {
    readonly self: string;
    readonly members: readonly string[];
    /** Those members that may lead. */
    readonly candidates: readonly string[];
    readonly times: SuspicionTimes;
    readonly nowMs: number;
    readonly ask: (message: Question) => void;
    readonly elect: () => void;
    /** The others can elect without this replica, and whom they elect so serves sooner. */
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

  /** Of a term whose leader nobody has heard for the whole timeout. */
  #silent(): Follower {
    return detector.advance(detector.init('follower', this.#setup), {
      elapsed: this.#setup.timeout,
    });
  }

  /** Another term begins. */
  #begin(state: Follower): void {
    this.#askedBefore += this.#state.question;
    this.#state = state;
  }

  #retryMs(): number {
    return this.#times.retryMs * 2 ** Math.min(this.#elections, doubledMax);
  }

  /** What is asked again meanwhile must not end an election that is still to be won. */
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

  /** The leader was heard, or another one than before. */
  heard(leader: string, nowMs: number): void {
    // Where nothing was to be asked, the last time that the leader was heard is the one that counts.
    if (leader === this.#setup.leader && this.#state.phase === 'following') this.#heardMs = nowMs;
    else this.#hear(leader, nowMs);
  }

  /** What is put off until somebody looks. */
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
   * What only the leader of the promised ballot sends tells that it is there. True where that is
   * another one than this replica knew.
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

  /** The leader gave up: there is none to wait for, but this replica lets others go first. */
  vacant(nowMs: number, waitMs: number): void {
    const { self, members } = this.#setup;
    this.#setup = this.#setupFor(self, members, nobody);
    this.#heardMs = -1;
    this.#begin(this.#silent());
    this.#elections = 0;
    this.#seenMs = nowMs;
    this.#nextMs = nowMs + waitMs + this.#patience();
  }

  /** If the leader hands over soon, `replica` stands for election first. */
  expectSuccessor(replica: string, nowMs: number): void {
    this.#successor = { replica, untilMs: nowMs + successorMs };
  }

  /**
   * The leader itself said that it leads no more: nobody needs to be asked, and the first of the
   * others stands for election now. They give it time: two that win one after the other cost a lease.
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
   * Another one stands for election, and this replica has promised it: that one is given time, whatever
   * is answered to a question of before. Two that win one after the other cost a lease.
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
   * Whether a candidate is left without an answer. That happens once: one that needs this vote stands
   * again, and one that has won asks again.
   */
  abstains(nowMs: number): boolean {
    if (this.#hasAbstained || !this.#isBurden(nowMs)) return false;
    this.#hasAbstained = true;
    this.yields(nowMs);
    return true;
  }

  /** Others may still hear who led before this replica began: they will miss that one, and are to stand first. */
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

  /** A tick before has nothing to do, unless something is received. */
  get dueMs(): number {
    if (this.#heardMs >= 0)
      return this.#heardMs + this.#setup.timeout + Math.max(0, this.#patience());
    return Math.max(this.#seenMs + this.#state.left, this.#nextMs);
  }

  /** Asks where it is time; after an election that came to nothing, everything anew. */
  tick(nowMs: number): void {
    this.#catchUp();
    // Most ticks find that the leader was heard not long ago.
    if (nowMs - this.#seenMs < this.#state.left) return;
    this.#advance(nowMs);
    // Only the first of a group asks early enough to learn who is heard; the others lose nothing by waiting.
    if (this.#rank > 0 && this.#isBurden(nowMs)) this.#standBack();
    if (this.#state.left > 0 || nowMs < this.#nextMs) return;
    this.#nextMs = nowMs + this.#times.retryMs + this.#patience();
    if (this.#state.phase === 'electing') this.#begin(this.#silent());
    const step = detector.ask(this.#state, this.#setup);
    if (step === undefined) return;
    this.#state = step.state;
    const number = this.#askedBefore + this.#state.question;
    this.#ask({ type: 'question', from: this.#setup.self, number });
    // In a group of one there is nobody to ask.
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

  /** Whether it hears the leader itself. */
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
