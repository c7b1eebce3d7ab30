/**
 * Avoids sending, during an election, log entries that both members already hold. All logs with the
 * same log ballot are prefixes of that ballot's leader's log. A candidate therefore announces its
 * log ballot and length, and a promise or join omits the entries that its receiver can fill in
 * locally.
 *
 * Invariant: A reassembled message equals the original (OneLogInv). A message that cannot be
 * reassembled is dropped.
 */
import type { EpochMessage } from '../../protocol/membership/state.ts';
import { compareBallots, noBallot, sameBallot } from '../../protocol/replication/ballot.ts';
import type { Ballot } from '../../protocol/replication/ballot.ts';
import { end } from '../../protocol/replication/operators.ts';
import type { Join, Message, PromiseMessage, State } from '../../protocol/replication/state.ts';
import { sizeOf } from './commandCodec.ts';
import { trimmed } from './joining.ts';

/** Announces a candidate's log ballot and log length. */
export interface Holds {
  readonly type: 'holds';
  readonly ballot: Ballot;
  readonly logBallot: Ballot;
  readonly length: number;
}
/**
 * A message without its first `left` entries, which the receiver takes from its log of `logBallot`.
 */
export interface Partly {
  readonly type: 'partly';
  readonly logBallot: Ballot;
  readonly left: number;
  readonly message: Join | PromiseMessage;
}

/** Smaller prefixes are simply sent. Most elections have nothing to omit. */
const leftOutBytesMin = 64 << 10;

/** The log ballot and log length that a member had in the election for `ballot`. */
type Held = Omit<Holds, 'type'>;

type Sent = Message | EpochMessage | Holds | Partly;

export class SharedLog {
  readonly #state: () => State;
  /** Returns how many chosen slots a member has copied; see src/services/replica/joining.ts. */
  readonly #copiedBy: (member: string) => number;
  /**
   * By replica name: the logs announced by candidates, and those of members that promised this
   * replica.
   */
  readonly #asked = new Map<string, Held>();
  readonly #promised = new Map<string, Held>();
  #inherited: Held | undefined;

  constructor(state: () => State, copiedBy: (member: string) => number) {
    this.#state = state;
    this.#copiedBy = copiedBy;
  }

  /** Forgets the previous epoch's logs. */
  entered(): void {
    this.#asked.clear();
    this.#promised.clear();
  }

  /**
   * Stores a candidate's announcement, or reassembles a partial message and delivers it if
   * possible.
   */
  receive(message: Holds | Partly, take: (whole: Join | PromiseMessage) => void): void {
    if (message.type === 'partly') {
      const whole = this.#whole(message);
      if (whole !== undefined) take(whole);
      return;
    }
    const { ballot, logBallot, length } = message;
    this.#asked.set(ballot.replica, { ballot, logBallot, length });
  }

  /** Returns the messages to send, in order, in place of a protocol message. */
  sent(message: Message | EpochMessage): readonly Sent[] {
    if (message.type === 'join') {
      const join = this.#join(message);
      return join === undefined ? [] : [join];
    }
    if (message.type === 'prepare') {
      const own = this.#own(message.ballot);
      return own === undefined ? [message] : [{ type: 'holds', ...own }, message];
    }
    if (message.type !== 'promise') return [message];
    const asked = this.#asked.get(message.ballot.replica);
    return [this.#without(message, message.logBallot, asked) ?? message];
  }

  /**
   * Shrinks a join. If many chosen entries remain, returns undefined, and the member must copy
   * them.
   */
  #join(message: Join): Join | Partly | undefined {
    const { commit } = this.#state();
    const copied = this.#copiedBy(message.to);
    const own = this.#own(message.ballot);
    const held = this.#promised.get(message.to);
    const partly = own && this.#without(message, own.logBallot, held, own.length);
    if (partly?.message.type === 'join') {
      const { left, message: rest } = partly;
      const after = { ...rest, start: rest.start + left };
      if (trimmed(after, copied, commit) === after) return partly;
    }
    return trimmed(message, copied, commit);
  }

  #without(
    message: Join | PromiseMessage,
    logBallot: Ballot,
    held: Held | undefined,
    through = Infinity,
  ): Partly | undefined {
    if (held === undefined || !sameBallot(held.ballot, message.ballot)) return undefined;
    if (!sameBallot(held.logBallot, logBallot)) return undefined;
    const { start, entries } = message;
    const left = Math.min(held.length, through, end(message)) - start;
    let bytes = 0;
    for (const command of entries.slice(0, Math.max(0, left))) bytes += sizeOf(command);
    if (bytes < leftOutBytesMin) return undefined;
    return {
      type: 'partly',
      logBallot,
      left,
      message: { ...message, entries: entries.slice(left) },
    };
  }

  /** This candidate's log or, once it has won, the log that it adopted. */
  #own(ballot: Ballot): Held | undefined {
    const { phase, ballot: own, logBallot, log } = this.#state();
    if (phase === 'follower' || !sameBallot(own, ballot)) return undefined;
    if (phase === 'candidate') return { ballot, logBallot, length: log.length };
    return sameBallot(this.#inherited?.ballot ?? noBallot, ballot) ? this.#inherited : undefined;
  }

  /** Reassembles a message. Returns undefined if this replica lacks the omitted entries. */
  #whole({ logBallot, left, message }: Partly): Join | PromiseMessage | undefined {
    const { log, logBallot: now } = this.#state();
    const { ballot, start, entries } = message;
    const joined = { ballot, logBallot: now, length: log.length };
    const own = message.type === 'promise' ? this.#own(ballot) : joined;
    if (own === undefined || start < log.base || start + left > own.length) return undefined;
    // A member that has already joined this ballot holds all entries of the join.
    const same = sameBallot(own.logBallot, logBallot);
    if (!same && !(message.type === 'join' && sameBallot(now, ballot))) return undefined;
    return { ...message, entries: [...log.slice(start + 1, start + left), ...entries] };
  }

  /** Called before a promise is processed, since it may win the election and replace the log. */
  receives(message: PromiseMessage): void {
    const { ballot, logBallot, from } = message;
    const { ballot: own, phase, logBallot: ownLogBallot, log, votes } = this.#state();
    if (!sameBallot(own, ballot)) return;
    this.#promised.set(from, { ballot, logBallot, length: end(message) });
    if (phase !== 'candidate') return;
    let best: Held = { ballot, logBallot: ownLogBallot, length: log.length };
    for (const vote of [...votes, message]) {
      const order = compareBallots(vote.logBallot, best.logBallot);
      if (order < 0 || (order === 0 && end(vote) <= best.length)) continue;
      best = { ballot, logBallot: vote.logBallot, length: end(vote) };
    }
    this.#inherited = best;
  }
}
