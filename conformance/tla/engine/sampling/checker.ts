// Evaluates the constraints and the properties on the step that the generated code holds.
//
// Invariant: a hash decides only that an evaluation is skipped, and never skips all evaluations of
// one value. A failure is always the result of an evaluation.

import { Int32List } from '../../../base/collections/int32List.ts';
import { isEvaluationFailure, rejectIfBeyondEngine } from '../errors.ts';
import { ifEvaluable } from '../filters.ts';
import type { CompiledFunctions } from '../program.ts';
import { mix } from '../value/hash.ts';
import { hashOf } from '../value/value.ts';
import { variableBit } from '../variableBit.ts';
import type { Conjunct, Failure, Step } from './types.ts';

const cacheBits = 18;
/** One hit in this many is evaluated anyway, but not counted, because two values may share a hash. */
const hitsPerRecheck = 256;
const reasonsMax = 1_000;
const failureKinds = {
  invariants: 'invariant',
  initialProperties: 'initialProperty',
  steps: 'actionProperty',
} as const;

/** Rethrows an error that is a limit of the engine, and not a mistake in the spec. */
export function errorFailure(error: unknown): Failure & { kind: 'error' } {
  if (!isEvaluationFailure(error)) throw error;
  rejectIfBeyondEngine(error, undefined);
  return { kind: 'error', error };
}

interface Check extends Conjunct {
  readonly holds: () => unknown;
  readonly core: (report: (reason: number) => void) => unknown;
  /** For each reason, how often it was reported. */
  readonly counts: Map<number, number>;
  readonly variables: readonly number[];
}

function applies({ kind, reads }: Check, { parent, changed }: Step): boolean {
  if (parent === undefined) return kind !== 'steps' && kind !== 'stepConstraints';
  return kind === 'stepConstraints' || (kind !== 'initialProperties' && (reads & changed) !== 0);
}

function hashInputs(seed: number, { variables }: Check, { state }: Step): number {
  let hash = seed;
  for (const variable of variables) hash = mix(hash, hashOf(state[variable]!));
  return hash;
}

function evaluate({ holds, kind, name: property }: Check): Failure | undefined {
  try {
    return holds()
      ? undefined
      : { kind: failureKinds[kind as keyof typeof failureKinds], property };
  } catch (error) {
    return { ...errorFailure(error), property };
  }
}

export class Checker {
  readonly evaluations = new Map<string, number>();
  readonly properties: readonly Check[];
  readonly #constraints: readonly Check[];
  /** For each conjunct whose inputs the last step changed: its index, and its rarest reason. */
  readonly reasons = new Int32List();
  /** Direct-mapped. Like `reasons`, but with a hash of the variables' values in place of the index. */
  readonly #cache = new Int32Array(2 << cacheBits);
  #hits = 0;
  skipped = 0;
  #reported: number[] = [];
  readonly #report = (reason: number): void => {
    if (this.#reported.length < reasonsMax && this.#reported.at(-1) !== reason)
      this.#reported.push(reason);
  };

  constructor(conjuncts: readonly Conjunct[], functions: CompiledFunctions, variableCount: number) {
    const indexes = [...Array(variableCount).keys()];
    const checks = conjuncts.map(({ id, kind, name, reads, inputs }): Check => {
      const variables = indexes.filter((i) => (inputs & variableBit(i)) !== 0);
      const [holds, core] = [functions[id]!, functions[`${id}Core`]!];
      return { id, kind, name, reads, inputs, variables, holds, core, counts: new Map() };
    });
    this.properties = checks.filter(({ kind }) => kind in failureKinds);
    this.#constraints = checks.filter(({ kind }) => !(kind in failureKinds));
    for (const { name } of this.properties) this.evaluations.set(name, 0);
  }

  isWithinConstraints(step: Step): boolean {
    return this.#constraints.every((each) => !applies(each, step) || each.holds());
  }

  /** Returns the first property that fails, in TLC's order. */
  check(step: Step): Failure | undefined {
    const cache = this.#cache;
    let counted: string | undefined;
    this.reasons.length = 0;
    for (let i = 0; i < this.properties.length; i++) {
      const check = this.properties[i]!;
      if (!applies(check, step)) continue;
      let key = hashInputs(i + 1, check, step);
      if (check.kind === 'steps') key = hashInputs(key, check, step.parent!);
      const slot = 2 * (key >>> (32 - cacheBits));
      if (cache[slot] !== key || key === 0) {
        if (counted !== check.name)
          this.evaluations.set(check.name, this.evaluations.get(check.name)! + 1);
        counted = check.name;
        if (!this.#evaluateCore(check, slot, key)) {
          const failure = evaluate(check);
          if (failure !== undefined) return failure;
          continue;
        }
      } else if (mix(0, ++this.#hits) % hitsPerRecheck === 0) {
        const failure = evaluate(check);
        if (failure !== undefined) return failure;
      } else this.skipped++;
      if ((check.inputs & step.changed) === 0) continue;
      this.reasons.push(i);
      this.reasons.push(cache[slot + 1]!);
    }
    return undefined;
  }

  /** Fills the slot of the cache if the core holds. */
  #evaluateCore({ core, counts }: Check, slot: number, key: number): boolean {
    this.#reported = [];
    if (ifEvaluable(() => core(this.#report)) !== true) return false;
    const cache = this.#cache;
    cache[slot] = key;
    let least = Infinity;
    for (const reason of this.#reported) {
      const count = counts.get(reason) ?? 0;
      if (count > 0 || counts.size < reasonsMax) counts.set(reason, count + 1);
      if (count < least) cache[slot + 1] = reason;
      least = Math.min(least, count);
    }
    return true;
  }
}
