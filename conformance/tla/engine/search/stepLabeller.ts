// Records the steps of a search for the check of temporal properties, with the values of the formulas'
// atoms. The memo evaluates those if it can.
//
// Most of that work would go to asking, for each WF(A) and SF(A), whether a step takes A. But the answer
// matters only for steps that a behaviour can repeat for ever. So the search leaves those atoms false,
// and `labelCycles` evaluates them afterwards, on the steps within a strongly connected component.

import { Int32List } from '../../../base/collections/int32List.ts';
import type { FlatStep } from '../flat/flatStep.ts';
import { undecided, type SearchMemo } from '../memo/searchMemo.ts';
import type { Program } from '../program.ts';
import { hasBit, setBit } from '../temporal/alphabet.ts';
import { findCycles } from '../temporal/componentSearch.ts';
import type { LabelledGraph } from '../temporal/labelledGraph.ts';
import type { Fairness, Formula } from '../temporal/tableau.ts';
import type { RecordSet } from './recordTable.ts';

const entryWidth = 3;
const statesPerYield = 32;

function fairnessIn(formula: Formula): Fairness[] {
  if ('taken' in formula) return [formula];
  if ('parts' in formula) return formula.parts.flatMap(fairnessIn);
  return 'part' in formula ? fairnessIn(formula.part) : [];
}

export class StepLabeller {
  readonly #program: Program;
  readonly #graph: LabelledGraph;
  readonly #step: FlatStep;
  readonly #memo: SearchMemo | undefined;
  /** By atom: its number in the memo. */
  readonly #predicates: readonly number[];
  readonly #conditions: readonly Fairness[];
  /** These two lists lack the atoms that say that a fair action is taken. */
  readonly #allAtoms: readonly number[];
  readonly #actionAtoms: readonly number[];
  /** The letter that is being built. */
  readonly #bits: Int32Array;
  /** For each step: its target, whether it is merged, and the end of its writes. */
  readonly #entries = new Int32List();
  readonly #writes = new Int32List();
  #usesMemo = false;
  /** The step's clock when the plain program last received it. */
  #presentedAt = 0;

  constructor(program: Program, graph: LabelledGraph, step: FlatStep, memo?: SearchMemo) {
    const { atoms, fairness, properties } = program.temporal();
    this.#program = program;
    this.#graph = graph;
    this.#step = step;
    this.#memo = memo;
    this.#conditions = [...fairness, ...properties].flatMap(fairnessIn);
    const taken = new Set(this.#conditions.map((condition) => condition.taken));
    this.#allAtoms = [...atoms.keys()].filter((atom) => !taken.has(atom));
    this.#actionAtoms = this.#allAtoms.filter((atom) => atoms[atom]!.isAction);
    this.#predicates = memo ? atoms.map((_, atom) => memo.addAtom(atom)) : [];
    this.#bits = graph.alphabet.newBits();
  }

  /** Notes the present step, which must change the state. */
  addStep(to: number, isMerged: boolean): void {
    const { changedSlots, changedCount, codes } = this.#step;
    for (let i = 0; i < changedCount && this.#hasOwnLetter(isMerged); i++) {
      this.#writes.push(changedSlots[i]!);
      this.#writes.push(codes[2 * changedSlots[i]! + 1]!);
    }
    this.#entries.push(to);
    this.#entries.push(Number(isMerged));
    this.#entries.push(this.#writes.length);
  }

  /** Labels the noted steps. This comes last, so that an error in an atom hides no violation. */
  finishState(from: number, isMemoized: boolean): void {
    const graph = this.#graph;
    const { items, length } = this.#entries;
    this.#usesMemo = isMemoized;
    this.#evaluate(this.#allAtoms);
    const stuttering = this.#letter(false);
    graph.startState(from, stuttering);
    for (let at = 0, start = 0; at < length; start = items[at + 2]!, at += entryWidth) {
      const isMerged = items[at + 1] === 1;
      const letter = this.#hasOwnLetter(isMerged)
        ? this.#letterOfWrites(start, items[at + 2]!, isMerged)
        : stuttering;
      graph.addStep(items[at]!, letter, isMerged);
    }
    this.#entries.length = this.#writes.length = 0;
  }

  /** Completes the letters of the steps that lie on cycles. Call this after the last state. */
  *labelCycles(states: RecordSet): Generator<void, void> {
    if (this.#conditions.length === 0) return;
    const components = yield* findCycles(this.#graph);
    let count = 0;
    for (let state = 0; state < components.length; state++) {
      if (components[state] === 0) continue;
      this.#labelInnerSteps(state, states, components);
      if (++count % statesPerYield === 0) yield;
    }
    this.#graph.memory.release(components);
  }

  #labelInnerSteps(state: number, states: RecordSet, components: Int32Array): void {
    const graph = this.#graph;
    const end = graph.firstStep(state + 1);
    this.#step.load(states, state);
    this.#usesMemo = this.#memo?.beginState() ?? false;
    for (let step = graph.firstStep(state) + 1; step < end; step++) {
      const target = graph.target(step);
      if (components[target] !== components[state] || graph.isMerged(step)) continue;
      this.#step.loadNext(states, target);
      graph.alphabet.read(graph.letter(step), this.#bits);
      graph.setLetter(step, this.#letter(true));
    }
    this.#step.undo();
  }

  /** The state that a merged step really leads to is not stored, so its letter cannot wait. */
  #hasOwnLetter(isMerged: boolean): boolean {
    return isMerged || this.#actionAtoms.length > 0;
  }

  #letterOfWrites(start: number, end: number, withFairness: boolean): number {
    this.#step.apply(this.#writes.items, start, end);
    this.#evaluate(this.#actionAtoms);
    const letter = this.#letter(withFairness);
    this.#step.undo();
    return letter;
  }

  /** Adds which fair actions the step takes, if that is wanted. A disabled action is never taken. */
  #letter(withFairness: boolean): number {
    const bits = this.#bits;
    const conditions = this.#conditions;
    for (let i = 0; i < conditions.length; i++) {
      const { enabled, taken } = conditions[i]!;
      setBit(bits, taken, withFairness && hasBit(bits, enabled) && this.#holds(taken));
    }
    return this.#graph.alphabet.letterOf(bits);
  }

  #evaluate(atoms: readonly number[]): void {
    for (let i = 0; i < atoms.length; i++) setBit(this.#bits, atoms[i]!, this.#holds(atoms[i]!));
  }

  #holds(atom: number): boolean {
    const outcome = this.#usesMemo ? this.#memo!.test(this.#predicates[atom]!) : undecided;
    if (outcome !== undecided) return outcome === 1;
    const step = this.#step;
    if (this.#presentedAt !== step.clock)
      this.#program.setStep(step.readState(0, []), step.readState(1, []));
    this.#presentedAt = step.clock;
    return this.#program.temporal().atoms[atom]!.holds();
  }
}
