// Holds one state of a search, and a successor of it, as the code in each slot. Loading a state
// touches only the slots in which it differs from the previous one, which is usually its sibling,
// and a successor is made and unmade by its few writes.

import { Int32List } from '../../../base/collections/int32List.ts';
import type { RecordSet } from '../search/recordTable.ts';
import { emptySet, Fcn, SetValue, type Value } from '../value/value.ts';
import { variableBit } from '../variableBit.ts';
import type { Layout, Location } from './layout.ts';
import { unpackBits } from './packBits.ts';
import { insertByRank } from './ranking.ts';

/** 0 for the current state, and 1 for the next. */
export type Time = 0 | 1;

export class FlatStep {
  readonly layout: Layout;
  /** The code of a slot at a time has the index `2 * slot + time`. */
  readonly codes: Int32Array;
  /** The vectors of the next state and of the current one. */
  readonly words: Int32Array;
  readonly currentWords: Int32Array;
  /** The first `changedCount` are the slots in which the two states differ. */
  readonly changedSlots: Int32Array;
  changedCount = 0;
  /** A bit for each variable in which they differ. */
  changedMask = 0;
  /** Advances whenever either state changes. */
  clock = 1;
  /** The value of `clock` when the current state was loaded. */
  loadedAt = 1;

  /** By variable: the value of `clock` when it last changed in the current state. */
  readonly #changedAt: Float64Array;
  /** These have the index `2 * location + time`. */
  readonly #members: readonly Int32List[];
  readonly #membersAt: Float64Array;
  readonly #values: Value[];
  readonly #valuesAt: Float64Array;
  readonly #record = new Int32List(16);

  constructor(layout: Layout) {
    const { locations, slotCapacity, wordCapacity, variables } = layout;
    this.layout = layout;
    this.codes = new Int32Array(2 * slotCapacity);
    this.words = new Int32Array(wordCapacity);
    this.currentWords = new Int32Array(wordCapacity);
    this.changedSlots = new Int32Array(slotCapacity);
    this.#changedAt = new Float64Array(variables.length).fill(1);
    const none = new Int32List(1);
    this.#members = locations.flatMap(({ keys }) =>
      keys ? [new Int32List(8), new Int32List(8)] : [none, none],
    );
    this.#membersAt = new Float64Array(2 * locations.length);
    this.#values = this.#members.map(() => false);
    this.#valuesAt = new Float64Array(2 * locations.length);
  }

  /** Makes a stored state both the current and the next one. */
  load(states: RecordSet, index: number): void {
    this.undo();
    const { wordCount, bitSlots, bitValues, slotVariables, leafCount } = this.layout;
    const { codes, words } = this;
    const record = this.#record;
    const loaded = this.currentWords;
    record.length = 0;
    states.read(index, record);
    unpackBits(record.items, record.length, loaded, wordCount);
    const now = (this.loadedAt = ++this.clock);
    for (let i = 0; i < wordCount; i++) {
      for (let rest = words[i]! ^ loaded[i]!; rest !== 0; rest &= rest - 1) {
        const position = 32 * i + 31 - Math.clz32(rest & -rest);
        const slot = bitSlots[position]!;
        const old = codes[2 * slot]!;
        const code = old ^ bitValues[position]!;
        codes[2 * slot] = codes[2 * slot + 1] = code;
        this.#changedAt[slotVariables[slot]!] = now;
        if (slot >= leafCount && (old === 0 || code === 0))
          this.#toggle(this.#members[2 * this.layout.slotLocations[slot]!.number]!, slot, code);
      }
      words[i] = loaded[i]!;
    }
  }

  /** Makes a stored state the next one. */
  loadNext(states: RecordSet, index: number): void {
    this.undo();
    const { wordCount, bitSlots, bitValues, slotVariableBits } = this.layout;
    const { codes, words, currentWords } = this;
    const record = this.#record;
    record.length = 0;
    states.read(index, record);
    unpackBits(record.items, record.length, words, wordCount);
    for (let i = 0; i < wordCount; i++) {
      for (let rest = words[i]! ^ currentWords[i]!; rest !== 0; rest &= rest - 1) {
        const position = 32 * i + 31 - Math.clz32(rest & -rest);
        const slot = bitSlots[position]!;
        if (codes[2 * slot + 1] === codes[2 * slot]) this.changedSlots[this.changedCount++] = slot;
        codes[2 * slot + 1]! ^= bitValues[position]!;
        this.changedMask |= slotVariableBits[slot]!;
      }
    }
  }

  /** Changes the next state by `writes[start..end)`, which name no slot twice. See `appendWrites`. */
  apply(writes: Int32Array, start: number, end: number): void {
    this.clock++;
    for (let i = start; i < end; i += 2) {
      const slot = writes[i]!;
      if (slot >= 0) this.#write(slot, writes[i + 1]!);
      else this.#removeOthers(~slot, writes, i + 2, end);
    }
  }

  /** Makes the next state equal to the current one again. */
  undo(): void {
    const { codes, changedSlots, layout, words } = this;
    for (let i = 0; i < this.changedCount; i++) {
      const slot = changedSlots[i]!;
      const old = codes[2 * slot]!;
      layout.flip(words, slot, old ^ codes[2 * slot + 1]!);
      codes[2 * slot + 1] = old;
    }
    this.changedCount = this.changedMask = 0;
    this.clock++;
  }

  /** Two calls return the same number only if the variable had the same value at both. */
  versionOf({ variable }: Location, time: Time): number {
    return this.#effectiveTime(variable, time) === 0 ? this.#changedAt[variable]! : -this.clock;
  }

  /** The slots of the keys that a set or map has, in the order of a set's elements. */
  membersOf(location: Location, time: Time): Int32List {
    const at = 2 * location.number;
    const current = this.#members[at]!;
    if (this.#effectiveTime(location.variable, time) === 0) return current;
    const next = this.#members[at + 1]!;
    if (this.#membersAt[at + 1] === this.clock) return next;
    this.#membersAt[at + 1] = this.clock;
    next.length = 0;
    for (let i = 0; i < current.length; i++) next.push(current.items[i]!);
    for (let i = 0; i < this.changedCount; i++) {
      const slot = this.changedSlots[i]!;
      if (this.layout.slotLocations[slot] !== location) continue;
      const code = this.codes[2 * slot + 1]!;
      if (code === 0 || this.codes[2 * slot] === 0) this.#toggle(next, slot, code);
    }
    return next;
  }

  keysOf(location: Location, time: Time): SetValue {
    const { items, length } = this.membersOf(location, time);
    const keys = new Array<Value>(length);
    for (let i = 0; i < length; i++) keys[i] = this.layout.slotKeys[items[i]!]!;
    return length === 0 ? emptySet : new SetValue(keys);
  }

  valueOf(location: Location, time: Time): Value {
    const at = 2 * location.number + this.#effectiveTime(location.variable, time);
    const version = this.versionOf(location, time);
    if (this.#valuesAt[at] !== version) {
      this.#values[at] = this.#build(location, time);
      this.#valuesAt[at] = version;
    }
    return this.#values[at]!;
  }

  readState(time: Time, target: Value[]): Value[] {
    const { variables } = this.layout;
    for (let i = 0; i < variables.length; i++) target[i] = this.valueOf(variables[i]!, time);
    return target;
  }

  /** Appends the cells of a variable in the current state, in an order that depends only on them. */
  appendCells({ number, end }: Location, cells: Int32List): void {
    for (const location of this.layout.locations.slice(number, end)) {
      const { items, length } = this.membersOf(location, 0);
      for (const slot of location.kind === 'leaf' ? [location.slot] : items.subarray(0, length))
        cells.push(this.layout.cellAt(slot, this.codes[2 * slot]!));
    }
  }

  #effectiveTime(variable: number, time: Time): Time {
    return (this.changedMask & variableBit(variable)) === 0 ? 0 : time;
  }

  #build(location: Location, time: Time): Value {
    const { layout, codes } = this;
    const { kind, slot, parts } = location;
    if (kind === 'leaf') return layout.valueAt(slot, codes[2 * slot + time]!);
    if (kind === 'set') return this.keysOf(location, time);
    if (kind === 'fixed')
      return new Fcn(
        location.domain!,
        parts.map((part) => this.valueOf(part, time)),
      );
    const { domain } = this.keysOf(location, time);
    const { items, length } = this.membersOf(location, time);
    const values = new Array<Value>(length);
    for (let i = 0; i < length; i++) {
      const member = items[i]!;
      const index = domain.isSequence ? (layout.slotKeys[member] as number) - 1 : i;
      values[index] = layout.valueAt(member, codes[2 * member + time]!);
    }
    return new Fcn(domain, values);
  }

  #write(slot: number, code: number): void {
    const old = this.codes[2 * slot]!;
    if (old === code) return;
    this.codes[2 * slot + 1] = code;
    this.changedSlots[this.changedCount++] = slot;
    this.changedMask |= this.layout.slotVariableBits[slot]!;
    this.layout.flip(this.words, slot, old ^ code);
  }

  #removeOthers(location: number, writes: Int32Array, start: number, end: number): void {
    const { items, length } = this.#members[2 * location]!;
    for (let i = 0; i < length; i++) {
      let at = start;
      while (at < end && writes[at] !== items[i]) at += 2;
      if (at === end) this.#write(items[i]!, 0);
    }
  }

  #toggle(members: Int32List, slot: number, code: number): void {
    if (code !== 0) {
      members.reserve(1);
      insertByRank(members.items, members.length++, slot, this.layout.slotRanks);
      return;
    }
    const { items } = members;
    let at = 0;
    while (items[at] !== slot) at++;
    for (members.length--; at < members.length; at++) items[at] = items[at + 1]!;
  }
}
