/**
 * Resolves the `#name` and `:value` placeholders in the expressions of one request.
 *
 * Invariant: Every placeholder that is used is defined, and every one that is defined is used.
 */
import { ValidationError } from '../validationError.ts';
import type { Attributes, Value } from '../value.ts';
import type { RawPath } from './grammar.ts';
import { isReserved } from './reservedWords.ts';
import type { Path } from './tree.ts';

const pathLengthMax = 32;
const listIndexMax = 2 ** 31 - 1;

function checkPath(parts: RawPath['parts']): void {
  if (parts.length > pathLengthMax)
    throw new ValidationError(
      `The document path has too many nesting elements; nesting levels: ${parts.length}`,
    );
  const oversizedIndex = parts.find((part) => typeof part === 'number' && part > listIndexMax);
  if (oversizedIndex !== undefined)
    throw new ValidationError(
      `List index is not within the allowable range; index: [${oversizedIndex}]`,
    );
}

export class Placeholders {
  readonly values: Attributes;
  readonly #names: ReadonlyMap<string, string>;
  readonly #used = new Set<string>();

  constructor(names: ReadonlyMap<string, string>, values: Attributes) {
    this.#names = names;
    this.values = values;
  }

  #resolveName(part: string): string {
    if (!part.startsWith('#')) {
      if (isReserved(part))
        throw new ValidationError(
          `Attribute name is a reserved keyword; reserved keyword: ${part}`,
        );
      return part;
    }
    const name = this.#names.get(part);
    if (name === undefined)
      throw new ValidationError(
        `An expression attribute name used in the document path is not defined; attribute name: ${part}`,
      );
    this.#used.add(part);
    return name;
  }

  pathOf({ parts }: RawPath): Path {
    checkPath(parts);
    return parts.map((part) => (typeof part === 'number' ? part : this.#resolveName(part)));
  }

  valueOf(name: string): Value {
    const value = this.values.get(name);
    if (value === undefined)
      throw new ValidationError(
        `An expression attribute value used in expression is not defined; attribute value: ${name}`,
      );
    this.#used.add(name);
    return value;
  }

  /** Call this after all expressions of the request have been parsed. */
  checkUsed(): void {
    for (const [kind, defined] of [
      ['Names', this.#names],
      ['Values', this.values],
    ] as const) {
      const unused = [...defined.keys()].filter((name) => !this.#used.has(name));
      if (unused.length === 0) continue;
      throw new ValidationError(
        `Value provided in ExpressionAttribute${kind} unused in expressions: keys: {${unused.join(', ')}}`,
      );
    }
  }
}
