/**
 * The replicated log: an immutable sequence of commands, one per slot, with slots counted from 1.
 * An append costs O(1), because a log shares its array with the log that it was appended to. Only
 * an append to a log that is not the longest on its array makes a copy. A prefix of the log may be
 * truncated (src/protocol/paxos/membership/truncation.ts), or only evicted from memory.
 * Spec: `log[r]` of specs/paxos/GroupState.tla.
 */
/** A write to one key; a null value deletes the key. */
export interface KeyValue {
  readonly key: string;
  readonly value: string | null;
}

export interface Write {
  readonly kind: 'write';
  /** The ID of the client's call (its idempotency token), which retries share. */
  readonly call: string;
  readonly key: string;
  /** The new value; null deletes. */
  readonly value: string | null;
  /** Further keys that are written atomically with `key`, and applied after it. */
  readonly also?: readonly KeyValue[];
}

/**
 * A new leader's first entry (its "barrier"). It changes nothing, but committing it commits the
 * entries that the leader inherited.
 */
export interface Noop {
  readonly kind: 'noop';
}

/**
 * A membership change. It is the last entry of its epoch (the "stop sign" of Stoppable Paxos), and
 * names the members of the next.
 */
export interface Reconfigure {
  readonly kind: 'reconfigure';
  /** The epoch that this entry ends. */
  readonly epoch: number;
  readonly members: readonly string[];
  /** The members that apply the log and may lead. */
  readonly storage: readonly string[];
}

export type Command = Write | Noop | Reconfigure;

export const noop: Noop = Object.freeze({ kind: 'noop' });

/** The value that a command writes to a key, or undefined if it does not write that key. */
export function valueIn(command: Command, key: string): string | null | undefined {
  if (command.kind !== 'write') return undefined;
  const extraWrite = command.also?.findLast((each) => each.key === key);
  // v8 ignore if -- a write of the spec has only one key; see calls.test.ts
  if (extraWrite !== undefined) return extraWrite.value;
  return command.key === key ? command.value : undefined;
}

/** Whether two commands are equal. */
export function sameCommand(a: Command | undefined, b: Command | undefined): boolean {
  // v8 ignore if -- actions compare only slots that both logs have; see commandLog.test.ts
  if (a === undefined || b === undefined) return a === b;
  if (a.kind === 'noop' || b.kind === 'noop') return a.kind === b.kind;
  if (a.kind === 'reconfigure' || b.kind === 'reconfigure') return sameChange(a, b);
  return a.call === b.call && a.key === b.key && a.value === b.value && haveSameExtraWrites(a, b);
}

function haveSameExtraWrites({ also: a = [] }: Write, { also: b = [] }: Write): boolean {
  // v8 ignore if -- a write of the spec has only one key; see commandLog.test.ts
  if (a === b) return true;
  const isSame = ({ key, value }: KeyValue, i: number): boolean =>
    key === b[i]!.key && value === b[i]!.value;
  return a.length === b.length && a.every(isSame);
}

function sameChange(a: Command, b: Command): boolean {
  // v8 ignore if -- no small model compares a write with a change; see commandLog.test.ts
  if (a.kind !== 'reconfigure' || b.kind !== 'reconfigure') return false;
  return (
    a.epoch === b.epoch &&
    a.members.join() === b.members.join() &&
    a.storage.join() === b.storage.join()
  );
}

export class CommandLog {
  static readonly empty = new CommandLog([], 0, 0, 0);
  /** The last slot; truncated slots are counted too. */
  readonly length: number;
  /** Slots 1 to `base` are not in memory. They are chosen and applied. */
  readonly base: number;
  /**
   * Slots 1 to `truncated` are also archived, and no member needs them. The other slots up to `base`
   * are evicted: the replica still has them on its disk.
   */
  readonly truncated: number;
  /**
   * The commands after `base`. A longer log may share the array, so it can extend beyond `length`.
   */
  readonly #shared: Command[];

  private constructor(shared: Command[], truncated: number, base: number, length: number) {
    this.#shared = shared;
    this.truncated = truncated;
    this.base = base;
    this.length = length;
  }

  /** Creates a log with these commands in the slots after `base`. */
  static of(commands: readonly Command[], base = 0): CommandLog {
    if (commands.length === 0 && base === 0) return CommandLog.empty;
    return new CommandLog([...commands], base, base, base + commands.length);
  }

  /** The command in a slot. Throws RangeError if the slot is not in memory. */
  at(slot: number): Command {
    // v8 ignore next 2 -- no action reads outside the log; see commandLog.test.ts
    const command = slot <= this.length ? this.#shared[slot - 1 - this.base] : undefined;
    if (command === undefined) {
      throw new RangeError(`no slot ${slot} in a log of ${this.base + 1} to ${this.length}`);
    }
    return command;
  }

  append(command: Command): CommandLog {
    const storedCount = this.length - this.base;
    const canShare = storedCount > 0 && this.#shared.length === storedCount;
    const shared = canShare ? this.#shared : this.#shared.slice(0, storedCount);
    shared.push(command);
    return new CommandLog(shared, this.truncated, this.base, this.length + 1);
  }

  /** A cheap test of whether `other` is a prefix of this log. It may give false negatives. */
  extends(other: CommandLog): boolean {
    return this.#shared === other.#shared && this.length >= other.length;
  }

  /**
   * Whether the last entry is the reconfiguration that ends this epoch. A truncated reconfiguration
   * always belongs to an older epoch.
   */
  endsEpoch(epoch: number): boolean {
    const last = this.length > this.base ? this.at(this.length) : noop;
    return last.kind === 'reconfigure' && last.epoch === epoch;
  }

  /** The commands in slots `first` to `last`, inclusive. Throws RangeError if any has left memory. */
  slice(first: number, last: number = this.length): readonly Command[] {
    const end = Math.min(last, this.length);
    // v8 ignore next -- no action reads a truncated slot; see commandLog.test.ts
    if (first <= this.base && first <= end) throw new RangeError(`slot ${first} was dropped`);
    return this.#shared.slice(Math.max(0, first - 1 - this.base), Math.max(0, end - this.base));
  }

  /**
   * Keeps the first `length` slots and replaces the rest with `commands`. Commands that fall into
   * truncated slots are skipped, because those slots are chosen and cannot differ.
   */
  replaceAfter(length: number, commands: readonly Command[]): CommandLog {
    const skippedCount = Math.max(0, this.base - length);
    // v8 ignore if -- no action removes a chosen slot; see commandLog.test.ts
    if (skippedCount > commands.length) throw new RangeError(`slot ${this.base} was dropped`);
    const prefix = skippedCount > 0 ? [] : this.slice(this.base + 1, length);
    const stored = [...prefix, ...commands.slice(skippedCount)];
    return new CommandLog(stored, this.truncated, this.base, this.base + stored.length);
  }

  /** Returns this log without the slots up to `base`. */
  truncate(base: number): CommandLog {
    // v8 ignore if -- actions truncate only committed slots; see commandLog.test.ts
    if (base > this.length) throw new RangeError(`no slot ${base} in a log of ${this.length}`);
    return base <= this.truncated ? this : this.dropPrefix(base, Math.max(base, this.base));
  }

  /** Returns this log with the slots up to `base` out of memory, but not truncated. */
  evict(base: number): CommandLog {
    if (base < this.base || base > this.length) throw new RangeError(`cannot evict slot ${base}`);
    return this.dropPrefix(this.truncated, base);
  }

  isEvicted(slot: number): boolean {
    return this.truncated < slot && slot <= this.base;
  }

  // With a `#` name, the compiled class would initialize `empty` through an alias that is still unset.
  dropPrefix(truncated: number, base: number): CommandLog {
    const stored = this.#shared.slice(base - this.base, this.length - this.base);
    return new CommandLog(stored, truncated, base, this.length);
  }
}
