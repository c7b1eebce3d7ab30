/**
 * The chart in the timeline of a client history. It draws the visible operations as bars, one row
 * per client, and joins their linearization points with a line.
 */
import type { VNode } from 'preact';
import type { Band } from '../../results/history/timeline.ts';
import { listedOffendersMax, formatClientAndTime, type TimelineAnalysis } from './explanation.tsx';
import { characterWidth, firstEventFrom, positionOf, type Bar, type Layout } from './layout.ts';
import { orderOf, outcomeOf } from './selection.ts';
import { clamp, toScreen, type Viewport } from './viewport.ts';

interface ChartProps {
  readonly analysis: TimelineAnalysis;
  readonly layout: Layout;
  readonly view: Viewport;
  readonly selected: number;
  /** Omits the times, whose uneven spacing misleads where no control offers a true scale. */
  readonly showsOnlyOrder: boolean;
  readonly onSelect: (operation: number) => void;
}

const rowHeight = 34;
const barHeight = 22;
const lineHeight = 17;

const topOf = (index: number): number => 9 + index * rowHeight;
const px = (value: number): string => `${Math.round(value)}px`;
/** Clips a position to the viewport, so that the label of a long bar stays visible. */
const clipToViewport = (view: Viewport, x: number): number =>
  clamp(toScreen(view, x), -3, view.width + 3);

export function Chart(props: ChartProps): VNode {
  const { analysis, layout, view, selected, showsOnlyOrder } = props;
  const { timeUnit } = analysis.data;
  const timeTitle = timeUnit ? `time in ${timeUnit}` : 'time';
  const ticks = showsOnlyOrder ? [] : visibleTicks(layout, view);
  const pinnedOperations = new Set([
    selected,
    ...[...analysis.offenders.keys()].slice(0, listedOffendersMax),
  ]);
  const rows = visibleRows(layout, view, pinnedOperations);
  const bands = visibleBands(analysis.data.bands, layout, view);
  const scaleLineCount = showsOnlyOrder ? 1 : 2;
  const axisLineCount = scaleLineCount + Math.max(0, ...bands.map(({ line }) => line + 1));
  return (
    <>
      <div class="tl-axis" style={{ height: px(axisLineCount * lineHeight + 4) }}>
        <span>client</span>
        <div style={{ width: px(view.width) }}>
          <small>{showsOnlyOrder ? 'order of calls and replies' : timeTitle} →</small>
          {ticks.map(({ x, text }) => (
            <span style={{ left: px(x), top: px(lineHeight + 2) }}>{text}</span>
          ))}
          {bands.map(({ left, label, line }) => (
            <span
              class="warn"
              style={{ left: px(left), top: px((line + scaleLineCount) * lineHeight + 3) }}
            >
              {label}
            </span>
          ))}
        </div>
      </div>
      <div class="tl-rows">
        <div class="tl-clients">
          {rows.map(({ row }, index) => {
            const name =
              row === undefined ? 'others' : analysis.data.clients[layout.rows[row] as number];
            // A client has further rows where its operations overlap.
            const above = rows[index - 1]?.row;
            const isFurther =
              row !== undefined && above !== undefined && layout.rows[above] === layout.rows[row];
            return <div title={name}>{isFurther ? '\u00a0' : name}</div>;
          })}
        </div>
        <div class="tl-plot" style={{ width: px(view.width), height: px(topOf(rows.length)) }}>
          <svg aria-hidden="true">
            {bands.map(({ left, right }) => (
              <rect class="tl-band" x={left} width={right - left} height="100%" />
            ))}
            <Lines {...props} rows={rows} />
          </svg>
          {rows.flatMap(({ bars }, index) =>
            bars.map((bar) => (
              <OperationBar key={bar.operation} {...props} bar={bar} top={topOf(index)} />
            )),
          )}
        </div>
      </div>
    </>
  );
}

function OperationBar(props: ChartProps & { readonly bar: Bar; readonly top: number }): VNode {
  const { analysis, view, bar, top, selected, onSelect } = props;
  const { data, offenders } = analysis;
  const { operation } = bar;
  const offender = offenders.get(operation);
  const left = clipToViewport(view, bar.left);
  const width = clipToViewport(view, bar.right) - left;
  const isNarrow = width < (offender ? 32 : 22);
  const point = toScreen(view, bar.point);
  const classes = [
    `tl-bar tl-${outcomeOf(data, operation)}`,
    !Number.isNaN(point) && 'tl-ordered',
    offender && (offender.isInvolved ? 'tl-involved' : 'tl-others'),
    offender?.isToBlame && 'tl-blamed',
    operation === selected && 'tl-selected',
  ];
  return (
    <>
      <div
        class={classes.filter(Boolean).join(' ')}
        style={{ left: px(left), top: px(top), width: px(width) }}
        title={`${data.label[operation]} (${formatClientAndTime(data, operation)})`}
        onClick={() => onSelect(operation)}
      >
        {offender && !isNarrow && <span class="tl-number">{offender.number}</span>}
        {!isNarrow && data.label[operation]}
      </div>
      {offender?.isInvolved && isNarrow && (
        <span
          class={offender.isToBlame ? 'tl-number tl-blamed' : 'tl-number'}
          style={{ left: px(left + width + 7), top: px(top + 3) }}
        >
          {offender.number}
        </span>
      )}
      {point >= 0 && point <= view.width && (
        <span class="tl-dot" style={{ left: px(point), top: px(top) }} />
      )}
    </>
  );
}

function Lines(props: ChartProps & { readonly rows: readonly SceneRow[] }): VNode {
  const { analysis, view, rows, selected } = props;
  const { data, points } = analysis;
  // SVG paths by CSS class:
  // - `lanes`: the centre line of each row.
  // - `runs`: merged operations that are too narrow to draw separately.
  // - `tails`: the dashed tails of operations with an unknown outcome.
  // - `order`: the linearization order.
  // - `refused`: the step that cannot extend that order.
  const paths = { lanes: '', runs: '', tails: '', order: '', refused: '' };
  const visibleBars = new Map<number | undefined, { bar: Bar; top: number }>();
  rows.forEach(({ bars, runs }, index) => {
    const middle = topOf(index) + barHeight / 2;
    paths.lanes += `M0 ${middle}H${view.width}`;
    for (const { left, right } of runs) {
      paths.runs += `M${Math.floor(left)} ${middle}H${Math.floor(right) + 1}`;
    }
    for (const bar of bars) {
      visibleBars.set(bar.operation, { bar, top: topOf(index) });
      if (outcomeOf(data, bar.operation) !== 'info') continue;
      paths.tails += `M${clipToViewport(view, bar.right)} ${middle}H${view.width}`;
    }
  });
  // Each key has its own order, and the line is drawn only for the key of the selected operation.
  // `refusals` lists the operations that cannot legally extend that order.
  const { operations = [], refusals = [] } = orderOf(data, selected) ?? {};
  const coordinates = (x: number, top: number): string => `${Math.round(toScreen(view, x))} ${top}`;
  for (const { bar, top } of visibleBars.values()) {
    if (data.key[bar.operation] !== data.key[selected]) continue;
    const from = visibleBars.get(operations[(points.step[bar.operation] as number) - 1]);
    if (from)
      paths.order += `M${coordinates(from.bar.point, from.top)}L${coordinates(bar.point, top)}`;
  }
  const [lastOrderedBar, rejectedBar] = [
    visibleBars.get(operations.at(-1)),
    visibleBars.get(refusals[0]?.operation),
  ];
  if (lastOrderedBar && rejectedBar) {
    const x =
      (Math.max(lastOrderedBar.bar.point, rejectedBar.bar.left) + rejectedBar.bar.right) / 2;
    const edgeY = rejectedBar.top + (rejectedBar.top < lastOrderedBar.top ? barHeight : 0);
    paths.refused = `M${coordinates(lastOrderedBar.bar.point, lastOrderedBar.top)}L${coordinates(x, edgeY)}`;
  }
  return (
    <>
      {Object.entries(paths).map(([name, path]) => (
        <path class={`tl-${name}`} d={path} />
      ))}
    </>
  );
}

interface Span {
  readonly left: number;
  right: number;
}

interface SceneRow {
  /** Undefined for the "others" row, which merges the clients that exceed the row limit. */
  readonly row: number | undefined;
  readonly bars: Bar[];
  /** Runs of operations that are too narrow to draw separately, in screen pixels. */
  readonly runs: Span[];
}

/** With more rows than this, rows that are empty in the viewport are hidden. */
const fixedRowsMax = 12;
const rowsMax = 100;
const barsMax = 400;
const barWidthMin = 20;
const tickLabelGap = 70;
const bandsMax = 100;

/**
 * Chooses what to draw, so that the number of elements depends on the screen, not the history.
 * Pinned operations are drawn however narrow they are.
 */
function visibleRows(
  layout: Layout,
  view: Viewport,
  pinnedOperations: ReadonlySet<number | undefined>,
): SceneRow[] {
  const byRow = new Array<SceneRow | undefined>(layout.rows.length);
  const rowAt = (row: number): SceneRow => (byRow[row] ??= { row, bars: [], runs: [] });
  if (layout.rows.length <= fixedRowsMax) layout.rows.forEach((_, row) => rowAt(row));
  const widthMin = layout.bars.length <= barsMax ? 0 : barWidthMin;
  let barCount = 0;
  for (const bar of layout.bars) {
    if (bar.right < view.left) continue;
    const left = toScreen(view, bar.left);
    if (left > view.width) break;
    const right = toScreen(view, bar.right);
    const row = rowAt(bar.row);
    if (pinnedOperations.has(bar.operation) || (right - left >= widthMin && barCount < barsMax)) {
      row.bars.push(bar);
      barCount += 1;
    } else addRun(row.runs, left, right);
  }
  const rows = byRow.filter((row) => row !== undefined);
  return rows.length > rowsMax ? mergeUnlabelledRows(rows) : rows;
}

function addRun(runs: Span[], left: number, right: number): void {
  const last = runs[runs.length - 1];
  if (last !== undefined && left - last.right < 2) last.right = Math.max(last.right, right);
  else runs.push({ left, right });
}

/** Merges the rows that have no label to show. */
function mergeUnlabelledRows(rows: readonly SceneRow[]): SceneRow[] {
  const spans = rows.flatMap((row) => (row.bars.length === 0 ? row.runs : []));
  const runs: Span[] = [];
  for (const { left, right } of spans.sort((a, b) => a.left - b.left)) addRun(runs, left, right);
  const labelled = rows.filter(({ bars }) => bars.length > 0);
  return runs.length === 0 ? labelled : [{ row: undefined, bars: [], runs }, ...labelled];
}

/**
 * Returns the ticks of the time axis. They are placed only at events (calls, returns and
 * linearization points), because the axis is stretched unevenly and only events have an exact time.
 */
function visibleTicks(layout: Layout, view: Viewport): { x: number; text: string }[] {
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

/**
 * Returns the visible bands, which highlight intervals such as faults. Labels that would overlap go
 * on separate lines.
 */
function visibleBands(
  bands: readonly Band[],
  layout: Layout,
  view: Viewport,
): (Span & { label: string; line: number })[] {
  const toScreenX = (time: number): number => toScreen(view, positionOf(layout, time));
  const lineEnds: number[] = [];
  return bands
    .map(({ from, to, label }) => ({ from: toScreenX(from), to: toScreenX(to), label }))
    .filter(({ from, to }) => to >= 0 && from <= view.width)
    .sort((a, b) => a.from - b.from)
    .slice(0, bandsMax)
    .map(({ from, to, label }) => {
      const left = Math.max(-1, from);
      const freeLine = lineEnds.findIndex((end) => end < left);
      const line = freeLine === -1 ? lineEnds.length : freeLine;
      lineEnds[line] = left + 8 + label.length * characterWidth;
      return { left, right: clamp(to, left + 2, view.width + 1), label, line };
    });
}
