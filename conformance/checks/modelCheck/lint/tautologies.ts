/** Finds the parts of properties whose value follows from their form, such as `x >= x`. */
import { operandsOf, type Term } from '../../../tla/engine/entry/terms.ts';
import { volatileBit } from '../../../tla/engine/entry/values.ts';
import type { Lint } from '../checkTypes.ts';
import { isBuiltin, keyOf, subterms, type PropertyTerms, type SpecTerms } from './modelTerms.ts';

/** A truth table has a row for each combination of the atoms. */
const atomsMax = 8;

const nameOf = (term: Term): string | undefined =>
  term.kind === 'call' ? term.operator.name : term.kind === 'builtin' ? term.name : undefined;

type Formula = (isTrue: (atom: string) => boolean) => boolean;

/** Each comparison as `=`, `\leq`, `\in` or `\subseteq`: whether it is negated, and whether swapped. */
const comparisons: Readonly<Record<string, readonly [string, boolean, boolean]>> = {
  '=': ['=', false, false],
  '/=': ['=', true, false],
  '\\leq': ['\\leq', false, false],
  '\\geq': ['\\leq', false, true],
  '>': ['\\leq', true, false],
  '<': ['\\leq', true, true],
  '\\in': ['\\in', false, false],
  '\\notin': ['\\in', true, false],
  '\\subseteq': ['\\subseteq', false, false],
};
const connectives = ['\\land', '\\lor', '\\lnot', '=>', '\\equiv'];

const isLiteral = ({ kind }: Term): boolean => kind === 'string' || kind === 'number';

class TruthTable {
  readonly #atoms: string[] = [];
  /** For an atom `e = literal`, the key of e, which cannot equal two literals at once. */
  readonly #subjects = new Map<string, string>();

  /** Returns the term's value if it is the same in all rows. */
  valueOf(term: Term): boolean | undefined {
    const formula = this.#read(term);
    if (this.#atoms.length > atomsMax) return undefined;
    const values = new Set<boolean>();
    for (let row = 0; row < 2 ** this.#atoms.length && values.size < 2; row++) {
      const holding = this.#atoms.filter((_, i) => (row >> i) & 1);
      const subjects = holding.flatMap((atom) => this.#subjects.get(atom) ?? []);
      if (new Set(subjects).size === subjects.length)
        values.add(formula((atom) => holding.includes(atom)));
    }
    return values.size === 1 ? values.has(true) : undefined;
  }

  #atom(key: string, isNegated = false): Formula {
    if (!this.#atoms.includes(key)) this.#atoms.push(key);
    return (isTrue) => isTrue(key) !== isNegated;
  }

  #read(term: Term): Formula {
    if (isBuiltin(term, 'TRUE', 'FALSE')) return () => isBuiltin(term, 'TRUE');
    if (!isBuiltin(term, ...connectives)) return this.#readComparison(term);
    const parts = operandsOf(term).map((each) => this.#read(each));
    const [first, second] = parts as [Formula, Formula];
    if (isBuiltin(term, '\\lnot')) return (row) => !first(row);
    if (isBuiltin(term, '=>')) return (row) => !first(row) || second(row);
    if (isBuiltin(term, '\\equiv')) return (row) => first(row) === second(row);
    if (isBuiltin(term, '\\lor')) return (row) => parts.some((each) => each(row));
    return (row) => parts.every((each) => each(row));
  }

  #readComparison(term: Term): Formula {
    if (!isComparison(term)) return this.#atom(keyOf(term));
    const [relation, isNegated, isSwapped] = comparisons[nameOf(term)!]!;
    const operands = operandsOf(term);
    const keys = (isSwapped ? operands.toReversed() : operands).map((each) => keyOf(each));
    if (keys[0] === keys[1] && relation !== '\\in') return () => !isNegated;
    const key = [relation, ...(relation === '=' ? keys.toSorted() : keys)].join(' ');
    const others = operands.filter((each) => !isLiteral(each));
    if (relation === '=' && others.length === 1) this.#subjects.set(key, keyOf(others[0]!));
    return this.#atom(key, isNegated);
  }
}

const isComparison = (term: Term): boolean => Object.hasOwn(comparisons, nameOf(term) ?? '');

export function tautologies(model: SpecTerms, properties: readonly PropertyTerms[]): Lint[] {
  const fixedValue = (term: Term): boolean | undefined => {
    if (isBuiltin(term, '~>'))
      return new Set(operandsOf(term).map((each) => keyOf(each))).size === 1 || undefined;
    if (!isComparison(term) && !isBuiltin(term, ...connectives)) return undefined;
    const value = new TruthTable().valueOf(term);
    if (value === undefined || model.isConstant(term)) return undefined;
    return model.analysis.dependencies(term).variables & volatileBit ? undefined : value;
  };
  /** Returns the innermost such parts, because they cause the others. */
  const find = (term: Term, property: string): Lint[] => {
    const inner = subterms(term).flatMap((each) => find(each, property));
    const value = inner.length === 0 ? fixedValue(term) : undefined;
    if (value === undefined) return inner;
    const message = `this part of ${property} is ${value} whatever the state`;
    const fix = { tla: 'Look for a forgotten prime, a repeated name, or a mix-up of /\\ and \\/.' };
    return [{ span: term.span, property, gap: 'ineffective-formula', message, fix }];
  };
  return properties.flatMap(({ name, bodies }) => bodies.flatMap((body) => find(body, name)));
}
