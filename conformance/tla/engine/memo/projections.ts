// In memoized code, a variable holds a projection instead of a value: a description of a part of the
// step, which has not been read yet. Selecting from a projection gives another, so that
// `pc[p] = "cs"` finally reads one slot, and `m \in msgs` one bit.
//
// A node is a number that identifies a projection or a root by how it was made, so that making it
// again finds the same tree.

import { Int32List } from '../../../base/collections/int32List.ts';
import type { FlatStep, Time } from '../flat/flatStep.ts';
import type { Layout, Location } from '../flat/layout.ts';
import { fromPairs, asFunction } from '../value/functions.ts';
import { elements } from '../value/sets.ts';
import { emptySet, emptyTuple, Fcn, setOf, type Value } from '../value/value.ts';
import { DecisionTrees, type TreePolicy } from './decisionTrees.ts';
import { operationNames, operations } from './operations.ts';
import { PairMap } from './pairMap.ts';
import { noId, ValueNumbering } from './valueNumbering.ts';

/**
 * The new values of some slots, where undefined removes a key. The complement of a location's
 * number marks a set or map that has no keys but those listed.
 */
export type Updates = ReadonlyMap<number, Value | Derived | undefined>;

/** A location at one time, or the domain of a map, possibly with updates. A leaf never has any. */
export class Place {
  readonly form = 3;
  /** The same place without the updates. */
  readonly base: Place;
  parts: readonly Place[] = [];
  domain: Place | undefined = undefined;

  constructor(
    readonly location: Location,
    readonly time: Time,
    readonly node: number,
    readonly isDomain = false,
    readonly updates?: Updates,
    base?: Place,
  ) {
    this.base = base ?? this;
  }

  with(updates: Updates | undefined): Place {
    const { location, time, isDomain, base } = this;
    return updates?.size ? new Place(location, time, noNode, isDomain, updates, base) : base;
  }
}

/** A value that is computed from the step, and has a root of its own. */
export class Derived {
  readonly form = 4;

  /** With `callsSpec`, computing it depends on what the compiled code's variables denote. */
  constructor(
    readonly node: number,
    readonly root: number,
    readonly compute: () => Value,
    readonly callsSpec: boolean,
  ) {}
}

export type Projection = Place | Derived;
export type Operand = Value | Projection;

export const isProjection = (operand: Operand | undefined): operand is Projection =>
  typeof operand === 'object' && operand.form > 2;
export const callsSpec = (operand: Operand): boolean =>
  operand instanceof Derived && operand.callsSpec;

/** The node of anything that is made from a lazy value. */
export const noNode = 0;
/** The labels of a node's children are the ids of values, or these, which differ from all ids. */
export const labels = { defined: -2, equal: -4, changes: -6, whole: -8, code: -10, bag: -12 };
export const operationLabel = (operation: number): number => -2 * (operation + 8);
export const siteLabel = (site: number): number => operationLabel(operations.length + site);

/** The results 0 and 1 of a `Derived` are FALSE and TRUE. A lazy value must be computed again. */
const lazyResult = 2;
/** Thrown when a probe turns out to depend on the state. It needs no stack trace of its own. */
export const probeAbandoned = new Error('the probe depends on the state');

export class Projections {
  readonly step: FlatStep;
  readonly layout: Layout;
  readonly trees: DecisionTrees;
  readonly numbering = new ValueNumbering();
  /** By time, and then by variable. */
  readonly variables: readonly [readonly Place[], readonly Place[]];
  /** True while code runs that must not read the step. */
  isProbing = false;

  readonly #isSuspended: () => boolean;
  /** By leaf: whether it has so many codes that trees should test what is derived from it. */
  readonly #isWide: readonly boolean[];
  readonly #children = new PairMap();
  /** By node. */
  readonly #derived: (Derived | undefined)[] = [undefined];
  readonly #roots = new Int32List();
  readonly #results: Value[] = [false, true, false];
  readonly #resultsById = new Map<number, number>();
  /** Maps a location's number plus 1 and the id of a key to its slot plus 2. */
  readonly #slots = new PairMap();

  constructor(step: FlatStep, policy: TreePolicy, isWide: boolean[], isSuspended: () => boolean) {
    this.step = step;
    this.layout = step.layout;
    this.trees = new DecisionTrees(step, policy);
    this.#isWide = isWide;
    this.#isSuspended = isSuspended;
    this.#roots.push(0);
    const placesAt = (time: Time): Place[] =>
      step.layout.variables.map((location) => this.#addPlace(location, time));
    this.variables = [placesAt(0), placesAt(1)];
  }

  /** An estimate of the memory that is retained. */
  get bytes(): number {
    const own = this.#children.bytes + this.#slots.bytes + 64 * this.#results.length;
    return own + 16 * this.#derived.length + this.trees.bytes + this.numbering.bytes;
  }

  addNode(): number {
    this.#roots.push(0);
    return this.#derived.push(undefined) - 1;
  }

  child(node: number, label: number): number {
    if (node === noNode || label === noId) return noNode;
    return this.#children.get(node, label) || this.#children.add(node, label, this.addNode());
  }

  descend(node: number, values: readonly Value[]): number {
    let at = node;
    for (let i = 0; i < values.length; i++) at = this.child(at, this.numbering.idOf(values[i]!));
    return at;
  }

  /** Returns 0 if the node has no root yet. */
  rootAt(node: number): number {
    return this.#roots.items[node]!;
  }

  addRoot(node: number, evaluate: () => number, directTime?: Time): number {
    return (this.#roots.items[node] = this.trees.addRoot(evaluate, directTime));
  }

  derivedAt(node: number): Derived | undefined {
    return this.#derived[node];
  }

  addDerived(node: number, compute: () => Value, isOfSpec: boolean): Derived {
    const root = this.addRoot(node, () => this.#resultOfId(this.numbering.idOf(compute())));
    return (this.#derived[node] = new Derived(node, root, compute, isOfSpec));
  }

  /** Adds a value that is computed directly from a set or map, whenever that has changed. */
  addSummary(node: number, { location, time }: Place, computeId: () => number): Derived {
    let [version, result] = [0, 0];
    const evaluate = (): number => {
      const now = this.step.versionOf(location, time);
      if (now !== version) [result, version] = [this.#resultOfId(computeId()), now];
      return result;
    };
    const compute = (): Value => this.read(summary);
    const summary = new Derived(node, this.addRoot(node, evaluate, time), compute, false);
    return (this.#derived[node] = summary);
  }

  readRoot(root: number): number {
    if (this.isProbing) throw probeAbandoned;
    return this.trees.readRoot(root);
  }

  readSlot(slot: number, time: Time): number {
    if (this.isProbing) throw probeAbandoned;
    return this.trees.readSlot(slot, time);
  }

  read(operand: Operand): Value {
    if (!isProjection(operand)) return operand;
    if (operand.form === 3) return this.#readPlace(operand);
    this.requireUnsuspended(operand);
    const result = this.readRoot(operand.root);
    return result === lazyResult ? operand.compute() : this.#results[result]!;
  }

  /** Within ENABLED, the variables may denote other states. The plain program then takes over. */
  requireUnsuspended(operand: Operand): void {
    if (callsSpec(operand) && this.#isSuspended())
      throw this.isProbing ? probeAbandoned : new Error('an operator is called within ENABLED');
  }

  /** Whether an operation on the operand should be a `Derived`, instead of reading the operand. */
  isWorthDeriving(operand: Operand): operand is Projection {
    if (!this.trees.isRecording || !isProjection(operand)) return false;
    if (operand.form === 4) return true;
    return operand.location.kind === 'leaf' && this.#isWide[operand.location.slot]!;
  }

  /** Returns a part of a fixed function. */
  partOf({ base, updates }: Place, index: number): Operand {
    const part = base.parts[index]!;
    if (updates === undefined) return part;
    if (part.location.kind === 'leaf') return updates.get(part.location.slot) ?? part;
    return part.with(new Map([...updates].filter(([key]) => this.isWithin(key, part.location))));
  }

  /** Whether a key of `Updates` belongs to the location. */
  isWithin(key: number, { number, end }: Location): boolean {
    const owner = key < 0 ? ~key : this.layout.slotLocations[key]!.number;
    return owner >= number && owner < end;
  }

  /** Returns the slot of a key of a set or map, or -1 if it cannot have one. */
  slotOf({ location }: Place, key: Value): number {
    const id = this.numbering.idOf(key);
    if (id === noId) return -1;
    const known = this.#slots.get(location.number + 1, id);
    if (known !== 0) return known - 2;
    const slot = this.layout.slotOfQuery(location, this.numbering.valueOf(id));
    return this.#slots.add(location.number + 1, id, slot + 2) - 2;
  }

  /** Reads the value of a key of a set or map, which is undefined if the key is absent. */
  entryOf({ location, time }: Place, slot: number, updates?: Updates): Value | undefined {
    if (updates?.has(slot) || updates?.has(~location.number))
      return updates.get(slot) as Value | undefined;
    const code = this.readSlot(slot, time);
    return code === 0 ? undefined : this.layout.valueAt(slot, code);
  }

  /** Returns the sum of a map's values plus 1, or 0 unless they are all positive integers. */
  sizeOfBag({ location, time }: Place): number {
    const { items, length } = this.step.membersOf(location, time);
    let size = 1;
    for (let i = 0; i < length; i++) {
      const count = this.layout.valueAt(items[i]!, this.step.codes[2 * items[i]! + time]!);
      if (typeof count !== 'number' || count <= 0 || (size += count) > 1 << 30) return 0;
    }
    return size;
  }

  /** Applies one of the selections of operations.ts. */
  select(from: Operand, operation: number, operand: Value): Operand {
    if (from instanceof Place && from.location.kind !== 'leaf') {
      const selected =
        from.location.kind === 'fixed'
          ? this.#selectOfFixed(from, operation, operand)
          : this.#selectOfKeys(from, operation, operand);
      if (selected !== undefined) return selected;
    } else if (this.isWorthDeriving(from)) {
      const node = this.descend(this.child(from.node, operationLabel(operation)), [operand]);
      if (node !== noNode)
        return this.#derived[node] ?? this.#addSelection(node, from, operation, operand);
    }
    return operations[operation]!(this.read(from), operand);
  }

  #addSelection(node: number, from: Projection, operation: number, operand: Value): Derived {
    const compute = (): Value => operations[operation]!(this.read(from), operand);
    return this.addDerived(node, compute, callsSpec(from));
  }

  #selectOfFixed(from: Place, operation: number, operand: Value): Operand | undefined {
    const domain = from.location.domain!;
    const name = operationNames[operation];
    if (name === 'domainSet') return domain.set;
    if (name === 'length' && domain.isSequence) return domain.size;
    const index = name === 'apply' ? domain.at(operand) : -1;
    return index < 0 ? undefined : this.partOf(from, index);
  }

  #selectOfKeys(from: Place, operation: number, operand: Value): Operand | undefined {
    const name = operationNames[operation];
    const isSet = from.isDomain || from.location.kind === 'set';
    if (!isSet && name === 'domainSet') return from.base.domain!.with(from.updates);
    if (isSet ? name === 'contains' : ['apply', 'copiesIn', 'bagHas'].includes(name!)) {
      const slot = this.slotOf(from, operand);
      if (slot < 0) return undefined;
      const entry = this.entryOf(from, slot, from.updates);
      if (isSet || name === 'apply') return isSet ? entry !== undefined : entry;
      const count = entry ?? 0;
      if (typeof count !== 'number') return undefined;
      return name === 'bagHas' ? count > 0 : count;
    }
    if (from.updates !== undefined) return undefined;
    if (isSet && name === 'cardinality') return this.#count(from, operation);
    if (name === 'equals' && operand === (isSet ? emptySet : emptyTuple))
      return this.#count(from, operation) === 0;
    const size = !isSet && name === 'bagSize' ? this.#count(from, operation) - 1 : -1;
    return size < 0 ? undefined : size;
  }

  #count(place: Place, operation: number): number {
    const node = this.child(place.node, operationLabel(operation));
    return this.readRoot(this.rootAt(node) || this.#addCount(node, place, operation));
  }

  #addCount(node: number, place: Place, operation: number): number {
    const { location, time } = place;
    const name = operationNames[operation];
    const limit = name === 'equals' ? 1 : 1 << 30;
    const count = (): number => Math.min(limit, this.step.membersOf(location, time).length);
    return this.addRoot(node, name === 'bagSize' ? () => this.sizeOfBag(place) : count, time);
  }

  #readPlace(place: Place): Value {
    const { location, time, updates, isDomain } = place;
    const { kind, slot } = location;
    if (kind === 'leaf') return this.layout.valueAt(slot, this.readSlot(slot, time));
    if (updates === undefined && !this.trees.isRecording && !this.isProbing) {
      this.trees.time |= time;
      return isDomain ? this.step.keysOf(location, time) : this.step.valueOf(location, time);
    }
    if (kind === 'fixed')
      return new Fcn(
        location.domain!,
        location.parts.map((_, i) => this.read(this.partOf(place, i))),
      );
    if (updates !== undefined) return this.#readUpdatedKeys(place, updates);
    const node = this.child(place.node, labels.whole);
    return this.read(this.#derived[node] ?? this.#addWhole(node, place));
  }

  #addWhole(node: number, place: Place): Derived {
    return this.addSummary(node, place, () => this.numbering.idOf(this.read(place)));
  }

  #readUpdatedKeys({ base, location, isDomain }: Place, updates: Updates): Value {
    const isSet = isDomain || location.kind === 'set';
    const pairs: [Value, Value][] = [];
    if (!updates.has(~location.number)) {
      const old = this.read(base);
      const fn = isSet ? undefined : asFunction(old);
      (fn?.domain.keys ?? elements(old)).forEach((key, i) => {
        if (!updates.has(location.keys!.find(key))) pairs.push([key, fn?.values[i] ?? true]);
      });
    }
    for (const [slot, value] of updates)
      if (slot >= 0 && value !== undefined)
        pairs.push([this.layout.slotKeys[slot]!, value as Value]);
    return isSet ? setOf(pairs.map(([key]) => key)) : fromPairs(pairs);
  }

  #addPlace(location: Location, time: Time): Place {
    const place = new Place(location, time, this.addNode());
    place.parts = location.parts.map((part) => this.#addPlace(part, time));
    if (location.kind === 'map') place.domain = new Place(location, time, this.addNode(), true);
    return place;
  }

  #resultOfId(id: number): number {
    if (id === noId) return lazyResult;
    const known = this.#resultsById.get(id);
    if (known !== undefined) return known;
    const value = this.numbering.valueOf(id);
    const result = typeof value === 'boolean' ? Number(value) : this.#results.push(value) - 1;
    this.#resultsById.set(id, result);
    return result;
  }
}
