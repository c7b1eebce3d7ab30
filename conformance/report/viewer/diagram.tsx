/**
 * Draws a space-time diagram, for a trace or a schedule. It needs no script: its parts are items of
 * the caller's CSS grid, so they follow rows of any height.
 *
 * The grid has a row per visible event. Its first column is the caller's, and the lanes follow. A
 * dot's centre is `--x` right of its cell's corner, and `--y` below it.
 */
import type { VNode } from 'preact';
import { columnCount, type DiagramLayout, type MessageArrow } from './diagramLayout.ts';
import { truncateText } from './markup.ts';

/** The height of all rows in a diagram that shows only a range of them. */
export const rowHeight = 26;
const arrowsMax = 500;
const colourCount = 6;

export const colourOf = (lane: number): string => `--lane:var(--lane${lane % colourCount})`;
export const gridColumn = (column: number): number => column + 2;

/** Rows `from` up to, but excluding, `to`. */
export interface RowRange {
  readonly from: number;
  readonly to: number;
}

interface DiagramProps {
  readonly layout: DiagramLayout;
  readonly range?: RowRange;
  readonly current?: number;
  /** The row to which an infinite behaviour returns after the last. It takes one more column. */
  readonly loopRow?: number | undefined;
}

/** A straight arrow would pass through the other receivers of a broadcast, so arrows curve. */
const paths = {
  'to-right': 'M0 0C0 .55 .45 1 1 1',
  'to-left': 'M1 0C1 .55 .55 1 0 1',
  'to-self': 'M0 0C1 0 1 1 0 1',
  undelivered: 'M0 0L1 1',
  lasso: 'M0 1H1V0H0',
};

function Curve(props: { readonly shape: keyof typeof paths; readonly title?: string }): VNode {
  return (
    <svg viewBox="0 0 1 1" preserveAspectRatio="none">
      <path d={paths[props.shape]}>{props.title && <title>{props.title}</title>}</path>
    </svg>
  );
}

export function Diagram({ layout, current, loopRow, ...props }: DiagramProps): VNode {
  const { events, spans, arrows } = layout;
  const { range = { from: 0, to: events.length } } = props;
  const gridRow = (row: number): number => row - range.from + 1;
  const columnOf = (row: number): number =>
    gridColumn(spans.get(events[row]!.lane ?? 0)?.column ?? 0);
  const endColumn = gridColumn(columnCount(spans));

  /** The area from one dot to another. Margins stand in for the rows outside the range. */
  const area = (from: number, to: number, ...columns: number[]): string => {
    const top = Math.max(from, range.from);
    const bottom = Math.max(top + 1, Math.min(to, range.to));
    const lines = [gridRow(top), Math.min(...columns), gridRow(bottom), Math.max(...columns)];
    const margins = [from - top, bottom - to].map((rows) => `${rows * rowHeight}px`);
    return `grid-area:${lines.join('/')};margin-block:${margins.join(' ')}`;
  };
  const arrow = ({ from, to, message = '' }: MessageArrow): VNode => {
    const [start, end] = [columnOf(from), columnOf(to ?? from)];
    const direction = start < end ? 'to-right' : start > end ? 'to-left' : 'to-self';
    const shape = to === undefined ? 'undelivered' : direction;
    const isCurrent = current !== undefined && (from === current || to === current);
    return (
      <span
        class={`lane-arrow ${shape}${isCurrent ? ' now' : ''}`}
        style={area(from, to ?? from + 1, start, end)}
      >
        <Curve shape={shape} title={truncateText(message, 500)} />
      </span>
    );
  };
  const dot = (row: number): VNode | false => {
    const { lane, kind } = events[row]!;
    if (kind === 'initial')
      return <span class="lane-start" style={`grid-area:${gridRow(row)}/2/auto/${endColumn}`} />;
    return (
      lane !== undefined && (
        <span
          class={row === current ? 'lane-dot now' : 'lane-dot'}
          data-kind={kind}
          style={`grid-area:${gridRow(row)}/${columnOf(row)};${colourOf(lane)}`}
        />
      )
    );
  };
  const lines = [...spans].flatMap(([lane, { column, first, last }]) => {
    const [from, to] = [Math.max(first, range.from), Math.min(last, range.to)];
    const style = `${area(from, to, gridColumn(column))};${colourOf(lane)}`;
    return from < to ? [<span class="lane-line" style={style} />] : [];
  });
  return (
    <span class="diagram" aria-hidden="true">
      {lines}
      {arrows
        .filter(({ from, to = from }) => from < range.to && to >= range.from)
        .slice(-arrowsMax)
        .map(arrow)}
      {Array.from({ length: range.to - range.from }, (_, offset) => dot(range.from + offset))}
      {loopRow !== undefined && loopRow < range.to && (
        <span class="lane-arrow lasso now" style={area(loopRow, events.length - 1, endColumn)}>
          <Curve shape="lasso" />
        </span>
      )}
    </span>
  );
}

export const diagramStyle = `
:root{--lane0:#2f57d0;--lane1:#9c36b5;--lane2:#0b7276;--lane3:#a34a00;--lane4:#4d6b00;--lane5:#b02a6b}
@media (prefers-color-scheme:dark){:root{--lane0:#8ba7ff;--lane1:#e0a0f5;--lane2:#5fd0d0;--lane3:#ffb070;--lane4:#b5d56a;--lane5:#ff9cc8}}
.diagram{display:contents}
.diagram>*{translate:var(--x) var(--y);pointer-events:none}
.lane-line{width:2px;margin-left:-1px;background:var(--lane);opacity:var(--line-opacity,.55)}
.lane-start{height:3px;margin:-1.5px -5px;border-radius:2px;background:var(--muted)}
.lane-dot{z-index:1;width:10px;height:10px;margin:-5px;border:2px solid var(--lane);border-radius:50%;background:var(--lane)}
.lane-dot:is([data-kind=begin],[data-kind=step]:not(.now)){background:var(--paper)}
.lane-dot[data-kind=return]{border-radius:1px}
.lane-dot:is([data-kind=fault],[data-kind=crash]){border-color:var(--bad);background:var(--bad);border-radius:0;rotate:45deg}
.lane-arrow{position:relative;color:var(--muted)}
.lane-arrow.now{color:var(--accent);stroke-width:1.75}
.lane-arrow svg{position:absolute;width:100%;height:100%;min-height:1px;overflow:visible;fill:none;stroke:currentColor}
.lane-arrow path{vector-effect:non-scaling-stroke;pointer-events:stroke}
.lane-arrow:not(.undelivered)::after{content:'';position:absolute;left:1px;bottom:-4px;border:4px solid transparent;border-right:7px solid}
.lane-arrow.to-right::after{left:auto;right:1px;scale:-1 1}
.lane-arrow.to-self{width:26px}
.lane-arrow.undelivered{width:17px;height:11px;stroke-dasharray:2 2}
.lane-arrow.lasso{left:10px;width:13px}
.lane-arrow.lasso::after{left:-5px;top:-4px;bottom:auto}
`;
