// Finds a short clause that excludes a given state and holds in all allowed states. Clauses are
// fitted to a few examples; an allowed state that refutes one becomes a further example.

import type { Term } from '../../engine/term.ts';
import type { Atom } from './atoms.ts';
import type { Instance, Sample } from './instance.ts';
import { excludes, Prefix, type Clause } from './prefix.ts';
import { headOf } from './printTerm.ts';
import type { Shapes, Sort } from './shapes.ts';
import { subterms } from './terms.ts';

export interface Candidate {
  readonly term: Term;
  readonly text: string;
}

export interface Grammar {
  readonly literals: number;
  readonly variables: number;
  readonly hasExistentials: boolean;
}

const firstExamples = 30;
const probeCount = 300;
const rankingProbes = 100;

export const satisfies = ({ instance, state }: Sample, term: Term): boolean =>
  instance.value(term, state) === true;

function multisets(sorts: readonly Sort[], size: number): Sort[][] {
  if (size === 0) return [[]];
  return sorts.flatMap((sort, i) =>
    multisets(sorts.slice(i), size - 1).map((rest) => [sort, ...rest]),
  );
}

/** Well-typed states at various distances from the reachable ones. */
export function randomProbes(instance: Instance, types: Term): readonly Sample[] {
  return Array.from({ length: probeCount }, (_, i) => {
    let state = instance.pick(instance.reachable.states)!;
    for (let changes = (i % 10) * state.length; changes > 0; changes--) {
      const next = instance.mutated(state);
      if (instance.value(types, next) === true) state = next;
    }
    return { instance, state };
  });
}

/** Drops the atoms that are undefined, constant or equivalent to an earlier one on the probes. */
export function* usefulAtoms(
  atoms: readonly Atom[],
  probes: readonly Sample[],
): Generator<void, Atom[]> {
  const sorts = [...new Set(atoms.flatMap(({ params }) => params.map(({ sort }) => sort)))];
  const useful = new Map<string, Atom>();
  for (const atom of atoms) {
    yield;
    const values: unknown[] = [];
    const isDefined = probes.every(({ instance, state }) => {
      const table = instance.table(atom, state);
      for (const each of table) values.push(each);
      return table.every((each) => typeof each === 'boolean');
    });
    const changes = values.map((each) => Number(each !== values[0])).join('');
    // `x > 1` and `x > Max` may agree only under the cfg.
    const constants = subterms(atom.term)
      .filter(({ kind }) => kind === 'constant')
      .map(headOf);
    const key = [
      changes,
      ...new Set(constants),
      ...atom.params.map(({ sort }) => sorts.indexOf(sort)),
    ].join();
    if (isDefined && changes.includes('1') && !useful.has(key)) useful.set(key, atom);
  }
  return [...useful.values()];
}

export class Learner {
  /** The texts of clauses that must not be proposed again. */
  readonly rejected = new Set<string>();
  readonly #prefixes: Prefix[] = [];
  readonly #allowed: Sample[] = [];
  readonly #examples: Sample[] = [];

  constructor(
    private readonly shapes: Shapes,
    allAtoms: readonly Atom[],
    private readonly grammar: Grammar,
    private readonly probes: readonly Sample[],
  ) {
    const atoms = allAtoms.filter(({ isDerived }) => grammar.hasExistentials || !isDerived);
    for (let size = 0; size <= grammar.variables; size++)
      for (const sorts of multisets([...shapes.sorts.values()], size))
        this.#prefixes.push(
          new Prefix(
            sorts.map((sort) => shapes.variable(sort)),
            atoms,
          ),
        );
  }

  allow(samples: readonly Sample[]): void {
    const stride = Math.ceil(samples.length / firstExamples);
    for (const [i, sample] of samples.entries()) {
      this.#allowed.push(sample);
      if (i % stride === 0) this.#examples.push(sample);
    }
  }

  /** Among the smallest clauses, prefers one that also excludes many of the `others`. */
  *exclude(sample: Sample, others: readonly Sample[]): Generator<void, Candidate | undefined> {
    const { literals, variables } = this.grammar;
    for (let cost = 1; cost <= literals + variables; cost++) {
      const sizeIn = (prefix: Prefix): number => cost - prefix.variables.length;
      let prefixes = this.#prefixes.filter((each) => sizeIn(each) >= 1 && sizeIn(each) <= literals);
      while (prefixes.length > 0) {
        const clauses: Clause[] = [];
        for (const prefix of prefixes) {
          clauses.push(...prefix.separating(sample, this.#examples, sizeIn(prefix)));
          yield;
        }
        const known = this.#examples.length;
        const found = yield* this.#firstValid(
          ranked(clauses, others, this.probes.slice(0, rankingProbes)),
          sample,
        );
        if (found !== undefined) return found;
        if (this.#examples.length === known) break;
        prefixes = [...new Set(clauses.map(({ prefix }) => prefix))];
      }
    }
    return undefined;
  }

  *#firstValid(clauses: readonly Clause[], sample: Sample): Generator<void, Candidate | undefined> {
    const { terms } = this.shapes;
    const added: Sample[] = [];
    for (const clause of clauses) {
      if (added.some((each) => excludes(clause, each))) continue;
      const term = clause.prefix.formula(clause, terms);
      const text = terms.print(term);
      if (this.rejected.has(text) || sample.instance.value(term, sample.state) !== false) continue;
      const refutation = this.#allowed.findLast((each) => !satisfies(each, term));
      if (refutation === undefined) return { term, text };
      this.rejected.add(text);
      this.#examples.push(refutation);
      added.push(refutation);
      yield;
    }
    return undefined;
  }
}

/** A logically stronger clause excludes more probes. */
function ranked(
  clauses: readonly Clause[],
  samples: readonly Sample[],
  probes: readonly Sample[],
): readonly Clause[] {
  return clauses
    .map((clause) => ({
      clause,
      count: samples.filter((each) => excludes(clause, each)).length,
      strength: probes.filter((each) => excludes(clause, each)).length,
      length: clause.prefix.textLength(clause),
    }))
    .sort((a, b) => b.count - a.count || b.strength - a.strength || a.length - b.length)
    .map(({ clause }) => clause);
}
