// Predicts how TLC would represent the set that a term denotes. The representation decides the
// order in which TLC enumerates the set, and whether TLC accepts it as a SYMMETRY.

import type { Operator, Term } from '../term.ts';
import { isStandard } from './standard.ts';

/**
 * TLC's representations of a set:
 * - `listed`: its elements are stored.
 * - `interval`: its bounds are stored.
 * - `lazy`: it is lazy, and enumerated in sorted order.
 * - `unsorted`: it is a lazy union, whose operands are enumerated one after the other.
 */
export type SetForm = 'listed' | 'interval' | 'lazy' | 'unsorted';

export const lazySetOperators: ReadonlySet<string> = new Set([
  'SUBSET',
  '$SetOfFcns',
  '$SetOfRcds',
  '$CartesianProd',
]);

const isExplicit = (form: SetForm): boolean => form === 'listed' || form === 'interval';

/** Returns the least explicit of several forms. */
const leastExplicit = (forms: readonly SetForm[]): SetForm =>
  (['unsorted', 'lazy', 'interval'] as const).find((each) => forms.includes(each)) ?? 'listed';

class SetFormAnalysis {
  /** The forms of the arguments of the operators entered so far, by parameter id. */
  readonly #argumentForms = new Map<string, SetForm>();
  readonly #inProgress = new Set<string>();

  formOfTerm(term: Term | undefined): SetForm {
    switch (term?.kind) {
      case 'let':
      case 'instance':
        return this.formOfTerm(term.body);
      case 'parameter':
        return this.#argumentForms.get(term.id) ?? 'listed';
      case 'constant':
      case 'call':
        return this.#formOfCall(term.operator, term.args);
      case 'binding':
        return term.name === '$SubsetOf' ? this.#formOfSubset(term.binders[0]?.domain) : 'listed';
      case 'builtin':
        return this.#formOfBuiltin(term.name, term.args);
      default:
        return 'listed';
    }
  }

  #formOfCall(operator: Operator | undefined, args: readonly Term[]): SetForm {
    if (operator === undefined || this.#inProgress.has(operator.id)) return 'listed';
    const { id, name, module, params } = operator;
    if (isStandard(name, module)) return name.endsWith('..') ? 'interval' : 'listed';
    const forms = args.map((each) => this.formOfTerm(each));
    params.forEach((param, i) => this.#argumentForms.set(param.id, forms[i] ?? 'listed'));
    this.#inProgress.add(id);
    const form = this.formOfTerm(operator.body);
    this.#inProgress.delete(id);
    return form;
  }

  #formOfBuiltin(name: string, args: readonly Term[]): SetForm {
    if (lazySetOperators.has(name)) return 'lazy';
    switch (name) {
      case '\\cup':
      case '\\union':
        return args.every((each) => isExplicit(this.formOfTerm(each))) ? 'listed' : 'unsorted';
      case 'UNION':
        return this.#formOfElements(args[0]) === 'listed' ? 'listed' : 'unsorted';
      case '\\':
      case '\\cap':
      case '\\intersect':
        return this.#formOfSubset(args[0]);
      case '$IfThenElse':
      case '$Pair':
        return leastExplicit(args.slice(1).map((each) => this.formOfTerm(each)));
      case '$Case':
        return leastExplicit(args.map((each) => this.formOfTerm(each)));
      default:
        return 'listed';
    }
  }

  #formOfSubset(superset: Term | undefined): SetForm {
    const form = this.formOfTerm(superset);
    return isExplicit(form) ? 'listed' : form;
  }

  /** Returns the form of the elements of `{A, B}` or `{A(x) : x \in S}`. */
  #formOfElements(sets: Term | undefined): SetForm {
    const isConstructor = sets?.kind === 'builtin' || sets?.kind === 'binding';
    if (!isConstructor || !['$SetEnumerate', '$SetOfAll'].includes(sets.name)) return 'listed';
    return leastExplicit(sets.args.map((each) => this.formOfTerm(each)));
  }
}

/**
 * Returns the form of the set that a term denotes. A set that comes from a state, or from outside
 * the term, counts as `listed`.
 */
export const formOf = (term: Term): SetForm => new SetFormAnalysis().formOfTerm(term);
