/**
 * Whether a leader is of any use: one that stays without a lease may be heard by its members, and
 * hears too few of them. What must hold: it gives up, so that another one may lead within a second.
 */
import { hasLease } from '../../protocol/replication/operators.ts';
import type { State } from '../../protocol/replication/state.ts';

/** The other half of that second is for the election. */
const patienceMs = 500;
/** It looks twice, each time up to a tick late. */
const lateMs = 200;

/** How long after it has heard the last of its members a leader has given up. */
export const givenUpMs = (leaseMs: number): number => leaseMs + patienceMs + lateMs;

/** When the lease runs out that a quorum has granted. */
function leaseEndMs({ group: { members }, held }: State): number {
  const ends = members.map((member) => held[member] ?? 0).sort((a, b) => b - a);
  return ends[Math.floor(members.length / 2)] ?? 0;
}

export class LeaseWatch {
  /** The end of a lease that was seen to be over. Patience counts from then: a process that was stopped has not asked yet. */
  #missedMs = -1;
  #dueMs = 0;

  /** It leads from now on, and has a lease's time to get its first one. */
  begin({ group }: Pick<State, 'group'>, nowMs: number): void {
    this.#missedMs = -1;
    this.#dueMs = nowMs + group.leaseMs;
  }

  isUseless(state: State, nowMs: number): boolean {
    if (nowMs < this.#dueMs) return false;
    const endMs = leaseEndMs(state);
    // Who has the lease is decided in one place.
    if (hasLease(state, nowMs)) this.#dueMs = endMs > nowMs ? endMs : nowMs + patienceMs;
    else if (endMs === this.#missedMs) return true;
    else {
      this.#missedMs = endMs;
      this.#dueMs = nowMs + patienceMs;
    }
    return false;
  }

  /** When to look next. */
  get dueMs(): number {
    return this.#dueMs;
  }
}
