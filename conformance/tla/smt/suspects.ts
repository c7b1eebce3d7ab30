// Finds the likely reason why a solver did not decide a query.
//
// A solver instantiates a universal quantifier with the terms that it knows, and an instance may
// create terms: the witness of an inner existential quantifier, or the result of a function. These
// are the edges of the quantifier alternation graph, whose nodes are sorts (Padon et al., "Paxos
// Made EPR"). Instantiation can continue forever only if that graph has a cycle.
//
// The SMT sorts are too coarse for this, since ballots and slots may both be integers. Finer ones
// are inferred: two terms have the same sort if they are compared, or are the same argument of a
// function.

import type { Term } from '../engine/entry/terms.ts';
import type { Span } from '../spec/syntax.ts';
import { isQuantifier, type Expr } from './logic/expr.ts';
import { isNonlinear, originOf } from './logic/origins.ts';
import type { Named, Suspects } from './translation.ts';

/** An assertion of a query, named after its lemma, action or goal. */
export interface Assertion extends Named {
  readonly formula: Expr;
}

type Suspect = Suspects['items'][number];

/** A node of a union-find forest. */
class InferredSort {
  #parent: InferredSort | undefined;

  get root(): InferredSort {
    let root = this.#parent;
    if (root === undefined) return this;
    while (root.#parent !== undefined) root = root.#parent;
    return (this.#parent = root);
  }

  merge(other: InferredSort): InferredSort {
    if (other.root !== this.root) other.root.#parent = this.root;
    return this;
  }
}

interface Quantifier {
  readonly label: string;
  readonly span: Span;
}

interface BoundVariable {
  readonly sort: InferredSort;
  readonly quantifier: Quantifier;
  /** The universal variables on which its value depends. A universal variable lists itself. */
  readonly universals: readonly BoundVariable[];
}

interface Context {
  readonly assertion: Assertion;
  readonly variables: ReadonlyMap<Expr, BoundVariable>;
  readonly isPositive: boolean;
}

interface Edge extends Suspect {
  readonly from: InferredSort;
  readonly to: InferredSort;
  readonly isWitness: boolean;
}

const visitsMax = 200_000;
const suspectsMax = 6;
/** A quantifier that comes from an operator such as `\subseteq`. */
const implicitLabel = 'an implicit quantifier';

function labelOf(term: Term | undefined): string {
  if (term?.kind !== 'binding' || !/Forall|Exists/.test(term.name)) return implicitLabel;
  const names = term.binders.flatMap(({ params }) => params.map(({ name }) => name));
  return `${term.name.includes('Forall') ? '\\A' : '\\E'} ${names.join(', ')}`;
}

const universalsIn = ({ freeVariables }: Expr, { variables }: Context): BoundVariable[] => [
  ...new Set(freeVariables.flatMap((each) => variables.get(each)?.universals ?? [])),
];

const isArithmetic = (op: string): boolean => ['+', '-', '*', 'div', 'mod'].includes(op);

class AlternationGraph {
  readonly edges: Edge[] = [];
  readonly nonlinearTerms: Suspect[] = [];
  readonly universals: (Suspect & { readonly variableCount: number })[] = [];
  readonly #signatures = new Map<unknown, InferredSort[]>();
  readonly #closedTerms = new Map<string, InferredSort>();
  #visits = 0;

  constructor(assertions: readonly Assertion[]) {
    for (const assertion of assertions)
      this.#visit(assertion.formula, { assertion, variables: new Map(), isPositive: true });
  }

  #visit(expr: Expr, context: Context): InferredSort {
    if (expr.literal !== undefined || ++this.#visits > visitsMax) return new InferredSort();
    if (expr.freeVariables.length > 0) return this.#infer(expr, context);
    const key = `${expr.id} ${context.isPositive}`;
    const sort = this.#closedTerms.get(key) ?? this.#infer(expr, context);
    this.#closedTerms.set(key, sort);
    return sort;
  }

  #infer(expr: Expr, context: Context): InferredSort {
    const { op, args } = expr;
    if (op === 'variable') return context.variables.get(expr)?.sort ?? new InferredSort();
    if (isQuantifier(op)) return this.#visitQuantifier(expr, context);
    const negated = { ...context, isPositive: !context.isPositive };
    if (op === 'not') return this.#visit(args[0]!, negated);
    const sorts = args.map((each, i) => {
      const hasBothPolarities = op === 'ite' ? i === 0 : op !== 'and' && op !== 'or';
      if (each.sort === 'Bool' && hasBothPolarities) this.#visit(each, negated);
      return this.#visit(each, context);
    });
    if (op === 'apply' || op === 'select') return this.#visitApplication(expr, sorts, context);
    if (isNonlinear(expr)) {
      const { span } = originOf(expr) ?? context.assertion;
      const operation = op === '*' ? 'multiplies two unknowns' : 'divides by an unknown';
      this.nonlinearTerms.push({ span, text: `${context.assertion.name} ${operation}` });
    }
    const merged = sorts
      .filter((_, i) => args[i]!.sort !== 'Bool')
      .reduce((a, b) => a.merge(b), new InferredSort());
    return expr.sort === 'Bool' ? new InferredSort() : merged;
  }

  #visitQuantifier(expr: Expr, context: Context): InferredSort {
    const { assertion, isPositive } = context;
    const [body, ...bound] = expr.args;
    const origin = originOf(expr);
    const quantifier = { label: labelOf(origin), span: (origin ?? assertion).span };
    const { span } = quantifier;
    const subject = `${quantifier.label} in ${assertion.name}`;
    const isUniversal = (expr.op === 'forall') === isPositive;
    const variables = new Map(context.variables);
    for (const each of bound) {
      const universals = isUniversal ? [] : universalsIn(expr, context);
      const variable = { sort: new InferredSort(), quantifier, universals };
      for (const { sort: from, quantifier: outer } of universals) {
        const text = `${subject} needs a new value for each instance of ${outer.label}`;
        this.edges.push({ from, to: variable.sort, span, text, isWitness: true });
      }
      if (isUniversal) universals.push(variable);
      variables.set(each, variable);
    }
    const variableCount = bound.length + universalsIn(expr, context).length;
    if (isUniversal) this.universals.push({ span, text: subject, variableCount });
    return this.#visit(body!, { ...context, variables });
  }

  #visitApplication(expr: Expr, sorts: readonly InferredSort[], context: Context): InferredSort {
    const key = expr.symbol ?? expr.args[0]!.sort;
    const signature = this.#signatures.get(key) ?? [new InferredSort(), ...sorts];
    this.#signatures.set(key, signature);
    const addEdges = (term: Expr, to: InferredSort, what: string): void => {
      for (const { sort: from, quantifier } of universalsIn(term, context)) {
        const text = `${quantifier.label} in ${context.assertion.name} yields a new ${what} for each instance`;
        this.edges.push({ from, to, span: quantifier.span, text, isWitness: false });
      }
    };
    for (const [i, sort] of sorts.entries()) {
      signature[i + 1]!.merge(sort);
      if (isArithmetic(expr.args[i]!.op)) addEdges(expr.args[i]!, sort, 'computed index');
    }
    if (expr.sort !== 'Bool')
      addEdges(expr, signature[0]!, `value of ${expr.symbol?.name.split('.')[0] ?? 'a function'}`);
    return signature[0]!;
  }
}

/** Returns a shortest cycle that begins with `first`, by breadth-first search. */
function cycleThrough(first: Edge, edges: readonly Edge[]): readonly Edge[] | undefined {
  const paths = new Map([[first.to.root, [first]]]);
  for (const [sort, path] of paths) {
    if (sort === first.from.root) return path;
    for (const edge of edges)
      if (edge.from.root === sort && !paths.has(edge.to.root))
        paths.set(edge.to.root, [...path, edge]);
  }
  return undefined;
}

function distinct<T extends Suspect>(items: readonly T[]): T[] {
  const keyOf = ({ span, text }: T): string => `${span.module} ${span.line} ${span.column} ${text}`;
  return [...new Map(items.map((each) => [keyOf(each), each])).values()];
}

/** Drops repetitions, and puts first the quantifiers that the user can find in the spec. */
function distinctEdges(edges: readonly Edge[]): Edge[] {
  const sorts = edges.flatMap(({ from, to }) => [from.root, to.root]);
  const ids = new Map(sorts.map((sort, i) => [sort, i]));
  const keyOf = ({ from, to, text }: Edge): string =>
    `${ids.get(from.root)} ${ids.get(to.root)} ${text}`;
  const rank = ({ text }: Edge): number => Number(text.startsWith(implicitLabel));
  return [...new Map(edges.map((each) => [keyOf(each), each])).values()].sort(
    (a, b) => rank(a) - rank(b),
  );
}

/** Returns the edges of the shortest cycles through the `starts`, never only part of a cycle. */
function edgesOfCycles(starts: readonly Edge[], edges: readonly Edge[]): readonly Edge[] {
  const cycles = starts
    .map((each) => cycleThrough(each, edges))
    .filter((each) => each !== undefined);
  let found: readonly Edge[] = [];
  for (const cycle of cycles.sort((a, b) => a.length - b.length)) {
    const extended = distinct([...found, ...cycle]);
    if (found.length === 0 || extended.length <= suspectsMax) found = extended;
  }
  return found;
}

/** Returns undefined if the assertions are quantifier-free and linear. */
export function findSuspects(assertions: readonly Assertion[]): Suspects | undefined {
  const graph = new AlternationGraph(assertions);
  const edges = distinctEdges(graph.edges);
  const widest = graph.universals.toSorted((a, b) => b.variableCount - a.variableCount);
  // Solvers often cope with a cycle of functions alone, so nonlinear terms rank above it.
  const candidates: readonly Suspects[] = [
    {
      cause: 'cycle',
      items: edgesOfCycles(
        edges.filter(({ isWitness }) => isWitness),
        edges,
      ),
    },
    { cause: 'nonlinear', items: distinct(graph.nonlinearTerms).slice(0, suspectsMax) },
    { cause: 'cycle', items: edgesOfCycles(edges, edges) },
    { cause: 'instances', items: distinct(widest).slice(0, 3) },
  ];
  return candidates.find(({ items }) => items.length > 0);
}
