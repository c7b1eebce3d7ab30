// The clauses under one quantifier prefix. A state becomes one row of bits for each assignment of
// the quantified variables, with one bit for each way to apply an atom to them.

import type { Term } from '../../engine/term.ts';
import { spend } from '../../engine/value/budget.ts';
import type { Value } from '../../engine/value/value.ts';
import type { Atom } from './atoms.ts';
import { hasBit, hittingSets, type Bits } from './hittingSets.ts';
import type { Sample } from './instance.ts';
import { headOf, operandsOf } from './printTerm.ts';
import { product, type Variable } from './shapes.ts';
import { atRoot, op, quantified, reference, type Terms } from './terms.ts';

interface Column {
  readonly atom: Atom;
  /** Positions in the prefix. */
  readonly args: readonly number[];
}

/** Forbids every row that agrees with `row` in these columns. */
export interface Clause {
  readonly prefix: Prefix;
  readonly row: Bits;
  readonly columns: readonly number[];
}

const rowsMax = 1_000;
const clausesPerRow = 12;

const tables = new WeakMap<Sample, Map<Atom, readonly (Value | undefined)[]>>();

function tableOf(sample: Sample, atom: Atom): readonly (Value | undefined)[] {
  if (!tables.has(sample)) tables.set(sample, new Map());
  const known = tables.get(sample)!;
  if (!known.has(atom)) known.set(atom, sample.instance.table(atom, sample.state));
  return known.get(atom)!;
}

const isVariableEquality = (term: Term): boolean =>
  headOf(term) === '=' && operandsOf(term).every(({ kind }) => kind === 'parameter');

export const excludes = ({ prefix, row, columns }: Clause, sample: Sample): boolean =>
  prefix.rows(sample).some((other) => columns.every((i) => hasBit(row, i) === hasBit(other, i)));

export class Prefix {
  readonly #columns: readonly Column[];
  readonly #rows = new WeakMap<Sample, readonly Bits[]>();
  readonly #allowed = new Map<string, Bits>();
  #examplesRead = 0;

  constructor(
    readonly variables: readonly Variable[],
    atoms: readonly Atom[],
  ) {
    const positions = ({ sort }: Variable): number[] =>
      variables.flatMap((each, i) => (each.sort === sort ? [i] : []));
    this.#columns = atoms
      .flatMap((atom) => product(atom.params.map(positions)).map((args) => ({ atom, args })))
      .filter(({ atom, args }) => !isVariableEquality(atom.term) || args[0]! < args[1]!);
  }

  rows(sample: Sample): readonly Bits[] {
    const known = this.#rows.get(sample);
    if (known !== undefined) return known;
    const ranges = this.variables.map(({ sort }) => [...sample.instance.elements(sort).keys()]);
    const assignments = product(ranges, rowsMax);
    const rows = assignments.map(() => new Int32Array((this.#columns.length + 31) >> 5));
    spend(rows.length * this.#columns.length);
    for (const [column, { atom, args }] of this.#columns.entries()) {
      const table = tableOf(sample, atom);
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

  /** Clauses that exclude `sample` but none of the `examples`, a list that may only grow. */
  separating(sample: Sample, examples: readonly Sample[], size: number): readonly Clause[] {
    for (; this.#examplesRead < examples.length; this.#examplesRead++)
      for (const row of this.rows(examples[this.#examplesRead]!))
        this.#allowed.set(row.join(), row);
    const allowed = [...this.#allowed.values()];
    return this.rows(sample)
      .filter((row) => allowed.length > 0 && !this.#allowed.has(row.join()))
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

  /** Written as an implication, with as few negations as possible. */
  formula({ row, columns }: Clause, terms: Terms): Term {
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
    const any = op('$DisjList', ...conclusions);
    const body = premises.length === 0 ? any : op('=>', op('$ConjList', ...premises), any);
    const used = this.variables.filter((_, k) =>
      columns.some((i) => this.#columns[i]!.args.includes(k)),
    );
    const bounds = [...new Set(used.map(({ sort }) => sort))].map(
      (sort) => [used.filter((each) => each.sort === sort), sort.set] as const,
    );
    return quantified('$BoundedForall', bounds, body);
  }
}
