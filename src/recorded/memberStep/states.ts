/**
 * Translates one step of a replica into a pair of states of MemberStep.tla.
 *
 * Invariant: The states include every message that the replica sends, and every part of its state
 * that Membership models.
 */
import type { TlaValue } from 'bisim/recorder';
import type { State } from '../../protocol/membership/state.ts';
import type { Ballot } from '../../protocol/replication/ballot.ts';
import { CommandLog } from '../../protocol/replication/commandLog.ts';
import type { SendOutput, Unsynced } from '../../protocol/replication/state.ts';
import { me, MemberNames } from './names.ts';
import { ballotsOf, firstOf, type Taken } from './taken.ts';
import { chosenIn, shownByBoth, shownStates, StepValues, type Shown, type View } from './values.ts';

const none: TlaValue = new Set();
/** The value of `made` after a `Put`: the one write that the leader logged. */
const one: TlaValue = new Set([new Set(['call'])]);
const all: TlaValue = { [me]: true, a: true };
const allOthers: TlaValue = { [me]: false, a: true };

const variables: readonly Shown[] = [
  ['epoch', ['epoch'], (at, { epoch }) => at.names.epoch(epoch)],
  ['members', ['group'], (at, { group }) => at.names.members(group.members)],
  ['opened', ['opened'], (at, { opened }) => at.names.slot(opened)],
  ['first', ['log'], (at, { log }) => at.names.slot(log.base)],
  ...shownByBoth,
];

class MemberValues extends StepValues {
  /**
   * A new leader does not wait for the leases of a relinquished ballot. Membership does not model
   * that, so those leases are hidden from the spec.
   */
  override isSpared(ballot: Ballot): boolean {
    const { action, before } = this.step;
    const { replica, epoch, round } = before.relinquished;
    const isOne = ballot.replica === replica && ballot.epoch === epoch && ballot.round === round;
    return action === 'ReceivePromise' && replica !== '' && isOne;
  }
}

class Lowering {
  readonly #taken: Taken;
  readonly #values: MemberValues;

  constructor(taken: Taken) {
    const { args, before, action } = taken;
    this.#taken = taken;
    const names = new MemberNames(before, {
      from: firstOf(taken),
      ballots: ballotsOf(taken),
      ...(action === 'Put' && args.call !== undefined && { putCall: args.call }),
    });
    this.#values = new MemberValues(taken, names);
  }

  #write({ was }: Unsynced, number: number, send: readonly SendOutput[]): TlaValue {
    return {
      type: 'write',
      of: me,
      was: this.#values.image(was),
      send: new Set(this.#values.said(send)),
      number,
    };
  }

  /**
   * The spec's `msgs` before and after the step: network messages, and writes that await an fsync.
   * Writes that one fsync completes are merged into one.
   */
  #msgs(): readonly [TlaValue, TlaValue] {
    const { action, args, before, after, outputs } = this.#taken;
    const heard = args.message === undefined ? [] : [this.#values.message(args.message)];
    const said = this.#values.said(outputs);
    const [oldest] = before.unsynced;
    if (oldest === undefined) {
      const [written] = after.unsynced;
      const write = written === undefined ? [] : [this.#write(written, 1, written.send)];
      return [new Set(heard), new Set([...heard, ...said, ...write])];
    }
    if (action === 'Persisted') {
      const sent = before.unsynced.slice(0, args.writes).flatMap(({ send }) => send);
      const [next] = after.unsynced;
      const left = next === undefined ? [] : [this.#write(next, 2, [])];
      return [new Set([this.#write(oldest, 1, sent), ...left]), new Set([...said, ...left])];
    }
    const first = this.#write(oldest, 1, []);
    const written =
      after.unsynced.length > before.unsynced.length ? after.unsynced.at(-1) : undefined;
    const write = written === undefined ? [] : [this.#write(written, 2, written.send)];
    return [new Set([...heard, first]), new Set([...heard, ...said, first, ...write])];
  }

  /**
   * The spec's `kept`, the durable commit index. It equals `commit` after a copy or a change of
   * epoch.
   */
  #kept({ commit, epoch }: State): TlaValue {
    const { before, action, args } = this.#taken;
    const isKept = epoch !== before.epoch || action === 'Copy';
    const mine = this.#values.names.slot(isKept ? commit : before.commit);
    // The other members are assumed to have persisted as much as this replica was told. Only a
    // check that sees their disks can verify that.
    const other = this.#values.names.slot(args.through ?? before.commit);
    return { a: other, b: other, c: other, d: other, [me]: mine };
  }

  #views(): readonly [Record<string, TlaValue>, Record<string, TlaValue>] {
    const { action, before, after } = this.#taken;
    const [now, next] = shownStates(this.#values, this.#taken, variables);
    const alive = action === 'Restart' ? allOthers : all;
    return [
      Object.assign(now, { alive, crashes: 0, kept: this.#kept(before) }),
      Object.assign(next, { alive: all, crashes: 0, kept: this.#kept(after) }),
    ];
  }

  #claim(): TlaValue {
    const { action, args } = this.#taken;
    const { ballot, message, start = 0 } = args;
    const told = message === undefined || message.type === 'epoch' ? undefined : message.ballot;
    const bal = ballot ?? told;
    return {
      action,
      start: this.#values.names.slot(start),
      bal: bal === undefined ? 0 : this.#values.names.ballot(bal),
      plan:
        action === 'Reconfigure'
          ? this.#values.names.command(this.#taken.after.log.at(this.#taken.after.log.length))
          : '',
    };
  }

  /** Adds the source replica of a `Copy` as member `a`, reconstructed from the step's arguments. */
  #beside(view: Record<string, TlaValue>): void {
    const { start = 0, entries = [], from } = this.#taken.args;
    if (from === undefined) return;
    const n = this.#values.names;
    const log = CommandLog.of(entries, start);
    const source: View = {
      epoch: n.epoch(from.epoch),
      members: n.members(from.members),
      opened: n.slot(from.opened),
      first: n.slot(start),
      log: this.#values.log(log),
      commit: n.slot(log.length),
    };
    for (const [name, value] of Object.entries(source)) {
      view[name] = { ...(view[name] as View), a: value };
    }
  }

  states(): readonly [View, View] {
    const { action, after } = this.#taken;
    const claim = this.#claim();
    const [heard, said] = this.#msgs();
    const [now, next] = this.#views();
    if (action === 'Copy') for (const view of [now, next]) this.#beside(view);
    const made = action === 'Put' ? one : none;
    const lin = action === 'Commit' ? chosenIn(this.#values.names, after) : [];
    return [
      Object.assign(now, { msgs: heard, made: none, lin: [], claim }),
      Object.assign(next, { msgs: said, made, lin, claim }),
    ];
  }
}

export function statesOf(taken: Taken): readonly [View, View] {
  return new Lowering(taken).states();
}
