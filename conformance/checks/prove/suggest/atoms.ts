// Collects atoms, the predicates from which suggested lemmas are built: those that the spec
// mentions, and those that the variables' types suggest.
//
// A "shape" is the structure of a variable's type. A "sort" is a small constant set that a lemma
// may quantify over. A "pattern" is a term over such quantified variables that denotes the values
// of a shape, such as `[type |-> "yes", from |-> m]`.

import { operandsOf, type Term } from '../../../tla/engine/entry/terms.ts';
import { SetValue } from '../../../tla/engine/entry/values.ts';
import { tryWithEngine } from '../counterexample/evaluator.ts';
import { isNot } from '../counterexample/formulaParts.ts';
import { headOf } from './printTerm.ts';
import { cartesianProduct, type Shape, type Shapes, type Variable } from './shapes.ts';
import {
  atRoot,
  integer,
  op,
  quantified,
  reference,
  type ScopedTerm,
  type TermBuilder,
} from './terms.ts';

export interface Atom {
  readonly term: Term;
  readonly params: readonly Variable[];
  readonly text: string;
  /**
   * Whether this atom is another atom with parameters existentially quantified. Such atoms are
   * used only when the plain ones do not suffice.
   */
  readonly isDerived: boolean;
}

const atomLengthMax = 120;
const paramsMax = 4;
const visitsMax = 20_000;
const patternCombinationsMax = 16;

const isConnective = (name: string): boolean =>
  isNot(name) || ['\\land', '\\lor', '=>', '\\equiv', '$IfThenElse'].includes(name);

function isInteger(shape: Shape): boolean {
  if (shape.kind === 'sort') return shape.sort.values.every((each) => typeof each === 'number');
  if (shape.kind === 'union') return shape.parts.every(isInteger);
  if (shape.kind !== 'listed') return shape.kind === 'integer';
  return shape.items.every((each) => each.kind === 'number' || headOf(each) === '-.');
}

class AtomCollector {
  readonly atoms = new Map<string, Atom>();
  readonly #terms: TermBuilder;
  readonly #integerTerms: Term[] = [];
  readonly #setTerms: { readonly term: Term; readonly element: Shape }[] = [];
  #visits = 0;
  readonly #shapes: Shapes;

  constructor(shapes: Shapes) {
    this.#shapes = shapes;
    this.#terms = shapes.terms;
  }

  #add(candidate: Term | undefined, isDerived = false): void {
    if (candidate === undefined) return;
    const term = ['/=', '\\notin'].includes(headOf(candidate))
      ? this.#terms.negated(candidate)
      : candidate;
    const params = this.#shapes.variablesIn(term);
    const text = tryWithEngine(() => this.#terms.print(term, params));
    if (text === undefined || text.length > atomLengthMax || params.length > paramsMax) return;
    const key = [text, ...params.map(({ sort }) => this.#terms.print(sort.set))].join();
    if (!this.atoms.has(key)) this.atoms.set(key, { term, params, text, isDerived });
  }

  /**
   * Collects the atoms within a term. `isFormula` says whether the term itself is a Boolean
   * formula. Below an assignment or comparison, only the conditions of IF and CASE are formulas.
   */
  visit(scoped: ScopedTerm, isFormula: boolean): void {
    if (++this.#visits > visitsMax) return;
    const { term } = scoped;
    const name = headOf(term);
    if (isFormula && !isConnective(name)) this.#add(this.#terms.resolve(scoped));
    const body = this.#terms.unfold(scoped);
    if (body !== undefined) return this.visit(body, isFormula);
    if (term.kind === 'binding') return this.#visitBody(scoped, term);
    const isBranching = name === '$IfThenElse' || name === '$Case';
    const args = name === '$Case' ? operandsOf(term).flatMap(operandsOf) : operandsOf(term);
    for (const [i, each] of args.entries()) {
      const isCondition = name === '$Case' ? i % 2 === 0 : i === 0;
      this.visit(
        { ...scoped, term: each },
        isBranching ? isCondition || isFormula : isConnective(name),
      );
    }
  }

  #visitBody(
    scoped: ScopedTerm,
    { name, binders, args }: Extract<Term, { kind: 'binding' }>,
  ): void {
    const choices = binders.flatMap(({ params, domain, isTuple }) => {
      const set = domain && !isTuple ? this.#terms.resolve({ ...scoped, term: domain }) : undefined;
      return params.map(({ id }) => {
        const patterns = set === undefined ? [] : this.#valuesOf(this.#shapes.shapeOf(set));
        for (const pattern of patterns) this.#add(op('\\in', pattern, set!));
        return (patterns.length === 0 ? [undefined] : patterns).map((each) => [id, each] as const);
      });
    });
    const isFormula = name.startsWith('$Bounded') || name === '$SubsetOf';
    for (const substitution of cartesianProduct(choices, patternCombinationsMax))
      this.visit(
        { ...scoped, term: args[0]!, names: new Map([...scoped.names, ...substitution]) },
        isFormula,
      );
  }

  /**
   * The terms that may replace a bound variable of this shape. A lemma cannot quantify over subsets,
   * so a subset is replaced by the parts of the state that have the same type.
   */
  #valuesOf(shape: Shape): readonly Term[] {
    if (shape.kind !== 'set' || shape.element.kind !== 'sort') return this.#shapes.patterns(shape);
    const { sort } = shape.element;
    return this.#setTerms
      .filter(({ element }) => element.kind === 'sort' && element.sort === sort)
      .map(({ term }) => this.#withFreshVariables(term));
  }

  /** Adds the atoms that the type (`shape`) of a state variable, or of a part of one, suggests. */
  addShapeAtoms(target: Term, shape: Shape): void {
    const shapes = this.#shapes;
    if (shape.kind === 'function')
      for (const key of shapes.patterns(shape.domain))
        this.addShapeAtoms(op('$FcnApply', target, key), shape.range);
    else if (shape.kind === 'record')
      shape.parts.forEach((part, i) =>
        this.addShapeAtoms(op('$RcdSelect', target, shape.keys[i]!), part),
      );
    else if (shape.kind === 'tuple')
      shape.parts.forEach((part, i) =>
        this.addShapeAtoms(op('$FcnApply', target, integer(i + 1)), part),
      );
    else if (shape.kind === 'set') {
      this.#setTerms.push({ term: target, element: shape.element });
      this.#add(op('=', target, op('$SetEnumerate')));
      for (const pattern of shapes.patterns(shape.element)) this.#add(op('\\in', pattern, target));
    } else if (shape.kind === 'sequence') this.#addSequenceAtoms(target, shape.element);
    else {
      if (isInteger(shape)) this.#integerTerms.push(target);
      for (const pattern of shapes.patterns(shape))
        this.#add(['TRUE', 'FALSE'].includes(headOf(pattern)) ? target : op('=', target, pattern));
    }
  }

  #addSequenceAtoms(target: Term, element: Shape): void {
    const length = this.#terms.standardCall('Len', target);
    if (length !== undefined) this.#integerTerms.push(length);
    const [i, j] = [this.#terms.freshParameter('i'), this.#terms.freshParameter('j')];
    const at = (index: Term): Term => op('$FcnApply', target, index);
    const indices = op('DOMAIN', target);
    const [first, second] = [reference(i), reference(j)];
    const isUnique = op('=>', op('=', at(first), at(second)), op('=', first, second));
    this.#add(quantified('$BoundedForall', [[[i, j], indices]], isUnique));
    for (const each of this.#shapes.patterns(element)) {
      this.#add(quantified('$BoundedExists', [[[i], indices]], op('=', at(first), each)));
      this.#add(op('\\land', op('/=', target, op('$Tuple')), op('=', at(integer(1)), each)));
    }
  }

  /** Relates the quantified variables to each other, and all integers to each other. */
  addRelations(): void {
    const shapes = this.#shapes;
    for (const sort of shapes.sorts.values()) {
      const element = reference(shapes.freshVariable(sort));
      this.#add(op('=', element, this.#withFreshVariables(element)));
      if (isInteger({ kind: 'sort', sort })) this.#integerTerms.push(element);
      for (const other of shapes.sorts.values())
        if (other.values.every((each) => each instanceof SetValue))
          this.#add(op('\\in', element, reference(shapes.freshVariable(other))));
    }
    const { syntax, declared } = this.#terms.evaluator;
    const constants = syntax.visible
      .filter(({ kind, id }) => kind === 'constant' && typeof declared.values.get(id) === 'number')
      .map(({ id, name, span }): Term => ({ kind: 'constant', id, name, args: [], span }));
    for (const [i, left] of this.#integerTerms.entries())
      for (const other of [integer(0), integer(1), ...constants, ...this.#integerTerms.slice(i)]) {
        const right = this.#withFreshVariables(other);
        this.#add(op('=', left, right));
        for (const name of ['<', '>']) this.#add(this.#terms.standardCall(name, left, right));
      }
  }

  #withFreshVariables(term: Term): Term {
    const fresh = this.#shapes
      .variablesIn(term)
      .map(({ id, sort }) => [id, reference(this.#shapes.freshVariable(sort))] as const);
    return this.#terms.resolve({ ...atRoot(term), names: new Map(fresh) }) ?? term;
  }

  /** Quantifies one parameter of each atom, or all parameters but one. */
  addExistentials(): void {
    const closures = [...this.atoms.values()].flatMap(({ term, params }) => {
      const others = params.map((free) => params.filter((each) => each !== free));
      return [...params.map((each) => [each]), ...(params.length > 2 ? others : [])].map((bound) =>
        quantified(
          '$BoundedExists',
          bound.map((param) => [[param], param.sort.set]),
          term,
        ),
      );
    });
    for (const closure of closures) this.#add(this.#terms.resolve(atRoot(closure)), true);
  }
}

/** Returns the atoms, simplest first. Some may be constant, equivalent or not always defined. */
export function collectAtoms(shapes: Shapes, formulas: readonly Term[]): readonly Atom[] {
  const collector = new AtomCollector(shapes);
  for (const { variable, shape } of shapes.types.values()) collector.addShapeAtoms(variable, shape);
  for (const formula of formulas) collector.visit(atRoot(formula), false);
  collector.addRelations();
  collector.addExistentials();
  return [...collector.atoms.values()].sort(
    (a, b) => Number(a.isDerived) - Number(b.isDerived) || a.text.length - b.text.length,
  );
}
