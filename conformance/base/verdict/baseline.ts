/**
 * A baseline lists the gaps that a project already had, so that only new ones fail. A gap that it
 * lists is _carried_, which makes it accepted.
 *
 * Invariants:
 * - No key holds a position or our wording, so an entry survives edits elsewhere and upgrades.
 * - An entry excuses at most `count` items, and a gap is carried only if all its items are excused.
 * - A fatal gap is neither listed nor carried. A violation is no gap.
 */
import type { Gap, GapItem } from './findings.ts';

export interface BaselineEntry {
  readonly id: string;
  readonly subject?: string | undefined;
  readonly name?: string | undefined;
  /** That of one item of the gap. */
  readonly content?: string | undefined;
  readonly count: number;
  /** For reviewers. It is no part of the key. */
  readonly text?: string | undefined;
}

/** How the sample of one binding's mutants was drawn. */
export interface BaselineSample {
  readonly binding: string;
  readonly size: number;
  readonly seed: number;
  /** For each file, the fingerprints of the mutants that were not drawn, separated by spaces. */
  readonly undrawn: Readonly<Record<string, string>>;
}

export interface Baseline {
  readonly gaps: readonly BaselineEntry[];
  readonly samples: readonly BaselineSample[];
}

export const keyOfEntry = ({ id, subject, name, content }: BaselineEntry): string =>
  JSON.stringify([id, subject, name, content]);

function entryOf({ id, subject, name, stableName, text }: Gap, item?: GapItem): BaselineEntry {
  // A baseline is shared between operating systems.
  const portable = (path?: string): string | undefined => path?.replaceAll('\\', '/');
  return {
    id,
    subject: stableName === undefined ? portable(subject) : undefined,
    name: stableName ?? portable(name),
    content: item?.content,
    // The gap's own count is left out, because it grows with the number of paths that a run tries.
    count: item?.count ?? 1,
    text: item === undefined ? text : item.text,
  };
}

const entriesOfGap = (found: Gap): BaselineEntry[] =>
  found.items?.length ? found.items.map((item) => entryOf(found, item)) : [entryOf(found)];

const canBeCarried = ({ isFatal, isNote, accepted, isCarried }: Gap): boolean =>
  !isFatal && !isNote && (accepted === undefined || isCarried === true);

/** Has each key once, with the sum of its counts and its first text. */
export function mergeEntries(entries: readonly BaselineEntry[]): BaselineEntry[] {
  const merged = new Map<string, BaselineEntry>();
  for (const entry of entries) {
    const key = keyOfEntry(entry);
    const first = merged.get(key);
    merged.set(key, first ? { ...first, count: first.count + entry.count } : entry);
  }
  return [...merged.values()];
}

/** The entries that would carry all these gaps, as far as they need it and may be carried. */
export function entriesOf(gaps: readonly Gap[]): BaselineEntry[] {
  return mergeEntries(gaps.filter(canBeCarried).flatMap(entriesOfGap));
}

const countsOf = (entries: readonly BaselineEntry[]): Map<string, number> =>
  new Map(entries.map((entry) => [keyOfEntry(entry), entry.count]));

/** The difference of two multisets, each of which has a key only once. */
export function subtractEntries(
  entries: readonly BaselineEntry[],
  others: readonly BaselineEntry[],
): BaselineEntry[] {
  const counts = countsOf(others);
  return entries
    .map((entry) => ({ ...entry, count: entry.count - (counts.get(keyOfEntry(entry)) ?? 0) }))
    .filter(({ count }) => count > 0);
}

/** Returns a function to call once for each gap of a run. Each call uses up the entries that match. */
export function createCarrier(baseline: Baseline | undefined): (found: Gap) => Gap {
  const unused = countsOf(baseline?.gaps ?? []);
  const useUp = (entry: BaselineEntry): boolean => {
    const left = (unused.get(keyOfEntry(entry)) ?? 0) - entry.count;
    unused.set(keyOfEntry(entry), left);
    return left >= 0;
  };
  return (found) => {
    if (baseline === undefined || !canBeCarried(found)) return found;
    const isListed = entriesOfGap(found).map(useUp);
    if (!isListed.includes(true)) return found;
    if (isListed.includes(false)) return withNewItems(found, isListed);
    const { strictSince: _, ...rest } = found;
    return { ...rest, accepted: 'listed in the baseline', isCarried: true };
  };
}

/** Marks the items that are not listed, and keeps only their places. */
function withNewItems(found: Gap, isListed: readonly boolean[]): Gap {
  const items = found.items!.map((item, i) => ({ ...item, isNew: !isListed[i] }));
  const lines = items.filter(({ isNew }) => isNew).flatMap(({ line }) => line ?? []);
  if (found.location === undefined || lines.length === 0) return { ...found, items };
  const locations = found.locations?.filter(({ line }) => lines.includes(line));
  return { ...found, items, locations, location: { file: found.location.file, line: lines[0]! } };
}
