/**
 * Places the operations of a history on the timeline's horizontal axis, in pixels at zoom 1. By
 * default the axis keeps only the order of events and is stretched until every label fits. Bars
 * then still overlap only if their operations were concurrent.
 */
import { partitionPoint } from '../../base/collections/partitionPoint.ts';
import type { TimelineData } from '../../results/history/timeline.ts';
import type { Offenders, LinearizationPoints } from './selection.ts';

export interface Bar {
  readonly operation: number;
  left: number;
  /**
   * For an operation with an unknown outcome, this is the end of its label or its linearization
   * point, and a dashed tail continues from here.
   */
  right: number;
  /** The linearization point, or NaN. */
  point: number;
  row: number;
}

interface AxisEvent {
  readonly time: number;
  readonly kind: number;
  readonly bar: Bar;
  x: number;
}

export interface Layout {
  /** In call order. */
  readonly bars: readonly Bar[];
  /** The operations with an unknown outcome that have no linearization point. */
  readonly unresolved: readonly Bar[];
  readonly events: readonly AxisEvent[];
  /** The client of each row. A client has further rows only where its operations overlap. */
  readonly rows: readonly number[];
  readonly width: number;
}

interface LayoutOptions {
  readonly points: LinearizationPoints;
  readonly offenders: Offenders;
  readonly isToScale: boolean;
}

/**
 * Event kinds. At equal times, calls sort first and returns last, as in the linearizability check.
 */
const [CALL, POINT, RETURN] = [0, 1, 2];
const eventGap = 10;
const labelLengthMax = 64;
export const characterWidth = 7.3;
/** Bounds the search for a free row when thousands of a client's operations overlap. */
const rowsSearchedMax = 32;

export function layOut(
  data: TimelineData,
  operations: readonly number[],
  { points, offenders, isToScale }: LayoutOptions,
): Layout {
  const events = eventsOf(data, operations, points);
  const bars: Bar[] = [];
  let x = 0;
  let width = 1;
  for (const event of events) {
    const { kind, bar } = event;
    if (kind === CALL) {
      bars.push(bar);
      bar.left = x;
      bar.right = x + labelWidth(data.label[bar.operation] ?? '', offenders.has(bar.operation));
    } else if (kind === POINT) {
      bar.point = x;
      bar.right = Math.max(bar.right, x + eventGap);
    } else {
      x = Math.max(x, bar.right);
      bar.right = x;
    }
    event.x = x;
    x += eventGap;
    width = Math.max(width, bar.right);
  }
  if (isToScale) width = rescale(events, width);
  const unresolved = bars.filter(
    ({ operation, point }) => data.end[operation] === null && Number.isNaN(point),
  );
  return { bars, unresolved, events, rows: assignRows(data, bars), width };
}

function labelWidth(label: string, isNumbered: boolean): number {
  const wideCharacterCount = label.match(/[\u2e80-\ud7af\uff00-\uff60]/g)?.length ?? 0;
  return (
    Math.min(label.length + wideCharacterCount, labelLengthMax) * characterWidth +
    (isNumbered ? 44 : 16)
  );
}

function eventsOf(
  data: TimelineData,
  operations: readonly number[],
  points: LinearizationPoints,
): AxisEvent[] {
  const events: AxisEvent[] = [];
  for (const operation of operations) {
    const bar: Bar = { operation, left: NaN, right: NaN, point: NaN, row: 0 };
    const point = points.time[operation] as number;
    const end = data.end[operation] ?? null;
    events.push({ time: data.invoke[operation] as number, kind: CALL, bar, x: NaN });
    if (!Number.isNaN(point)) events.push({ time: point, kind: POINT, bar, x: NaN });
    if (end !== null) events.push({ time: end, kind: RETURN, bar, x: NaN });
  }
  const step = ({ bar }: AxisEvent): number => points.step[bar.operation] as number;
  return events.sort((a, b) => a.time - b.time || a.kind - b.kind || step(a) - step(b));
}

/** Makes distances proportional to time, and returns the new width. */
function rescale(events: readonly AxisEvent[], width: number): number {
  const start = events[0]?.time ?? 0;
  const duration = (events.at(-1)?.time ?? 0) - start || 1;
  for (const event of events) {
    const { kind, bar } = event;
    event.x = ((event.time - start) / duration) * width;
    if (kind === CALL) {
      bar.right += event.x - bar.left;
      bar.left = event.x;
    } else if (kind === POINT) {
      bar.point = event.x;
      bar.right = Math.max(bar.right, event.x);
    } else bar.right = event.x;
  }
  return events.reduce((widest, { bar }) => Math.max(widest, bar.right), width);
}

function assignRows(data: TimelineData, bars: readonly Bar[]): number[] {
  const rowEnds = data.clients.map((): number[] => []);
  for (const bar of bars) {
    const ends = rowEnds[data.client[bar.operation] as number] as number[];
    bar.row = Math.max(0, ends.length - rowsSearchedMax);
    while ((ends[bar.row] ?? -Infinity) > bar.left) bar.row += 1;
    ends[bar.row] = bar.right;
  }
  const rows = rowEnds.flatMap((ends, client) => ends.map(() => client));
  const firstRow = new Int32Array(data.clients.length);
  rows.forEach((client, row) => {
    if (rows[row - 1] !== client) firstRow[client] = row;
  });
  for (const bar of bars) bar.row += firstRow[data.client[bar.operation] as number] as number;
  return rows;
}

/** The index of the first event whose time or position is at least `value`. */
export function firstEventFrom({ events }: Layout, field: 'time' | 'x', value: number): number {
  return partitionPoint(events, (event) => event[field] < value);
}

/** The position of a time, interpolated between events. It is infinite outside their range. */
export function positionOf(layout: Layout, time: number): number {
  const index = firstEventFrom(layout, 'time', time);
  const [before, after] = [layout.events[index - 1], layout.events[index]];
  if (after === undefined) return Infinity;
  if (before === undefined) return after.time === time ? after.x : -Infinity;
  return before.x + ((time - before.time) / (after.time - before.time)) * (after.x - before.x);
}
