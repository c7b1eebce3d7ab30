/**
 * Leases of a node at rest: the same groups are renewed, and granted, round after round. Such a round is
 * sent, or answered, as a whole, and the replicas take their shares later; see leaseShares.ts. What must
 * hold: it is what the replicas would say one by one. So a round in which each of them says it comes
 * first, and another one as soon as anything has changed that decides it.
 *
 * Any change of leadership, membership or connection disables this shortcut, and so does recording.
 */
import { LeaseRound } from '../../replica/leaseShares.ts';
import type { LeaseMessage, LeaseRounds } from '../../replica/leaseShares.ts';
import type { Replica } from '../../replica/replica.ts';
import type { Peers, SaidLeases } from './peers.ts';

/** A round that a node has sent. */
export interface CameLeases {
  readonly type: LeaseMessage['type'];
  readonly round: LeaseRound;
  readonly count: number;
  readonly node: string;
}

/** What the replicas said when they took a round one by one. */
interface Answer {
  readonly changes: number;
  said: readonly SaidLeases[];
}

export interface SteadyLeasesOptions {
  readonly rounds: LeaseRounds;
  readonly peers: Peers;
  /** Each action is recorded when it is taken: none is put off. */
  readonly isTraced: boolean;
}

export class SteadyLeases {
  readonly #o: SteadyLeasesOptions;
  readonly #answers = new WeakMap<LeaseRound, Answer>();
  /** Of the leaders here. */
  #own = new LeaseRound();

  constructor(o: SteadyLeasesOptions) {
    this.#o = o;
  }

  /** Renews the leases of all leaders here. */
  renew(replicas: Iterable<Replica>, nowMs: number): void {
    if (this.#repeat(this.#own, 'renew', nowMs, nowMs)) return;
    const round = new LeaseRound();
    this.#own = round;
    const said = (): readonly SaidLeases[] => this.#o.peers.saidLeases('renew');
    this.#note(round, said, () => {
      for (const replica of replicas) replica.renew(nowMs, round);
    });
  }

  /** Whether a round that has come again is dealt with: else each replica takes it. */
  again({ round, type }: CameLeases, sentAtMs: number, nowMs: number): boolean {
    return this.#repeat(round, type === 'renew' ? 'grant' : undefined, sentAtMs, nowMs);
  }

  /** Has the replicas take a round one by one. */
  each({ round, type, count, node }: CameLeases, take: () => void): void {
    // To a grant nobody says anything.
    if (type === 'grant') return this.#note(round, () => [], take);
    const said = (): readonly SaidLeases[] => this.#o.peers.saidLeases('grant', node);
    this.#note(round, said, take);
    // Who did not grant may do so the next time, and nothing would tell.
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
