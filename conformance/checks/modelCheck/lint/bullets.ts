/**
 * Finds layout that suggests one meaning while the parser reads another.
 *
 * A `/\` or `\/` is a bullet only in the exact column of its list. Anywhere else it is an infix
 * operator, and so becomes part of an implication, quantifier or ELSE that precedes it, because these
 * extend as far as they can. A misplaced bullet is reported only if aligning it would change the
 * formula's meaning, and not if parentheses or a bound variable show that the nesting is intended.
 */
import { writtenSpan } from '../../../tla/modules/origin.ts';
import { operandsOf, type Term } from '../../../tla/engine/entry/terms.ts';
import type { Span } from '../../../tla/spec/syntax.ts';
import type { Lint } from '../checkTypes.ts';
import { descendants, isBuiltin, subterms, type SpecTerms } from './modelTerms.ts';

interface Junction {
  readonly symbol: string;
  readonly name: string;
  /** The quantifier out of which an operand can move without a change of meaning. */
  readonly harmlessQuantifier: string;
}

const junctions: readonly Junction[] = [
  { symbol: '/\\', name: '\\land', harmlessQuantifier: '$BoundedExists' },
  { symbol: '\\/', name: '\\lor', harmlessQuantifier: '$BoundedForall' },
];

/** The constructs whose last operand extends as far as it can, as messages name them. */
const openEnded: Readonly<Record<string, string>> = {
  '=>': 'the implication',
  '\\equiv': 'the equivalence',
  '~>': 'the ~>',
  $BoundedForall: 'the \\A',
  $BoundedExists: 'the \\E',
  $BoundedChoose: 'the CHOOSE',
  $IfThenElse: 'the ELSE of the IF',
  $Case: 'the last arm of the CASE',
};
const implications = ['=>', '\\equiv', '~>'];

/** A bullet is two columns wide, so an operator that is indented further continues its item. */
const offsetMax = 2;

type Position = Pick<Span, 'line' | 'column'>;

const isBefore = (a: Position, b: Position): boolean =>
  (a.line - b.line || a.column - b.column) < 0;

const nameOf = (term: Term): string => ('name' in term ? term.name : '');

const isList = (term: Term | undefined): boolean =>
  term?.kind === 'builtin' && term.isBulleted === true;

const isInfix = (term: Term, { name }: Junction): boolean => isBuiltin(term, name) && !isList(term);

export function misalignedBullets(model: SpecTerms): Lint[] {
  return model.usedBodies().flatMap((body) => {
    let inner = body;
    while (inner.kind === 'instance') inner = inner.body;
    return new Layout(inner, model).lints();
  });
}

/** The layout of one definition's body. */
class Layout {
  readonly #model: SpecTerms;
  readonly #lines: readonly string[];
  readonly #terms: readonly Term[];
  readonly #parents = new Map<Term, Term>();

  constructor(body: Term, model: SpecTerms) {
    this.#model = model;
    this.#lines = model.lines(body.span.module);
    this.#terms = descendants(body);
    for (const term of this.#terms)
      for (const each of subterms(term)) this.#parents.set(each, term);
  }

  /** Reports only the first operator that each construct captures. */
  lints(): Lint[] {
    const found = new Map<Term, Lint>();
    for (const term of this.#terms) {
      const junction = junctions.find((each) => isInfix(term, each));
      const [culprit, lint] =
        (junction ? this.#checkJunction(term, junction) : this.#checkImplication(term)) ?? [];
      const previous = culprit && found.get(culprit);
      if (lint && (!previous || isBefore(lint.span, previous.span))) found.set(culprit!, lint);
    }
    return [...found.values()];
  }

  /** The span of an infix term's operator. */
  #operatorOf(term: Term): Span | undefined {
    const { module, endLine, endColumn } = operandsOf(term)[0]!.span;
    for (let line = endLine; line <= term.span.endLine; line++) {
      const from = line === endLine ? endColumn : 0;
      const match = /^([\s)]*)(\/\\|\\\/|<?=>|~>|[^\s)])/.exec(
        this.#lines[line - 1]?.slice(from) ?? '',
      );
      if (match === null) continue;
      const column = from + match[1]!.length + 1;
      return { module, line, column, endLine: line, endColumn: from + match[0].length };
    }
    return undefined;
  }

  /** Distances are measured in the columns that the user sees. */
  #written(position: Position): number {
    return this.#model.writtenColumn(this.#terms[0]!.span.module, position);
  }

  #indentOf(line: number): number {
    return (this.#lines[line - 1] ?? '').search(/\S/) + 1;
  }

  #startsLine({ line, column }: Position): boolean {
    return this.#indentOf(line) === column;
  }

  /** Whether every bracket that opens or closes between two positions has its partner there. */
  #isBalanced(from: Position, to: Position): boolean {
    const text = this.#model.text({
      ...from,
      module: this.#terms[0]!.span.module,
      endLine: to.line,
      endColumn: to.column - 1,
    });
    let depth = 0;
    for (const [token] of text.matchAll(/"(?:[^"\\]|\\.)*"|[()[\]{}]/g)) {
      if ('([{'.includes(token)) depth++;
      else if (')]}'.includes(token) && --depth < 0) return false;
    }
    return depth === 0;
  }

  #ancestors(term: Term): Term[] {
    const parent = this.#parents.get(term);
    return parent ? [parent, ...this.#ancestors(parent)] : [];
  }

  /** The list that an operator seems to continue: the nearest in column, and then the latest. */
  #apparentList(at: Position, { name }: Junction): Term | undefined {
    const distance = ({ span }: Term): number => Math.abs(this.#written(span) - this.#written(at));
    const isInterrupted = ({ span }: Term): boolean => {
      const margin = Math.min(this.#written(span), this.#written(at)) - offsetMax;
      for (let line = span.line + 1; line < at.line; line++) {
        const column = this.#indentOf(line);
        if (column > 0 && this.#written({ line, column }) < margin) return true;
      }
      return false;
    };
    return this.#terms
      .filter((each) => isBuiltin(each, name) && isList(each) && each.span.line < at.line)
      .filter((each) => distance(each) <= offsetMax && !isInterrupted(each))
      .filter((each) => this.#isBalanced(each.span, at))
      .sort((a, b) => distance(a) - distance(b) || b.span.line - a.span.line)[0];
  }

  #checkJunction(term: Term, junction: Junction): [Term, Lint] | undefined {
    const at = this.#operatorOf(term);
    const { symbol } = junction;
    if (!at || !this.#startsLine(at) || this.#model.text(at) !== symbol) return undefined;
    const list = this.#apparentList(at, junction);
    const captor = list
      ? this.#captorNearList(term, at, list, junction)
      : this.#captorWithoutList(term, at, junction);
    if (captor === undefined) return undefined;
    const isImplication = implications.includes(nameOf(captor));
    const keyword = (isImplication && this.#operatorOf(captor)) || captor.span;
    // The translation of PlusCal keeps the line breaks within an expression.
    const line = writtenSpan(captor.span).line + keyword.line - captor.span.line;
    const construct = `${openEnded[nameOf(captor)]} on line ${line}`;
    const keep = 'If the nesting is intended, show it with parentheses.';
    if (list === undefined || list.span.column === at.column) {
      const message = `this ${symbol} is part of ${construct}, although it is not indented under it`;
      const fix = `Put parentheses around ${construct}, or make it an item of a ${symbol} list. ${keep}`;
      return [captor, { span: at, message, fix }];
    }
    const offset = this.#written(at) - this.#written(list.span);
    const distance = `${Math.abs(offset)} ${Math.abs(offset) === 1 ? 'column' : 'columns'}`;
    const message = `this ${symbol} is ${distance} ${offset > 0 ? 'right' : 'left'} of the bullet on line ${writtenSpan(list.span).line}, so it is not an item of that list but part of ${construct}`;
    const fix = `Align the bullets in column ${this.#written(list.span)}. ${keep}`;
    return [captor, { span: at, message, fix }];
  }

  /** Returns the construct that would not contain the operator if it were a bullet of the list. */
  #captorNearList(term: Term, at: Span, list: Term, junction: Junction): Term | undefined {
    const enclosesList = new Set([list, ...this.#ancestors(list)]);
    const isJunction = (each: Term): boolean => isBuiltin(each, junction.name);
    const path = [term, ...this.#ancestors(term)];
    const common = path.findIndex((each) => enclosesList.has(each));
    if (!isJunction(path[common]!)) {
      // An implication in the bullets' column ends the list, and takes the later bullets with it.
      const isResumed = at.column === list.span.column && isBuiltin(path[common], ...implications);
      return isResumed && path.slice(0, common).every(isJunction) ? path[common] : undefined;
    }
    const captor = this.#firstCaptor(path.slice(0, common), at, junction);
    if (captor !== undefined || path[common] === list) return captor;
    // Left of the list, the operator ends it. A later implication then takes all of it as premise.
    const top = path.findIndex((each, i) => i > common && !isInfix(each, junction));
    const outer = path[top];
    if (!isBuiltin(outer, ...implications) || operandsOf(outer!)[0] !== path[top - 1])
      return undefined;
    const arrow = this.#operatorOf(outer!);
    const isInItem = arrow && arrow.column > Math.max(at.column, list.span.column);
    return isInItem && this.#isBalanced(list.span, arrow) ? outer : undefined;
  }

  /**
   * `path` leads from an infix operator outwards. Returns the first construct on it that changes the
   * operator's meaning, unless the operator could not be moved out of all of them.
   */
  #firstCaptor(path: readonly Term[], at: Span, junction: Junction): Term | undefined {
    let captor: Term | undefined;
    for (const [i, term] of path.entries()) {
      if (isBuiltin(term, junction.name)) continue;
      const name = nameOf(term);
      const isLast = subterms(term).at(-1) === path[i - 1] || implications.includes(name);
      if (!isLast || this.#usesBoundNameAfter(term, at)) return undefined;
      if (term.kind === 'let' || name === '$Pair' || name === junction.harmlessQuantifier) continue;
      if (!Object.hasOwn(openEnded, name)) return undefined;
      captor ??= term;
    }
    return captor;
  }

  #usesBoundNameAfter(term: Term, at: Position): boolean {
    const names =
      term.kind === 'let'
        ? term.operators
        : term.kind === 'binding'
          ? term.binders.flatMap(({ params }) => params)
          : [];
    const ids = new Set(names.map(({ id }) => id));
    const idOf = (each: Term): string =>
      each.kind === 'call' ? each.operator.id : 'id' in each ? each.id : '';
    return descendants(term).some((each) => isBefore(at, each.span) && ids.has(idOf(each)));
  }

  /** Finds an operator that is written no further right than the construct that captures it. */
  #captorWithoutList(term: Term, at: Span, junction: Junction): Term | undefined {
    const path = [term, ...this.#ancestors(term)];
    const chain = path[path.findIndex((each) => !isInfix(each, junction)) - 1];
    // If the first operand has a line of its own, the operators may hang to the left of it.
    if (chain === undefined || this.#startsLine(chain.span)) return undefined;
    const end = path.findIndex(
      (each) =>
        at.column > each.span.column && !isInfix(each, junction) && !isBuiltin(each, '$Pair'),
    );
    const enclosing = path.slice(0, end < 0 ? undefined : end);
    const last = enclosing.findLastIndex((each) => Object.hasOwn(openEnded, nameOf(each)));
    const captor = this.#firstCaptor(enclosing.slice(0, last + 1), at, junction);
    if (captor === undefined || !this.#isBalanced(captor.span, at)) return undefined;
    const before = this.#lines[captor.span.line - 1]!.slice(0, captor.span.column - 1);
    if (before.trimEnd().endsWith('(') || isBefore(at, subterms(captor).at(-1)!.span))
      return undefined;
    // A quantifier makes a difference only if its set is empty.
    const isHarmless =
      isBuiltin(captor, '$BoundedForall', '$BoundedExists') &&
      subterms(captor)
        .slice(0, -1)
        .every((domain) => this.#model.isConstant(domain));
    return isHarmless ? undefined : captor;
  }

  /** Finds an arrow that is one column off that of the bullets, where it would apply to all items. */
  #checkImplication(term: Term): [Term, Lint] | undefined {
    const list = this.#parents.get(term);
    if (!isBuiltin(term, ...implications) || !isList(list)) return undefined;
    const items = operandsOf(list!);
    const at = this.#operatorOf(term);
    if (!at || items.length < 2 || items.at(-1) !== term) return undefined;
    const column = this.#written(list!.span);
    if (!this.#startsLine(at) || this.#written(at) !== column + 1) return undefined;
    return [
      term,
      {
        span: at,
        message: `this ${this.#model.text(at)} is 1 column right of the bullet on line ${writtenSpan(list!.span).line}, so its left side is only the last item of that list`,
        fix: `Move it to column ${column} if it applies to the whole list. Otherwise indent it further.`,
      },
    ];
  }
}
