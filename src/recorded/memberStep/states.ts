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
import type { SendOutput, UnsyncedWrite } from '../../protocol/replication/state.ts';
import { me, MemberNames } from './names.ts';
import { ballotsOf, omittedSlotCount, type ReplicaStep } from './replicaStep.ts';
import {
  committedCommands,
  sharedVariableViews,
  buildStateViews,
  StepValues,
  type VariableView,
  type StateView,
} from './values.ts';

const emptySet: TlaValue = new Set();
/**
 * The value of the spec's `made` (the commands proposed so far) after a `Put`: the one write that
 * the leader logged.
 */
const madeByPut: TlaValue = new Set([new Set(['call'])]);
const allAlive: TlaValue = { [me]: true, a: true };
const othersAlive: TlaValue = { [me]: false, a: true };

const variables: readonly VariableView[] = [
  ['epoch', ['epoch'], (values, { epoch }) => values.names.epoch(epoch)],
  ['members', ['group'], (values, { group }) => values.names.members(group.members)],
  ['opened', ['opened'], (values, { opened }) => values.names.slot(opened)],
  ['first', ['log'], (values, { log }) => values.names.slot(log.base)],
  ...sharedVariableViews,
];

class MemberValues extends StepValues {
  /**
   * A new leader does not wait for the leases of a relinquished ballot. Membership does not model
   * that, so those leases are hidden from the spec.
   */
  override isLeaseHidden(ballot: Ballot): boolean {
    const { action, before } = this.step;
    const { replica, epoch, round } = before.relinquished;
    const isRelinquished =
      ballot.replica === replica && ballot.epoch === epoch && ballot.round === round;
    return action === 'ReceivePromise' && replica !== '' && isRelinquished;
  }
}

class StepTranslator {
  readonly #step: ReplicaStep;
  readonly #values: MemberValues;

  constructor(step: ReplicaStep) {
    const { args, before, action } = step;
    this.#step = step;
    const names = new MemberNames(before, {
      from: omittedSlotCount(step),
      ballots: ballotsOf(step),
      ...(action === 'Put' && args.call !== undefined && { putCall: args.call }),
    });
    this.#values = new MemberValues(step, names);
  }

  #write({ was }: UnsyncedWrite, number: number, send: readonly SendOutput[]): TlaValue {
    return {
      type: 'write',
      of: me,
      was: this.#values.image(was),
      send: new Set(this.#values.sentMessages(send)),
      number,
    };
  }

  /**
   * The spec's `msgs` before and after the step: network messages, and writes that await an fsync.
   * Writes that one fsync completes are merged into one.
   */
  #msgs(): readonly [TlaValue, TlaValue] {
    const { action, args, before, after, outputs } = this.#step;
    const incoming = args.message === undefined ? [] : [this.#values.message(args.message)];
    const outgoing = this.#values.sentMessages(outputs);
    const [oldest] = before.unsynced;
    if (oldest === undefined) {
      const [written] = after.unsynced;
      const write = written === undefined ? [] : [this.#write(written, 1, written.send)];
      return [new Set(incoming), new Set([...incoming, ...outgoing, ...write])];
    }
    if (action === 'Persisted') {
      const sent = before.unsynced.slice(0, args.writes).flatMap(({ send }) => send);
      const [next] = after.unsynced;
      const remaining = next === undefined ? [] : [this.#write(next, 2, [])];
      return [
        new Set([this.#write(oldest, 1, sent), ...remaining]),
        new Set([...outgoing, ...remaining]),
      ];
    }
    const first = this.#write(oldest, 1, []);
    const written =
      after.unsynced.length > before.unsynced.length ? after.unsynced.at(-1) : undefined;
    const write = written === undefined ? [] : [this.#write(written, 2, written.send)];
    return [new Set([...incoming, first]), new Set([...incoming, ...outgoing, first, ...write])];
  }

  /**
   * The spec's `kept`, the durable commit index. It equals `commit` after a copy or a change of
   * epoch.
   */
  #kept({ commit, epoch }: State): TlaValue {
    const { before, action, args } = this.#step;
    const isCommitDurable = epoch !== before.epoch || action === 'Copy';
    const ownKept = this.#values.names.slot(isCommitDurable ? commit : before.commit);
    // The other members are assumed to have persisted as much as this replica was told. Only a
    // check that sees their disks can verify that.
    const othersKept = this.#values.names.slot(args.through ?? before.commit);
    return { a: othersKept, b: othersKept, c: othersKept, d: othersKept, [me]: ownKept };
  }

  #views(): readonly [Record<string, TlaValue>, Record<string, TlaValue>] {
    const { action, before, after } = this.#step;
    const [now, next] = buildStateViews(this.#values, this.#step, variables);
    const alive = action === 'Restart' ? othersAlive : allAlive;
    return [
      Object.assign(now, { alive, crashes: 0, kept: this.#kept(before) }),
      Object.assign(next, { alive: allAlive, crashes: 0, kept: this.#kept(after) }),
    ];
  }

  #claim(): TlaValue {
    const { action, args } = this.#step;
    const { ballot, message, start = 0 } = args;
    const messageBallot =
      message === undefined || message.type === 'epoch' ? undefined : message.ballot;
    const bal = ballot ?? messageBallot;
    return {
      action,
      start: this.#values.names.slot(start),
      bal: bal === undefined ? 0 : this.#values.names.ballot(bal),
      plan:
        action === 'Reconfigure'
          ? this.#values.names.command(this.#step.after.log.at(this.#step.after.log.length))
          : '',
    };
  }

  /** Adds the source replica of a `Copy` as member `a`, reconstructed from the step's arguments. */
  #addCopySource(view: Record<string, TlaValue>): void {
    const { start = 0, entries = [], from } = this.#step.args;
    if (from === undefined) return;
    const names = this.#values.names;
    const log = CommandLog.of(entries, start);
    const source: StateView = {
      epoch: names.epoch(from.epoch),
      members: names.members(from.members),
      opened: names.slot(from.opened),
      first: names.slot(start),
      log: this.#values.log(log),
      commit: names.slot(log.length),
    };
    for (const [name, value] of Object.entries(source)) {
      view[name] = { ...(view[name] as StateView), a: value };
    }
  }

  states(): readonly [StateView, StateView] {
    const { action, after } = this.#step;
    const claim = this.#claim();
    const [msgsBefore, msgsAfter] = this.#msgs();
    const [now, next] = this.#views();
    if (action === 'Copy') for (const view of [now, next]) this.#addCopySource(view);
    const made = action === 'Put' ? madeByPut : emptySet;
    const lin = action === 'Commit' ? committedCommands(this.#values.names, after) : [];
    return [
      Object.assign(now, { msgs: msgsBefore, made: emptySet, lin: [], claim }),
      Object.assign(next, { msgs: msgsAfter, made, lin, claim }),
    ];
  }
}

export function statesOf(step: ReplicaStep): readonly [StateView, StateView] {
  return new StepTranslator(step).states();
}
