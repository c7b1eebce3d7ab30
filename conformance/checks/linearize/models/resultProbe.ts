/**
 * Finds out whether a user's model compares results, by giving it wrong ones. A `step` that forgets
 * the comparison, or that rejects with null or false instead of undefined, accepts every history.
 * One that tests `!result` for an unknown outcome accepts 0 and null in every state.
 */
import { isObject } from '../../../base/collections/isObject.ts';
import { showValue } from '../../../base/text/showValue.ts';
import type { Model, ResultUse, Shape } from '../model.ts';
import type { Operation } from '../../../project/binding/operation.ts';
import {
  compared,
  comparedWithoutResult,
  isAcknowledgement,
  isSuccessWord,
  nothingCompared,
  write,
  wholeResult,
} from './resultUse.ts';
import { initialValue } from './initByKey.ts';

/** What is known about the operations that have one name and one type of result. */
interface Observed {
  probes: number;
  /** The model has rejected such an operation. */
  canFail: boolean;
  rejectsWrongResult: boolean;
  /** A wrong result was accepted, but led to another state, as when an ID is allocated. */
  storesResult: boolean;
  /** The steps that were probed for a second legal result. */
  rivalProbes: number;
  /** The steps whose states were compared, to see whether the operation changes them. */
  changeProbes: number;
  /** A read of a number or a string could also have returned a similar one. */
  isInexact: boolean;
}

/** The legal steps that are probed for each name and type of result. */
const probesMax = 4;
const rivalProbesMax = 16;
const changeProbesMax = 64;
const recentValuesMax = 4;

/** The results that a model may mistake for a missing one. A lock or a `cas` may always say false. */
const blankResults: readonly unknown[] = [null, 0, ''];

/** Returns undefined for states that can be compared only by identity. */
type StateComparison = (one: unknown, other: unknown) => boolean | undefined;

const probesByModel = new WeakMap<Model, ResultProbe>();

export class ResultProbe {
  readonly #model: Model;
  readonly #areStatesEqual: StateComparison;
  readonly #observed = new Map<string, Map<string, Observed>>();
  /** For each operation name, the blank results that were legal where another result was too. */
  readonly #wildcards = new Map<string, Set<unknown>>();
  /** The names of the operations that have changed a state. */
  readonly updates: Set<string> = new Set();
  /** The arguments of the latest legal steps, which a read is likely to return. */
  #recentValues: unknown[] = [];

  constructor(model: Model, areStatesEqual: StateComparison) {
    this.#model = model;
    this.#areStatesEqual = areStatesEqual;
    probesByModel.set(model, this);
  }

  /** Call this after each step of the model. */
  noteStep(state: unknown, operation: Operation, nextState: unknown): void {
    if (operation.status !== 'ok') return;
    const observed = this.#observedFor(operation);
    if (nextState === undefined) observed.canFail = true;
    else if (!observed.rejectsWrongResult && observed.probes < probesMax) {
      observed.probes += 1;
      try {
        this.#probe(observed, state, operation, nextState);
      } catch {
        // A model that throws for a wrong result does not accept it.
        observed.rejectsWrongResult = true;
      }
    }
    if (nextState === undefined) return;
    const mayBeFirstChange = nextState !== state && !this.updates.has(operation.op);
    if (mayBeFirstChange && observed.changeProbes < changeProbesMax) {
      observed.changeProbes += 1;
      if (this.#areStatesEqual(state, nextState) !== true) this.updates.add(operation.op);
    }
    if (observed.rejectsWrongResult && observed.rivalProbes < rivalProbesMax) {
      observed.rivalProbes += 1;
      this.#probeRivals(observed, state, operation);
    }
    if (operation.value)
      this.#recentValues = [operation.value, ...this.#recentValues.slice(0, recentValuesMax - 1)];
  }

  useOf(operation: Shape): ResultUse {
    const { op, result = null } = operation;
    const observed = this.#observedFor(operation);
    const { probes, canFail, rejectsWrongResult, storesResult, isInexact } = observed;
    if (this.#wildcards.get(op)?.has(result) === true)
      return { ...ambiguousUse, cause: { ...ambiguity, value: showValue(result) } };
    if (isInexact) return ambiguousUse;
    if (probes === 0 || rejectsWrongResult || (storesResult && canFail)) return compared;
    const isBare = isAcknowledgement(operation);
    if (canFail) return isBare ? compared : comparedWithoutResult;
    const use = this.#model.pure?.(operation as Operation) === true ? nothingCompared : write;
    return isBare ? use : { ...use, ignored: [wholeResult] };
  }

  #probe(observed: Observed, state: unknown, operation: Operation, nextState: unknown): void {
    for (const result of wrongResults(operation.result)) {
      const alteredState = this.#model.step(state, withResult(operation, result));
      if (alteredState === undefined) {
        observed.rejectsWrongResult = true;
        return;
      }
      if (operation.result !== null)
        observed.storesResult ||= this.#areStatesEqual(alteredState, nextState) === false;
    }
    const init = initialValue(this.#model.init, this.#model.partition?.(operation));
    observed.canFail ||= [nextState, init].some(
      (other) => this.#model.step(other, operation) === undefined,
    );
  }

  /** Looks for a second result with which a step that changes nothing is legal in the same state. */
  #probeRivals(observed: Observed, state: unknown, operation: Operation): void {
    const { op, result = null } = operation;
    const isLegalRead = (other: unknown): boolean => {
      try {
        const nextState = this.#model.step(state, withResult(operation, other));
        return this.#areStatesEqual(nextState, state) !== false;
      } catch {
        return false;
      }
    };
    const isBlank = blankResults.includes(result);
    if (!isBlank && typeof result !== 'number' && typeof result !== 'string') return;
    if (isSuccessWord(result) && !isBlank) return;
    if (!isLegalRead(result)) return;
    const wildcards = this.#wildcards.get(op) ?? new Set();
    this.#wildcards.set(op, wildcards);
    if (isBlank) {
      if (this.#recentValues.some(isLegalRead)) wildcards.add(result);
      return;
    }
    for (const blank of blankResults.filter(isLegalRead)) wildcards.add(blank);
    observed.isInexact ||= wrongResults(result).some((each) => Boolean(each) && isLegalRead(each));
  }

  #observedFor({ op, result }: Shape): Observed {
    let byType = this.#observed.get(op);
    if (byType === undefined) this.#observed.set(op, (byType = new Map()));
    const type = result === null ? 'undefined' : typeof result;
    let observed = byType.get(type);
    if (observed === undefined) {
      observed = {
        probes: 0,
        canFail: false,
        rejectsWrongResult: false,
        storesResult: false,
        rivalProbes: 0,
        changeProbes: 0,
        isInexact: false,
      };
      byType.set(type, observed);
    }
    return observed;
  }
}

const ambiguity = {
  text: 'the model accepts it and another result in the same state',
  next: 'Compare results exactly, and test status === "info" for an unknown outcome.',
};

const ambiguousUse: ResultUse = { role: 'observation', ignored: [wholeResult], cause: ambiguity };

/** A copy would read every field, and the search would then stop merging equal operations. */
function withResult(operation: Operation, result: unknown): Operation {
  return Object.create(operation, { result: { value: result } }) as Operation;
}

/** What the model is known to do with this result. One that was never probed is trusted. */
export function probedUse(model: Model, operation: Shape): ResultUse {
  return probesByModel.get(model)?.useOf(operation) ?? compared;
}

/** Returns undefined for a model that is not probed. */
export function wasSeenToChangeState(model: Model, op: string): boolean | undefined {
  return probesByModel.get(model)?.updates.has(op);
}

/** Results of the same type that differ from this one in one place. */
function wrongResults(result: unknown): unknown[] {
  if (typeof result === 'boolean') return [!result];
  if (typeof result === 'number') return [result + 1, result - 1, -1, 2 ** 30];
  if (typeof result === 'bigint') return [result + 1n, -1n];
  if (typeof result === 'string') return [`${result}?`, null];
  if (Array.isArray(result)) {
    const [first, ...rest] = result as unknown[];
    return [rest, [...(result as unknown[]), first ?? 0], [wrongResults(first)[0], ...rest]];
  }
  if (!isObject(result)) return ['?'];
  const withWrongField = Object.entries(result).flatMap(([name, part]) =>
    wrongResults(part).map((wrong) => ({ ...result, [name]: wrong })),
  );
  return [...withWrongField, { ...result, '?': 1 }];
}
