// Evaluates the constraints and the properties on the step that the generated code holds.
//
// Invariant: a hash decides only that an evaluation is skipped, and a skipped one is not counted. A
// failure is always the result of an evaluation.

import { isEvaluationFailure, NotComputable } from '../errors.ts';
import type { CompiledFunctions } from '../program.ts';
import { mix } from '../value/hash.ts';
import { hashOf } from '../value/value.ts';
import { variableBit } from '../variableBit.ts';
import type { Conjunct, Failure, Step } from './types.ts';

const cacheBits = 20;
const failureKinds = {
  invariants: 'invariant',
  initialProperties: 'initialProperty',
  steps: 'actionProperty',
} as const;

/** Rethrows an error that is a limit of the engine, and not a mistake in the spec. */
export function errorFailure(error: unknown): Failure & { kind: 'error' } {
  if (!isEvaluationFailure(error) || error instanceof NotComputable) throw error;
  return { kind: 'error', error };
}

interface Check extends Conjunct {
  readonly holds: () => unknown;
  readonly variables: readonly number[];
}

function applies({ kind, reads }: Check, { parent, changed }: Step): boolean {
  if (parent === undefined) return kind !== 'steps' && kind !== 'stepConstraints';
  return kind === 'stepConstraints' || (kind !== 'initialProperties' && (reads & changed) !== 0);
}

export class Checker {
  readonly evaluations = new Map<string, number>();
  readonly properties: readonly Check[];
  readonly #constraints: readonly Check[];
  /** Direct-mapped. Has hashes of the values on which a conjunct has held. */
  readonly #held = new Int32Array(1 << cacheBits);

  constructor(conjuncts: readonly Conjunct[], functions: CompiledFunctions, variableCount: number) {
    const indexes = [...Array(variableCount).keys()];
    const checks = conjuncts.map(({ id, kind, name, reads }): Check => {
      const variables = indexes.filter((i) => (reads & variableBit(i)) !== 0);
      return { id, kind, name, reads, variables, holds: functions[id]! };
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
    let counted: string | undefined;
    for (let i = 0; i < this.properties.length; i++) {
      const check = this.properties[i]!;
      if (!applies(check, step)) continue;
      const { name: property, kind, variables } = check;
      let key = i + 1;
      for (const v of variables) key = mix(key, hashOf(step.state[v]!));
      if (kind === 'steps')
        for (const v of variables) key = mix(key, hashOf(step.parent!.state[v]!));
      const slot = key >>> (32 - cacheBits);
      if (this.#held[slot] === key && key !== 0) continue;
      if (counted !== property) this.evaluations.set(property, this.evaluations.get(property)! + 1);
      counted = property;
      try {
        if (!check.holds())
          return { kind: failureKinds[kind as keyof typeof failureKinds], property };
      } catch (error) {
        return { ...errorFailure(error), property };
      }
      this.#held[slot] = key;
    }
    return undefined;
  }
}
