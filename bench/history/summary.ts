/**
 * Formats the results of the grid as a Markdown table. Each row covers one kind, operation count
 * and key count, across all client counts and faults. Times are summed over the histories that both
 * checkers decide. Undecided histories are counted separately, because their time only reflects the
 * timeout.
 */
export interface Measurement {
  readonly file: string;
  readonly verdict: string;
  readonly cpuMs: number;
  readonly peakMb: number;
  readonly operations: number;
}

export interface Pair {
  readonly name: string;
  readonly ours: Measurement;
  readonly theirs?: Measurement;
}

/** Below this time, a ratio reflects the clock's resolution more than the checkers. */
const minComparableMs = 5;

const head = [
  ['set', 'undecided by us', 'by Porcupine', 'ours, ms', 'Porcupine, ms', 'ratio'],
  ['lowest ratio', 'slowest of ours, ms', 'peak MB, ours', 'Porcupine'],
].flat();

export function summaryTable(pairs: readonly Pair[]): string {
  const groups = new Map<string, Pair[]>();
  for (const pair of pairs) {
    const name = groupOf(pair.name);
    groups.set(name, [...(groups.get(name) ?? []), pair]);
  }
  const rows = [...groups].map(([name, all]) => formatRow(name, all));
  const ruler = head.map((_, index) => (index === 0 ? '---' : '---:'));
  return [head, ruler, ...rows].map((cells) => `| ${cells.join(' | ')} |\n`).join('');
}

/** Names the row of a set such as unique-c50-n1000-k100-i5-stale, ignoring clients and faults. */
function groupOf(name: string): string {
  const found = /^(\w+)-c\d+-n(\d+)-k(\d+)-/.exec(name);
  if (found === null) return name;
  const [, kind, operations, keys] = found;
  return `${kind}, ${Number(operations) / 1000} k, ${keys} ${keys === '1' ? 'key' : 'keys'}`;
}

function formatRow(name: string, all: readonly Pair[]): string[] {
  const theirs = all.flatMap((pair) => (pair.theirs === undefined ? [] : [pair.theirs]));
  const decidedByBoth = all.filter(
    ({ ours, theirs: other }) => isDecided(ours) && isDecided(other),
  );
  const oursMs = sum(decidedByBoth.map(({ ours }) => ours.cpuMs));
  const other = sum(decidedByBoth.map((pair) => pair.theirs?.cpuMs ?? 0));
  const comparable = decidedByBoth.filter((pair) => (pair.theirs?.cpuMs ?? 0) >= minComparableMs);
  const lowest = Math.min(...comparable.map((p) => (p.theirs?.cpuMs ?? 0) / p.ours.cpuMs));
  const none = '–';
  const [oursText, theirsText] =
    decidedByBoth.length === 0 ? [none, none] : [formatNumber(oursMs), formatNumber(other)];
  const slowest = Math.max(...all.map(({ ours }) => ours.cpuMs));
  return [
    `${name} (${all.length})`,
    String(countUndecided(all.map(({ ours }) => ours))),
    String(countUndecided(theirs)),
    oursText,
    theirsText,
    decidedByBoth.length === 0 ? none : formatNumber(other / oursMs),
    comparable.length === 0 ? none : formatNumber(lowest),
    formatNumber(slowest),
    formatPeak(all.map(({ ours }) => ours)),
    formatPeak(theirs),
  ];
}

function isDecided(measure: Measurement | undefined): boolean {
  return measure !== undefined && measure.verdict !== 'unknown';
}

function countUndecided(all: readonly Measurement[]): number {
  return all.filter((measure) => !isDecided(measure)).length;
}

function sum(all: readonly number[]): number {
  return all.reduce((total, each) => total + each, 0);
}

function formatPeak(all: readonly Measurement[]): string {
  return all.length === 0 ? '–' : Math.max(...all.map(({ peakMb }) => peakMb)).toFixed(0);
}

function formatNumber(value: number): string {
  return value < 10 ? value.toFixed(1) : Math.round(value).toLocaleString('en');
}
