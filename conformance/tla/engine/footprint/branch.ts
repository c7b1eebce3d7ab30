// The state of one path through an action that is evaluated on partial values, with what that path
// has read and written, and the intermediate results that let it tell a part of a variable from the
// whole.

import { SetValue, type Value } from '../value/value.ts';
import {
  entryAt,
  front,
  functionOf,
  isKnown,
  isSamePath,
  join,
  mayOverlap,
  meetAt,
  shapeOf,
  unknown,
  type PartialValue,
  type Path,
} from './partialValue.ts';

/** A part of the state. */
export interface Part {
  readonly variable: number;
  readonly path: Path;
}

export interface Read extends Part {
  /** Set if the part only serves to compute the next value of this variable. */
  readonly flowsInto?: number;
}

export interface Write extends Part {
  /** Whether the last key is an element of a set, an end of a queue, or a key that may be new. */
  readonly membership?: 'adds' | 'removes' | undefined;
}

/** A part of a variable or of a chosen element that has not been read yet, perhaps with changes. */
export class Place {
  constructor(
    /** An index into `Branch.roots`. */
    readonly root: number,
    readonly path: Path,
    /** The value after the `writes`. */
    readonly value: PartialValue,
    readonly writes: readonly Write[] = [],
    /** Whether this is the DOMAIN of the part. */
    readonly isDomain = false,
  ) {}

  edited(value: PartialValue, writes: readonly Write[]): Place {
    return new Place(this.root, this.path, value, [...this.writes, ...writes]);
  }

  isAt({ root, path }: Place): boolean {
    return !this.isDomain && this.root === root && isSamePath(this.path, path);
  }
}

/** A set whose elements each agree with one of the `candidates`. */
export class BoundedSet {
  constructor(readonly candidates: readonly PartialValue[]) {}
}

/** A function that is given key by key, whose values have not been read yet. */
export class Table {
  constructor(readonly entries: readonly (readonly [Value, Result])[]) {}
}

export type Result = PartialValue | Place | BoundedSet | Table;

export const isEditable = (result: Result): result is Place =>
  result instanceof Place && !result.isDomain;

/** A test of a queue's front also depends on appends, unless the step fails on an empty queue. */
function withoutQueueEnds(part: Read): Read {
  const end = part.path.indexOf(front);
  return end < 0 ? part : { ...part, path: part.path.slice(0, end) };
}

export class FootprintBranch {
  /** The variables, followed by the elements that quantifiers have chosen. */
  roots: PartialValue[];
  next: (Place | undefined)[];
  reads: Read[] = [];
  writes: Write[] = [];
  /** The elements and keys that must exist for this branch to be taken. */
  needs: Part[] = [];
  /** Whether the branch only explores a condition within a value, and so cannot assign. */
  isHypothetical = false;

  constructor(state: readonly PartialValue[]) {
    this.roots = [...state];
    this.next = state.map(() => undefined);
  }

  fork(): FootprintBranch {
    const copy = new FootprintBranch(this.roots);
    [copy.next, copy.reads] = [[...this.next], [...this.reads]];
    [copy.writes, copy.needs] = [[...this.writes], [...this.needs]];
    copy.isHypothetical = this.isHypothetical;
    return copy;
  }

  /** Explores a condition apart from this branch, which then depends on whatever that has read. */
  suppose(
    explore: (copy: FootprintBranch) => readonly FootprintBranch[],
  ): readonly FootprintBranch[] {
    const copy = new FootprintBranch(this.roots);
    [copy.next, copy.isHypothetical] = [this.next, true];
    const found = explore(copy);
    for (const read of new Set(found.flatMap(({ reads }) => reads)))
      this.reads.push(withoutQueueEnds(read));
    return found;
  }

  nextState(): PartialValue[] {
    return this.next.map((each) => each!.value);
  }

  place(root: number): Place {
    return new Place(root, [], this.roots[root]!);
  }

  read(result: Result): PartialValue {
    if (result instanceof BoundedSet) return unknown;
    if (result instanceof Table)
      return functionOf(result.entries.map(([key, each]) => [key, this.read(each)]));
    if (!(result instanceof Place)) return result;
    this.#noteRead(result.root, result.path);
    return result.value;
  }

  /** Notes that only this key or element of a place matters, and whether it must be there. */
  readMember({ root, path, writes }: Place, key: PartialValue, isNeeded = false): void {
    this.#noteRead(root, [...path, key]);
    if (isNeeded && writes.length === 0 && root < this.next.length)
      this.needs.push({ variable: root, path: [...path, key] });
  }

  #noteRead(root: number, path: Path): void {
    if (root < this.next.length) this.reads.push({ variable: root, path });
  }

  entry(result: Result, key: PartialValue): Result {
    if (!isEditable(result)) return entryAt(this.read(result), key);
    const entry = new Place(result.root, [...result.path, key], entryAt(result.value, key));
    const isChanged = result.writes.some(({ path }) => mayOverlap(path, entry.path));
    return isChanged ? this.read(entry) : entry;
  }

  /** The elements that a set may have, if there is such a list. */
  candidates(set: Result): readonly PartialValue[] {
    if (set instanceof BoundedSet) return set.candidates;
    const value = this.read(set);
    return value instanceof SetValue ? value.items : [unknown];
  }

  /** The result of a conditional whose condition is not known. */
  either(a: Result, b: Result): Result {
    if (isEditable(a) && isEditable(b) && a.isAt(b))
      return a.edited(join(a.value, b.value), b.writes);
    const isListed = (each: Result): boolean =>
      each instanceof BoundedSet || each instanceof SetValue;
    if (isListed(a) && isListed(b))
      return new BoundedSet([...this.candidates(a), ...this.candidates(b)]);
    return join(this.read(a), this.read(b));
  }

  /** Learns from a guard that a place has this value. */
  refine(result: Result, value: PartialValue): void {
    if (isEditable(result) && result.writes.length === 0 && !isKnown(result.value))
      this.roots[result.root] = meetAt(this.roots[result.root]!, result.path, value);
  }

  /** Finds the least that changes if `result` replaces what is at `target`. */
  replace(target: Place, result: Result): { value: PartialValue; writes: readonly Write[] } {
    // `@` is the target itself, even if its path is not known.
    if (isEditable(result) && (result.path === target.path || result.isAt(target))) return result;
    const shape = shapeOf(target.value);
    const keepsDomain =
      result instanceof Table &&
      shape?.isWhole === true &&
      shape.entries.length === result.entries.length &&
      result.entries.every(([key]) => shape.entries.some(([k]) => isSamePath([k], [key])));
    if (!keepsDomain)
      return { value: this.read(result), writes: [{ variable: target.root, path: target.path }] };
    const parts = result.entries.map(([key, each]) => {
      const entry = new Place(target.root, [...target.path, key], entryAt(target.value, key));
      return [key, this.replace(entry, each)] as const;
    });
    return {
      value: functionOf(parts.map(([key, { value }]) => [key, value])),
      writes: parts.flatMap(([, { writes }]) => writes),
    };
  }

  /** Gives a variable its next value. */
  assign(variable: number, evaluate: () => Result): void {
    const { length } = this.reads;
    const { value, writes } = this.replace(this.place(variable), evaluate());
    for (let i = length; i < this.reads.length; i++)
      this.reads[i] = { ...this.reads[i]!, flowsInto: variable };
    this.writes.push(...writes);
    this.next[variable] = new Place(variable, [], value, writes);
  }
}
