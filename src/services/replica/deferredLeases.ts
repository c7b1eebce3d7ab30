/**
 * Lazy processing of the lease renewals and grants that repeat unchanged for many groups. A node
 * handles such a round once for all groups, and each replica applies its own part only when its
 * state is next read. With thousands of idle groups, most are read only once in several rounds.
 *
 * Invariant: A replica applies its part of a round with the round's arrival time, and before any
 * later event.
 */
import { isQuorum } from '../../protocol/replication/operators.ts';
import type { GrantMessage, Message, Renew } from '../../protocol/replication/state.ts';
import type { State } from '../../protocol/membership/state.ts';
import { actions, messageHandlers } from './actions.ts';
import type { RunAction, Action } from './actions.ts';

export type LeaseMessage = Renew | GrantMessage;

/** The part of a replica's state that a lease round does not change. */
export type StateWithoutLeases = Omit<State, 'held' | 'grants'>;

export const isLeaseMessage = (message: Message): message is LeaseMessage =>
  message.type === 'renew' || message.type === 'grant';

/** A batch of renewals or grants for many groups. */
export class LeaseRound {
  /** How many times this round has repeated. */
  repeatCount = 0;
  /**
   * The last repetition's send time, on the requesting leader's clock, and its local arrival time.
   */
  sentAtMs = 0;
  nowMs = 0;
  /**
   * The time from which the round supports a lease. Grants count from their request, however late
   * they arrive.
   */
  freshMs = 0;
  /** The node's `version` at the last repetition, or -1 if the round has stopped repeating. */
  version = -1;
}

type RoundTimes = Pick<LeaseRound, 'sentAtMs' | 'nowMs' | 'freshMs'>;

/** All lease rounds of one node. */
export class LeaseRounds {
  /** The total number of repetitions of all rounds. */
  repeatCount = 0;
  /** Incremented whenever any replica changes in a way that affects who is granted a lease. */
  version = 0;
  /** The rounds that are currently repeating. */
  readonly #repeating = new Set<LeaseRound>();

  repeat(round: LeaseRound, { sentAtMs, nowMs, freshMs }: RoundTimes): void {
    round.sentAtMs = sentAtMs;
    round.freshMs = freshMs;
    round.nowMs = nowMs;
    round.version = this.version;
    this.#repeating.add(round);
    round.repeatCount += 1;
    this.repeatCount += 1;
  }

  /**
   * Expires the rounds that have not repeated since `sinceMs` or have been invalidated. Returns
   * true if there were any, in which case replicas must check their own timeouts again.
   */
  expireStale(sinceMs: number): boolean {
    let anyExpired = false;
    for (const round of this.#repeating) {
      if (round.freshMs >= sinceMs && round.version === this.version) continue;
      round.version = -1;
      this.#repeating.delete(round);
      anyExpired = true;
    }
    return anyExpired;
  }
}

interface Participation {
  round: LeaseRound;
  /** The message from the round's first occurrence. Undefined for this replica's own renewal. */
  message: LeaseMessage | undefined;
  appliedCount: number;
}

const participationKey = (message: LeaseMessage | undefined): string | undefined =>
  message?.type === 'grant' ? message.from : message?.type;

export interface DeferredLeasesOptions {
  readonly rounds: LeaseRounds;
  readonly act: RunAction;
  /** Reports a renewal to the failure detector as a heartbeat. */
  readonly onHeartbeat: (renewal: Renew, nowMs: number) => void;
}

/** One replica's parts of the repeating lease rounds. */
export class DeferredLeases {
  readonly #options: DeferredLeasesOptions;
  readonly #parts: Participation[] = [];
  #seenRepeatCount: number;
  /**
   * True while a deferred step runs. Its messages are dropped, because the node already sent them
   * for all groups.
   */
  isReplaying = false;

  constructor(options: DeferredLeasesOptions) {
    this.#options = options;
    this.#seenRepeatCount = options.rounds.repeatCount;
    this.invalidate();
  }

  /**
   * Registers this replica's part in a round, which it has applied up to now. Omit `message` for
   * its own renewal.
   */
  join(round: LeaseRound, message?: LeaseMessage): void {
    const key = participationKey(message);
    const existing = this.#parts.find((part) => participationKey(part.message) === key);
    if (existing === undefined) {
      this.#parts.push({ round, message, appliedCount: round.repeatCount });
      return;
    }
    // A late renewal from an old leader displaces the current leader's. Invalidate the rounds, or
    // the node would grant the current leader's next round without this replica noticing.
    if (existing.round !== round && message !== undefined) this.invalidate();
    existing.round = round;
    existing.message = message;
    existing.appliedCount = round.repeatCount;
  }

  /** Reports pending heartbeats to the failure detector, without applying the deferred steps. */
  reportHeartbeats(): void {
    if (this.#seenRepeatCount === this.#options.rounds.repeatCount) return;
    for (const { round, message, appliedCount } of this.#parts) {
      if (message?.type === 'renew' && appliedCount !== round.repeatCount)
        this.#options.onHeartbeat(message, round.nowMs);
    }
  }

  /**
   * When to check next for a silent leader. While the leader's round repeats, there is no deadline,
   * because the node reports when it stops. After a handover, the old leader's round stops or omits
   * this group.
   */
  leaderCheckDueMs({ dueMs, leader }: { readonly dueMs: number; readonly leader: string }): number {
    const { version } = this.#options.rounds;
    for (const { round, message } of this.#parts) {
      const isFromLeader = message?.type === 'renew' && message.ballot.replica === leader;
      if (isFromLeader && round.version === version) return Infinity;
    }
    return dueMs;
  }

  /**
   * Whether repeating rounds bring timely grants from a quorum. The node reports when that stops.
   */
  isGranted({ members }: State['group']): boolean {
    const { version } = this.#options.rounds;
    let grantors = 1;
    for (const { round, message } of this.#parts) {
      if (message?.type === 'grant' && round.version === version) grantors += 1;
    }
    return isQuorum(grantors, members.length);
  }

  /**
   * Applies the deferred steps. If a round has repeated several times, only the last one matters.
   */
  applyPending(): void {
    if (this.#seenRepeatCount !== this.#options.rounds.repeatCount) this.#applyAll();
  }

  #applyAll(): void {
    this.#seenRepeatCount = this.#options.rounds.repeatCount;
    for (const part of this.#parts) {
      const { round, message } = part;
      if (part.appliedCount === round.repeatCount) continue;
      part.appliedCount = round.repeatCount;
      const { sentAtMs, nowMs } = round;
      this.isReplaying = true;
      if (message === undefined) this.#options.act('Renew', actions.Renew, { nowMs });
      else {
        const [name, action] = messageHandlers[message.type];
        this.#options.act(name, action as Action<object>, {
          message: { ...message, sentAtMs },
          nowMs,
        });
      }
      this.isReplaying = false;
      if (message?.type === 'renew') this.#options.onHeartbeat(message, nowMs);
    }
  }

  /**
   * Invalidates all rounds after a change that affects leases, so that each replica processes the
   * next ones itself.
   */
  invalidate(): void {
    this.#options.rounds.version += 1;
  }
}
