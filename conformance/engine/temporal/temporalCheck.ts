// Records the state graph during a search, and then checks the temporal properties on it.

import type { Program } from '../program.ts';
import type { Value } from '../value/value.ts';
import { findLasso, type LabelledStep, type StateLasso } from './findLasso.ts';
import type { Formula, Letter } from './tableau.ts';

export interface Successor {
  readonly to: number;
  readonly state: readonly Value[];
  /** A VIEW identifies it with a different state. */
  readonly isMerged: boolean;
}

interface TemporalViolation {
  readonly property: string;
  readonly states: readonly number[];
  readonly lasso: 'stuttering' | number;
  /** It passes through merged states, so it may not be a behaviour of the spec. */
  readonly isDoubtful: boolean;
}

const withoutRepeats = (states: readonly number[]): number[] =>
  states.filter((state, i) => state !== states[i - 1]);

function withoutStuttering({
  prefix,
  cycle,
}: StateLasso): Pick<TemporalViolation, 'states' | 'lasso'> {
  const stem = withoutRepeats([...prefix, cycle[0]!]);
  const loop = withoutRepeats([...cycle, cycle[0]!]).slice(1, -1);
  return { states: [...stem, ...loop], lasso: loop.length === 0 ? 'stuttering' : stem.length };
}

export class TemporalCheck {
  readonly #steps: (LabelledStep & Pick<Successor, 'isMerged'>)[][] = [];
  readonly #letters = new Map<string, Letter>();

  /** Like TLC, call this after generating all successors: trace specs rely on that for TLCGet("queue"). */
  record(
    program: Program,
    from: number,
    now: readonly Value[],
    successors: readonly Successor[],
  ): void {
    const { atoms } = program.temporal();
    program.setStep(now, now);
    const stuttering = atoms.map(({ holds }) => holds());
    const steps = [{ to: from, letter: this.#shared(stuttering), isMerged: false }];
    const seen = new Set([from]);
    for (const { to, state, isMerged } of successors) {
      if (!isMerged && seen.has(to)) continue;
      if (!isMerged) seen.add(to);
      program.setStep(now, state);
      const letter = atoms.map(({ holds, isAction }, i) => (isAction ? holds() : stuttering[i]!));
      steps.push({ to, letter: this.#shared(letter), isMerged });
    }
    this.#steps[from] = steps;
  }

  #shared(letter: Letter): Letter {
    const key = letter.map(Number).join('');
    if (!this.#letters.has(key)) this.#letters.set(key, letter);
    return this.#letters.get(key)!;
  }

  /** Whether there is no fair behaviour, for example because each of them leaves a constraint. */
  *isVacuous(program: Program, initial: readonly number[]): Generator<void, boolean> {
    const { fairness: parts } = program.temporal();
    if (parts.length === 0) return false;
    return (
      (yield* findLasso({ initial, steps: this.#steps }, { kind: 'and', parts })) === undefined
    );
  }

  *violation(
    program: Program,
    initial: readonly number[],
  ): Generator<void, TemporalViolation | undefined> {
    const { fairness, properties } = program.temporal();
    for (const [i, part] of properties.entries()) {
      const formula: Formula = { kind: 'and', parts: [...fairness, { kind: 'not', part }] };
      const found = yield* findLasso({ initial, steps: this.#steps }, formula);
      if (found === undefined) continue;
      const steps = this.#steps.map((all) => all.filter(({ isMerged }) => !isMerged));
      const real = yield* findLasso({ initial, steps }, formula);
      return {
        property: program.behaviour.temporal[i]!,
        ...withoutStuttering(real ?? found),
        isDoubtful: real === undefined,
      };
    }
    return undefined;
  }
}
