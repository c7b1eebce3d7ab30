/**
 * A fast path for the leases of an idle node, on which the same groups are renewed and granted
 * round after round. Such a round is sent or answered as a whole, and each replica applies its part
 * lazily: see src/services/replica/leaseShares.ts.
 *
 * Invariant: the result is what the replicas would have sent individually. To ensure that, a round
 * is repeated only after the replicas have handled it one by one, and only until anything that
 * affects it changes.
 *
 * Any change of leadership, membership or connection disables this shortcut, and so does recording.
 */
import { LeaseRound } from '../../replica/leaseShares.ts';
import type { LeaseMessage, LeaseRounds } from '../../replica/leaseShares.ts';
import type { Replica } from '../../replica/replica.ts';
import type { Peers, SaidLeases } from './peers.ts';

/** A round received from a peer. */
export interface CameLeases {
  readonly type: LeaseMessage['type'];
  readonly round: LeaseRound;
  readonly count: number;
  readonly node: string;
}

/** The messages that the replicas sent when they handled a round one by one. */
interface Answer {
  readonly changes: number;
  said: readonly SaidLeases[];
}

export interface SteadyLeasesOptions {
  readonly rounds: LeaseRounds;
  readonly peers: Peers;
  /**
   * While a trace is recorded, each action must be logged when it happens, so none may be deferred.
   */
  readonly isTraced: boolean;
}

export class SteadyLeases {
  readonly #o: SteadyLeasesOptions;
  readonly #answers = new WeakMap<LeaseRound, Answer>();
  /** The renewal round of this node's leaders. */
  #own = new LeaseRound();

  constructor(o: SteadyLeasesOptions) {
    this.#o = o;
  }

  /** Renews the leases of all leaders on this node. */
  renew(replicas: Iterable<Replica>, nowMs: number): void {
    if (this.#repeat(this.#own, 'renew', nowMs, nowMs)) return;
    const round = new LeaseRound();
    this.#own = round;
    const said = (): readonly SaidLeases[] => this.#o.peers.saidLeases('renew');
    this.#note(round, said, () => {
      for (const replica of replicas) replica.renew(nowMs, round);
    });
  }

  /**
   * Tries to handle a repeated round as a whole. If this returns false, each replica must handle
   * it.
   */
  again({ round, type }: CameLeases, sentAtMs: number, nowMs: number): boolean {
    return this.#repeat(round, type === 'renew' ? 'grant' : undefined, sentAtMs, nowMs);
  }

  /** Has the replicas handle a round one by one, and caches their response. */
  each({ round, type, count, node }: CameLeases, take: () => void): void {
    // A grant has no response.
    if (type === 'grant') return this.#note(round, () => [], take);
    const said = (): readonly SaidLeases[] => this.#o.peers.saidLeases('grant', node);
    this.#note(round, said, take);
    // A replica that did not grant may do so next time without any counted change, so a partial
    // response is not cached.
    if (this.#answers.get(round)?.said[0]?.count !== count) this.#answers.delete(round);
  }

  #note(round: LeaseRound, said: () => readonly SaidLeases[], say: () => void): void {
    const { rounds, isTraced } = this.#o;
    const { changes } = rounds;
    const isAlone = said().every(({ count }) => count === 0);
    say();
    const isSteady = isAlone && !isTraced && changes === rounds.changes;
    if (isSteady) this.#answers.set(round, { changes, said: said() });
    else this.#answers.delete(round);
  }

  #repeat(
    round: LeaseRound,
    says: LeaseMessage['type'] | undefined,
    sentAtMs: number,
    nowMs: number,
  ): boolean {
    const { rounds, peers } = this.#o;
    const answer = this.#answers.get(round);
    if (answer === undefined || answer.changes !== rounds.changes) return false;
    if (says !== undefined) {
      const said = peers.repeatLeases(says, answer.said, sentAtMs);
      if (said === undefined) return false;
      answer.said = said;
    }
    rounds.repeat(round, { sentAtMs, nowMs, freshMs: says === undefined ? sentAtMs : nowMs });
    return true;
  }
}
