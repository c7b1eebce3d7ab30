// The lemmas by which the solver reasons about sizes and sums of finite sets. A size is a sum in
// which every element weighs 1, so most lemmas are instances of the pigeonhole principle:
//
//   If some sums together exceed some other sums, then so do their terms at some element.
//
// For example, |A| + |B| > |Node| yields an element that is in both A and B, or outside Node.
//
// Every lemma is true of finite sets, whatever the query says. The query only determines which
// instances are worth stating. The lemmas are not complete, so a model of them may be spurious.

import { multisets } from '../../../base/collections/multisets.ts';
import {
  call,
  FALSE,
  freshVariable,
  integer,
  integerOf,
  isQuantifier,
  nextId,
  resetExpressions,
  TRUE,
  type Expr,
} from '../logic/expr.ts';
import {
  allOf,
  and,
  anyOf,
  atMost,
  conjunctsOf,
  eq,
  implies,
  ite,
  lessThan,
  minus,
  not,
  or,
  plus,
  times,
} from '../logic/operators.ts';
import {
  exists,
  forall,
  forallMatching,
  simplifyAssuming,
  skolemize,
  subexpressions,
  substitute,
  withArgs,
  witnessName,
} from '../logic/rewrite.ts';

/** The scalars of one element. */
type Element = readonly Expr[];

/** A set with a weight for each element. */
export interface Collection {
  /** The variables by which `member` and `weight` refer to an element. One list for each sort. */
  readonly element: Element;
  readonly member: Expr;
  readonly weight: Expr;
  /** The sum of the weights of the members, provided that `isFinite` holds. */
  readonly sum: Expr;
  readonly isFinite: Expr;
}

export interface CountingTerms {
  readonly universes: ReadonlyMap<Expr, Expr>;
  kindOf(term: Expr): 'size' | 'finite' | 'sum' | undefined;
  isNamed(term: Expr): boolean;
  collectionOf(term: Expr): Collection;
  arrayCollection(set: Expr): Collection;
}

/** A collection as it occurs in a lemma. Under a quantifier, its arguments are variables. */
interface Operand extends Collection {
  readonly variables: readonly Expr[];
  readonly trigger: Expr;
  /** What `x` contributes to the sum, which is 0 unless it is a member. */
  readonly termAt: (x: Element) => Expr;
}

/** How a query uses a set or sum. */
interface Use {
  /** Returns the operand, with new variables each time. */
  readonly operand: () => Operand;
  readonly element: Element;
  readonly isClosed: boolean;
  readonly kind: 'size' | 'product' | 'sum';
  /** `large` and `small` mean that the query bounds the sum from below and from above. */
  readonly roles: Set<'counted' | 'large' | 'small' | 'finite' | 'infinite'>;
  /** The small numbers that the size is compared with. */
  readonly thresholds: Set<number>;
  /** The equations and inequalities in which it occurs. */
  readonly comparisons: Set<Expr>;
}

/** 1 if the query needs an expression to be true or large, -1 if false or small, and 0 if either. */
type Polarity = number;

const maxThreshold = 3;
const maxPoints = 6;
const maxPigeonholeLemmas = 150;

const zero = integer(0);
const total = (terms: readonly Expr[]): Expr => terms.reduce(plus, zero);
const isClosed = ({ freeVariables }: Expr): boolean => freeVariables.length === 0;
const freshElement = (element: Element): Element => element.map(({ sort }) => freshVariable(sort));
const areEqual = (a: Element, b: Element): Expr => allOf(a.map((each, i) => eq(each, b[i]!)));

const isOutside = (x: Element, others: readonly Element[]): Expr =>
  not(anyOf(others.map((each) => areEqual(x, each))));

const at = ({ element }: Collection, expr: Expr, x: Element): Expr =>
  substitute(expr, new Map(element.map((each, i) => [each, x[i]!])));

const has = (collection: Collection, x: Element): Expr => at(collection, collection.member, x);

const isCount = ({ weight }: Collection): boolean => weight.literal === 1n;

const summandAt = (collection: Collection, x: Element): Expr =>
  ite(has(collection, x), at(collection, collection.weight, x), zero);

function operandPolarity({ op, args }: Expr, index: number): Polarity {
  if (['and', 'or', 'forall', 'exists', '+'].includes(op)) return 1;
  if (op === 'not') return -1;
  if (op === '<=') return index === 0 ? -1 : 1;
  if (op === '-') return index === 0 ? 1 : -1;
  if (op === 'ite') return index === 0 ? 0 : 1;
  const factor = op === '*' || op === 'div' ? integerOf(args[1 - index]!) : undefined;
  return Math.sign(Number(factor ?? 0));
}

/** The sets and sums of one query. */
class Uses {
  readonly all = new Map<unknown, Use>();
  /** One application of each function that names a set. */
  readonly names = new Map<unknown, Expr>();
  /** The formulas that define the sets and sums. */
  readonly definitions: Collection[] = [];
  /** The variables that `prepare` could not replace by witnesses, and that may be existential. */
  readonly #existentials = new Set<Expr>();
  readonly #enclosingAxioms = new Set<unknown>();
  readonly #visited = new Set<string>();

  /** A sum under a quantifier is used only at the `instances` of its variables, if there are any. */
  constructor(
    readonly terms: CountingTerms,
    readonly instances: readonly Expr[],
  ) {}

  visit(expr: Expr, polarity: Polarity, enclosing: Expr = expr): void {
    const { op, args, sort } = expr;
    const comparison = sort === 'Bool' ? expr : enclosing;
    const key = `${expr.id} ${polarity} ${comparison.id}`;
    if (this.#visited.has(key)) return;
    this.#visited.add(key);
    const kind = this.terms.kindOf(expr);
    if (isQuantifier(op) && polarity === 0)
      for (const each of args.slice(1)) this.#existentials.add(each);
    if (kind === 'finite') this.#addRoles(this.use(args[0]!), polarity, 'finite', 'infinite');
    else if (kind !== undefined) {
      const counted = kind === 'sum' ? expr : args[0]!;
      for (const use of kind === 'sum' ? this.#sumUses(expr) : [this.use(counted)]) {
        use.roles.add('counted');
        use.comparisons.add(comparison);
        // A universal variable only stands for sets that the query counts elsewhere.
        if (counted.op !== 'variable' || this.#existentials.has(counted))
          this.#addRoles(use, polarity, 'large', 'small');
      }
    }
    const axiom = expr.symbol?.axiom;
    if (axiom !== undefined && !this.#enclosingAxioms.has(axiom)) {
      this.#enclosingAxioms.add(axiom);
      this.visit(axiom(args), 0);
      this.#enclosingAxioms.delete(axiom);
    }
    for (const [i, each] of args.entries()) {
      const other =
        args.length === 2 && this.terms.kindOf(each) === 'size' ? args[1 - i] : undefined;
      const literal = other && integerOf(other);
      const isThreshold =
        ['=', '<='].includes(op) && literal !== undefined && literal <= maxThreshold;
      const isProduct =
        op === '*' && other !== undefined && literal === undefined && isClosed(other);
      for (const use of isProduct ? this.#sumUses(each.args[0]!, other) : [])
        this.#addRoles(use, polarity, 'large', 'small');
      if (isThreshold || isProduct) {
        // The size needs no comparison with other sizes, only a formula about a few elements.
        const { roles, thresholds } = this.use(each.args[0]!);
        roles.add('counted');
        if (isThreshold) thresholds.add(Number(literal));
      } else this.visit(each, polarity * operandPolarity(expr, i), comparison);
    }
  }

  /** The use of a set or sum. With `factor`, the product is a sum of that many per element. */
  use(term: Expr, factor?: Expr): Use {
    const { terms } = this;
    const isNamed = terms.isNamed(term);
    const isKept = (arg: Expr): boolean => isClosed(arg) && arg.args.length === 0;
    const pattern = term.symbol
      ? [term.symbol.id, ...term.args.map((each) => (isKept(each) ? each.id : '_'))].join()
      : term.sort;
    const key = `${isClosed(term) ? term.id : `(${pattern})`} ${factor?.id}`;
    if (this.all.has(key)) return this.all.get(key)!;
    const generalize = (): Expr => {
      if (isClosed(term)) return term;
      if (term.symbol === undefined) return freshVariable(term.sort);
      const args = term.args.map((each) => (isKept(each) ? each : freshVariable(each.sort)));
      return call(term.symbol, args);
    };
    const summand = { id: nextId(), name: 'term', sort: 'Int' };
    const operand = (): Operand => {
      const general = generalize();
      const collection = terms.collectionOf(general);
      const scaled = factor && { weight: factor, sum: times(factor, collection.sum) };
      const trigger = factor !== undefined || use.roles.has('counted') ? collection.sum : undefined;
      const variables = general.freeVariables;
      const result = {
        ...collection,
        ...scaled,
        variables,
        trigger: trigger ?? terms.arrayCollection(general).isFinite,
      };
      // The terms of a sum can be large formulas, which a name states once for all lemmas.
      const termAt = (x: Element): Expr =>
        isCount(result) ? summandAt(result, x) : call(summand, [...variables, ...x]);
      return { ...result, termAt };
    };
    const definition = terms.collectionOf(generalize());
    const { element } = definition;
    const use: Use = {
      operand,
      element,
      isClosed: isClosed(term),
      kind: factor ? 'product' : isCount(definition) ? 'size' : 'sum',
      roles: new Set(),
      thresholds: new Set(),
      comparisons: new Set(),
    };
    this.all.set(key, use);
    if (isNamed && term.sort !== 'Int') this.names.set(term.symbol, term);
    this.definitions.push(definition);
    // A set may be defined by counting other sets.
    for (const each of [definition.member, definition.weight]) this.visit(each, 0);
    return use;
  }

  #sumUses(term: Expr, factor?: Expr): readonly Use[] {
    const [variable, ...others] = term.freeVariables;
    const instances = this.instances.filter(({ sort }) => sort === variable?.sort);
    if (instances.length === 0 || others.length > 0) return [this.use(term, factor)];
    return instances.map((each) =>
      this.use(substitute(term, new Map([[variable!, each]])), factor),
    );
  }

  #addRoles(
    { roles }: Use,
    polarity: Polarity,
    positive: 'large' | 'finite',
    negative: 'small' | 'infinite',
  ): void {
    if (polarity >= 0) roles.add(positive);
    if (polarity <= 0) roles.add(negative);
  }
}

/** The elements that the definitions single out, such as `v` in `S \cup {v}` or `![v] = 0`. */
function pointsOf(element: Element, definitions: readonly Collection[]): readonly Element[] {
  const points = new Map<string, Element>();
  const formulas = definitions.flatMap((each) =>
    each.element === element ? [each.member, each.weight] : [],
  );
  for (const formula of subexpressions(formulas)) {
    const equations = conjunctsOf(formula).filter(({ op }) => op === '=');
    const point = element.map((scalar) =>
      equations.flatMap(({ args }) => (args.includes(scalar) ? args : [])).find(isClosed),
    );
    if (point.every((each) => each !== undefined))
      points.set(point.map(({ id }) => id).join(), point);
  }
  return [...points.values()].slice(0, maxPoints);
}

/**
 * The combinations that most proofs need: two sets that overlap, and one sum against another sum or
 * against the sums of one comparison.
 */
function isCommon(large: readonly Use[], small: readonly Use[]): boolean {
  const all = [...large, ...small];
  if (all.every(({ kind }) => kind === 'size')) return all.length <= 3 && small.length === 1;
  const sums = all.filter(({ kind }) => kind !== 'product');
  const joinsAllButOne = (comparison: Expr): boolean =>
    new Set(sums.filter(({ comparisons }) => comparisons.has(comparison))).size >= sums.length - 1;
  if (sums.length <= 2) return all.length <= 3 && large.length === 1;
  return sums.some(({ comparisons }) => [...comparisons].some(joinsAllButOne));
}

/** The lemmas about the collections whose elements have one sort. */
class Lemmas {
  constructor(
    readonly uses: readonly Use[],
    readonly points: readonly Element[],
    /** Simplifies a formula by what the query asserts. */
    readonly simplify: (formula: Expr) => Expr,
  ) {}

  all(isBrief: boolean): readonly Expr[] {
    const counted = this.uses.filter(
      ({ roles, thresholds }) => roles.has('large') || roles.has('small') || thresholds.size > 0,
    );
    const mustBeFinite = new Set([...counted, ...this.#having('infinite')]);
    return [
      ...[...mustBeFinite].flatMap((each) => this.#finiteness(each)),
      ...counted.filter(({ kind }) => kind !== 'size').map((each) => this.#summand(each)),
      ...this.#having('large').map((each) => this.#pigeonhole([each], [])),
      ...counted
        .filter(({ kind, roles }) => kind === 'size' || roles.has('small'))
        .map((each) => this.#pigeonhole([], [each])),
      ...counted
        .filter(({ kind }) => kind === 'size' || !isBrief)
        .map((each) => this.#members(each)),
      ...this.#combinations()
        .filter(([large, small]) => !isBrief || isCommon(large, small))
        .slice(0, maxPigeonholeLemmas)
        .map(([large, small]) => this.#pigeonhole(large, small)),
    ];
  }

  #having(...roles: readonly string[]): readonly Use[] {
    return this.uses.filter((use) => [...use.roles].some((each) => roles.includes(each)));
  }

  /** The sums to compare, simplest first. */
  #combinations(): readonly (readonly [readonly Use[], readonly Use[]])[] {
    const [large, small] = [this.#having('large'), this.#having('small')];
    const pairs = (
      lefts: readonly (readonly Use[])[],
      rights: readonly (readonly Use[])[],
    ): (readonly [readonly Use[], readonly Use[]])[] =>
      lefts
        .filter((left) => left.every((each, i) => !each.isClosed || left.indexOf(each) === i))
        .flatMap((left) =>
          rights
            .filter((right) => !right.some((each) => each.isClosed && left.includes(each)))
            .map((right) => [left, right] as const),
        );
    const twoSmall = multisets(small, 2).filter(([a, b]) => a !== b || !a!.isClosed);
    const universes = small.filter((each) => each.isClosed);
    return [
      ...pairs(multisets(large, 1), multisets(small, 1)),
      // Two quorums intersect.
      ...pairs(multisets(large, 2), multisets(small, 1)),
      // A set is covered by two others.
      ...pairs(multisets(large, 1), twoSmall),
      // Two quorums intersect outside a set of faulty nodes.
      ...pairs(
        multisets(large, 2),
        twoSmall.filter(([a, b]) => a!.isClosed || b!.isClosed),
      ),
      // Three quorums intersect.
      ...pairs(
        multisets(large, 3),
        universes.map((each) => [each, each]),
      ),
    ];
  }

  #summand({ operand: create, element }: Use): Expr {
    const [operand, x] = [create(), freshElement(element)];
    const term = operand.termAt(x);
    return forallMatching([...operand.variables, ...x], [term], eq(term, summandAt(operand, x)));
  }

  #lemma(operands: readonly Operand[], formula: Expr): Expr {
    const open = operands.filter(({ variables }) => variables.length > 0);
    return forallMatching(
      open.flatMap(({ variables }) => variables),
      open.map(({ trigger }) => trigger),
      formula,
    );
  }

  #ifFinite(operands: readonly Operand[], formula: Expr): Expr {
    const areFinite = this.simplify(allOf(operands.map(({ isFinite }) => isFinite)));
    return this.#lemma(operands, implies(areFinite, formula));
  }

  /** The points are taken out of every sum, so that the lemma also covers a change at a point. */
  #pigeonhole(largeUses: readonly Use[], smallUses: readonly Use[]): Expr {
    const { points } = this;
    const [large, small] = [largeUses, smallUses].map((uses) => uses.map((each) => each.operand()));
    const exceeds = (measure: (operand: Operand) => Expr, [a, b] = [large!, small!]): Expr =>
      lessThan(total(b.map(measure)), total(a.map(measure)));
    const atPoints = (operand: Operand): Expr =>
      total(points.map((p, i) => ite(isOutside(p, points.slice(0, i)), operand.termAt(p), zero)));
    const elsewhere = (operand: Operand): Expr => minus(operand.sum, atPoints(operand));
    const exceedsSomewhere = (a: Operand[], b: Operand[]): Expr => {
      const x = freshElement(this.uses[0]!.element);
      return exists(
        x,
        and(
          isOutside(x, points),
          exceeds((each) => each.termAt(x), [a, b]),
        ),
      );
    };
    const operands = [...large!, ...small!];
    // If |A| >= |B| and B has an element outside A, then A has an element outside B.
    const areTwoSets = large!.length === 1 && small!.length === 1 && operands.every(isCount);
    const isTipped = areTwoSets
      ? and(atMost(elsewhere(small![0]!), elsewhere(large![0]!)), exceedsSomewhere(small!, large!))
      : FALSE;
    const premise = or(exceeds(elsewhere), isTipped);
    return this.#ifFinite(operands, implies(premise, exceedsSomewhere(large!, small!)));
  }

  /** Relates a sum to a few of its terms. */
  #members({ operand: create, element, roles, thresholds }: Use): Expr {
    const operand = create();
    const x = freshElement(element);
    const hasAtLeast = (count: number): Expr => {
      const members = Array.from({ length: count }, () => freshElement(element));
      const areDistinct = members.map((each, i) =>
        and(has(operand, each), isOutside(each, members.slice(0, i))),
      );
      return exists(members.flat(), allOf(areDistinct));
    };
    const counts = new Set([1, ...[...thresholds].flatMap((each) => [each, each + 1])]);
    const facts = isCount(operand)
      ? [...counts]
          .filter((count) => count > 0)
          .flatMap((count) => {
            const isReached = atMost(integer(count), operand.sum);
            return [
              count > 1 || thresholds.size > 0 ? implies(isReached, hasAtLeast(count)) : TRUE,
              implies(hasAtLeast(count), isReached),
            ];
          })
      : [
          or(
            roles.has('small') ? FALSE : TRUE,
            exists(x, lessThan(operand.termAt(x), zero)),
            forall(x, atMost(operand.termAt(x), operand.sum)),
          ),
        ];
    return this.#ifFinite([operand], allOf(facts));
  }

  /** An infinite set has an element outside any finite sets. */
  #finiteness(use: Use): readonly Expr[] {
    const others = this.#having('finite').filter((each) => each !== use || !each.isClosed);
    const closed = others.filter((each) => each.isClosed);
    const open = others.filter((each) => !each.isClosed);
    return [[], ...open.map((each) => [each])].map((extra) => {
      const operand = use.operand();
      const covers = [...closed, ...extra].map((each) => each.operand());
      const x = freshElement(use.element);
      const isUncovered = covers.map((each) =>
        not(and(this.simplify(each.isFinite), has(each, x))),
      );
      const witness = and(has(operand, x), isOutside(x, this.points), ...isUncovered);
      return this.#lemma(
        [operand, ...covers],
        or(this.simplify(operand.isFinite), exists(x, witness)),
      );
    });
  }
}

/** Says which elements the array that names a set has, and when it is finite. */
function definitionOf(terms: CountingTerms, { symbol, args }: Expr): Expr {
  const parameters = args.map(({ sort }) => freshVariable(sort));
  const name = call(symbol!, parameters);
  const [formula, array] = [terms.collectionOf(name), terms.arrayCollection(name)];
  const x = freshElement(formula.element);
  const [isMember, isInArray] = [has(formula, x), has(array, x)];
  return and(
    forallMatching([...parameters, ...x], [isInArray], eq(isInArray, isMember)),
    forallMatching(parameters, [name], implies(formula.isFinite, array.isFinite)),
  );
}

/**
 * Simplifies the formulas by their premises about finiteness, and names the witnesses that a count
 * may depend on. A lemma about a witness has one instance, instead of one for every known element.
 */
function prepare(terms: CountingTerms, formulas: readonly Expr[], premises: Expr): readonly Expr[] {
  const results = new Map<Expr, boolean>();
  const counts = (expr: Expr): boolean => {
    if (!results.has(expr))
      results.set(
        expr,
        expr.freeVariables.length + expr.height > 0 &&
          (terms.kindOf(expr) !== undefined || expr.args.some(counts)),
      );
    return results.get(expr)!;
  };
  return [premises, ...formulas.map((each) => skolemize(simplifyAssuming(premises, each), counts))];
}

/**
 * The values at which a hypothesis about a sum is most likely needed: the witnesses, and for an
 * integer also the neighbours that the formulas step to, as `f[k + 1]` does.
 */
function likelyInstances(formulas: readonly Expr[]): readonly Expr[] {
  const applications = [...subexpressions(formulas)].filter(({ op }) => op === 'apply');
  const witnesses = applications.filter(
    ({ symbol, args }) => symbol!.name === witnessName && args.length === 0,
  );
  const steps = applications
    .flatMap(({ args }) => args)
    .filter(
      ({ op, args: [a, b] }) => '+-'.includes(op) && a!.op === 'variable' && b!.op === 'literal',
    );
  const neighbours = witnesses
    .filter(({ sort }) => sort === 'Int')
    .flatMap((each) => steps.map((step) => withArgs(step, [each, step.args[1]!])));
  return [...new Set([...witnesses, ...neighbours])];
}

/** Restates a query with the lemmas that it may need, or with only the common ones. */
export function countingLemmas(
  terms: CountingTerms,
  stated: readonly Expr[],
  isBrief: boolean,
): readonly Expr[] {
  // The lemmas of earlier queries must not count towards the size limit.
  resetExpressions();
  const premises = allOf(
    stated.flatMap(conjunctsOf).filter((each) => terms.kindOf(each) === 'finite'),
  );
  const formulas = prepare(terms, stated, premises);
  const uses = new Uses(terms, isBrief ? likelyInstances(formulas) : []);
  for (const each of formulas) uses.visit(each, 1);
  const needsLemmas = ({ roles }: Use): boolean => roles.size > Number(roles.has('finite'));
  const elements = new Set([...uses.all.values()].filter(needsLemmas).map((each) => each.element));
  if (elements.size === 0) {
    // An assumption that a set is finite is useless if nothing is counted. A model may still violate
    // it, but only with integers, because solvers give the other sorts finitely many elements.
    const scalars = [...uses.all.values()].flatMap(({ element }) => element);
    return scalars.some(({ sort }) => sort === 'Int') ? [...stated] : stated;
  }
  const facts = [...terms.universes].flatMap(([name, fact]) => {
    if (!elements.has(terms.arrayCollection(name).element)) return [];
    uses.use(name).roles.add('finite').add('small');
    uses.visit(fact, 1);
    return fact;
  });
  const all = [...uses.all.values()];
  const lemmas = [...new Set(all.map(({ element }) => element))].flatMap((element) =>
    new Lemmas(
      all.filter((each) => each.element === element),
      pointsOf(element, uses.definitions),
      (formula) => simplifyAssuming(premises, formula),
    ).all(isBrief),
  );
  // Only a quantifier over sets can refer to a named set by its array.
  const hasSetVariables = [...subexpressions(formulas)].some(
    ({ op, sort }) => op === 'variable' && sort.startsWith('(Array'),
  );
  const definitions = hasSetVariables ? [...uses.names.values()] : [];
  return [
    ...formulas,
    ...facts,
    ...definitions.map((each) => definitionOf(terms, each)),
    ...lemmas,
  ].filter((each) => each !== TRUE);
}
