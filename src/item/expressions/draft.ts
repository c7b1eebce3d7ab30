/**
 * A copy-on-write draft of an item, to which an update's clauses are applied.
 *
 * Invariants: The original item is never modified. List indexes refer to positions in the original
 * item; the gaps that removals leave are closed only when the draft is finished.
 */
import { Refused } from '../refused.ts';
import type { Attributes, Value } from '../value.ts';
import type { Path } from './tree.ts';

type Holder = Map<string, Value> | (Value | undefined)[];

export const invalidPath =
  'The document path provided in the update expression is invalid for update';

function childOf(holder: Holder, part: string | number): Value | undefined {
  if (holder instanceof Map) return typeof part === 'string' ? holder.get(part) : undefined;
  return typeof part === 'number' ? holder[part] : undefined;
}

export class Draft {
  readonly #root: Map<string, Value>;
  /** The containers that this draft has already copied, and may therefore modify. */
  readonly #own = new Set<unknown>();
  readonly #lists = new Set<(Value | undefined)[]>();

  constructor(item: Attributes) {
    this.#root = new Map(item);
  }

  /** Returns a modifiable copy of the map or list that contains the last element of the path. */
  #holder(path: Path): Holder {
    let holder: Holder = this.#root;
    for (const part of path.slice(0, -1)) {
      const child = childOf(holder, part);
      if (child?.type !== 'M' && child?.type !== 'L') throw new Refused(invalidPath);
      let inner = child.value as Holder;
      if (!this.#own.has(inner)) {
        inner = child.type === 'M' ? new Map(child.value) : [...child.value];
        this.#own.add(inner);
        if (!(inner instanceof Map)) this.#lists.add(inner);
        this.#put(holder, part, { type: child.type, value: inner } as Value);
      }
      holder = inner;
    }
    const last = path.at(-1);
    if (holder instanceof Map !== (typeof last === 'string')) throw new Refused(invalidPath);
    return holder;
  }

  #put(holder: Holder, part: string | number, value: Value): void {
    if (holder instanceof Map) holder.set(part as string, value);
    else if ((part as number) < holder.length) holder[part as number] = value;
    else this.#append(holder, part as number, value);
  }

  /** Values set beyond the end of each list, by index. They are appended in index order. */
  readonly #appended = new Map<Holder, Map<number, Value>>();
  #append(holder: Holder, at: number, value: Value): void {
    const added = this.#appended.get(holder) ?? new Map<number, Value>();
    this.#appended.set(holder, added.set(at, value));
  }

  set(path: Path, value: Value): void {
    this.#put(this.#holder(path), path.at(-1)!, value);
  }

  /**
   * Does nothing if the target is missing, but throws if its parent is missing or has the wrong
   * type.
   */
  remove(path: Path): void {
    const holder = this.#holder(path);
    const last = path.at(-1)!;
    if (holder instanceof Map) holder.delete(last as string);
    else if ((last as number) < holder.length) holder[last as number] = undefined;
  }

  /** Returns the updated item. The draft must not be used afterwards. */
  done(): Attributes {
    for (const list of this.#lists) {
      const kept = list.filter((value) => value !== undefined);
      const added = [...(this.#appended.get(list) ?? [])].sort(([a], [b]) => a - b);
      list.length = 0;
      for (const value of kept) list.push(value);
      for (const [, value] of added) list.push(value);
    }
    return this.#root;
  }
}
