// Represents a state as a vector of bits. The shapes of the variables divide it into slots. The
// values that a slot has held are numbered from 1: these are its codes, and 0 means that an element
// or key is absent. A slot with a value is a cell. A slot is given a further bit of the vector
// whenever its codes need one, so a vector never has to be rewritten.
//
// docs/internals/search.md has a worked example.
//
// Invariants:
// - Two states are equal if and only if their vectors are.
// - Codes and bits follow from the order of the table of cells alone, so another thread that reads
//   that table gets the same. The numbers of slots are private to a thread.
// - TLC can compare any two keys of a location, so no operation on it hides an error of types.

import { Int32List } from '../../../base/collections/int32List.ts';
import type { RecordSet } from '../search/recordTable.ts';
import { TableMemory } from '../search/tableMemory.ts';
import type { ValueCodec } from '../search/valueCodec.ts';
import { asFunction } from '../value/functions.ts';
import { elements } from '../value/sets.ts';
import {
  compareByHash,
  Composite,
  isModel,
  isRecord,
  kindOf,
  type Domain,
  type SetValue,
  type Value,
} from '../value/value.ts';
import { variableBit } from '../variableBit.ts';
import { Ranking } from './ranking.ts';
import { Misfit, type Shape } from './shape.ts';

/** A variable, or a part of a fixed function. */
export interface Location {
  /** The locations within this one, itself included, have the numbers from here to `end - 1`. */
  readonly number: number;
  end: number;
  readonly kind: Shape['kind'];
  readonly variable: number;
  /** The keys that lead from the variable to this location. */
  readonly path: readonly Value[];
  /** The slot of a leaf, and otherwise -1. */
  readonly slot: number;
  /** The domain of a fixed function. */
  readonly domain: Domain | undefined;
  parts: readonly Location[];
  /** The slots of a set or map, in the order of a set's elements. */
  readonly keys: Ranking | undefined;
}

/** Limits on the sets and maps of one variable. Half of the slots are kept for keys that occur. */
const keySlotsMax = 8_192;
const keyBitsMax = 4_096;
const bitsPerCode = 32;
const cellWidth = 3;

/** Whether comparing the values meets no parts of different types, in whatever order it goes. */
function areComparable(a: Value, b: Value): boolean {
  if (a === b || isModel(a) || isModel(b)) return true;
  if (!(a instanceof Composite && b instanceof Composite)) return kindOf(a) === kindOf(b);
  if (a.form !== b.form) return false;
  const inPairs = (left: readonly Value[], right: readonly Value[]): boolean =>
    left.length !== right.length || left.every((each, i) => areComparable(each, right[i]!));
  if (a.form === 1) return inPairs(elements(a), elements(b));
  const [f, g] = [asFunction(a), asFunction(b)];
  if (f.domain.same(g.domain)) return inPairs(f.values, g.values);
  const isTuple = ({ isSequence, size }: Domain): boolean => isSequence && size > 0;
  if (isTuple(f.domain) ? isRecord(g.domain) : isTuple(g.domain) && isRecord(f.domain))
    return false;
  return inPairs(f.domain.keys, g.domain.keys);
}

export class Layout {
  readonly codec: ValueCodec;
  readonly variables: readonly Location[];
  readonly locations: Location[] = [];
  /** The leaves have the first slots. */
  readonly leafCount: number;
  readonly slotCapacity: number;
  readonly wordCapacity: number;
  /** By slot. */
  readonly slotLocations: Location[] = [];
  readonly slotKeys: Value[] = [];
  readonly slotVariables: Int32Array;
  readonly slotVariableBits: Int32Array;
  readonly slotRanks: Int32Array;
  /** By the position of a bit: its slot, and its value in that slot's code. */
  readonly bitSlots: Int32Array;
  readonly bitValues: Int32Array;
  bitCount = 0;
  wordCount = 0;
  cellCount = 0;

  readonly #table: RecordSet;
  readonly #memory: TableMemory;
  /** The slot, the code and the value's id of each cell. */
  #cells: Int32Array;
  /** By slot: the cell of each code. */
  readonly #slotCells: Int32List[] = [];
  /** By slot: the position of each bit of its codes. */
  readonly #positions: Int32Array;
  /** By variable. */
  readonly #keySlots: Int32Array;
  readonly #keyBits: Int32Array;
  readonly #record = new Int32List(cellWidth);

  /** `cells` is the table in which a cell is its location, its value's id, and its key's id if any. */
  constructor(
    shapes: readonly Shape[],
    codec: ValueCodec,
    cells: RecordSet,
    memory = new TableMemory(),
  ) {
    const kindsOf = (shape: Shape): Shape['kind'][] =>
      shape.kind === 'fixed' ? shape.parts.flatMap(kindsOf) : [shape.kind];
    const kinds = shapes.map(kindsOf);
    const withKeys = kinds.filter((each) => each.some((kind) => kind !== 'leaf')).length;
    this.leafCount = kinds.flat().filter((kind) => kind === 'leaf').length;
    this.slotCapacity = this.leafCount + withKeys * keySlotsMax;
    this.wordCapacity = this.leafCount + (withKeys * keyBitsMax) / 32;
    this.codec = codec;
    this.#table = cells;
    this.#memory = memory;
    this.#cells = memory.integers(cellWidth << 6);
    this.slotVariables = new Int32Array(this.slotCapacity);
    this.slotVariableBits = new Int32Array(this.slotCapacity);
    this.slotRanks = new Int32Array(this.slotCapacity);
    this.#positions = new Int32Array(this.slotCapacity * bitsPerCode);
    this.bitSlots = new Int32Array(this.wordCapacity * 32);
    this.bitValues = new Int32Array(this.wordCapacity * 32);
    this.#keySlots = new Int32Array(shapes.length);
    this.#keyBits = new Int32Array(shapes.length);
    this.variables = shapes.map((shape, i) => this.#addLocation(shape, i, []));
  }

  /** The number of values that the slot has held. */
  codeCount(slot: number): number {
    return this.#slotCells[slot]!.length - 1;
  }

  cellAt(slot: number, code: number): number {
    return this.#slotCells[slot]!.items[code]!;
  }

  slotOfCell(cell: number): number {
    return this.#cells[cellWidth * cell]!;
  }

  codeOfCell(cell: number): number {
    return this.#cells[cellWidth * cell + 1]!;
  }

  /** The value of an element of a set is TRUE. */
  valueOfCell(cell: number): Value {
    return this.codec.decode(this.#cells[cellWidth * cell + 2]!);
  }

  valueAt(slot: number, code: number): Value {
    return this.valueOfCell(this.cellAt(slot, code));
  }

  /** Flips those bits of a slot's code that are set in `difference`. */
  flip(words: Int32Array, slot: number, difference: number): void {
    const positions = this.#positions;
    for (let rest = difference; rest !== 0; rest &= rest - 1) {
      const position = positions[slot * bitsPerCode + 31 - Math.clz32(rest & -rest)]!;
      words[position >> 5]! ^= 1 << position;
    }
  }

  /** Adds the cell if it is new. Throws `Misfit` if there is no bit for it. */
  codeOf(slot: number, value: Value): number {
    const valueId = this.codec.encode(value);
    const isLeaf = slot < this.leafCount;
    const record = this.#record.items;
    record[2] = isLeaf ? 0 : this.codec.encode(this.slotKeys[slot]!);
    record[0] = this.slotLocations[slot]!.number;
    record[1] = valueId;
    const cell = this.#table.add(record, 0, isLeaf ? 2 : 3);
    if (cell === this.cellCount) this.#addCell(slot, valueId);
    return this.codeOfCell(cell);
  }

  /** Takes over the cells that another thread has added to the table. */
  readNewCells(): void {
    const record = this.#record;
    while (this.cellCount < this.#table.size) {
      record.length = 0;
      this.#table.read(this.cellCount, record);
      const [number = 0, valueId = 0, keyId = 0] = record.items;
      const location = this.locations[number]!;
      const slot =
        location.kind === 'leaf' ? location.slot : this.slotOf(location, this.codec.decode(keyId));
      this.#addCell(slot, valueId);
    }
  }

  /** Returns the slot of a key that occurs in a state. Throws `Misfit` if it cannot have one. */
  slotOf(location: Location, key: Value): number {
    const slot = this.#findOrAddSlot(location, key, keySlotsMax);
    if (slot < 0) throw new Misfit(location.variable);
    return slot;
  }

  /** Returns the slot of a key that may never occur, or -1. The key must have no lazy part. */
  slotOfQuery(location: Location, key: Value): number {
    return this.#findOrAddSlot(location, key, keySlotsMax / 2);
  }

  /**
   * Appends the writes that give a variable a value. A write is a slot and a code, or the complement
   * of a location's number and 0: that removes all its keys which no later write names.
   */
  appendWrites(variable: number, value: Value, writes: Int32List): void {
    if (this.#appendWrites(this.variables[variable]!, value, writes)) return;
    // A value that no state can hold, such as Nat, must fail here, and not as a sample.
    this.codec.encode(value);
    throw new Misfit(variable, value);
  }

  #appendWrites(location: Location, value: Value, writes: Int32List): boolean {
    const { kind, parts } = location;
    if (kind === 'leaf') {
      const code = this.codeOf(location.slot, value);
      writes.push(location.slot);
      writes.push(code);
      return true;
    }
    if (typeof value !== 'object' || value.form !== (kind === 'set' ? 1 : 2)) return false;
    const fn = kind === 'set' ? undefined : asFunction(value);
    if (kind === 'fixed')
      return (
        fn!.domain.same(location.domain!) &&
        parts.every((part, i) => this.#appendWrites(part, fn!.values[i]!, writes))
      );
    writes.push(~location.number);
    writes.push(0);
    (fn?.domain.keys ?? elements(value)).forEach((key, i) => {
      const slot = this.slotOf(location, this.codec.decode(this.codec.encode(key)));
      const code = this.codeOf(slot, fn?.values[i] ?? true);
      writes.push(slot);
      writes.push(code);
    });
    return true;
  }

  #addLocation(shape: Shape, variable: number, path: readonly Value[]): Location {
    const { kind } = shape;
    const hasKeys = kind === 'set' || kind === 'map';
    const location: Location = {
      number: this.locations.length,
      end: 0,
      kind,
      variable,
      path,
      slot: kind === 'leaf' ? this.slotLocations.length : -1,
      domain: kind === 'fixed' ? (this.codec.decode(shape.domain) as SetValue).domain : undefined,
      parts: [],
      keys: hasKeys ? new Ranking(this.slotKeys, this.slotRanks, compareByHash) : undefined,
    };
    this.locations.push(location);
    if (kind === 'leaf') this.#addSlot(location, false);
    if (kind === 'fixed')
      location.parts = shape.parts.map((part, i) =>
        this.#addLocation(part, variable, [...path, location.domain!.keys[i]!]),
      );
    location.end = this.locations.length;
    return location;
  }

  #addSlot(location: Location, key: Value): number {
    const slot = this.slotLocations.push(location) - 1;
    this.slotKeys.push(key);
    this.slotVariables[slot] = location.variable;
    this.slotVariableBits[slot] = variableBit(location.variable);
    const cells = new Int32List(4);
    cells.push(-1);
    this.#slotCells.push(cells);
    return slot;
  }

  #findOrAddSlot(location: Location, key: Value, slotsMax: number): number {
    const keys = location.keys!;
    const found = keys.find(key);
    if (found >= 0) return found;
    if (this.#keySlots[location.variable]! >= slotsMax) return -1;
    if (!keys.slots.every((other) => areComparable(key, this.slotKeys[other]!))) return -1;
    this.#keySlots[location.variable]!++;
    const slot = this.#addSlot(location, key);
    keys.insert(slot);
    return slot;
  }

  #addCell(slot: number, valueId: number): void {
    const cells = this.#slotCells[slot]!;
    const code = cells.length;
    if ((code & (code - 1)) === 0) this.#addBit(slot, code);
    const at = cellWidth * this.cellCount;
    if (at === this.#cells.length) this.#cells = this.#memory.doubled(this.#cells);
    this.#cells[at] = slot;
    this.#cells[at + 1] = code;
    this.#cells[at + 2] = valueId;
    cells.push(this.cellCount++);
  }

  #addBit(slot: number, value: number): void {
    const variable = this.slotVariables[slot]!;
    if (slot >= this.leafCount && this.#keyBits[variable]!++ >= keyBitsMax)
      throw new Misfit(variable);
    const position = this.bitCount++;
    this.wordCount = (position >> 5) + 1;
    this.bitSlots[position] = slot;
    this.bitValues[position] = value;
    this.#positions[slot * bitsPerCode + 31 - Math.clz32(value)] = position;
  }
}
