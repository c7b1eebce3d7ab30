/**
 * The parts of a replica's state, and what it says, in the values that the specs of a group have in common. What must
 * hold: leases are what is left of them.
 */
import type { TlaValue } from 'bisim/recorder';
import type { Message, Output, State } from '../../protocol/membership/state.ts';
import type { Ballot } from '../../protocol/replication/ballot.ts';
import type { CommandLog } from '../../protocol/replication/commandLog.ts';
import type { Grant, Image } from '../../protocol/replication/state.ts';
import { me, type MemberNames } from './names.ts';
import { countsAlone, type Taken } from './taken.ts';

export type View = Readonly<Record<string, TlaValue>>;

/** The spec's `Lease`: one that was given just now. */
const full = 1_000_000_000;

/** What nobody but the archive still has. */
const gone: TlaValue = new Set(['gone']);

const nobody: Readonly<Record<string, number>> = { [me]: 0, a: 0, b: 0, c: 0, d: 0 };

export class StepValues {
  readonly names: MemberNames;
  protected readonly taken: Taken;
  readonly #nowMs: number;

  constructor(taken: Taken, names: MemberNames) {
    this.taken = taken;
    this.names = names;
    this.#nowMs = taken.args.nowMs ?? 0;
  }

  /** Of a lease that was given for `wholeMs`. */
  #left(leftMs: number, wholeMs: number): number {
    return leftMs === wholeMs ? full : Math.max(0, leftMs);
  }

  #grant(ballot: Ballot, leftMs: number): TlaValue {
    const { leaseMs, driftMs } = this.taken.before.group;
    return { bal: this.names.ballot(ballot), left: this.#left(leftMs, leaseMs + driftMs) };
  }

  /** Leases given to this ballot are left out, as if nobody had told of them. */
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
        // Who is asked to join again may have dropped all of its log by then.
        const length =
          this.taken.action === 'Join' ? n.slot(message.length) : n.held(message.length);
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

  /** A member counts by the clock of the leader alone: what it was asked for it gives. */
  #ofRenewal(sentAtMs: number): number {
    const { action, args, before } = this.taken;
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
    if (countsAlone(this.taken)) return [];
    const { from } = this.names;
    if (log.base <= from) return this.names.commands(log.slice(from + 1), from);
    if (this.taken.action === 'Copy')
      return [gone, ...(this.names.commands(log.slice(log.base + 1), log.base) as TlaValue[])];
    // What it has just dropped is there in the spec.
    const dropped = this.taken.before.log.slice(from + 1, log.base);
    return this.names.commands([...dropped, ...log.slice(log.base + 1)], from);
  }

  /** Of each member, in the spec's function. */
  counts(values: Readonly<Record<string, number>>, count: (value: number) => number): TlaValue {
    const counts = { ...nobody };
    for (const id of Object.keys(values)) counts[this.names.member(id)] = count(values[id]!);
    return counts;
  }

  heldFor(untilMs: number): number {
    return this.#left(untilMs - this.#nowMs, this.taken.before.group.leaseMs);
  }
}

/** A variable of the spec for one replica: the parts of its state that tell it, and how. */
export type Shown = readonly [
  string,
  readonly (keyof State)[],
  (at: StepValues, state: State) => TlaValue,
];

/** Those of Replication and of Membership. */
export const shownByBoth: readonly Shown[] = [
  ['promised', ['promised'], (at, { promised }) => at.names.ballot(promised)],
  ['logBallot', ['logBallot'], (at, { logBallot }) => at.names.ballot(logBallot)],
  ['log', ['log'], (at, { log }) => at.log(log)],
  ['phase', ['phase'], (_, { phase }) => phase],
  ['ballot', ['ballot'], (at, { ballot }) => at.names.ballot(ballot)],
  ['votes', ['votes'], (at, { votes }) => new Set(votes.map((vote) => at.message(vote)))],
  ['barrier', ['barrier'], (at, { barrier }) => at.names.slot(barrier)],
  ['acked', ['acked'], (at, { acked }) => at.counts(acked, (slots) => at.names.held(slots))],
  ['commit', ['commit'], (at, { commit }) => at.names.slot(commit)],
  ['grants', ['grants'], (at, { grants }) => at.grants(grants)],
  ['held', ['held'], (at, { held }) => at.counts(held, (untilMs) => at.heldFor(untilMs))],
  ['waits', ['waits'], (at, { waits }) => at.grants(waits)],
];

/** What has not changed is the same value: it is looked at once. Callers add to both, which costs less than copies. */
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

/** What the leader is the first to see. */
export function chosenIn(names: MemberNames, { log, commit }: State): TlaValue {
  return names.commands(log.slice(names.from + 1, commit), names.from);
}
