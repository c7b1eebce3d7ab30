/** Chooses what to draw, so that the number of elements depends on the screen, not the history. */
import type { Band } from './data.ts';
import { characterWidth, firstEventFrom, positionOf } from './layout.ts';
import type { Bar, Layout } from './layout.ts';
import { clamp, toScreen } from './viewport.ts';
import type { Viewport } from './viewport.ts';

interface Span {
  readonly left: number;
  right: number;
}

export interface SceneRow {
  /** Undefined for the row that merges the clients for which there is no room. */
  readonly row: number | undefined;
  readonly bars: Bar[];
  /** Runs of operations that are too narrow to draw separately, in screen pixels. */
  readonly runs: Span[];
}

/** With more rows than this, those that are empty in the viewport are hidden. */
const fixedRowsMax = 12;
const rowsMax = 100;
const barsMax = 400;
const barWidthMin = 20;
const tickLabelGap = 70;
const bandsMax = 100;

/** Pinned operations are drawn however narrow they are. */
export function visibleRows(
  layout: Layout,
  view: Viewport,
  pinned: ReadonlySet<number | undefined>,
): SceneRow[] {
  const byRow = new Array<SceneRow | undefined>(layout.rows.length);
  const rowAt = (row: number): SceneRow => (byRow[row] ??= { row, bars: [], runs: [] });
  if (layout.rows.length <= fixedRowsMax) layout.rows.forEach((_, row) => rowAt(row));
  const widthMin = layout.bars.length <= barsMax ? 0 : barWidthMin;
  let drawn = 0;
  for (const bar of layout.bars) {
    if (bar.right < view.left) continue;
    const left = toScreen(view, bar.left);
    if (left > view.width) break;
    const right = toScreen(view, bar.right);
    const row = rowAt(bar.row);
    if (pinned.has(bar.operation) || (right - left >= widthMin && drawn < barsMax)) {
      row.bars.push(bar);
      drawn += 1;
    } else addRun(row.runs, left, right);
  }
  const rows = byRow.filter((row) => row !== undefined);
  return rows.length > rowsMax ? merged(rows) : rows;
}

function addRun(runs: Span[], left: number, right: number): void {
  const last = runs[runs.length - 1];
  if (last !== undefined && left - last.right < 2) last.right = Math.max(last.right, right);
  else runs.push({ left, right });
}

/** Merges the rows that have no label to show. */
function merged(rows: readonly SceneRow[]): SceneRow[] {
  const spans = rows.flatMap((row) => (row.bars.length === 0 ? row.runs : []));
  const runs: Span[] = [];
  for (const { left, right } of spans.sort((a, b) => a.left - b.left)) addRun(runs, left, right);
  const labelled = rows.filter(({ bars }) => bars.length > 0);
  return runs.length === 0 ? labelled : [{ row: undefined, bars: [], runs }, ...labelled];
}

/** Ticks mark events, because only those have an exact time on a stretched axis. */
export function visibleTicks(layout: Layout, view: Viewport): { x: number; text: string }[] {
  const ticks: { x: number; text: string }[] = [];
  for (let from = 0; from < view.width;) {
    const event = layout.events[firstEventFrom(layout, 'x', view.left + from / view.zoom)];
    if (event === undefined) break;
    const [x, text] = [toScreen(view, event.x), String(event.time)];
    const end = Math.max(x, from) + text.length * characterWidth;
    if (end + 4 < view.width && text !== ticks.at(-1)?.text) ticks.push({ x, text });
    from = end + tickLabelGap;
  }
  return ticks;
}

/** Labels that would overlap go on separate lines. */
export function visibleBands(
  bands: readonly Band[],
  layout: Layout,
  view: Viewport,
): (Span & { label: string; line: number })[] {
  const screen = (time: number): number => toScreen(view, positionOf(layout, time));
  const lineEnds: number[] = [];
  return bands
    .map(({ from, to, label }) => ({ from: screen(from), to: screen(to), label }))
    .filter(({ from, to }) => to >= 0 && from <= view.width)
    .sort((a, b) => a.from - b.from)
    .slice(0, bandsMax)
    .map(({ from, to, label }) => {
      const left = Math.max(-1, from);
      const free = lineEnds.findIndex((end) => end < left);
      const line = free === -1 ? lineEnds.length : free;
      lineEnds[line] = left + 8 + label.length * characterWidth;
      return { left, right: clamp(to, left + 2, view.width + 1), label, line };
    });
}
