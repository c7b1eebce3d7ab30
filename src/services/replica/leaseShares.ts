/**
 * Renewals and grants of leases that come again and again for many groups at once. A node takes such a
 * round as a whole, and each replica its share of it before anybody looks at its state: of thousands
 * of groups at rest most are looked at once in several rounds. What must hold: a share is taken as of
 * the time when its round came, and before anything that came later.
 */
import { isQuorum } from '../../protocol/replication/operators.ts';
import type { GrantMessage, Message, Renew } from '../../protocol/replication/state.ts';
import type { State } from '../../protocol/membership/state.ts';
import { actions, received } from './actions.ts';
import type { Act, Action } from './actions.ts';

export type LeaseMessage = Renew | GrantMessage;

/** What a round of leases leaves as it is. */
export type Lasting = Omit<State, 'held' | 'grants'>;

export const isLease = (message: Message): message is LeaseMessage =>
  message.type === 'renew' || message.type === 'grant';

/** Leases of many groups that were renewed, or granted, together. */
export class LeaseRound {
  /** How often the same has come again. */
  repeats = 0;
  /** Of the last time: by the clock of who asked for the leases, and when it came. */
  sentAtMs = 0;
  nowMs = 0;
  /** Since when it bears out a lease: grants do from when they were asked for, however late they come. */
  freshMs = 0;
  /** Of all rounds when it came again last; -1: it has ceased. */
  changes = -1;
}

type Times = Pick<LeaseRound, 'sentAtMs' | 'nowMs' | 'freshMs'>;

/** All rounds of one node. */
export class LeaseRounds {
  /** How often any of them has come again. */
  repeats = 0;
  /** Changes of what decides who is granted a lease, in any replica. */
  changes = 0;
  /** Those that come again. */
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
   * Whether one that came again and again has not come since a time, or may not come so any more: who
   * relied on it has to look for himself.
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
  /** What came first; undefined: this replica renews its own lease. */
  message: LeaseMessage | undefined;
  taken: number;
}

const grantorOf = (message: LeaseMessage | undefined): string | undefined =>
  message?.type === 'grant' ? message.from : message?.type;

export interface LeaseSharesOptions {
  readonly rounds: LeaseRounds;
  readonly act: Act;
  /** What tells that the leader is there. */
  readonly hear: (renewal: Renew, nowMs: number) => void;
}

/** The shares of one replica. */
export class LeaseShares {
  readonly #o: LeaseSharesOptions;
  readonly #shares: Share[] = [];
  #seen: number;
  /** What the replica says now has been said, for all groups at once. */
  isSaid = false;

  constructor(o: LeaseSharesOptions) {
    this.#o = o;
    this.#seen = o.rounds.repeats;
    this.changed();
  }

  /** The replica has its part in a round, and has taken it until now; without a message its own renewal. */
  join(round: LeaseRound, message?: LeaseMessage): void {
    const from = grantorOf(message);
    const before = this.#shares.find((share) => grantorOf(share.message) === from);
    if (before === undefined) {
      this.#shares.push({ round, message, taken: round.repeats });
      return;
    }
    // What a leader of before renews late takes the place of what the newest one does: that one's next
    // round would be granted as a whole, and this replica would not know.
    if (before.round !== round && message !== undefined) this.changed();
    before.round = round;
    before.message = message;
    before.taken = round.repeats;
  }

  /** What tells that the leader is there is not put off: whoever looks for no more leaves the rest. */
  hear(): void {
    if (this.#seen === this.#o.rounds.repeats) return;
    for (const { round, message, taken } of this.#shares) {
      if (message?.type === 'renew' && taken !== round.repeats) this.#o.hear(message, round.nowMs);
    }
  }

  /**
   * When to look whether its leader is silent: not before the node says so, where that one is heard for
   * all its groups at once. The round of one that has handed over comes no more, or without this group.
   */
  dueOf({ dueMs, leader }: { readonly dueMs: number; readonly leader: string }): number {
    const { changes } = this.#o.rounds;
    for (const { round, message } of this.#shares) {
      const isOfLeader = message?.type === 'renew' && message.ballot.replica === leader;
      if (isOfLeader && round.changes === changes) return Infinity;
    }
    return dueMs;
  }

  /** Whether a quorum grants it the lease in good time, round after round: the node says when that ceases. */
  isGranted({ members }: State['group']): boolean {
    const { changes } = this.#o.rounds;
    let grantors = 1;
    for (const { round, message } of this.#shares) {
      if (message?.type === 'grant' && round.changes === changes) grantors += 1;
    }
    return isQuorum(grantors, members.length);
  }

  /** Takes what is due; where a round came several times the last one tells all. */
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

  /** What decides who is granted a lease has changed: the next rounds are taken one by one. */
  changed(): void {
    this.#o.rounds.changes += 1;
  }
}
