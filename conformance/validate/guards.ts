/**
 * An action's definition as growing beginnings of itself: `A1`, `A1 /\ A2`, …, also inside its
 * quantifiers and LETs. The first beginning that is not ENABLED ends in the guard that is false.
 * Invariants: each beginning is made of the spec's own text, so it means what the spec means,
 * and no conjunct is evaluated unless those before it are true.
 */
import { bodyInRoot } from '../spec/instanceBody.ts';
import { loadSyntax } from '../spec/loadSpec.ts';
import type { SpecSource } from '../spec/sany.ts';
import { readSources, type TextAt } from '../spec/sourceText.ts';
import { placeOf, spanOf, type SpecSyntax } from '../spec/syntax.ts';
import { child, type XmlElement } from '../spec/xml.ts';
import { oneLine } from '../system/explain.ts';
import type { TlcLocation } from '../tlc/result.ts';

export interface Guard {
  /** What stands last in it, as the spec writes it, on one line. */
  readonly text: string;
  readonly location: TlcLocation;
  /** The beginning up to it, as TLA+ text over the action's parameters. */
  readonly formula: string;
}

/** An action of hundreds of conjuncts would make a module too large to be worth it. */
const guardsMax = 80;

export class GuardReader {
  readonly #syntax: SpecSyntax;
  readonly #text: TextAt;

  constructor(syntax: SpecSyntax, text: TextAt) {
    this.#syntax = syntax;
    this.#text = text;
  }

  static async of(o: SpecSource): Promise<GuardReader> {
    const syntax = await loadSyntax(o);
    return new GuardReader(syntax, await readSources({ ...o, names: syntax.modules }));
  }

  /** In the order of the definition; empty where it cannot be taken apart. */
  guardsOf(action: string): readonly Guard[] {
    const syntax = this.#syntax;
    const imported = syntax.visible.filter(({ name }) => name.endsWith(`!${action}`));
    const definition = syntax.named(action) ?? (imported.length === 1 ? imported[0] : undefined);
    const body = definition && bodyInRoot(syntax, definition);
    if (body?.name === 'SubstInNode') return [];
    return body === undefined ? [] : this.#beginnings(body).slice(0, guardsMax);
  }

  #whole(expression: XmlElement): string {
    return `(${this.#text(spanOf(expression))})`;
  }

  #shown(expression: XmlElement): string {
    return oneLine(this.#text(spanOf(expression)));
  }

  #beginnings(expression: XmlElement): Guard[] {
    if (expression.name === 'LetInNode') return this.#let(expression);
    const operator = this.#syntax.operator(expression)?.name;
    if (operator === '$ConjList' || operator === '\\land') return this.#conjuncts(expression);
    if (operator === '$BoundedExists') return this.#exists(expression);
    const location = placeOf(spanOf(expression));
    return [{ text: this.#shown(expression), location, formula: this.#whole(expression) }];
  }

  #conjuncts(expression: XmlElement): Guard[] {
    const found: Guard[] = [];
    let before = '';
    for (const each of this.#syntax.operands(expression)) {
      for (const guard of this.#beginnings(each)) {
        found.push({ ...guard, formula: `${before}${guard.formula}` });
      }
      before += `${this.#whole(each)}\n/\\ `;
    }
    return found;
  }

  #exists(expression: XmlElement): Guard[] {
    const [body] = this.#syntax.operands(expression);
    const binders = this.#syntax.binders(expression);
    const location = placeOf(spanOf(expression));
    if (body === undefined || binders === undefined) {
      return [{ text: this.#shown(expression), location, formula: this.#whole(expression) }];
    }
    const quantifiers = binders.map(({ names, isTuple, domain }) => {
      const bound = isTuple ? `<<${names.join(', ')}>>` : names.join(', ');
      return `\\E ${bound} \\in ${this.#whole(domain)} :\n`;
    });
    const opening = quantifiers.join('');
    const text = `${this.#shown(expression).split(' :')[0] ?? ''} : TRUE`;
    return [
      { text, location, formula: `(${opening} TRUE)` },
      ...this.#beginnings(body).map((guard) => ({
        ...guard,
        formula: `(${opening} (${guard.formula}))`,
      })),
    ];
  }

  #let(expression: XmlElement): Guard[] {
    const body = child(expression, 'body')?.children[0];
    if (body === undefined) return [];
    const [outer, inner] = [spanOf(expression), spanOf(body)];
    const opening = this.#text({ ...outer, endLine: inner.line, endColumn: inner.column - 1 });
    return this.#beginnings(body).map((guard) => ({
      ...guard,
      formula: `(${opening}\n (${guard.formula}))`,
    }));
  }
}
