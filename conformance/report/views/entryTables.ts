/** Aligns the logs in a cluster's last views by index, and marks the entries that differ. */
import { attempt } from '../../base/errors/attempt.ts';
import { isObject } from '../../base/collections/isObject.ts';
import { shorten } from '../../base/text/shorten.ts';
import type { FuzzFailure } from '../../results/schemas/fuzzReport.ts';

export interface EntryTable {
  /** The field of the views, and how to read its cells. */
  readonly title: string;
  readonly indexes: readonly number[];
  readonly rows: readonly {
    readonly node: string;
    readonly cells: readonly { readonly text: string; readonly isMarked: boolean }[];
  }[];
  /** The number of further indexes at which entries differ. */
  readonly omittedCount: number;
}

/** One node's entries. The first has the index `base + 1`. */
interface List {
  readonly node: string;
  readonly base: number;
  readonly entries: readonly unknown[];
}

type View = Readonly<Record<string, unknown>>;

const columnsMax = 8;
const cellLengthMax = 24;
const [absent, compacted] = ['-', 'snapshot'];

/** A table is shown if two nodes disagree on an entry, or if the violated rule names an index. */
export function entryTables({ kind, views, index }: FuzzFailure): EntryTable[] {
  if (kind === 'crash' || kind === 'hang') return [];
  const parsed = Object.entries(views).map(([node, text]) => [node, parseView(text)] as const);
  const table = (title: string, listOf: (view: View) => [unknown, unknown], focus?: number) => {
    const lists = parsed.map(([node, view]): List => {
      const [entries, base] = listOf(view);
      return {
        node,
        base: Number.isSafeInteger(base) ? (base as number) : 0,
        entries: Array.isArray(entries) ? entries : [],
      };
    });
    return lists.some(({ entries }) => entries.length > 0) ? tableOf(title, lists, focus) : [];
  };
  const logTables = (field: string, legend: string): EntryTable[] => {
    const inMemory = table(`${field}${legend}`, (view) => [view[field], view['base']], index);
    const isDurableShown = parsed.some(([, view]) => field in durableOf(view));
    const onDisk = (view: View): [unknown, unknown] => {
      const merged = { ...view, ...durableOf(view) };
      return [merged[field], merged['base']];
    };
    return [...inMemory, ...(isDurableShown ? table(`durable ${field}`, onDisk, index) : [])];
  };
  return [
    ...logTables('log', ', as term:value'),
    ...logTables('decided', ''),
    ...table('applied', (view) => [view['applied'], 0]),
  ];
}

const durableOf = ({ durable }: View): View => (isObject(durable) ? durable : {});

/** A saved report may have been edited. */
function parseView(text: string): View {
  const view = attempt((): unknown => JSON.parse(text));
  return isObject(view) ? view : {};
}

function textAt({ base, entries }: List, index: number): string {
  if (index <= base) return compacted;
  const entry = entries[index - base - 1] ?? null;
  if (entry === null) return absent;
  if (!isObject(entry) || typeof entry['term'] !== 'number') return JSON.stringify(entry);
  const value = entry['change'] === true ? 'change' : JSON.stringify(entry['value'] ?? 0);
  return `${entry['term']}:${value}`;
}

const isEntry = (text: string): boolean => text !== absent && text !== compacted;

function tableOf(title: string, lists: readonly List[], focus: number | undefined): EntryTable[] {
  const entriesAt = (index: number): string[] =>
    lists.map((list) => textAt(list, index)).filter(isEntry);
  const stored = new Set(lists.flatMap(({ base, entries }) => entries.map((_, i) => base + i + 1)));
  const differing = [...stored].filter((index) => new Set(entriesAt(index)).size > 1);
  differing.sort((a, b) => a - b);
  const marked = [...new Set([...(focus === undefined ? [] : [focus]), ...differing])];
  if (marked.length === 0) return [];
  const neighbours = [marked[0]! - 1, marked[0]! + 1].filter((index) => stored.has(index));
  const indexes = [...new Set([...marked, ...neighbours])].slice(0, columnsMax);
  indexes.sort((a, b) => a - b);
  // Elsewhere, a missing entry means only that the node lags.
  const isMarked = (text: string, index: number): boolean =>
    text === absent ? index === focus : isEntry(text) && differing.includes(index);
  const rows = lists.map((list) => ({
    node: list.node,
    cells: indexes.map((index) => {
      const text = textAt(list, index);
      return { text: shorten(text, cellLengthMax), isMarked: isMarked(text, index) };
    }),
  }));
  const omittedCount = differing.filter((index) => !indexes.includes(index)).length;
  return [{ title, indexes, rows, omittedCount }];
}
