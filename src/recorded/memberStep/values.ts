/**
 * Converts a replica's state and messages to the TLA+ values that Replication and Membership share.
 *
 * Invariant: A lease is represented by its remaining time.
 */
import type { TlaValue } from 'bisim/recorder';
import type { Message, Output, State } from '../../protocol/membership/state.ts';
import type { Ballot } from '../../protocol/replication/ballot.ts';
import type { CommandLog } from '../../protocol/replication/commandLog.ts';
import type { Grant, Image } from '../../protocol/replication/state.ts';
import { me, type MemberNames } from './names.ts';
import { countsAlone, type Taken } from './taken.ts';

export type View = Readonly<Record<string, TlaValue>>;

/** The spec's `Lease`: the remaining time of a lease that was just granted. */
const full = 1_000_000_000;

/** A placeholder for truncated commands, which only the archive still has. */
const gone: TlaValue = new Set(['gone']);

const nobody: Readonly<Record<string, number>> = { [me]: 0, a: 0, b: 0, c: 0, d: 0 };

export class StepValues {
  readonly names: MemberNames;
  protected readonly step: Taken;
  readonly #nowMs: number;

  constructor(taken: Taken, names: MemberNames) {
    this.step = taken;
    this.names = names;
    this.#nowMs = taken.args.nowMs ?? 0;
  }

  /** The spec's remaining time for a lease with a total duration of `wholeMs`. */
  #left(leftMs: number, wholeMs: number): number {
    return leftMs === wholeMs ? full : Math.max(0, leftMs);
  }

  #grant(ballot: Ballot, leftMs: number): TlaValue {
    const { leaseMs, driftMs } = this.step.before.group;
    return { bal: this.names.ballot(ballot), left: this.#left(leftMs, leaseMs + driftMs) };
  }

  /** Whether the leases that were granted to this ballot are hidden from the spec. */
  isSpared(_ballot: Ballot): boolean {
    return false;
  }

  grants(all: readonly Grant[]): TlaValue {
    const left = all.filter(
      ({ ballot, untilMs }) => untilMs > this.#nowMs && !this.isSpared(ballot),
    );
    return new Set(left.map(({ ballot, untilMs }) => this.#grant(ballot, untilMs - this.#nowMs)));
  }

  message(message: Message): TlaValue {
    const { type } = message;
    const n = this.names;
    if (type === 'epoch') {
      const { epoch, members, start, entries } = message;
      const of = { type, epoch: n.epoch(epoch), members: n.members(members) };
      return { ...of, start: n.slot(start), entries: n.commands(entries, start) };
    }
    const bal = n.ballot(message.ballot);
    switch (type) {
      case 'prepare':
        return { type, bal, commit: n.slot(message.commit) };
      case 'promise': {
        const { from, logBallot, start, entries } = message;
        const given = message.grants.filter(({ ballot }) => !this.isSpared(ballot));
        const grants = new Set(given.map(({ ballot, leftMs }) => this.#grant(ballot, leftMs)));
        const log = { start: n.slot(start), entries: n.commands(entries, start) };
        return { type, bal, from: n.member(from), logBallot: n.ballot(logBallot), ...log, grants };
      }
      case 'join': {
        const { to, start, entries } = message;
        const log = { start: n.slot(start), entries: n.commands(entries, start) };
        return { type, bal, to: n.member(to), ...log };
      }
      case 'accept':
        return { type, bal, slot: n.slot(message.slot), cmd: n.command(message.command) };
      case 'accepted': {
        // A replica that answers a repeated join or accept may have dropped all of its log by then.
        const isAnswer = this.step.action === 'Join' || this.step.action === 'Accept';
        const length = isAnswer ? n.slot(message.length) : n.ackedLength(message.length);
        return { type, bal, from: n.member(message.from), length };
      }
      case 'commit':
        return { type, bal, slot: n.slot(message.slot) };
      case 'renew':
        return { type, bal, left: this.#ofRenewal(message.sentAtMs) };
      case 'grant':
        return {
          type,
          bal,
          from: n.member(message.from),
          left: this.#ofRenewal(message.sentAtMs),
        };
      default:
        return { type, bal };
    }
  }

  /**
   * The remaining time in a `renew` or `grant` message. `sentAtMs` is on the leader's clock, so for
   * a grantor this only checks that the grant echoes the renewal.
   */
  #ofRenewal(sentAtMs: number): number {
    const { action, args, before } = this.step;
    const { message } = args;
    if (action === 'Grant' && message?.type === 'renew')
      return sentAtMs === message.sentAtMs ? full : 1;
    const { leaseMs } = before.group;
    return this.#left(sentAtMs + leaseMs - this.#nowMs, leaseMs);
  }

  said(outputs: readonly Output[]): TlaValue[] {
    return outputs.flatMap((output) =>
      output.kind === 'send' ? [this.message(output.message)] : [],
    );
  }

  image({ promised, logBallot, log }: Image): TlaValue {
    const n = this.names;
    return {
      promised: n.ballot(promised),
      logBallot: n.ballot(logBallot),
      log: this.log(log),
    };
  }

  log(log: CommandLog): TlaValue {
    if (countsAlone(this.step)) return [];
    const { from } = this.names;
    if (log.base <= from) return this.names.commands(log.slice(from + 1), from);
    if (this.step.action === 'Copy')
      return [gone, ...(this.names.commands(log.slice(log.base + 1), log.base) as TlaValue[])];
    // The spec keeps logs whole, so add back the slots that this step truncated.
    const dropped = this.step.before.log.slice(from + 1, log.base);
    return this.names.commands([...dropped, ...log.slice(log.base + 1)], from);
  }

  /**
   * Converts a number per member to the spec's function over all members, with 0 as the default.
   */
  counts(values: Readonly<Record<string, number>>, count: (value: number) => number): TlaValue {
    const counts = { ...nobody };
    for (const id of Object.keys(values)) counts[this.names.member(id)] = count(values[id]!);
    return counts;
  }

  heldFor(untilMs: number): number {
    return this.#left(untilMs - this.#nowMs, this.step.before.group.leaseMs);
  }
}

/**
 * A spec variable: its name, the state fields that it depends on, and a function that computes it.
 */
export type Shown = readonly [
  string,
  readonly (keyof State)[],
  (at: StepValues, state: State) => TlaValue,
];

/** The variables that both Replication and Membership have. */
export const shownByBoth: readonly Shown[] = [
  ['promised', ['promised'], (at, { promised }) => at.names.ballot(promised)],
  ['logBallot', ['logBallot'], (at, { logBallot }) => at.names.ballot(logBallot)],
  ['log', ['log'], (at, { log }) => at.log(log)],
  ['phase', ['phase'], (_, { phase }) => phase],
  ['ballot', ['ballot'], (at, { ballot }) => at.names.ballot(ballot)],
  ['votes', ['votes'], (at, { votes }) => new Set(votes.map((vote) => at.message(vote)))],
  ['barrier', ['barrier'], (at, { barrier }) => at.names.slot(barrier)],
  ['acked', ['acked'], (at, { acked }) => at.counts(acked, (slots) => at.names.ackedLength(slots))],
  ['commit', ['commit'], (at, { commit }) => at.names.slot(commit)],
  ['grants', ['grants'], (at, { grants }) => at.grants(grants)],
  ['held', ['held'], (at, { held }) => at.counts(held, (untilMs) => at.heldFor(untilMs))],
  ['waits', ['waits'], (at, { waits }) => at.grants(waits)],
];

/**
 * Builds the spec states before and after a step. An unchanged variable is converted once, and its
 * value is shared. The records are mutable so that callers can add variables without copying them.
 */
export function shownStates(
  at: StepValues,
  { before, after }: Pick<Taken, 'before' | 'after'>,
  variables: readonly Shown[],
): readonly [Record<string, TlaValue>, Record<string, TlaValue>] {
  const [now, next]: Record<string, TlaValue>[] = [{}, {}];
  for (const [name, parts, show] of variables) {
    now![name] = { [me]: show(at, before) };
    const isSame = parts.every((part) => before[part] === after[part]);
    next![name] = isSame ? now![name] : { [me]: show(at, after) };
  }
  return [now!, next!];
}

/** The spec's `lin` after a commit: the committed commands, without the omitted slots. */
export function chosenIn(names: MemberNames, { log, commit }: State): TlaValue {
  return names.commands(log.slice(names.from + 1, commit), names.from);
}
