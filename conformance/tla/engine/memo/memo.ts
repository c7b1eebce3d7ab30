// The runtime of a memoized program: what the code of compile/memoSites.ts and
// compile/memoActions.ts calls. In that code, a variable holds a projection instead of a value, and
// stays one for as long as only parts of it are selected or updated. A site is a subformula that is
// compiled to a function of the names that it captures, and whose results are remembered.
//
// Invariants:
// - Compiled code learns nothing about a state except through `read`.
// - If the plain program fails on a state, so does the memoized one. The converse need not hold:
//   searchMemo.ts repeats every failed evaluation with the plain program.

import { EvaluationError } from '../errors.ts';
import { asSet, isIn, powerSet } from '../value/sets.ts';
import { equal, Fcn, FcnLike, setOf, type SetLike, type Value } from '../value/value.ts';
import { DecisionTrees } from './decisionTrees.ts';
import { ElementBits, ElementMask } from './elementMasks.ts';
import { IdCache } from './idCache.ts';
import {
  applyToId,
  areEqualIds,
  operateOnIds,
  operationIndex,
  operations,
  updateId,
  updateValue,
} from './operations.ts';
import type { Payoff } from './payoff.ts';
import { Clock, isProjection, Projections, requireId, type Projection } from './projection.ts';
import { noId, noNode } from './trie.ts';
import { TypeChecks } from './typeCheck.ts';
import { falseId, trueId, ValueNumbering } from './valueNumbering.ts';

type Operand = Value | Projection;
type SiteFunction<Result> = (...args: Value[]) => Result;

/** A successor, described so that it applies to every state that reaches the same leaf. */
export interface Successor {
  readonly action: number;
  /** The variables that the step may change. */
  readonly variables: readonly number[];
  /** For each of them, the id of its next value, or the projection that computes it. */
  readonly sources: readonly (Projection | number)[];
}

const noSuccessors: readonly Successor[] = [];
const application = operationIndex('apply');
const isDefined = operationIndex('isDefined');
/** Thrown when a probe turns out to depend on the state. It needs no stack trace of its own. */
const probeAbandoned = new Error('the probe depends on the state');

/** Labels for the kinds of a projection's children. They differ from all ids. */
const operationLabel = (operation: number): number => -2 * (operation + 1);
const comparisonLabel = operationLabel(operations.length);
const siteLabel = (site: number): number => operationLabel(operations.length + 1 + site);

export class Memo {
  readonly numbering = new ValueNumbering();
  readonly currentClock = new Clock();
  readonly nextClock = new Clock();
  /** Assigning a variable must be followed by a tick of its state's clock. */
  readonly currentVariables: readonly Projection[];
  readonly nextVariables: readonly Projection[];
  /** The successors found so far, up to `successorCount`. */
  readonly successors: Successor[] = [];
  successorCount = 0;
  /** True while properties are evaluated, and false while Next is still assigning the next state. */
  hasNextState = false;
  /** Positive within ENABLED and probes, where variables do not denote the memo's states. */
  suspensions = 0;

  readonly #payoffs: readonly Payoff[];
  readonly #projections = new Projections(this.numbering);
  readonly #trees = new DecisionTrees<Value | readonly Successor[]>(this.numbering);
  /** By site: its family of trees, and the node under which it lists its projections. */
  readonly #families: readonly number[];
  readonly #siteNodes: readonly number[];
  readonly #updateCache = new IdCache();
  readonly #typeChecks = new TypeChecks(this.numbering);
  readonly #elementBits = new Map<Projection, ElementBits>();
  /** The sites of operators that have returned a lazy value, which no projection can hold. */
  readonly #lazyOperators = new Set<number>();
  #successorBytes = 0;
  #isProbing = false;

  constructor(payoffs: readonly Payoff[], variableCount: number) {
    const projections = this.#projections;
    const variablesOf = (state: Clock): Projection[] =>
      Array.from({ length: variableCount }, () =>
        projections.addRoot(projections.trie.addRoot(), new Clock(state), () => noId),
      );
    this.#payoffs = payoffs;
    this.#families = payoffs.map(() => this.#trees.addFamily());
    this.#siteNodes = payoffs.map(() => projections.trie.addRoot());
    this.currentVariables = variablesOf(this.currentClock);
    this.nextVariables = variablesOf(this.nextClock);
  }

  /** An estimate of the memory that the memo retains. */
  get bytes(): number {
    let bytes = this.numbering.bytes + this.#projections.bytes + this.#trees.bytes;
    for (const each of this.#elementBits.values()) bytes += each.bytes;
    return bytes + this.#successorBytes;
  }

  read(operand: Operand): Value {
    if (this.#isProbing) this.abandonProbe();
    if (!isProjection(operand)) return operand;
    this.#trees.noteRead(operand);
    return this.numbering.valueOf(requireId(operand.currentId()));
  }

  /** Applies one of the selections of operations.ts. */
  select(from: Operand, operation: number, operand: Value = false): Operand {
    if (this.#trees.isRecording && isProjection(from)) {
      const projections = this.#projections;
      const { trie } = projections;
      const kind = trie.descend(from.node, operationLabel(operation));
      const node = trie.descend(kind, this.numbering.idOf(operand));
      if (node !== noNode)
        return projections.at(node) ?? this.#addSelection(node, from, operation, operand);
    }
    return operations[operation]!.onValues(this.read(from), operand);
  }

  #addSelection(node: number, from: Projection, operation: number, operand: Value): Projection {
    const selection = operations[operation]!;
    const { numbering } = this;
    const operandId = numbering.idOf(operand);
    // Applications are most of all projections, so they have a function that V8 can inline into.
    return this.#projections.addChild(
      node,
      from,
      operation === application
        ? (id) =>
            applyToId(numbering, id, operandId) || operateOnIds(numbering, selection, id, operandId)
        : (id) => operateOnIds(numbering, selection, id, operandId),
    );
  }

  /** Applies one of the updates of operations.ts, at a path of keys. */
  update(
    base: Operand,
    path: readonly Value[],
    operation: number,
    operand: Value = false,
  ): Operand {
    if (this.#trees.isRecording && isProjection(base)) {
      const projections = this.#projections;
      const { trie } = projections;
      const kind = trie.descend(base.node, operationLabel(operation));
      const node = projections.descend(trie.descend(kind, this.numbering.idOf(operand)), path);
      if (node !== noNode)
        return projections.at(node) ?? this.#addUpdate(node, base, path, operation, operand);
    }
    return updateValue(this.read(base), path, operations[operation]!, operand);
  }

  #addUpdate(
    node: number,
    base: Projection,
    path: readonly Value[],
    operation: number,
    operand: Value,
  ): Projection {
    const { numbering } = this;
    const cache = this.#updateCache;
    const update = operations[operation]!;
    const [operandId, pathIds] = [numbering.idOf(operand), path.map((key) => numbering.idOf(key))];
    return this.#projections.addChild(
      node,
      base,
      (id) =>
        cache.get(node, id) ||
        cache.set(node, id, updateId(numbering, id, pathIds, update, operandId)),
    );
  }

  /** `x \in C`, or with `isSubset`, `x \subseteq C`. Each site must always pass the same C. */
  hasType(value: Operand, site: number, set: Value, isSubset: boolean): boolean {
    if (!isProjection(value)) return isIn(this.read(value), isSubset ? powerSet(set) : set);
    const node = this.#projections.trie.descend(value.node, siteLabel(site));
    const projection =
      this.#projections.at(node) ??
      this.#addTypeCheck(node, value, isSubset ? powerSet(set) : asSet(set));
    return this.read(projection) === true;
  }

  #addTypeCheck(node: number, value: Projection, set: SetLike): Projection {
    const checks = this.#typeChecks;
    const check = checks.checkFor(set);
    return this.#projections.addChild(node, value, (id) =>
      checks.has(check, id) ? trueId : falseId,
    );
  }

  /**
   * Evaluates a next value that no successor has used, because the plain program would have, and
   * that may fail.
   */
  discard(operand: Operand): void {
    if (isProjection(operand) && operand.parent !== undefined)
      this.read(this.select(operand, isDefined));
  }

  /**
   * Compares two operands as one projection. A step of a refinement then depends only on which of
   * the equations such as `x' = [x EXCEPT ![i] = 0]` hold, and not on the values.
   */
  areEqual(left: Operand, right: Operand): boolean {
    if (!this.#trees.isRecording || !isProjection(left) || !isProjection(right))
      return equal(this.read(left), this.read(right));
    const { trie } = this.#projections;
    const node = trie.descend(trie.descend(left.node, comparisonLabel), right.node);
    return this.read(this.#projections.at(node) ?? this.#addComparison(node, left, right)) === true;
  }

  #addComparison(node: number, left: Projection, right: Projection): Projection {
    // The next state's clock also ticks before each use of a new current state.
    const clock = left.clock.state === right.clock.state ? left.clock.state : this.nextClock;
    return this.#projections.addRoot(node, clock, () =>
      areEqualIds(this.numbering, requireId(left.currentId()), requireId(right.currentId()))
        ? trueId
        : falseId,
    );
  }

  /** Whether to call `test` or `search` for a site, instead of its function. */
  isOn(site: number, readsNextState: boolean): boolean {
    if (this.suspensions > 0 || (readsNextState && !this.hasNextState)) return false;
    return this.#payoffs[site]!.isOn();
  }

  #recall(site: number, root: number): Value | readonly Successor[] | undefined {
    const result = this.#trees.recall(root);
    if (result === undefined) this.#payoffs[site]!.miss();
    else this.#payoffs[site]!.hit();
    return result;
  }

  /** Evaluates a predicate. */
  test(site: number, evaluate: SiteFunction<boolean>, args: readonly Value[]): boolean {
    return this.#evaluate(site, evaluate, args) as boolean;
  }

  /** Returns undefined for a lazy value, which may depend on more than has been read so far. */
  #evaluate(
    site: number,
    evaluate: SiteFunction<Value>,
    args: readonly Value[],
  ): Value | undefined {
    const root = this.#trees.rootOf(this.#families[site]!, args);
    const known = this.#recall(site, root) as Value | undefined;
    return known ?? this.#recordValue(root, evaluate, args);
  }

  #recordValue(
    root: number,
    evaluate: SiteFunction<Value>,
    args: readonly Value[],
  ): Value | undefined {
    return this.#trees.record(root, () => {
      const id = this.numbering.idOf(evaluate(...args));
      return id === noId ? undefined : this.numbering.valueOf(id);
    });
  }

  /** Finds the successors by an action. No variable may have been assigned yet. */
  search(site: number, search: SiteFunction<void>, args: readonly Value[]): void {
    const root = this.#trees.rootOf(this.#families[site]!, args);
    const known = this.#recall(site, root) as readonly Successor[] | undefined;
    if (known === undefined) return this.#recordSuccessors(root, search, args);
    for (let i = 0; i < known.length; i++) this.successors[this.successorCount++] = known[i]!;
  }

  #recordSuccessors(root: number, search: SiteFunction<void>, args: readonly Value[]): void {
    const start = this.successorCount;
    this.#trees.record(root, () => {
      search(...args);
      if (this.successorCount === start) return noSuccessors;
      this.#successorBytes += 48 + 8 * (this.successorCount - start);
      return this.successors.slice(start, this.successorCount);
    });
  }

  addSuccessor(action: number, nextValues: readonly Operand[]): void {
    if (this.#isProbing) this.abandonProbe();
    const variables: number[] = [];
    const sources: (Projection | number)[] = [];
    for (let i = 0; i < nextValues.length; i++) {
      const value = nextValues[i]!;
      if (value === this.currentVariables[i]) continue;
      variables.push(i);
      sources.push(isProjection(value) ? value : this.#stateId(value));
    }
    const successor = { action, variables, sources };
    if (this.#trees.isRecording) this.#successorBytes += 400;
    this.successors[this.successorCount++] = successor;
  }

  /** Like TLC, this enumerates the lazy parts of a value that is stored in a state. */
  #stateId(value: Value): number {
    return this.numbering.idOf(value) || requireId(this.numbering.idOf(enumerated(value)));
  }

  /**
   * Calls an operator as a projection. Its callers then depend only on its result, and not on what
   * it has read, and all callers in one state share one evaluation.
   */
  derive(
    site: number,
    isNext: boolean,
    evaluate: SiteFunction<Value>,
    args: readonly Value[],
  ): Operand {
    if (this.suspensions > 0 || (isNext && !this.hasNextState) || this.#lazyOperators.has(site))
      return evaluate(...args);
    const node = this.#projections.descend(this.#siteNodes[site]!, args);
    if (node === noNode) return evaluate(...args);
    const projection =
      this.#projections.at(node) ?? this.#addCall(node, site, isNext, evaluate, args);
    if (projection.currentId() !== noId) return projection;
    this.#lazyOperators.add(site);
    return evaluate(...args);
  }

  #addCall(
    node: number,
    site: number,
    isNext: boolean,
    evaluate: SiteFunction<Value>,
    args: readonly Value[],
  ): Projection {
    const payoff = this.#payoffs[site]!;
    const call = (): Value =>
      (payoff.isOn() ? this.#evaluate(site, evaluate, args) : undefined) ?? evaluate(...args);
    const clock = isNext ? this.nextClock : this.currentClock;
    return this.#projections.addRoot(node, clock, () =>
      this.numbering.idOf(this.#trees.unrecorded(call)),
    );
  }

  /**
   * Removes the elements of a quantifier's set that cannot affect its result in any state, such as
   * the messages of another type. `isIrrelevant` takes `args` and the element. It is run as a probe,
   * which is abandoned when it reads the state or fails.
   */
  relevant(
    set: Operand,
    site: number,
    isIrrelevant: SiteFunction<boolean>,
    args: readonly Value[],
  ): Operand {
    if (this.#isProbing) this.abandonProbe();
    const payoff = this.#payoffs[site]!;
    if (!isProjection(set) || !payoff.isOn()) return set;
    const projections = this.#projections;
    const node = projections.descend(projections.trie.descend(set.node, siteLabel(site)), args);
    if (node === noNode) return set;
    payoff.hit();
    return projections.at(node) ?? this.#addFilter(node, set, payoff, isIrrelevant, args);
  }

  #addFilter(
    node: number,
    set: Projection,
    payoff: Payoff,
    isIrrelevant: SiteFunction<boolean>,
    args: readonly Value[],
  ): Projection {
    const bits = this.#elementBits.get(set) ?? new ElementBits(this.numbering);
    this.#elementBits.set(set, bits);
    const mask = new ElementMask((element) => {
      payoff.miss();
      return !this.#probe(() => isIrrelevant(...args, this.numbering.valueOf(element)));
    });
    return this.#projections.addChild(node, set, (id) => bits.filter(id, mask));
  }

  #probe(evaluate: () => boolean): boolean {
    this.#isProbing = true;
    this.suspensions++;
    try {
      return this.#trees.unrecorded(evaluate);
    } catch (error) {
      if (error === probeAbandoned || error instanceof EvaluationError) return false;
      throw error;
    } finally {
      this.#isProbing = false;
      this.suspensions--;
    }
  }

  abandonProbe(): never {
    throw probeAbandoned;
  }
}

function enumerated(value: Value): Value {
  if (typeof value !== 'object' || value.form === 0) return value;
  if (!(value instanceof FcnLike))
    return setOf((value as SetLike).materialize().items.map(enumerated));
  const { domain, values } = value.materialize();
  return new Fcn(domain, values.map(enumerated));
}
