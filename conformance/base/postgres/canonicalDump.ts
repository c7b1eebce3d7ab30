/**
 * Turns the contents of the tables into a value that two runs share if they did the same, whichever
 * ids they happened to draw. A rolled-back INSERT leaves a gap in a sequence, and concurrent calls
 * draw ids in an order that need not be the one in which they take effect. For example, both
 *
 *     orders (1, 'ann'), (2, 'bob')   items (2, 'tea')
 *     orders (3, 'bob'), (4, 'ann')   items (3, 'tea')
 *
 * become orders ('orders#1', 'ann'), ('orders#2', 'bob') and items ('orders#2', 'tea'). Ids are
 * ranked by colour refinement: by the rows in which they occur, then by the ranks of the other ids in
 * those rows, and so on. The renaming is one-to-one, so it keeps duplicates and dangling references.
 */
import { pushTo } from '../collections/groupBy.ts';
import type { Row, StoreDump } from '../runtime/storeHost.ts';
import type { Column, Relation } from './catalog.ts';
import type { Contents, SequenceValues } from './tables.ts';
import { drawOf, drawsSequence } from './virtualFunctions.ts';

export interface DumpOptions {
  /** The sequences before the first action. The ids up to there are the same in every run. */
  readonly baseline: SequenceValues;
  /** The UUIDs that the code has drawn. */
  readonly generatedIds: ReadonlySet<string>;
  readonly ignore: readonly string[];
  /** Which keys are enumerable. An id may decide the partition of its row, so runs compare roots. */
  readonly listedBy: 'name' | 'root';
}

/** Marks a generated id within a text. JSON from PostgreSQL never contains the character NUL. */
const mark = (kind: string, id: string | number): string => `\0${kind}#${id}\0`;
const markPattern = /\\u0000(.+?)\\u0000/g;
const uuidPattern = /[\da-f]{8}(?:-[\da-f]{4}){3}-[\da-f]{12}/g;
/** A retry that backs off moves the clock by some milliseconds. */
const fractionPattern = /(?<=^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d)\.\d+/;

/** A number that JavaScript would round stays text. */
const parseRows = (json: string): Row[] =>
  JSON.parse(
    json.replaceAll(/("(?:[^"\\]|\\.)*")|-?\d[\d.]{15,}/g, (text, quoted) =>
      quoted ? text : `"${text}"`,
    ),
  ) as Row[];

const serialOf = (table: Relation | undefined): Column | undefined =>
  table?.columns.find(({ sequence }) => sequence !== null);

export function canonicalDump(contents: Contents, options: DumpOptions): StoreDump {
  const marker = new IdMarker(contents, options);
  const marked = contents.catalog.tables.flatMap((table, i) => {
    const { name, root } = table;
    if (options.ignore.includes(name) || options.ignore.includes(root)) return [];
    const rows = parseRows(contents.rows[i]!);
    const serial = serialOf(contents.catalog.relations.find((each) => each.name === root))?.name;
    if (serial !== undefined) rows.sort((a, b) => Number(a[serial]) - Number(b[serial]));
    return { name, root, rows: rows.map((row) => JSON.stringify(marker.markRow(table, row))) };
  });
  const names = canonicalNames(marked.flatMap(({ root, rows }) => rows.map((row) => root + row)));
  const rename = (row: string): string =>
    row.replaceAll(markPattern, (_, id: string) => names.get(id)!);
  const renamed = marked.map(({ name, rows }) => [name, rows.map(rename)] as const);
  const state: Record<string, Row[]> = {};
  const listed = new Set(marked.map((table) => table[options.listedBy]));
  for (const table of new Set(marked.flatMap(({ root, name }) => [root, name]))) {
    const parts = renamed.filter(([name], i) => name === table || marked[i]!.root === table);
    const sorted = parts.flatMap(([, rows]) => rows).sort();
    state[table] = sorted.map((row) => JSON.parse(row) as Row);
    Object.defineProperty(state, table, { enumerable: listed.has(table) });
  }
  return { state, key: JSON.stringify(renamed) };
}

class IdMarker {
  readonly #contents: Contents;
  readonly #options: DumpOptions;

  constructor(contents: Contents, options: DumpOptions) {
    this.#contents = contents;
    this.#options = options;
  }

  markRow(table: Relation, row: Row): Row {
    const isIgnored = (name: string): boolean =>
      [table.name, table.root].some((each) => this.#options.ignore.includes(`${each}.${name}`));
    const kept = Object.keys(row).filter((name) => !isIgnored(name));
    return Object.fromEntries(kept.map((name) => [name, this.#markColumn(table, row, name)]));
  }

  #markColumn(table: Relation, row: Row, name: string): unknown {
    const column = table.columns.find((each) => each.name === name);
    const hasId = (input: string): boolean =>
      JSON.stringify(this.#markColumn(table, row, input)).search(markPattern) >= 0;
    // Comparing the inputs of a generated column is as good as comparing its value.
    if (column?.inputs?.some(hasId) === true) return `(from ${column.inputs.join(', ')})`;
    const [value, sequence] = [row[name], this.#sequenceOf(column)];
    const marked = this.#markValue(value, sequence ?? this.#sequenceNamedBy(name));
    // The default of a text may be `'INV-' || nextval(…)`.
    if (typeof marked !== 'string' || sequence === undefined) return marked;
    return marked.replace(/\d+$/, (digits) => String(this.#markValue(digits, sequence)));
  }

  #markValue(value: unknown, sequence: string | undefined): unknown {
    if (Array.isArray(value)) return value.map((each) => this.#markValue(each, sequence));
    if (typeof value === 'object' && value !== null) {
      const entries = Object.entries(value as Row);
      return Object.fromEntries(
        entries.map(([key, part]) => [key, this.#markValue(part, this.#sequenceNamedBy(key))]),
      );
    }
    if (
      sequence !== undefined &&
      /^\d+$/.test(String(value)) &&
      this.#isDrawn(sequence, Number(value))
    )
      return mark(this.#ownerOf(sequence), Number(value));
    if (typeof value !== 'string') return value;
    return value.replace(fractionPattern, '').replaceAll(uuidPattern, (id) => {
      const isGenerated =
        this.#options.generatedIds.has(id) || this.#isDrawn(drawsSequence, drawOf(id) ?? -1);
      return isGenerated ? mark('uuid', id) : id;
    });
  }

  #isDrawn(sequence: string, value: number): boolean {
    const first = (this.#options.baseline.get(sequence) ?? 0) + 1;
    return first <= value && value <= this.#contents.sequenceValues.get(sequence)!;
  }

  /** Follows inheritance and foreign keys, which may form a cycle. */
  #sequenceOf(start: Column | undefined): string | undefined {
    const seen = new Set<Column>();
    for (let column = start; column !== undefined && !seen.has(column);) {
      if (column.sequence !== null) return column.sequence;
      seen.add(column);
      const [table, name] = column.references ?? [];
      const target = this.#contents.catalog.relations.find(({ sqlName }) => sqlName === table);
      column = target?.columns.find((each) => each.name === name);
    }
    return undefined;
  }

  /** A column or a JSON key such as `order_id` or `orderId` refers to `orders` even without a constraint. */
  #sequenceNamedBy(name: string): string | undefined {
    if (!/(_id|Id)s?$/.test(name)) return undefined;
    const plain = (text: string): string => text.replaceAll('_', '').toLowerCase();
    const stem = plain(name).replace(/ids?$/, '');
    const names = [stem, `${stem}s`, `${stem}es`, stem.replace(/y$/, 'ies')];
    const table = this.#contents.catalog.relations.find((each) => names.includes(plain(each.name)));
    return serialOf(table)?.sequence ?? undefined;
  }

  /** The table, if the sequence is its first. */
  #ownerOf(sequence: string): string {
    const { relations, sequences } = this.#contents.catalog;
    const owner = relations.find((table) => serialOf(table)?.sequence === sequence);
    return (owner ?? sequences.find(({ sqlName }) => sqlName === sequence)!).name;
  }
}

const kindOf = (id: string): string => id.slice(0, id.lastIndexOf('#'));

/** Gives each marked id a name that depends only on the structure of the rows. */
function canonicalNames(rows: readonly string[]): Map<string, string> {
  const rowsById = new Map<string, string[]>();
  for (const row of rows) {
    for (const [, id] of row.matchAll(markPattern)) pushTo(rowsById, id!, row);
  }
  const ids = [...rowsById.keys()];
  let ranks = new Map(ids.map((id) => [id, 0]));
  const signatureOf = (id: string): string => {
    const colour = (_: string, other: string): string =>
      other === id ? '*' : `${kindOf(other)}#${ranks.get(other)!}`;
    const contexts = rowsById.get(id)!.map((row) => row.replaceAll(markPattern, colour));
    return `${String(ranks.get(id)).padStart(9)} ${contexts.sort().join()}`;
  };
  for (let classes = 0; classes < ids.length;) {
    const signatures = ids.map(signatureOf);
    const sorted = new Map(
      [...new Set(signatures)].sort().map((signature, i) => [signature, 2 * i]),
    );
    ranks = new Map(ids.map((id, i) => [id, sorted.get(signatures[i]!)!]));
    if (sorted.size === classes) {
      // The rows cannot tell the ids of one rank apart, so any of them may come last.
      const byRank = ids.toSorted((a, b) => ranks.get(a)! - ranks.get(b)!);
      const tied = byRank.find((id, i) => ranks.get(id) === ranks.get(byRank[i + 1]!))!;
      ranks.set(tied, ranks.get(tied)! + 1);
    }
    classes = sorted.size;
  }
  const counts = new Map<string, number>();
  return new Map(
    ids
      .sort((a, b) => ranks.get(a)! - ranks.get(b)!)
      .map((id) => {
        const kind = kindOf(id);
        counts.set(kind, (counts.get(kind) ?? 0) + 1);
        return [id, `${kind}#${counts.get(kind)!}`];
      }),
  );
}
