// Decides which cells a step reaches. A cell is a coarse description that many steps share:
//
//   event    Crash lowers the epoch of a process whose log is the longest
//   value    a process now has a commit index of 2, which is behind another's
//   reason   OneLeader holds only because two leaders have different terms
//   view     one process has the highest term and the shortest log, and another the reverse
//
// No cell names a process by a string or a model value, so symmetric steps reach the same cells.

import type { Random } from '../../../base/runtime/random.ts';
import type { State } from '../program.ts';
import { mix } from '../value/hash.ts';
import { Composite, hashOf, type Value } from '../value/value.ts';
import type { Archive } from './archive.ts';
import { columnsOf, type Column } from './columns.ts';
import type { Stepper } from './stepper.ts';
import type { Step } from './types.ts';

/** A random projection on a few columns. A local one has only the row of the process that moved. */
interface View {
  readonly id: number;
  readonly reads: number;
  readonly isLocal: boolean;
  readonly roles: readonly { keys: Column['keys']; columns: readonly Int32Array[] }[];
}

const viewsMin = 20;
const viewsMax = 32;
/** A less relevant column is not paired with events. */
const relevanceMin = 0.7;
/** To save time, an event that is more common is paired on only some of its steps. */
const pairedOccurrences = 2_000;

function keyOf({ roles, isLocal }: View, actor: Value | undefined): number {
  let key = 0;
  for (const { keys, columns } of roles) {
    const own = isLocal && keys ? keys.indexOf(actor!) : -1;
    const end = own < 0 ? columns[0]!.length : own + 1;
    let rows = 0;
    for (let row = Math.max(own, 0); row < end; row++) {
      let hash = 1;
      for (const column of columns) hash = mix(hash, column[row]!);
      // A Bloom filter ignores the order of the rows, and how many are alike.
      rows |= own < 0 && keys ? (1 << hash) | (1 << (hash >> 5)) : hash;
    }
    key = mix(key, rows);
  }
  return key;
}

export class Coverage {
  readonly #columns: readonly Column[];
  /** The columns with a row for each process. The role with the most columns comes first. */
  readonly #tables: readonly Column[];
  readonly #processes: ReadonlySet<Value>;
  /** For each property, a bit for each variable that it reads. */
  readonly #inputs = new Map<string, number>();
  readonly #views: View[] = [];
  readonly #stepper: Stepper;
  readonly #archive: Archive;
  readonly #random: Random;

  constructor(stepper: Stepper, archive: Archive, random: Random, first: State) {
    this.#stepper = stepper;
    this.#archive = archive;
    this.#random = random;
    const columns = (this.#columns = columnsOf(first, stepper.compiled.objects));
    const width = ({ keys }: Column): number => columns.filter((each) => each.keys === keys).length;
    this.#tables = columns
      .filter(({ keys }) => keys?.every((key) => !(key instanceof Composite)))
      .sort((a, b) => width(b) - width(a));
    this.#processes = new Set(this.#tables.flatMap(({ keys }) => keys!));
    for (const { name, inputs } of stepper.checker.properties)
      this.#inputs.set(name, (this.#inputs.get(name) ?? 0) | inputs);
    if (this.#inputs.size === 0) this.#inputs.set('deadlock', -1);
    for (const mask of this.#inputs.values()) {
      const read = columns.filter(({ bit }) => bit & mask);
      for (const each of read) each.relevance += columns.length / read.length / this.#inputs.size;
    }
    for (let i = 0; i < viewsMin; i++) this.refine();
  }

  /** Returns the first process whose row changes. */
  actorOf(before: State, after: State): Value | undefined {
    for (const { variable, keys, read } of this.#tables) {
      if (before[variable] === after[variable]) continue;
      for (let row = 0; row < keys!.length; row++)
        if (hashOf(read(before[variable]!, row)) !== hashOf(read(after[variable]!, row)))
          return keys![row];
    }
    return undefined;
  }

  /** Adds a view, mostly of columns that one property reads. It may replace the oldest. */
  refine(): void {
    const random = this.#random;
    if (this.#columns.length === 0) return;
    const isLocal = random.below(2) === 0;
    const chosen = [random.weighted(this.#columns, ({ relevance }) => relevance)];
    const mask = random.pick(
      [...this.#inputs.values(), -1].filter((each) => each & chosen[0]!.bit),
    );
    const weightOf = ({ relevance, bit }: Column): number =>
      Math.sqrt(relevance) * (bit & mask ? 3 : 1);
    const size = isLocal ? 3 + random.below(3) : 2 + random.below(2);
    while (chosen.length < size) chosen.push(random.weighted(this.#columns, weightOf));
    const roles = Array.from(new Set(chosen.map(({ keys }) => keys)), (keys) => ({
      keys,
      columns: chosen
        .filter((each) => each.keys === keys)
        .map(({ ranks, sizes }) => (random.below(3) > 0 ? ranks : sizes)),
    }));
    const reads = chosen.reduce((bits, { bit }) => bits | bit, 0);
    this.#views.push({ id: (this.#views.at(-1)?.id ?? 0) + 1, reads, isLocal, roles });
    if (this.#views.length > viewsMax) this.#archive.forget('view', this.#views.shift()!.id);
  }

  /** The step must be the last that the stepper has taken. */
  record(step: Step): void {
    const archive = this.#archive;
    for (const column of this.#columns) column.load(step.state, this.#processes);
    const { items, length } = this.#stepper.checker.reasons;
    for (let i = 0; i < length; i += 2)
      archive.add(archive.group('reason', items[i]!), items[i + 1]!, step);
    for (const view of this.#views)
      if (view.reads & step.changed)
        archive.add(archive.group('view', view.id), keyOf(view, step.actor), step);
    this.#recordChanges(step);
  }

  /** Records each new value, and pairs the step's rarest event with each fact about its process. */
  #recordChanges(step: Step): void {
    const archive = this.#archive;
    const columns = this.#columns;
    let rarest = archive.group('event', step.move, 0.2);
    rarest.occurrences++;
    archive.add(rarest, 0, step);
    for (let i = 0; i < columns.length; i++) {
      const column = columns[i]!;
      const direction = column.directionIn(step);
      if (direction === 0) continue;
      const { relevance, sizes, ranks } = column;
      const event = archive.group('event', mix(step.move, 4 * i + direction), relevance);
      if (++event.occurrences / relevance < rarest.occurrences / rarest.relevance) rarest = event;
      const row = column.rowOf(step);
      if (row >= 0)
        archive.add(archive.group('value', i, relevance), mix(sizes[row]!, ranks[row]!), step);
    }
    if (rarest.occurrences > pairedOccurrences * rarest.relevance && this.#random.below(4) > 0)
      return;
    for (let i = 0; i < columns.length; i++) {
      const row = columns[i]!.relevance < relevanceMin ? -1 : columns[i]!.rowOf(step);
      if (row >= 0) archive.add(rarest, mix(i + 1, columns[i]!.ranks[row]!), step);
    }
  }
}
