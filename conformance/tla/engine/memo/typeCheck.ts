// Tests whether a value is in a constant set, as a type invariant does. For a set of functions,
// records or sets it tests the value part by part, and remembers the results, so that a state costs
// only as much as is new in it.
//
// Invariant: `has` returns what the set's own `has` returns.

import { partSetsOf } from '../value/sets.ts';
import type { SetLike } from '../value/value.ts';
import { IdCache } from './idCache.ts';
import { noId } from './trie.ts';
import {
  falseId,
  sequenceHeader,
  setHeader,
  trueId,
  type ValueNumbering,
} from './valueNumbering.ts';

export interface TypeCheck {
  readonly set: SetLike;
  readonly number: number;
  /** The header of the values that can be tested part by part, or `noId`. */
  readonly header: number;
  /** For each part of a function, or one for all elements of a set. */
  readonly parts: readonly TypeCheck[];
}

export class TypeChecks {
  readonly #ids: ValueNumbering;
  readonly #checks = new Map<SetLike, TypeCheck>();
  readonly #results = new IdCache();

  constructor(ids: ValueNumbering) {
    this.#ids = ids;
  }

  checkFor(set: SetLike): TypeCheck {
    const known = this.#checks.get(set);
    if (known !== undefined) return known;
    const { domain, ranges = [] } = partSetsOf(set) ?? {};
    let header = ranges.length === 0 ? noId : setHeader;
    if (domain !== undefined)
      header = domain.isSequence ? sequenceHeader : this.#ids.idOf(domain.set);
    const parts = ranges.map((each) => this.checkFor(each));
    const check = { set, number: this.#checks.size + 1, header, parts };
    this.#checks.set(set, check);
    return check;
  }

  has(check: TypeCheck, id: number): boolean {
    // Most records have one type, and reading it from the record saves a miss in the CPU's cache.
    if ((id & 1) === 0) {
      const type = this.#ids.typeOf(id);
      if (Math.abs(type) === check.number) return type > 0;
      if (type === 0) {
        const isMember = this.#test(check, id);
        this.#ids.setType(id, isMember ? check.number : -check.number);
        return isMember;
      }
    }
    let result = this.#results.get(check.number, id);
    if (result === noId)
      result = this.#results.set(check.number, id, this.#test(check, id) ? trueId : falseId);
    return result === trueId;
  }

  #test({ set, header, parts }: TypeCheck, id: number): boolean {
    const ids = this.#ids;
    if (ids.headerOf(id) !== header) return set.has(ids.valueOf(id));
    const length = ids.lengthOf(id);
    if (header !== setHeader && length !== parts.length) return false;
    for (let i = 0; i < length; i++)
      if (!this.has(parts[header === setHeader ? 0 : i]!, ids.partOf(id, i))) return false;
    return true;
  }
}
