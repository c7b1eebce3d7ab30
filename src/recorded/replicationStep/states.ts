/**
 * Translates one step of a replica into a pair of states of ReplicationStep.tla.
 *
 * Invariant: The value that a call should see is looked up in the log here, not taken from the code
 * under test.
 */
import type { TlaValue } from 'bisim/recorder';
import type { State } from '../../protocol/membership/state.ts';
import type { SendOutput, Unsynced, Waiting } from '../../protocol/replication/state.ts';
import { me } from '../memberStep/names.ts';
import { ballotsOf, firstOf, type Taken } from '../memberStep/taken.ts';
import { chosenIn, shownByBoth, shownStates, StepValues } from '../memberStep/values.ts';
import type { Shown, View } from '../memberStep/values.ts';
import { CallNames, writes } from './names.ts';

const none = 'none';
/** Replaces a value that differs from the expected one, so that the spec rejects the step. */
const wrong = 'wrong';

const variables: readonly Shown[] = [
  ...shownByBoth,
  ['relinquished', ['relinquished'], (at, { relinquished }) => at.names.ballot(relinquished)],
];

/** The slot of a write, or 0 if it is not in the untruncated part of the log. */
export function slotOf({ log }: State, call: string | undefined): number {
  let slot = log.length;
  for (; slot > log.base; slot--) {
    const command = log.at(slot);
    if (command.kind === 'write' && command.call === call) return slot;
  }
  return 0;
}

/** The value that a call should find under its key. */
interface Seen {
  /** The slot of the write that stored the value, if that write is still in the log. */
  readonly slot: number | undefined;
  readonly call: string | undefined;
  readonly value: string | null;
}

const ofCalls = new Set(['Put', 'Recognize', 'Reply', 'StrongRead', 'EventualRead']);
const reads: Readonly<Record<string, string>> = { StrongRead: 'read', EventualRead: 'eventual' };

/** Finds the last write to a key in the slots up to `last`. */
function left({ log }: State, key: string, last: number): Seen | undefined {
  for (let slot = last; slot > log.base; slot--) {
    const command = log.at(slot);
    if (!writes(command, key)) continue;
    const [also] = (command.also ?? []).filter((each) => each.key === key).reverse();
    return { slot, call: command.call, value: also === undefined ? command.value : also.value };
  }
  return undefined;
}

/** The value that the step should see. A condition sees uncommitted writes, but a read does not. */
function seenBy({ action, args, before }: Taken): Seen | undefined {
  const { key, applied, itemsAt = 0 } = args;
  const looks = args.condition !== undefined || action in reads;
  if (key === undefined || applied === undefined || !looks) return undefined;
  const last = left(before, key, action in reads ? before.commit : before.log.length);
  if (last === undefined) return { slot: undefined, call: undefined, value: applied(key) };
  // After a copy or the loss of the log, the item store may be ahead of the log and have a newer
  // value.
  return itemsAt > before.commit ? { ...last, value: applied(key) } : last;
}

/**
 * The spec's name for the step's call. `cas` expects the write `k0` and `first` expects no value:
 * the choice makes the spec's condition hold exactly if the real one does.
 */
function callOf({ action, args }: Taken, seen: Seen | undefined): string | undefined {
  if (action in reads) return reads[action];
  if (action !== 'Put') return undefined;
  if (args.condition === undefined || seen === undefined) return 'put';
  const holds = seen.value === args.condition.expected;
  return holds === (seen.slot !== undefined) ? 'cas' : 'first';
}

class Lowering {
  readonly #taken: Taken;
  readonly #values: StepValues;
  readonly #names: CallNames;
  readonly #seen: Seen | undefined;
  readonly #call: string;

  constructor(taken: Taken) {
    const { args, before, after } = taken;
    const seen = seenBy(taken);
    const call = callOf(taken, seen);
    const fixedNames = new Map<string, string>();
    if (seen?.call !== undefined) fixedNames.set(`call ${seen.call}`, 'k0');
    if (args.call !== undefined && call !== undefined) fixedNames.set(`call ${args.call}`, call);
    const waited = ofCalls.has(taken.action) ? before.waiting.map(({ slot }) => slot) : [];
    const known = taken.action === 'Recognize' ? slotOf(before, args.call) : Infinity;
    const asked = Math.min(seen?.slot ?? Infinity, known, ...waited) - 1;
    this.#taken = taken;
    this.#seen = seen;
    this.#names = new CallNames(before, {
      from: Math.min(firstOf(taken), Math.max(before.log.base, asked)),
      ballots: [...ballotsOf(taken), before.relinquished, after.relinquished],
      key: args.key,
      fixedNames,
    });
    this.#values = new StepValues(taken, this.#names);
    this.#call = args.call === undefined ? '' : this.#names.call(args.call);
  }

  /** The spec's name for a value that the code saw, provided that it is the expected one. */
  #valueSeen(value: string | null): string {
    const { slot, value: there } = this.#seen ?? { slot: undefined, value };
    if (value !== there) return wrong;
    return slot === undefined ? none : 'k0';
  }

  #write({ was }: Unsynced, send: readonly SendOutput[]): TlaValue {
    return { was: this.#values.image(was), send: new Set(this.#values.said(send)) };
  }

  /**
   * The spec's `unsynced` before and after the step: the oldest write, and the one that the step
   * adds. Writes that one fsync completes are merged into one.
   */
  #unsynced(): readonly [TlaValue, TlaValue] {
    const { action, args, before, after } = this.#taken;
    const [oldest] = before.unsynced;
    const isLonger = after.unsynced.length > before.unsynced.length;
    const made = isLonger ? after.unsynced.at(-1) : undefined;
    const written = made === undefined ? [] : [this.#write(made, made.send)];
    if (oldest === undefined) return [[], written];
    if (action !== 'Persisted') {
      const first = this.#write(oldest, []);
      return [[first], [first, ...written]];
    }
    const sent = before.unsynced.slice(0, args.writes).flatMap(({ send }) => send);
    const left = after.unsynced.slice(0, 1).map((each) => this.#write(each, []));
    return [[this.#write(oldest, sent), ...left], left];
  }

  /**
   * The spec's `waiting`. For an action that serves no call, it shows only whether the set is
   * empty.
   */
  #waiting({ waiting }: State): TlaValue {
    const { action, before } = this.#taken;
    if (!ofCalls.has(action)) return new Set(waiting.length === 0 ? [] : ['some']);
    const valueOf = (each: Waiting): string =>
      each.ok || before.waiting.includes(each) ? none : this.#valueSeen(each.value);
    return new Set(
      waiting.map((each) => ({
        call: this.#names.call(each.call),
        slot: this.#names.slot(each.slot),
        ok: each.ok,
        value: valueOf(each),
      })),
    );
  }

  /** The spec's `calls` before and after the step: the client's view of its call. */
  #calls(): readonly [TlaValue, TlaValue] {
    const { action, args, before, outputs } = this.#taken;
    if (!ofCalls.has(action)) return [{}, {}];
    const as = (status: string, value = none): TlaValue => ({
      [this.#call]: { status, since: 0, value, late: false },
    });
    if (action === 'Put' || action === 'Recognize') return [as('invoked'), as('taken')];
    const reply = outputs.find((each) => each.kind === 'reply' && each.call === args.call);
    const asked = as(action === 'Reply' ? 'taken' : 'invoked');
    if (reply?.kind !== 'reply') return [asked, asked];
    const { status, value } = reply;
    if (action !== 'Reply') return [asked, as(status, this.#valueSeen(value))];
    const taken = before.waiting.find(({ call }) => call === args.call);
    return [asked, as(status, taken?.value === value ? none : wrong)];
  }

  states(): readonly [View, View] {
    const { action, args, before, after, outputs } = this.#taken;
    const { ballot, message } = args;
    const [now, next] = shownStates(this.#values, this.#taken, variables);
    const heard = message === undefined ? [] : [this.#values.message(message)];
    const [calls, unsynced] = [this.#calls(), this.#unsynced()];
    const told = ballot === undefined ? 0 : this.#names.ballot(ballot);
    const fixed = {
      alive: { [me]: true },
      missed: { [me]: 0 },
      crashes: 0,
      members: this.#names.members(before.group.members),
      claim: { action, bal: told, call: this.#call },
    };
    const side = (i: 0 | 1, state: State): View => ({
      calls: calls[i],
      unsynced: { [me]: unsynced[i] },
      waiting: { [me]: this.#waiting(state) },
    });
    const lin = action === 'Commit' ? chosenIn(this.#names, after) : [];
    const msgs = new Set([...heard, ...this.#values.said(outputs)]);
    return [
      Object.assign(now, fixed, side(0, before), { msgs: new Set(heard), lin: [] }),
      Object.assign(next, fixed, side(1, after), { msgs, lin }),
    ];
  }
}

export function statesOf(taken: Taken): readonly [View, View] {
  return new Lowering(taken).states();
}
