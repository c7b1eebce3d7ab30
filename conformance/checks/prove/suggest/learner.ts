// Learns a candidate lemma: a short, universally quantified clause that excludes a given state and
// holds in all allowed states (those that the invariant must include, such as the reachable ones).
// Clauses are fitted to a few examples; an allowed state that refutes a clause becomes a further
// example.
//
// Terms:
// - An atom is a predicate from which clauses are built, and a sort is a small constant set.
// - A prefix is a list of quantified variables, each of which ranges over a sort.
// - Under a prefix, a state becomes one row of bits for each assignment of the variables, with one
//   column for each way to apply an atom to them.
// - A sample is a state together with its instance (the spec under one choice of constants).

import { multisets } from '../../../base/collections/multisets.ts';
import { operandsOf, type Term } from '../../../tla/engine/entry/terms.ts';
import { spend, type Value } from '../../../tla/engine/entry/values.ts';
import type { Atom } from './atoms.ts';
import type { Instance, InstanceState } from './instance.ts';
import { headOf } from './printTerm.ts';
import { cartesianProduct, type Shapes, type Variable } from './shapes.ts';
import { atRoot, op, quantified, reference, subterms, type TermBuilder } from './terms.ts';

type Bits = Int32Array;

export const hasBit = (bits: Bits, i: number): boolean => (bits[i >> 5]! & (1 << i)) !== 0;

function bitCount(word: number): number {
  const pairs = word - ((word >>> 1) & 0x55555555);
  const nibbles = (pairs & 0x33333333) + ((pairs >>> 2) & 0x33333333);
  return Math.imul((nibbles + (nibbles >>> 4)) & 0x0f0f0f0f, 0x01010101) >>> 24;
}

function setBitPositions(bits: Bits): number[] {
  const found: number[] = [];
  for (let i = 0; i < bits.length; i++)
    for (let word = bits[i]!; word !== 0; word &= word - 1)
      found.push(i * 32 + 31 - Math.clz32(word & -word));
  return found;
}

function nearestFirst(target: Bits, rows: readonly Bits[]): readonly Bits[] {
  const buckets: Bits[][] = [];
  for (const row of rows) {
    let distance = 0;
    for (let i = 0; i < row.length; i++) distance += bitCount(row[i]! ^ target[i]!);
    if (distance === 0) return [row];
    (buckets[distance] ??= []).push(row);
  }
  return ([] as Bits[]).concat(...Object.values(buckets));
}

/**
 * Returns sets of at most `size` positions such that every row differs from `target` in at least
 * one of them. The result includes all minimal sets, unless the search stops at about `max`
 * results.
 */
export function hittingSets(
  target: Bits,
  rows: readonly Bits[],
  size: number,
  max: number,
): number[][] {
  const found: number[][] = [];
  const extend = (chosen: number[], remaining: readonly Bits[], allowed: Bits): void => {
    spend(remaining.length);
    const [nearest] = remaining;
    if (nearest === undefined) return void found.push(chosen);
    // One of the chosen positions must differ in the nearest remaining row. The last position to be
    // chosen must differ in all remaining rows.
    const isLast = chosen.length === size - 1;
    const candidatePositions = allowed.slice();
    for (const row of isLast ? remaining : [nearest]) {
      let candidateBits = 0;
      for (let i = 0; i < row.length; i++)
        candidateBits |= candidatePositions[i]! &= row[i]! ^ target[i]!;
      if (candidateBits === 0) return;
    }
    const untried = allowed.slice();
    for (const i of setBitPositions(candidatePositions)) {
      if (found.length >= max) return;
      untried[i >> 5]! &= ~(1 << i);
      const bit = hasBit(target, i);
      extend(
        [...chosen, i],
        isLast ? [] : remaining.filter((row) => hasBit(row, i) === bit),
        untried,
      );
    }
  };
  extend([], nearestFirst(target, rows), new Int32Array(target.length).fill(-1));
  return found;
}

// One bit of a row: an atom applied to some of a prefix's variables.

interface Column {
  readonly atom: Atom;
  /** The atom's arguments, as positions in the prefix. */
  readonly args: readonly number[];
}

/** A clause that forbids every row that agrees with `row` in these columns. */
interface Clause {
  readonly prefix: Prefix;
  readonly row: Bits;
  readonly columns: readonly number[];
}

const rowsMax = 1_000;
const clausesPerRow = 12;

const truthTableCache = new WeakMap<InstanceState, Map<Atom, readonly (Value | undefined)[]>>();

function truthTableOf(sample: InstanceState, atom: Atom): readonly (Value | undefined)[] {
  if (!truthTableCache.has(sample)) truthTableCache.set(sample, new Map());
  const tablesByAtom = truthTableCache.get(sample)!;
  if (!tablesByAtom.has(atom))
    tablesByAtom.set(atom, sample.instance.truthTable(atom, sample.state));
  return tablesByAtom.get(atom)!;
}

const isVariableEquality = (term: Term): boolean =>
  headOf(term) === '=' && operandsOf(term).every(({ kind }) => kind === 'parameter');

const excludes = ({ prefix, row, columns }: Clause, sample: InstanceState): boolean =>
  prefix.rows(sample).some((other) => columns.every((i) => hasBit(row, i) === hasBit(other, i)));

class Prefix {
  readonly #columns: readonly Column[];
  readonly #rows = new WeakMap<InstanceState, readonly Bits[]>();
  readonly #allowedRows = new Map<string, Bits>();
  #examplesRead = 0;

  constructor(
    readonly variables: readonly Variable[],
    atoms: readonly Atom[],
  ) {
    const positions = ({ sort }: Variable): number[] =>
      variables.flatMap((each, i) => (each.sort === sort ? [i] : []));
    this.#columns = atoms
      .flatMap((atom) =>
        cartesianProduct(atom.params.map(positions)).map((args) => ({ atom, args })),
      )
      .filter(({ atom, args }) => !isVariableEquality(atom.term) || args[0]! < args[1]!);
  }

  rows(sample: InstanceState): readonly Bits[] {
    const cachedRows = this.#rows.get(sample);
    if (cachedRows !== undefined) return cachedRows;
    const ranges = this.variables.map(({ sort }) => [...sample.instance.elements(sort).keys()]);
    const assignments = cartesianProduct(ranges, rowsMax);
    const rows = assignments.map(() => new Int32Array((this.#columns.length + 31) >> 5));
    spend(rows.length * this.#columns.length);
    for (const [column, { atom, args }] of this.#columns.entries()) {
      const table = truthTableOf(sample, atom);
      for (let row = 0; row < rows.length; row++) {
        let index = 0;
        for (const at of args) index = index * ranges[at]!.length + assignments[row]![at]!;
        if (table[index] === true) rows[row]![column >> 5]! |= 1 << column;
      }
    }
    const distinct = [...new Map(rows.map((row) => [row.join(), row])).values()];
    this.#rows.set(sample, distinct);
    return distinct;
  }

  /**
   * Returns clauses that exclude `sample` but none of the `examples`. Between calls, the caller may
   * only append to `examples`.
   */
  separatingClauses(
    sample: InstanceState,
    examples: readonly InstanceState[],
    size: number,
  ): readonly Clause[] {
    for (; this.#examplesRead < examples.length; this.#examplesRead++)
      for (const row of this.rows(examples[this.#examplesRead]!))
        this.#allowedRows.set(row.join(), row);
    const allowed = [...this.#allowedRows.values()];
    return this.rows(sample)
      .filter((row) => allowed.length > 0 && !this.#allowedRows.has(row.join()))
      .flatMap((row) =>
        hittingSets(row, allowed, size, clausesPerRow).map((columns) => ({
          prefix: this,
          row,
          columns,
        })),
      );
  }

  textLength({ columns }: Clause): number {
    return columns.reduce((sum, i) => sum + this.#columns[i]!.atom.text.length, 0);
  }

  /** Writes the clause as an implication, with as few negations as possible. */
  formula({ row, columns }: Clause, terms: TermBuilder): Term {
    const premises: Term[] = [];
    const conclusions: Term[] = [];
    const order = (i: number): string => this.#columns[i]!.args.join();
    for (const i of columns.toSorted((a, b) => order(a).localeCompare(order(b)) || a - b)) {
      const { atom, args } = this.#columns[i]!;
      const names = new Map(
        atom.params.map(({ id }, k) => [id, reference(this.variables[args[k]!]!)]),
      );
      (hasBit(row, i) ? premises : conclusions).push(
        terms.resolve({ ...atRoot(atom.term), names })!,
      );
    }
    if (conclusions.length === 0) conclusions.push(terms.negated(premises.pop()!));
    const disjunction = op('\\lor', ...conclusions);
    const body =
      premises.length === 0 ? disjunction : op('=>', op('\\land', ...premises), disjunction);
    const usedVariables = this.variables.filter((_, k) =>
      columns.some((i) => this.#columns[i]!.args.includes(k)),
    );
    const bounds = [...new Set(usedVariables.map(({ sort }) => sort))].map(
      (sort) => [usedVariables.filter((each) => each.sort === sort), sort.set] as const,
    );
    return quantified('$BoundedForall', bounds, body);
  }
}

export interface Candidate {
  readonly term: Term;
  readonly text: string;
}

/**
 * Limits on a clause: its numbers of literals and of quantified variables, and whether atoms may
 * contain `\E`.
 */
export interface Grammar {
  readonly literals: number;
  readonly variables: number;
  readonly hasExistentials: boolean;
}

const initialExampleCount = 30;
const probeCount = 300;
const rankingProbeCount = 100;

export const satisfies = ({ instance, state }: InstanceState, term: Term): boolean =>
  instance.value(term, state) === true;

/**
 * Returns probes: random well-typed states at various distances from the reachable ones, on which
 * atoms and clauses are compared.
 */
export function randomProbes(instance: Instance, types: Term): readonly InstanceState[] {
  return Array.from({ length: probeCount }, (_, i) => {
    let state = instance.pick(instance.reachable.states)!;
    for (let changes = (i % 10) * state.length; changes > 0; changes--) {
      const next = instance.mutateState(state);
      if (instance.value(types, next) === true) state = next;
    }
    return { instance, state };
  });
}

/** Drops the atoms that are undefined, constant or equivalent to an earlier one on the probes. */
export function* usefulAtoms(
  atoms: readonly Atom[],
  probes: readonly InstanceState[],
): Generator<void, Atom[]> {
  const sorts = [...new Set(atoms.flatMap(({ params }) => params.map(({ sort }) => sort)))];
  const useful = new Map<string, Atom>();
  for (const atom of atoms) {
    yield;
    const values: unknown[] = [];
    const isDefined = probes.every(({ instance, state }) => {
      const table = instance.truthTable(atom, state);
      for (const each of table) values.push(each);
      return table.every((each) => typeof each === 'boolean');
    });
    const truthSignature = values.map((each) => Number(each !== values[0])).join('');
    // Atoms with different constants are kept apart, because `x > 1` and `x > Max` may be
    // equivalent only under this cfg.
    const constants = subterms(atom.term)
      .filter((each) => each.kind === 'constant' && each.overridden === undefined)
      .map(headOf);
    const key = [
      truthSignature,
      ...new Set(constants),
      ...atom.params.map(({ sort }) => sorts.indexOf(sort)),
    ].join();
    if (isDefined && truthSignature.includes('1') && !useful.has(key)) useful.set(key, atom);
  }
  return [...useful.values()];
}

export class Learner {
  /** The texts of clauses that must not be proposed again. */
  readonly rejected = new Set<string>();
  readonly #prefixes: Prefix[] = [];
  readonly #allowed: InstanceState[] = [];
  readonly #examples: InstanceState[] = [];
  readonly #shapes: Shapes;
  readonly #grammar: Grammar;
  readonly #probes: readonly InstanceState[];

  constructor(
    shapes: Shapes,
    allAtoms: readonly Atom[],
    grammar: Grammar,
    probes: readonly InstanceState[],
  ) {
    this.#shapes = shapes;
    this.#grammar = grammar;
    this.#probes = probes;
    const atoms = allAtoms.filter(({ isDerived }) => grammar.hasExistentials || !isDerived);
    for (let size = 0; size <= grammar.variables; size++)
      for (const sorts of multisets([...shapes.sorts.values()], size))
        this.#prefixes.push(
          new Prefix(
            sorts.map((sort) => shapes.freshVariable(sort)),
            atoms,
          ),
        );
  }

  /** Requires all later clauses to hold in these samples. A few of them also become examples. */
  allow(samples: readonly InstanceState[]): void {
    const stride = Math.ceil(samples.length / initialExampleCount);
    for (const [i, sample] of samples.entries()) {
      this.#allowed.push(sample);
      if (i % stride === 0) this.#examples.push(sample);
    }
  }

  /**
   * Finds a clause that excludes `sample` and holds in all allowed states. Among the smallest such
   * clauses, prefers one that also excludes many of the `others`. Yields regularly, so that the
   * caller can enforce its limits.
   */
  *exclude(
    sample: InstanceState,
    others: readonly InstanceState[],
  ): Generator<void, Candidate | undefined> {
    const { literals, variables } = this.#grammar;
    for (let cost = 1; cost <= literals + variables; cost++) {
      const literalCountFor = (prefix: Prefix): number => cost - prefix.variables.length;
      let prefixes = this.#prefixes.filter(
        (each) => literalCountFor(each) >= 1 && literalCountFor(each) <= literals,
      );
      while (prefixes.length > 0) {
        const clauses: Clause[] = [];
        for (const prefix of prefixes) {
          clauses.push(
            ...prefix.separatingClauses(sample, this.#examples, literalCountFor(prefix)),
          );
          yield;
        }
        const exampleCountBefore = this.#examples.length;
        const found = yield* this.#firstValid(
          rankClauses(clauses, others, this.#probes.slice(0, rankingProbeCount)),
          sample,
        );
        if (found !== undefined) return found;
        if (this.#examples.length === exampleCountBefore) break;
        prefixes = [...new Set(clauses.map(({ prefix }) => prefix))];
      }
    }
    return undefined;
  }

  /**
   * Returns the first clause that holds in all allowed states. A state that refutes one becomes an
   * example.
   */
  *#firstValid(
    clauses: readonly Clause[],
    sample: InstanceState,
  ): Generator<void, Candidate | undefined> {
    const { terms } = this.#shapes;
    const newExamples: InstanceState[] = [];
    for (const clause of clauses) {
      if (newExamples.some((each) => excludes(clause, each))) continue;
      const term = clause.prefix.formula(clause, terms);
      const text = terms.print(term);
      if (this.rejected.has(text) || sample.instance.value(term, sample.state) !== false) continue;
      const refutation = this.#allowed.findLast((each) => !satisfies(each, term));
      if (refutation === undefined) return { term, text };
      this.rejected.add(text);
      this.#examples.push(refutation);
      newExamples.push(refutation);
      yield;
    }
    return undefined;
  }
}

/**
 * Sorts clauses, best first: by the number of `samples` excluded, then by logical strength
 * (estimated by the number of probes excluded), then by length.
 */
function rankClauses(
  clauses: readonly Clause[],
  samples: readonly InstanceState[],
  probes: readonly InstanceState[],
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
