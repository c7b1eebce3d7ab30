/**
 * Limits how many elections a node runs at once across all its groups.
 *
 * Invariants: When thousands of groups lose their leaders together, each election that starts can
 * finish before the other members time out on it. A queued election starts only if no other
 * candidate has campaigned for its group in the meantime.
 */
import type { State } from '../../protocol/membership/state.ts';
import { sameBallot } from '../../protocol/replication/ballot.ts';
import type { Clock, Timer } from '../../platform/clock.ts';

/** The maximum number of concurrent elections. */
export const electionsMax = 64;
/** An election that takes longer may have failed, and no longer counts towards the limit. */
const electionTimeoutMs = 300;
const pollIntervalMs = 10;

export interface Candidate {
  readonly state: () => State;
  readonly elect: () => void;
}

interface QueuedCandidate extends Candidate {
  readonly promisedWhenQueued: State['promised'];
}

export class ElectionScheduler {
  readonly #clock: Clock;
  /** Both maps are keyed by group, so the number of groups on the node bounds their size. */
  readonly #running = new Map<number, { readonly state: () => State; readonly untilMs: number }>();
  readonly #waiting = new Map<number, QueuedCandidate>();
  #timer: Timer | undefined;
  #closed = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Starts a group's election now, or queues it if the limit has been reached. */
  schedule(group: number, candidate: Candidate): void {
    if (this.#running.size >= electionsMax) this.#poll();
    if (this.#running.size < electionsMax) return this.#start(group, candidate);
    this.#waiting.set(group, { ...candidate, promisedWhenQueued: candidate.state().promised });
    this.#schedulePoll();
  }

  #start(group: number, { state, elect }: Candidate): void {
    this.#waiting.delete(group);
    // A replica that already leads can get here, if an answer to its failure detector's question
    // arrives after it has won.
    const { phase, promised, ballot } = state();
    if (phase === 'leader' && sameBallot(promised, ballot)) return;
    this.#running.set(group, { state, untilMs: this.#clock.nowMs() + electionTimeoutMs });
    elect();
  }

  #schedulePoll(): void {
    if (this.#closed || this.#waiting.size === 0) return;
    this.#timer ??= this.#clock.after(pollIntervalMs, () => {
      this.#timer = undefined;
      this.#poll();
      this.#schedulePoll();
    });
  }

  #poll(): void {
    const nowMs = this.#clock.nowMs();
    for (const [group, { state, untilMs }] of this.#running) {
      if (state().phase !== 'candidate' || untilMs <= nowMs) this.#running.delete(group);
    }
    for (const [group, waiting] of this.#waiting) {
      if (this.#running.size >= electionsMax) return;
      this.#waiting.delete(group);
      if (waiting.state().promised === waiting.promisedWhenQueued) this.#start(group, waiting);
    }
  }

  /**
   * Cancels the election of a replica that is being removed, so that it writes no further records.
   */
  cancel(group: number): void {
    this.#waiting.delete(group);
    this.#running.delete(group);
  }

  close(): void {
    this.#closed = true;
    this.#timer?.cancel();
    this.#waiting.clear();
  }
}
