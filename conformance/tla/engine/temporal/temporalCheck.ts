// Checks a program's temporal properties on the steps that a search records. Each step is labelled
// with the truth values of the formulas' atoms. lassoSearch.ts explains the algorithm.

import { addIfNew } from '../../../base/collections/addIfNew.ts';
import { gap, type Gap } from '../../../base/verdict/findings.ts';
import type { Program, State } from '../program.ts';
import type { TableMemory } from '../search/tableMemory.ts';
import { Alphabet, hasBit, setBit } from './alphabet.ts';
import { LabelledGraph } from './labelledGraph.ts';
import { LassoSearch, splitFairness, type StateLasso } from './lassoSearch.ts';

export interface Successor {
  readonly to: number;
  readonly state: State;
  /** Whether a VIEW merges this successor with a different state. */
  readonly isMerged: boolean;
}

/** A step of an implementation, which may take only some of the spec's steps. */
interface ImplementedStep extends Pick<Successor, 'to' | 'state'> {
  /** The other states to which the spec lets the same call lead, but the implementation does not. */
  readonly insteadOf: readonly State[];
}

export interface TemporalViolation {
  readonly property: string;
  readonly states: readonly number[];
  /** The last state repeats for ever, or the behaviour loops back to this state (from 1). */
  readonly lasso: 'stuttering' | number;
  /** The lasso passes through merged states, so it may not be a behaviour of the spec. */
  readonly usesMergedStates: boolean;
}

export interface TemporalVerdict {
  readonly violation?: TemporalViolation;
  /**
   * Whether there is no fair behaviour, for example because every fair behaviour eventually
   * violates one of the cfg's constraints.
   */
  readonly isVacuous: boolean;
}

export const vacuousLivenessGap = (): Gap =>
  gap(
    'vacuous-liveness',
    'liveness holds vacuously: no behaviour within the search satisfies the fairness conditions',
  );

/** The kind and the message with which a violation is reported. */
export const describeTemporalViolation = ({
  property,
  usesMergedStates,
}: TemporalViolation): { readonly kind: 'doubtful' | 'liveness'; readonly message: string } =>
  usesMergedStates
    ? {
        kind: 'doubtful',
        message: `${property} is violated only through states that the VIEW merges.`,
      }
    : { kind: 'liveness', message: `Temporal property ${property} is violated.` };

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

/** Whether the spec has temporal assumptions besides WF and SF. */
export const assumesMoreThanFairness = (program: Program): boolean =>
  splitFairness(program.temporal().fairness).assumptions.length > 0;

/** States must be recorded in ascending order. */
export class TemporalCheck {
  /** A search that evaluates the atoms by itself adds its steps here, instead of calling `record`. */
  readonly graph: LabelledGraph;
  readonly #program: Program;
  readonly #bits: Int32Array;

  /** Evaluates the bounds of the formulas' quantifiers, which may fail. */
  constructor(program: Program, memory: TableMemory) {
    const alphabet = new Alphabet(program.temporal().atoms.length, memory);
    this.graph = new LabelledGraph(alphabet, memory);
    this.#program = program;
    this.#bits = alphabet.newBits();
  }

  /**
   * Records the steps from one state. As in TLC, this must be called after all successors are
   * generated: trace specs rely on that for TLCGet("queue"). `program` may be a variant that
   * locates errors.
   */
  record(
    from: number,
    current: State,
    successors: readonly Successor[],
    program = this.#program,
  ): void {
    const { graph } = this;
    const bits = this.#bits;
    const { atoms } = program.temporal();
    program.setStep(current, current);
    for (let i = 0; i < atoms.length; i++) setBit(bits, i, atoms[i]!.holds());
    // The variant only repeats an evaluation that has failed, perhaps after the state was started.
    const isRepeated = program !== this.#program;
    if (!isRepeated) graph.startState(from, graph.alphabet.letterOf(bits));
    const seen = new Set([from]);
    for (const { to, state, isMerged } of successors) {
      if (!isMerged && !addIfNew(seen, to)) continue;
      program.setStep(current, state);
      for (let i = 0; i < atoms.length; i++)
        if (atoms[i]!.isAction) setBit(bits, i, atoms[i]!.holds());
      if (!isRepeated) graph.addStep(to, graph.alphabet.letterOf(bits), isMerged);
    }
  }

  /**
   * Records the steps that an implementation takes from one state. The spec's fairness then only
   * guarantees that an action is called: it is enabled if the implementation accepts the call, and
   * taken whatever the result. `external` has the successors by actions that the implementation
   * leaves to its environment. They enable their actions, but are not followed.
   */
  recordImplementation(
    from: number,
    current: State,
    steps: readonly ImplementedStep[],
    external: readonly State[],
  ): void {
    const { graph } = this;
    const { atoms, fairness } = this.#program.temporal();
    const { conditions } = splitFairness(fairness);
    const holdsOnStep = (atom: number, state: State): boolean => {
      this.#program.setStep(current, state);
      return atoms[atom]!.holds();
    };
    const stuttering = this.#bits;
    for (const atom of atoms.keys()) setBit(stuttering, atom, holdsOnStep(atom, current));
    const labelled = steps.map(({ to, state, insteadOf }): { to: number; bits: Int32Array } => {
      const bits = stuttering.slice();
      for (const [atom, { isAction }] of atoms.entries())
        if (isAction) setBit(bits, atom, holdsOnStep(atom, state));
      for (const { taken } of conditions)
        if (!hasBit(bits, taken) && insteadOf.some((other) => holdsOnStep(taken, other)))
          setBit(bits, taken, true);
      return { to, bits };
    });
    labelled.push({ to: from, bits: stuttering });
    for (const { enabled, taken } of conditions) {
      const isEnabled =
        labelled.some(({ bits }) => hasBit(bits, taken)) ||
        external.some((state) => holdsOnStep(taken, state));
      for (const { bits } of labelled) setBit(bits, enabled, isEnabled);
    }
    graph.startSteps(from);
    for (const { to, bits } of labelled) graph.addStep(to, graph.alphabet.letterOf(bits), false);
  }

  /** Finds the first violated property. Call this once, after all states have been recorded. */
  *decide(initial: readonly number[]): Generator<void, TemporalVerdict> {
    const { fairness, properties } = this.#program.temporal();
    const search = yield* LassoSearch.of(this.graph, initial, fairness);
    for (const [i, property] of properties.entries()) {
      const found = yield* search.counterexample(property);
      if (found === undefined) continue;
      const unmerged = this.graph.hasMergedSteps
        ? yield* search.counterexample(property, { followsMerged: false })
        : found;
      const violation = {
        property: this.#program.behaviour.temporal[i]!,
        ...withoutStuttering(unmerged ?? found),
        usesMergedStates: unmerged === undefined,
      };
      return { violation, isVacuous: false };
    }
    const isVacuous = initial.length > 0 && !(yield* search.hasFairBehaviour());
    return { isVacuous };
  }
}
