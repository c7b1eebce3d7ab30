/**
 * Partial updates of a variable, for programs that know only their own part of it. For example, a
 * replica knows `log["r1"]` but not all of `log`, and the message that it sends but not all of
 * `msgs`.
 */
import { encodeValue, type JsonValue } from './encodeValue.ts';
import type { TlaValue } from '../../tla/value/value.ts';
import { shareClass } from '../../base/errors/sharedClass.ts';

export type ChangeKind = 'put' | 'add' | 'remove' | 'append' | 'drop';

/** An update to part of a variable. `path` lists the keys that lead to it, outermost first. */
export interface PartChange {
  readonly path: readonly TlaValue[];
  readonly kind: ChangeKind;
  readonly value: TlaValue;
}

/** A sequence of partial updates to one variable. Everything else in the variable is unchanged. */
export class Change {
  readonly parts: readonly PartChange[];

  constructor(parts: readonly PartChange[] = []) {
    this.parts = parts;
  }

  /** Sets the value at `path`, whose last key may be new. */
  put(path: readonly TlaValue[], value: TlaValue): Change {
    return this.#with({ path, kind: 'put', value });
  }

  /** Adds elements to the set at `path`. */
  add(elements: Iterable<TlaValue>, path: readonly TlaValue[] = []): Change {
    return this.#with({ path, kind: 'add', value: new Set(elements) });
  }

  /** Removes elements from the set at `path`. */
  remove(elements: Iterable<TlaValue>, path: readonly TlaValue[] = []): Change {
    return this.#with({ path, kind: 'remove', value: new Set(elements) });
  }

  /** Appends elements to the sequence at `path`. */
  append(elements: Iterable<TlaValue>, path: readonly TlaValue[] = []): Change {
    return this.#with({ path, kind: 'append', value: [...elements] });
  }

  /** Removes the first `count` elements of the sequence at `path`. */
  drop(count: number, path: readonly TlaValue[] = []): Change {
    return this.#with({ path, kind: 'drop', value: count });
  }

  #with(part: PartChange): Change {
    return new Change([...this.parts, part]);
  }
}
shareClass(Change, 'Change');

/** Starts a partial update, for example `{ log: change().put(['r1'], log) }`. */
export function change(): Change {
  return new Change();
}

export function encodeChange({ parts }: Change, variableName: string): JsonValue {
  const encoded = parts.map(({ path, kind, value }) => ({
    at: path.map((key) => encodeValue(key, `a key of ${variableName}`)),
    [kind]: encodeValue(value, variableName),
  }));
  return { '#change': encoded };
}
