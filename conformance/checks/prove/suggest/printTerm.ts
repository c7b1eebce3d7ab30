// Prints the terms that lemmas are made of as TLA+, on one line.

import { UnsupportedError } from '../../../tla/engine/entry/values.ts';
import {
  operandsOf,
  writtenOperator,
  type Parameter,
  type Term,
} from '../../../tla/engine/entry/terms.ts';
import { formatString } from '../../../tla/value/format.ts';

const infixSpellings: ReadonlyMap<string, string> = new Map([
  ['\\land', '/\\'],
  ['\\lor', '\\/'],
  ['\\equiv', '<=>'],
  ['/=', '#'],
  ['\\leq', '<='],
  ['\\geq', '>='],
  ['\\union', '\\cup'],
  ['\\intersect', '\\cap'],
  ['$CartesianProd', '\\X'],
]);

const prefixSpellings: ReadonlyMap<string, string> = new Map([
  ['\\lnot', '~'],
  ['\\neg', '~'],
  ['-.', '-'],
  ['DOMAIN', 'DOMAIN '],
  ['SUBSET', 'SUBSET '],
  ['UNION', 'UNION '],
]);

/**
 * Precedence levels, loosest first. `open` is for quantifiers, which extend to the end of the
 * expression, and `closed` is for terms that never need parentheses. The levels are coarser than
 * those of TLA+, so an operand of the same level gets parentheses.
 */
const level = { open: 0, implication: 1, junction: 2, relation: 3, operation: 4, closed: 5 };
const infixLevels: readonly (readonly [number, readonly string[]])[] = [
  [level.implication, ['=>', '<=>']],
  [level.junction, ['/\\', '\\/']],
  [level.relation, ['=', '#', '<', '>', '<=', '>=', '\\in', '\\notin', '\\subseteq']],
  [level.operation, ['+', '-', '*', '%', '..', '\\div', '\\cup', '\\cap', '\\', '\\X', '\\o']],
];

type Printed = readonly [text: string, level: number];

export function headOf(term: Term): string {
  return writtenOperator(term)?.name ?? ('name' in term ? term.name : '');
}

const fieldName = (term: Term | undefined): string => (term?.kind === 'string' ? term.value : '');

class Printer {
  readonly #reservedNames: ReadonlySet<string>;
  readonly #names: ReadonlyMap<string, string>;

  constructor(reservedNames: ReadonlySet<string>, names: ReadonlyMap<string, string> = new Map()) {
    this.#reservedNames = reservedNames;
    this.#names = names;
  }

  /** Returns a printer with unused names for `params`, because TLA+ does not allow shadowing. */
  withParameters(params: readonly Parameter[]): Printer {
    const names = new Map(this.#names);
    for (const { id, name } of params) {
      let unusedName = name;
      for (
        let i = 2;
        this.#reservedNames.has(unusedName) || [...names.values()].includes(unusedName);
        i++
      )
        unusedName = `${name}${i}`;
      names.set(id, unusedName);
    }
    return new Printer(this.#reservedNames, names);
  }

  text(term: Term, parentLevel = -1): string {
    const [text, ownLevel] = this.#print(term);
    return ownLevel > parentLevel ? text : `(${text})`;
  }

  #print(term: Term): Printed {
    if (term.kind === 'number') return [String(term.value), level.closed];
    if (term.kind === 'string') return [formatString(term.value), level.closed];
    if (term.kind === 'parameter') return [this.#names.get(term.id) ?? term.id, level.closed];
    if (term.kind === 'binding') return this.#printQuantified(term);
    const [name, args] = [headOf(term), operandsOf(term)];
    const prefix = prefixSpellings.get(name);
    if (prefix !== undefined) {
      const ownLevel = prefix === '~' ? level.relation : level.operation;
      return [prefix + this.text(args[0]!, level.operation), ownLevel];
    }
    const infix = infixSpellings.get(name) ?? name;
    const [ownLevel] = infixLevels.find(([, operators]) => operators.includes(infix)) ?? [];
    if (ownLevel === undefined) return [this.#printClosed(name, args), level.closed];
    if (args.length === 1) return this.#print(args[0]!);
    return [args.map((each) => this.text(each, ownLevel)).join(` ${infix} `), ownLevel];
  }

  #printClosed(name: string, args: readonly Term[]): string {
    const list = (): string => args.map((each) => this.text(each, level.open)).join(', ');
    const printArgument = (i: number, parentLevel = -1): string => this.text(args[i]!, parentLevel);
    const fields = (sign: string): string =>
      args
        .map(operandsOf)
        .map(([key, value]) => `${fieldName(key)} ${sign} ${this.text(value!, level.open)}`)
        .join(', ');
    switch (name) {
      case '$SetEnumerate':
        return `{${list()}}`;
      case '$Tuple':
        return `<<${list()}>>`;
      case '$FcnApply':
        return `${printArgument(0, level.operation)}[${printArgument(1)}]`;
      case '$RcdSelect':
        return `${printArgument(0, level.operation)}.${fieldName(args[1])}`;
      case '$RcdConstructor':
        return `[${fields('|->')}]`;
      case '$SetOfRcds':
        return `[${fields(':')}]`;
      case '$SetOfFcns':
        return `[${printArgument(0)} -> ${printArgument(1)}]`;
      case '$IfThenElse':
        return `(IF ${printArgument(0)} THEN ${printArgument(1)} ELSE ${printArgument(2)})`;
      default:
        if (!/^\w+$/.test(name) || name === 'UNCHANGED' || name === 'ENABLED')
          throw new UnsupportedError(`${name} in a lemma`);
        return args.length === 0 ? name : `${name}(${list()})`;
    }
  }

  #printQuantified({ name, binders, args }: Extract<Term, { kind: 'binding' }>): Printed {
    const inner = this.withParameters(binders.flatMap(({ params }) => params));
    const bounds = binders
      .map(({ params, isTuple, domain }) => {
        if (domain === undefined) throw new UnsupportedError('an unbounded quantifier in a lemma');
        const names = params.map(({ id }) => inner.#names.get(id)).join(', ');
        return `${isTuple ? `<<${names}>>` : names} \\in ${inner.text(domain, level.relation)}`;
      })
      .join(', ');
    const body = inner.text(args[0]!);
    if (name === '$BoundedForall') return [`\\A ${bounds} : ${body}`, level.open];
    if (name === '$BoundedExists') return [`\\E ${bounds} : ${body}`, level.open];
    if (name === '$SubsetOf') return [`{${bounds} : ${body}}`, level.closed];
    if (name === '$SetOfAll')
      return [`{${inner.text(args[0]!, level.relation)} : ${bounds}}`, level.closed];
    throw new UnsupportedError(`${name} in a lemma`);
  }
}

/**
 * Prints a term, renaming its bound and `free` variables where they would clash with a reserved
 * name. Throws `UnsupportedError` for a construct that a lemma cannot contain.
 */
export const printTerm = (
  term: Term,
  reservedNames: ReadonlySet<string>,
  free: readonly Parameter[] = [],
): string => new Printer(reservedNames).withParameters(free).text(term);
