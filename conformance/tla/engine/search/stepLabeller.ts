// Records the steps from each state for the check of temporal properties, with the values of the
// formulas' atoms. The memo evaluates those if it has found the steps.

import { Int32List } from '../../../base/collections/int32List.ts';
import type { FlatStep } from '../flat/flatStep.ts';
import { undecided, type SearchMemo } from '../memo/searchMemo.ts';
import type { Program } from '../program.ts';
import { setBit } from '../temporal/alphabet.ts';
import type { Successor, TemporalCheck } from '../temporal/temporalCheck.ts';

const entryWidth = 4;

export class StepLabeller {
  readonly #check: TemporalCheck;
  readonly #step: FlatStep;
  readonly #memo: SearchMemo | undefined;
  /** By atom: its number in the memo. */
  readonly #predicates: readonly number[];
  readonly #allAtoms: readonly number[];
  readonly #actionAtoms: readonly number[];
  readonly #bits: Int32Array;
  /** For each step: its target, whether it is merged, the end of its writes, and its letter. */
  readonly #entries = new Int32List();
  readonly #writes = new Int32List();

  constructor(program: Program, check: TemporalCheck, step: FlatStep, memo?: SearchMemo) {
    const { atoms } = program.temporal();
    this.#check = check;
    this.#step = step;
    this.#memo = memo;
    this.#allAtoms = [...atoms.keys()];
    this.#actionAtoms = this.#allAtoms.filter((atom) => atoms[atom]!.isAction);
    this.#predicates = memo ? this.#allAtoms.map((atom) => memo.addAtom(atom)) : [];
    this.#bits = check.graph.alphabet.newBits();
  }

  /** Notes the present step, which must change the state. */
  addStep(to: number, isMerged: boolean): void {
    const { changedSlots, changedCount, codes } = this.#step;
    for (let i = 0; i < changedCount; i++) {
      this.#writes.push(changedSlots[i]!);
      this.#writes.push(codes[2 * changedSlots[i]! + 1]!);
    }
    this.#entries.push(to);
    this.#entries.push(Number(isMerged));
    this.#entries.push(this.#writes.length);
    this.#entries.push(0);
  }

  /** Labels the noted steps. This comes last, so that an error in an atom hides no violation. */
  finishState(from: number, isMemoized: boolean): void {
    if (!isMemoized || !this.#labelWithMemo(from)) this.#labelWithProgram(from);
    this.#entries.length = this.#writes.length = 0;
  }

  #labelWithMemo(from: number): boolean {
    const step = this.#step;
    const { graph } = this.#check;
    const { items, length } = this.#entries;
    const stuttering = this.#letter(this.#allAtoms);
    if (stuttering === undecided) return false;
    for (let at = 0, start = 0; at < length; start = items[at + 2]!, at += entryWidth) {
      step.apply(this.#writes.items, start, items[at + 2]!);
      items[at + 3] = this.#letter(this.#actionAtoms);
      step.undo();
      if (items[at + 3] === undecided) return false;
    }
    graph.startState(from, stuttering);
    for (let at = 0; at < length; at += entryWidth)
      graph.addStep(items[at]!, items[at + 3]!, items[at + 1] === 1);
    return true;
  }

  /** Evaluates these atoms, and keeps the last values of the others. */
  #letter(atoms: readonly number[]): number {
    for (let i = 0; i < atoms.length; i++) {
      const outcome = this.#memo!.test(this.#predicates[atoms[i]!]!);
      if (outcome === undecided) return undecided;
      setBit(this.#bits, atoms[i]!, outcome === 1);
    }
    return this.#check.graph.alphabet.letterOf(this.#bits);
  }

  #labelWithProgram(from: number): void {
    const step = this.#step;
    const { items, length } = this.#entries;
    const successors: Successor[] = [];
    for (let at = 0, start = 0; at < length; start = items[at + 2]!, at += entryWidth) {
      step.apply(this.#writes.items, start, items[at + 2]!);
      successors.push({
        to: items[at]!,
        state: step.readState(1, []),
        isMerged: items[at + 1] === 1,
      });
      step.undo();
    }
    this.#check.record(from, step.readState(0, []), successors);
  }
}
