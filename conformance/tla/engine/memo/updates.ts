// Computes next values, such as `[pc EXCEPT ![p] = "cs"]` or `msgs \cup {m}`, as a place with
// updates. The result then depends on nothing else in the variable, and a step that assigns it
// writes only those slots.

import { asFunction, isExplicitFcn } from '../value/functions.ts';
import { isBag } from '../value/bags.ts';
import { listedElements } from '../value/sets.ts';
import { equal, SetLike, type Value } from '../value/value.ts';
import { operationIndex, operationNames, updateValue } from './operations.ts';
import {
  callsSpec,
  Derived,
  isProjection,
  labels,
  noNode,
  operationLabel,
  Place,
  type Operand,
  type Projection,
  type Projections,
} from './projections.ts';

type Draft = Map<number, Value | Derived | undefined>;

const replace = operationIndex('replace');
const noPath: readonly Value[] = [];

export class Updater {
  readonly #projections: Projections;

  constructor(projections: Projections) {
    this.#projections = projections;
  }

  /** Applies one of the updates of operations.ts, at a path of keys. */
  update(base: Operand, path: readonly Value[], operation: number, operand: Operand): Operand {
    const projections = this.#projections;
    if (base instanceof Place && !base.isDomain && base.location.kind !== 'leaf') {
      const draft: Draft = new Map(base.updates);
      if (this.#write(base.base, path, operation, operand, draft)) return base.with(draft);
    }
    const value = projections.read(operand);
    if (projections.isWorthDeriving(base)) {
      const kind = projections.child(base.node, operationLabel(operation));
      const node = projections.descend(kind, [value, ...path]);
      if (node !== noNode)
        return projections.derivedAt(node) ?? this.#addUpdate(node, base, path, operation, value);
    }
    return updateValue(projections.read(base), path, operation, value);
  }

  /** Evaluates an operand without depending on its value, because the plain program may fail on it. */
  requireDefined(operand: Operand | undefined): void {
    if (operand instanceof Place) operand.updates?.forEach((each) => this.requireDefined(each));
    if (!(operand instanceof Derived)) return;
    const projections = this.#projections;
    projections.requireUnsuspended(operand);
    const node = projections.child(operand.node, labels.defined);
    const evaluate = (): number => projections.readRoot(operand.root) && 0;
    projections.readRoot(projections.rootAt(node) || projections.addRoot(node, evaluate, 0));
  }

  /**
   * Compares two operands. A step of a refinement, or of a fair action, then depends only on which
   * equations such as `x' = [x EXCEPT ![i] = 0]` hold, and not on the rest of x.
   */
  areEqual(left: Operand, right: Operand): boolean {
    const projections = this.#projections;
    if (left instanceof Place && right instanceof Place && left.location === right.location) {
      const slots = new Set([...(left.updates?.keys() ?? []), ...(right.updates?.keys() ?? [])]);
      if (!left.isDomain && !right.isDomain && [...slots].every((slot) => slot >= 0))
        return this.#areEqualPlaces(left, right, slots);
    }
    const isWorthRoot = projections.isWorthDeriving(left) || projections.isWorthDeriving(right);
    const node =
      isWorthRoot && isProjection(left) && isProjection(right)
        ? projections.child(projections.child(left.node, labels.equal), right.node)
        : noNode;
    if (node === noNode) return equal(projections.read(left), projections.read(right));
    projections.requireUnsuspended(left);
    projections.requireUnsuspended(right);
    const evaluate = (): number => Number(equal(projections.read(left), projections.read(right)));
    const root = projections.rootAt(node) || projections.addRoot(node, evaluate, 0);
    return projections.readRoot(root) === 1;
  }

  #areEqualPlaces(left: Place, right: Place, slots: ReadonlySet<number>): boolean {
    this.requireDefined(left);
    this.requireDefined(right);
    for (const slot of slots) {
      const [a, b] = [this.#operandAt(left, slot), this.#operandAt(right, slot)];
      if (a === undefined || b === undefined ? a !== b : !this.areEqual(a, b)) return false;
    }
    return left.time === right.time || !this.#changesOtherSlots(left.base, slots);
  }

  #operandAt(place: Place, slot: number): Operand | undefined {
    const { location } = place;
    if (location.kind === 'leaf') return place;
    if (location.kind !== 'fixed') return this.#projections.entryOf(place, slot, place.updates);
    const index = location.parts.findIndex((part) => this.#projections.isWithin(slot, part));
    const part = this.#projections.partOf(place, index);
    return part instanceof Place ? this.#operandAt(part, slot) : part;
  }

  #changesOtherSlots({ location, node: placeNode }: Place, slots: ReadonlySet<number>): boolean {
    const projections = this.#projections;
    const { step, layout } = projections;
    let node = projections.child(placeNode, labels.changes);
    for (const slot of slots) node = projections.child(node, slot + 1);
    const evaluate = (): number => {
      for (let i = 0; i < step.changedCount; i++) {
        const slot = step.changedSlots[i]!;
        if (!projections.isWithin(slot, location) || slots.has(slot)) continue;
        const old = step.codes[2 * slot]!;
        const code = step.codes[2 * slot + 1]!;
        // The values differ, but comparing them fails if their types do.
        if (old !== 0 && code !== 0) equal(layout.valueAt(slot, old), layout.valueAt(slot, code));
        return 1;
      }
      return 0;
    };
    const root = projections.rootAt(node) || projections.addRoot(node, evaluate, 1);
    return projections.readRoot(root) === 1;
  }

  #addUpdate(
    node: number,
    base: Projection,
    path: readonly Value[],
    operation: number,
    operand: Value,
  ): Derived {
    const projections = this.#projections;
    const compute = (): Value => updateValue(projections.read(base), path, operation, operand);
    return projections.addDerived(node, compute, callsSpec(base));
  }

  /** Adds an update to `draft`. Returns false if the result may not fit the place's shape. */
  #write(
    place: Place,
    path: readonly Value[],
    operation: number,
    operand: Operand,
    draft: Draft,
  ): boolean {
    const projections = this.#projections;
    const { kind, slot, domain } = place.location;
    if (operation === replace && path.length === 0) return this.#replace(place, operand, draft);
    if (kind === 'leaf') {
      const updated = this.update(draft.get(slot) ?? place, path, operation, operand);
      draft.set(slot, updated as Value | Derived);
      return true;
    }
    const [key, ...rest] = path;
    if (kind === 'fixed') {
      const index = key === undefined ? -1 : domain!.at(key);
      return index >= 0 && this.#write(place.parts[index]!, rest, operation, operand, draft);
    }
    const value = projections.read(operand);
    if (key === undefined) return this.#writeKeys(place, operation, value, draft);
    const keySlot = kind === 'map' ? projections.slotOf(place, key) : -1;
    const old = keySlot < 0 ? undefined : projections.entryOf(place, keySlot, draft);
    if (old !== undefined) draft.set(keySlot, updateValue(old, rest, operation, value));
    return old !== undefined;
  }

  #replace(place: Place, operand: Operand, draft: Draft): boolean {
    const projections = this.#projections;
    const { location } = place;
    for (const [key, old] of draft)
      if (projections.isWithin(key, location)) {
        this.requireDefined(old);
        draft.delete(key);
      }
    if (operand instanceof Place && operand.base === place) {
      operand.updates?.forEach((value, key) => draft.set(key, value));
      return true;
    }
    if (location.kind === 'leaf') {
      draft.set(location.slot, operand instanceof Derived ? operand : projections.read(operand));
      return true;
    }
    const value = projections.read(operand);
    if (location.kind === 'fixed')
      return (
        isExplicitFcn(value) &&
        value.domain.same(location.domain!) &&
        place.parts.every((part, i) => this.#write(part, noPath, replace, value.values[i]!, draft))
      );
    draft.set(~location.number, undefined);
    const insertion = operationIndex(location.kind === 'set' ? 'union' : 'mergeOnto');
    return this.#writeKeys(place, insertion, value, draft);
  }

  #writeKeys(place: Place, operation: number, operand: Value, draft: Draft): boolean {
    const projections = this.#projections;
    const forEachKey = (
      keys: readonly Value[] | undefined,
      entryAt: (slot: number, index: number) => Value | undefined,
    ): boolean =>
      keys?.every((key, i) => {
        const slot = projections.slotOf(place, key);
        if (slot >= 0) draft.set(slot, entryAt(slot, i));
        return slot >= 0;
      }) === true;
    const name = operationNames[operation];
    const listed = operand instanceof SetLike ? listedElements(operand) : undefined;
    if (name === (place.location.kind === 'set' ? 'subtract' : 'withoutKeys'))
      return forEachKey(listed, () => undefined);
    if (place.location.kind === 'set') return name === 'union' && forEachKey(listed, () => true);
    if (!isExplicitFcn(operand)) return false;
    const { domain, values } = asFunction(operand);
    const oldAt = (slot: number): Value | undefined => projections.entryOf(place, slot, draft);
    if (name === 'mergeOnto') return forEachKey(domain.keys, (_, i) => values[i]);
    if (name === 'mergeFunctions')
      return forEachKey(domain.keys, (slot, i) => oldAt(slot) ?? values[i]);
    if (name !== 'bagSum' && name !== 'bagDifference') return false;
    const sign = name === 'bagSum' ? 1 : -1;
    const isSmall = (count: Value): boolean => (count as number) < 1 << 30;
    if (!isBag(operand) || !values.every(isSmall) || !this.#isBag(place, draft)) return false;
    return forEachKey(domain.keys, (slot, i) => {
      const count = ((oldAt(slot) ?? 0) as number) + sign * (values[i] as number);
      return count > 0 ? count : undefined;
    });
  }

  /** Whether all counts are positive, and too small to overflow. */
  #isBag(place: Place, draft: Draft): boolean {
    const projections = this.#projections;
    for (const [key, count = 1] of draft)
      if (projections.isWithin(key, place.location))
        if (typeof count !== 'number' || count <= 0 || count >= 1 << 30) return false;
    const node = projections.child(place.node, labels.bag);
    const evaluate = (): number => Math.sign(projections.sizeOfBag(place));
    const root = projections.rootAt(node) || projections.addRoot(node, evaluate, place.time);
    return projections.readRoot(root) === 1;
  }
}
