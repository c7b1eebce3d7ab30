// Reads the variables' types from conjuncts of the invariant such as `x \in S`, and describes the
// structure of each type as a `Shape`. The lemma search uses shapes to propose predicates and to
// generate random states.

import {
  operandsOf,
  writtenOperator,
  type Parameter,
  type Term,
} from '../../../tla/engine/entry/terms.ts';
import { elements, type Value } from '../../../tla/engine/entry/values.ts';
import { tryWithEngine, type Evaluator } from '../counterexample/evaluator.ts';
import { headOf } from './printTerm.ts';
import { atRoot, op, reference, subterms, type ScopedTerm, type TermBuilder } from './terms.ts';

/** A small constant set that lemmas may quantify over. */
export interface Sort {
  readonly set: Term;
  readonly variableName: string;
  /** The elements of the set under the cfg's constants. */
  readonly values: readonly Value[];
}

export interface Variable extends Parameter {
  readonly sort: Sort;
}

/**
 * The structure of a type. `listed` is an enumerated set such as `{"yes", "no"}`. `parts` holds the
 * shapes of a union's alternatives, a tuple's elements or a record's fields.
 */
export type Shape =
  | { readonly kind: 'sort'; readonly sort: Sort }
  | { readonly kind: 'listed'; readonly items: readonly Term[] }
  | { readonly kind: 'integer' | 'unknown' }
  | { readonly kind: 'set' | 'sequence'; readonly element: Shape }
  | { readonly kind: 'function'; readonly domain: Shape; readonly range: Shape }
  | { readonly kind: 'union' | 'tuple'; readonly parts: readonly Shape[] }
  | { readonly kind: 'record'; readonly keys: readonly Term[]; readonly parts: readonly Shape[] };

const sortSizeMax = 16;
const patternsMax = 64;

export function cartesianProduct<T>(lists: readonly (readonly T[])[], max = Infinity): T[][] {
  return lists.reduce<T[][]>(
    (rows, list) => rows.flatMap((row) => list.map((each) => [...row, each])).slice(0, max),
    [[]],
  );
}

/** Undefined if the set is too large to quantify over. */
export function smallSet(
  evaluator: Evaluator,
  set: Term,
  sizeMax = sortSizeMax,
): readonly Value[] | undefined {
  const values = tryWithEngine(() => elements(evaluator.compile(set)([])));
  return values !== undefined && values.length <= sizeMax ? values : undefined;
}

export class Shapes {
  readonly sorts = new Map<string, Sort>();
  /** The type of each state variable, by name. */
  readonly types = new Map<
    string,
    { readonly variable: Term; readonly set: Term; readonly shape: Shape }
  >();
  readonly #variables = new Map<string, Variable>();

  constructor(readonly terms: TermBuilder) {}

  readTypes(scoped: ScopedTerm): void {
    const body = this.terms.unfold(scoped);
    if (body !== undefined) return this.readTypes(body);
    const name = headOf(scoped.term);
    const parts = operandsOf(scoped.term).map((term) => ({ ...scoped, term }));
    if (name === '\\land') return parts.forEach((part) => this.readTypes(part));
    if (name !== '\\in' && name !== '\\subseteq') return;
    const [stateVariable, set] = parts.map((part) => this.terms.resolve(part));
    if (
      stateVariable?.kind !== 'variable' ||
      set === undefined ||
      this.types.has(stateVariable.name)
    )
      return;
    const type = name === '\\in' ? set : op('SUBSET', set);
    this.types.set(stateVariable.name, {
      variable: stateVariable,
      set: type,
      shape: this.shapeOf(type),
    });
  }

  /**
   * Returns the shape of the elements of `set`, or of a superset of it. `set` must be resolved,
   * that is, expressed in names of the root module.
   */
  shapeOf(set: Term): Shape {
    let inner = atRoot(set);
    for (let body; (body = this.terms.unfold(inner)) !== undefined;) inner = body;
    const term = this.terms.resolve(inner) ?? set;
    const args = operandsOf(term);
    const parts = (): Shape[] => args.map((each) => this.shapeOf(each));
    switch (headOf(term)) {
      case 'BOOLEAN':
        return { kind: 'listed', items: [op('TRUE'), op('FALSE')] };
      case '$SetEnumerate':
        return { kind: 'listed', items: args };
      case 'Nat':
      case 'Int':
        return { kind: 'integer' };
      case 'SUBSET':
        return { kind: 'set', element: parts()[0]! };
      case 'Seq':
        return { kind: 'sequence', element: parts()[0]! };
      case '$SetOfFcns':
        return { kind: 'function', domain: this.shapeOf(args[0]!), range: this.shapeOf(args[1]!) };
      case '$CartesianProd':
        return { kind: 'tuple', parts: parts() };
      case '\\union':
      case '\\cup':
        return { kind: 'union', parts: parts() };
      case '$SetOfRcds': {
        const pairs = args.map(operandsOf);
        const keys = pairs.map(([key]) => key!);
        return { kind: 'record', keys, parts: pairs.map(([, range]) => this.shapeOf(range!)) };
      }
      default:
        return this.#sortShape(set, term) ?? this.#supersetShape(term);
    }
  }

  #supersetShape(term: Term): Shape {
    const name = headOf(term);
    if (name === '..') return { kind: 'integer' };
    if (name === '\\') return this.shapeOf(operandsOf(term)[0]!);
    if (term.kind === 'binding' && name === '$SubsetOf')
      return this.shapeOf(term.binders[0]!.domain!);
    const shape = term.kind === 'variable' ? this.types.get(name)?.shape : undefined;
    return shape?.kind === 'set' ? shape.element : { kind: 'unknown' };
  }

  #sortShape(set: Term, unfolded: Term): Shape | undefined {
    const { evaluator } = this.terms;
    const readsState = (term: Term): boolean => {
      const written = writtenOperator(term);
      return written
        ? evaluator.syntax.definition(written.id)?.level !== 0
        : term.kind === 'variable';
    };
    const text = tryWithEngine(() => this.terms.print(set));
    if (text === undefined || subterms(set).some(readsState)) return undefined;
    const key = tryWithEngine(() => this.terms.print(unfolded)) ?? text;
    if (!this.sorts.has(key)) {
      const values = smallSet(evaluator, set);
      if (values === undefined) return undefined;
      const variableName = /^[a-z]/i.exec(text)?.[0].toLowerCase() ?? 'i';
      this.sorts.set(key, { set, variableName, values });
    }
    return { kind: 'sort', sort: this.sorts.get(key)! };
  }

  freshVariable(sort: Sort): Variable {
    const newVariable = { ...this.terms.freshParameter(sort.variableName), sort };
    this.#variables.set(newVariable.id, newVariable);
    return newVariable;
  }

  variablesIn(term: Term): readonly Variable[] {
    const used = subterms(term).map((each) => 'id' in each && this.#variables.get(each.id));
    return [...new Set(used.filter((each) => typeof each === 'object'))];
  }

  /** Terms over new variables that denote the values of a shape, such as `[type |-> "yes", from |-> m]`. */
  patterns(shape: Shape): readonly Term[] {
    if (shape.kind === 'sort') return [reference(this.freshVariable(shape.sort))];
    if (shape.kind === 'listed') return shape.items;
    if (!('parts' in shape)) return [];
    const parts = shape.parts.map((each) => this.patterns(each));
    if (shape.kind === 'union') return parts.flat();
    return cartesianProduct(parts, patternsMax).map((row) =>
      shape.kind === 'record'
        ? op('$RcdConstructor', ...row.map((each, i) => op('$Pair', shape.keys[i]!, each)))
        : op('$Tuple', ...row),
    );
  }
}
