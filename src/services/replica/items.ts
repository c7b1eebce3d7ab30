/**
 * The applied state of one group, in the node's item store. What must hold: slots are applied in
 * order, each once; what the store holds already is not applied again; a copy that is to be read at
 * a slot is read exactly there.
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

/** A split of the group: it is applied, and its upper items are given away in the same turn. */
export interface Forked {
  readonly slot: number;
  readonly child: Range;
  /** Of the epoch that chose it. */
  readonly members: readonly string[];
  /** Undefined: they are nobody's here. */
  readonly leaveTo: (group: number | undefined) => void;
}

/** Whether a replica applies the log; another one keeps the log alone. */
export function applies({ group }: State): boolean {
  return group.storage.includes(group.id);
}

export class Items {
  readonly #store: ItemStore;
  readonly #group: number;
  readonly #logged: () => number;
  #mark: CopyMark | undefined;
  #known = 0;
  /** Undefined: not looked at yet. */
  #range: { readonly text: string | null; readonly range: Range | undefined } | undefined;
  /** To be told of each split as it is applied. */
  forked: (fork: Forked) => void = ({ child, leaveTo }) => leaveTo(child.group);

  /** `logged`: the last slot that a durable record of the log tells to be chosen. */
  constructor(store: ItemStore, group: number, logged: () => number) {
    this.#store = store;
    this.#group = group;
    this.#logged = logged;
  }

  get group(): number {
    return this.#group;
  }

  /** The last slot that is applied. */
  get applied(): number {
    return this.#store.applied(this.#group);
  }

  /** What a crash leaves known to be chosen: the items hold it, and the log says so. */
  get kept(): number {
    return Math.min(this.#store.durable(this.#group), this.#logged());
  }

  /** The last slot that a member of an epoch knows to be chosen and has had applied. */
  get known(): number {
    return this.#known;
  }

  /** Which places the group has, as far as its log is applied; undefined: nobody has written it down. */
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

  /** The same where a write that is not applied yet may have left another one. `text`: what was seen. */
  rangeIn(text: string | null): Range | undefined {
    const own = this.#ownRange();
    if (text === own.text) return own.range;
    return text === null ? undefined : readRange(text);
  }

  get(key: string): string | null {
    // Each write looks at it.
    return key === rangeKey ? this.#ownRange().text : this.#read(key);
  }

  #read(key: string): string | null {
    const value = this.#store.value(this.#group, key);
    if (value === undefined) return null;
    // As it is read from the disk later: UTF-8 has no bytes for half of a surrogate pair.
    if (typeof value === 'string') return value.toWellFormed();
    return Buffer.from(value.buffer, value.byteOffset, value.byteLength).toString();
  }

  /** The commands of the slots `first` and on; those applied already change nothing. */
  apply(first: number, commands: readonly Command[]): void {
    this.copy(first, commands);
    this.#known = Math.max(this.#known, first + commands.length - 1);
  }

  /** Of one that waits to be a member: it may enter an epoch with less of the log than it copied. */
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
   * Reads the copy where exactly the slots up to this one are applied, now or when it comes there;
   * who waited for another slot waits no more. `late` ends the waiting.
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

  /** Others apply to the store from now on: a copy that is waited for here is never seen again. */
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

  /** A write of the group's range that leaves places to a child makes that one. */
  #fork(before: Range | undefined, command: Command): void {
    const after = this.range;
    const child = before && after && born(before, after, this.applied);
    if (child === undefined) return;
    // What the split wrote beside the range both have.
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

  /** As they are now; it must be closed. `place`: see `ItemSnapshot`. */
  snapshot(place?: string): ItemSnapshot {
    return this.#store.snapshot(this.#group, place);
  }

  /** What another replica has at a slot takes the place of what is here; nothing where it fails. */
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
