/**
 * Applies one group's log to the node's item store.
 *
 * Invariants: Slots are applied in order, exactly once; slots that the store already holds are
 * skipped. A checksum requested for a slot is computed at exactly that slot.
 */
import type { State } from '../../protocol/membership/state.ts';
import type { Command, KeyValue } from '../../protocol/replication/commandLog.ts';
import type { GroupSize } from '../../storage/items/groupSize.ts';
import type { Item, ItemSnapshot } from '../../storage/items/itemSnapshot.ts';
import type { ItemStore, ItemWrite } from '../../storage/items/itemStore.ts';
import { born } from '../../protocol/split.ts';
import type { Range } from '../../protocol/split.ts';
import { rangeKey } from '../../storage/placement.ts';
import { rangeText, readRange } from '../../storage/rangeText.ts';
import { CopyMark } from './copyMark.ts';
import type { Reading } from './copyMark.ts';

const writeOf = ({ key, value }: KeyValue): ItemWrite<string> => ({
  key,
  value: value ?? undefined,
});

function writesOf(commands: readonly Command[]): readonly ItemWrite<string>[] {
  const writes: ItemWrite<string>[] = [];
  for (const command of commands) {
    if (command.kind !== 'write') continue;
    writes.push(writeOf(command));
    for (const each of command.also ?? []) writes.push(writeOf(each));
  }
  return writes;
}

/**
 * A split that has just been applied. The upper range's items must be handed over synchronously.
 */
export interface Forked {
  readonly slot: number;
  readonly child: Range;
  /** The members of the epoch that chose the split. */
  readonly members: readonly string[];
  /** Moves the upper range's items to a group. If that is undefined, this node discards them. */
  readonly leaveTo: (group: number | undefined) => void;
}

/** Whether this is a storage replica, which applies the log. A log replica only stores it. */
export function applies({ group }: State): boolean {
  return group.storage.includes(group.id);
}

export class Items {
  readonly #store: ItemStore;
  readonly #group: number;
  readonly #logged: () => number;
  #mark: CopyMark | undefined;
  #known = 0;
  /** The cached key hash range, or undefined if it has not been read yet. */
  #range: { readonly text: string | null; readonly range: Range | undefined } | undefined;
  /** Called for each split as it is applied. */
  forked: (fork: Forked) => void = ({ child, leaveTo }) => leaveTo(child.group);

  /** `logged` returns the last slot that a durable log record declares chosen. */
  constructor(store: ItemStore, group: number, logged: () => number) {
    this.#store = store;
    this.#group = group;
    this.#logged = logged;
  }

  get group(): number {
    return this.#group;
  }

  /** The last applied slot. */
  get applied(): number {
    return this.#store.applied(this.#group);
  }

  /** The slots that are still known to be chosen after a crash, by both the items and the log. */
  get kept(): number {
    return Math.min(this.#store.durable(this.#group), this.#logged());
  }

  /**
   * The last chosen slot that was applied as a member of an epoch, as opposed to during catch-up.
   */
  get known(): number {
    return this.#known;
  }

  /** The group's key hash range as of the applied log, or undefined if none has been written. */
  get range(): Range | undefined {
    return this.#ownRange().range;
  }

  #ownRange(): { readonly text: string | null; readonly range: Range | undefined } {
    if (this.#range === undefined) {
      const text = this.#read(rangeKey);
      this.#range = { text, range: text === null ? undefined : readRange(text) };
    }
    return this.#range;
  }

  /**
   * Parses a range that may come from a write which is not applied yet. Uses the cache if it
   * matches.
   */
  rangeIn(text: string | null): Range | undefined {
    const own = this.#ownRange();
    if (text === own.text) return own.range;
    return text === null ? undefined : readRange(text);
  }

  get(key: string): string | null {
    // Every write reads the range, so it is cached.
    return key === rangeKey ? this.#ownRange().text : this.#read(key);
  }

  #read(key: string): string | null {
    const value = this.#store.value(this.#group, key);
    if (value === undefined) return null;
    // Return what a later read from disk would: UTF-8 cannot encode an unpaired surrogate.
    if (typeof value === 'string') return value.toWellFormed();
    return Buffer.from(value.buffer, value.byteOffset, value.byteLength).toString();
  }

  /** Applies the commands from slot `first` onwards, skipping those that are already applied. */
  apply(first: number, commands: readonly Command[]): void {
    this.copy(first, commands);
    this.#known = Math.max(this.#known, first + commands.length - 1);
  }

  /**
   * Like `apply`, for a future member, which may enter its epoch with a shorter log than it copied.
   */
  copy(first: number, commands: readonly Command[]): void {
    const { applied } = this;
    if (first > applied + 1) throw new Error(`slot ${first} after ${applied}`);
    let fresh = commands.slice(applied + 1 - first);
    for (let mark = this.#mark; mark?.settled === false && fresh.length > 0;) {
      const count = mark.take(this.applied, fresh.length);
      this.#write(fresh.slice(0, count));
      fresh = fresh.slice(count);
      mark.read(() => this.#store.snapshot(this.#group));
    }
    this.#write(fresh);
  }

  /**
   * Computes the items' checksum at exactly `slot`, now or when the replica reaches it. Cancels any
   * earlier request. Returns the result, and a function that cancels the wait.
   */
  mark(slot: number): { readonly reading: Promise<Reading>; readonly late: () => void } {
    this.#mark?.drop(this.applied);
    let answer: (reading: Reading) => void = () => undefined;
    const reading = new Promise<Reading>((done) => (answer = done));
    const mark = new CopyMark(this.applied, slot, answer);
    this.#mark = mark;
    mark.read(() => this.#store.snapshot(this.#group));
    return { reading, late: () => mark.drop(this.applied) };
  }

  /**
   * Cancels any pending checksum, because another instance applies this group's log from now on.
   */
  gone(): void {
    this.#mark?.drop(this.applied);
  }

  #write(commands: readonly Command[]): void {
    const at = commands.findIndex((each) => each.kind === 'write' && each.key === rangeKey);
    if (at < 0) return this.#writeAll(commands);
    const before = this.range;
    this.#writeAll(commands.slice(0, at + 1));
    this.#range = undefined;
    this.#fork(before, commands[at]!);
    this.#write(commands.slice(at + 1));
  }

  #writeAll(commands: readonly Command[]): void {
    if (commands.length === 0) return;
    const { applied } = this;
    const writes = writesOf(commands);
    this.#store.apply(this.#group, { first: applied + 1, last: applied + commands.length, writes });
  }

  /** Performs a split if this write to the group's range assigns key hashes to a child. */
  #fork(before: Range | undefined, command: Command): void {
    const after = this.range;
    const child = before && after && born(before, after, this.applied);
    if (child === undefined) return;
    // Both groups get the split's other writes.
    const [, ...shared] = writesOf([command]);
    const own = [writeOf({ key: rangeKey, value: rangeText(child) }), ...shared];
    this.forked({
      slot: child.base,
      child,
      members: after!.child!.members,
      leaveTo: (group) => this.#store.fork(this.#group, { child: group, at: child.from, own }),
    });
  }

  /** See src/storage/items/groupSize.ts. */
  size(enough: number): Promise<GroupSize> {
    return this.#store.size(this.#group, enough);
  }

  /** Opens a snapshot, which the caller must close. `place` restricts it to a key hash prefix. */
  snapshot(place?: string): ItemSnapshot {
    return this.#store.snapshot(this.#group, place);
  }

  /** Replaces the items with another replica's snapshot at `slot`. On failure, no items remain. */
  async install(slot: number, items: AsyncIterable<Item>): Promise<void> {
    try {
      await this.#store.install(this.#group, slot, items);
    } catch (error) {
      await this.#store.remove(this.#group);
      throw error;
    }
    this.#range = undefined;
    this.#mark?.move(this.applied);
    this.#mark?.read(() => this.#store.snapshot(this.#group));
  }
}
