/**
 * Limits how many elections a node runs at once across all its groups.
 *
 * Invariants: When thousands of groups lose their leaders together, each election that starts can
 * finish before the other members time out on it. A queued election starts only if no other
 * candidate has campaigned for its group in the meantime.
 */
import type { State } from '../../protocol/membership/state.ts';
import { sameBallot } from '../../protocol/replication/ballot.ts';
import type { Clock, Timer } from '../../world/clock.ts';

/** The maximum number of concurrent elections. */
export const electionsMax = 64;
/** An election that takes longer may have failed, and no longer counts towards the limit. */
const electionMsMax = 300;
const lookMs = 10;

export interface Candidate {
  readonly state: () => State;
  readonly elect: () => void;
}

interface Waiting extends Candidate {
  readonly before: State['promised'];
}

export class Elections {
  readonly #clock: Clock;
  /** Both maps are keyed by group, so the number of groups on the node bounds their size. */
  readonly #running = new Map<number, { readonly state: () => State; readonly untilMs: number }>();
  readonly #waiting = new Map<number, Waiting>();
  #timer: Timer | undefined;
  #closed = false;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Starts a group's election now, or queues it if the limit has been reached. */
  stand(group: number, candidate: Candidate): void {
    if (this.#running.size >= electionsMax) this.#look();
    if (this.#running.size < electionsMax) return this.#begin(group, candidate);
    this.#waiting.set(group, { ...candidate, before: candidate.state().promised });
    this.#lookSoon();
  }

  #begin(group: number, { state, elect }: Candidate): void {
    this.#waiting.delete(group);
    // A leader can get here through a late answer to a question that it asked before it won.
    const { phase, promised, ballot } = state();
    if (phase === 'leader' && sameBallot(promised, ballot)) return;
    this.#running.set(group, { state, untilMs: this.#clock.nowMs() + electionMsMax });
    elect();
  }

  #lookSoon(): void {
    if (this.#closed || this.#waiting.size === 0) return;
    this.#timer ??= this.#clock.after(lookMs, () => {
      this.#timer = undefined;
      this.#look();
      this.#lookSoon();
    });
  }

  #look(): void {
    const nowMs = this.#clock.nowMs();
    for (const [group, { state, untilMs }] of this.#running) {
      if (state().phase !== 'candidate' || untilMs <= nowMs) this.#running.delete(group);
    }
    for (const [group, waiting] of this.#waiting) {
      if (this.#running.size >= electionsMax) return;
      this.#waiting.delete(group);
      if (waiting.state().promised === waiting.before) this.#begin(group, waiting);
    }
  }

  /**
   * Cancels the election of a replica that is being removed, so that it writes no further records.
   */
  leave(group: number): void {
    this.#waiting.delete(group);
    this.#running.delete(group);
  }

  close(): void {
    this.#closed = true;
    this.#timer?.cancel();
    this.#waiting.clear();
  }
}
