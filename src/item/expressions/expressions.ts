/**
 * Parses the expressions of one request, which share the same name and value placeholders.
 *
 * Invariant: An error message names the request parameter that caused it.
 */
import { Refused } from '../refused.ts';
import type { Attributes } from '../value.ts';
import { ConditionReader } from './condition.ts';
import { conflict, overlap, pathText } from './paths.ts';
import { Placeholders } from './placeholders.ts';
import { parse } from './syntax.ts';
import type { Condition, Path, Update } from './tree.ts';
import { UpdateReader } from './updateReader.ts';

export class Expressions {
  readonly #placeholders: Placeholders;

  constructor(names: ReadonlyMap<string, string>, values: Attributes) {
    this.#placeholders = new Placeholders(names, values);
  }

  #in<T>(parameter: string, read: () => T): T {
    try {
      return read();
    } catch (error) {
      if (!(error instanceof Refused)) throw error;
      throw new Refused(`Invalid ${parameter}: ${error.message}`);
    }
  }

  condition(parameter: string, text: string): Condition {
    return this.#in(parameter, () =>
      new ConditionReader(this.#placeholders).read(parse('condition', text)),
    );
  }

  update(text: string): Update {
    return this.#in('UpdateExpression', () =>
      new UpdateReader(this.#placeholders).read(parse('update', text)),
    );
  }

  projection(text: string): readonly Path[] {
    return this.#in('ProjectionExpression', () => {
      const paths = parse('projection', text).map((raw) => this.#placeholders.pathOf(raw));
      for (const [i, path] of paths.entries()) {
        const other = paths.slice(0, i).find((each) => overlap(each, path) || conflict(each, path));
        if (other === undefined) continue;
        const how = overlap(other, path) ? 'overlap' : 'conflict';
        const both = `path one: ${pathText(other)}, path two: ${pathText(path)}`;
        throw new Refused(
          `Two document paths ${how} with each other; must remove or rewrite one of these paths; ${both}`,
        );
      }
      return paths;
    });
  }

  /** Checks for unused placeholders. Call this after parsing the last expression. */
  finish(): void {
    this.#placeholders.checkUsed();
  }
}
