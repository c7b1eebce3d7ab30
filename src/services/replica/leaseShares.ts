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
import { actions, received } from './actions.ts';
import type { Act, Action } from './actions.ts';

export type LeaseMessage = Renew | GrantMessage;

/** The part of a replica's state that a lease round does not change. */
export type Lasting = Omit<State, 'held' | 'grants'>;

export const isLease = (message: Message): message is LeaseMessage =>
  message.type === 'renew' || message.type === 'grant';

/** A batch of renewals or grants for many groups. */
export class LeaseRound {
  /** How many times this round has repeated. */
  repeats = 0;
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
  /** The node's `changes` at the last repetition, or -1 if the round has stopped repeating. */
  changes = -1;
}

type Times = Pick<LeaseRound, 'sentAtMs' | 'nowMs' | 'freshMs'>;

/** All lease rounds of one node. */
export class LeaseRounds {
  /** The total number of repetitions of all rounds. */
  repeats = 0;
  /** Incremented whenever any replica changes in a way that affects who is granted a lease. */
  changes = 0;
  /** The rounds that are currently repeating. */
  readonly #steady = new Set<LeaseRound>();

  repeat(round: LeaseRound, { sentAtMs, nowMs, freshMs }: Times): void {
    round.sentAtMs = sentAtMs;
    round.freshMs = freshMs;
    round.nowMs = nowMs;
    round.changes = this.changes;
    this.#steady.add(round);
    round.repeats += 1;
    this.repeats += 1;
  }

  /**
   * Expires the rounds that have not repeated since `sinceMs` or have been invalidated. Returns
   * true if there were any, in which case replicas must check their own timeouts again.
   */
  cease(sinceMs: number): boolean {
    let some = false;
    for (const round of this.#steady) {
      if (round.freshMs >= sinceMs && round.changes === this.changes) continue;
      round.changes = -1;
      this.#steady.delete(round);
      some = true;
    }
    return some;
  }
}

interface Share {
  round: LeaseRound;
  /** The message from the round's first occurrence. Undefined for this replica's own renewal. */
  message: LeaseMessage | undefined;
  taken: number;
}

const grantorOf = (message: LeaseMessage | undefined): string | undefined =>
  message?.type === 'grant' ? message.from : message?.type;

export interface LeaseSharesOptions {
  readonly rounds: LeaseRounds;
  readonly act: Act;
  /** Reports a renewal to the failure detector as a heartbeat. */
  readonly hear: (renewal: Renew, nowMs: number) => void;
}

/** One replica's parts of the repeating lease rounds. */
export class LeaseShares {
  readonly #o: LeaseSharesOptions;
  readonly #shares: Share[] = [];
  #seen: number;
  /**
   * True while a deferred step runs. Its messages are dropped, because the node already sent them
   * for all groups.
   */
  isSaid = false;

  constructor(o: LeaseSharesOptions) {
    this.#o = o;
    this.#seen = o.rounds.repeats;
    this.changed();
  }

  /**
   * Registers this replica's part in a round, which it has applied up to now. Omit `message` for
   * its own renewal.
   */
  join(round: LeaseRound, message?: LeaseMessage): void {
    const from = grantorOf(message);
    const before = this.#shares.find((share) => grantorOf(share.message) === from);
    if (before === undefined) {
      this.#shares.push({ round, message, taken: round.repeats });
      return;
    }
    // A late renewal from an old leader displaces the current leader's. Invalidate the rounds, or
    // the node would grant the current leader's next round without this replica noticing.
    if (before.round !== round && message !== undefined) this.changed();
    before.round = round;
    before.message = message;
    before.taken = round.repeats;
  }

  /** Reports pending heartbeats to the failure detector, without applying the deferred steps. */
  hear(): void {
    if (this.#seen === this.#o.rounds.repeats) return;
    for (const { round, message, taken } of this.#shares) {
      if (message?.type === 'renew' && taken !== round.repeats) this.#o.hear(message, round.nowMs);
    }
  }

  /**
   * When to check next for a silent leader. While the leader's round repeats, there is no deadline,
   * because the node reports when it stops. After a handover, the old leader's round stops or omits
   * this group.
   */
  dueOf({ dueMs, leader }: { readonly dueMs: number; readonly leader: string }): number {
    const { changes } = this.#o.rounds;
    for (const { round, message } of this.#shares) {
      const isOfLeader = message?.type === 'renew' && message.ballot.replica === leader;
      if (isOfLeader && round.changes === changes) return Infinity;
    }
    return dueMs;
  }

  /**
   * Whether repeating rounds bring timely grants from a quorum. The node reports when that stops.
   */
  isGranted({ members }: State['group']): boolean {
    const { changes } = this.#o.rounds;
    let grantors = 1;
    for (const { round, message } of this.#shares) {
      if (message?.type === 'grant' && round.changes === changes) grantors += 1;
    }
    return isQuorum(grantors, members.length);
  }

  /**
   * Applies the deferred steps. If a round has repeated several times, only the last one matters.
   */
  take(): void {
    if (this.#seen !== this.#o.rounds.repeats) this.#takeAll();
  }

  #takeAll(): void {
    this.#seen = this.#o.rounds.repeats;
    for (const share of this.#shares) {
      const { round, message } = share;
      if (share.taken === round.repeats) continue;
      share.taken = round.repeats;
      const { sentAtMs, nowMs } = round;
      this.isSaid = true;
      if (message === undefined) this.#o.act('Renew', actions.Renew, { nowMs });
      else {
        const [name, action] = received[message.type];
        this.#o.act(name, action as Action<object>, { message: { ...message, sentAtMs }, nowMs });
      }
      this.isSaid = false;
      if (message?.type === 'renew') this.#o.hear(message, nowMs);
    }
  }

  /**
   * Invalidates all rounds after a change that affects leases, so that each replica processes the
   * next ones itself.
   */
  changed(): void {
    this.#o.rounds.changes += 1;
  }
}
