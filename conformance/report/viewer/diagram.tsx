/**
 * Draws the visible rows of a space-time diagram: a vertical lane per process, a row per step, and
 * an arrow per message. Time runs downwards.
 */
import type { VNode } from 'preact';
import { truncateText } from './markup.ts';
import type { BehaviourView } from '../views/reportPage.ts';
import type { MessageArrow, LaneLayout } from './lanes.ts';

export const rowHeight = 26;
export const lassoWidth = 14;
const messageArrowsMax = 500;

export const laneWidth = (name: string): number => Math.min(96, Math.max(30, 7 * name.length + 6));

/** Rows `from` up to, but excluding, `to`. */
export interface RowRange {
  readonly from: number;
  readonly to: number;
}

interface DiagramProps {
  readonly layout: LaneLayout;
  readonly range: RowRange;
  readonly current: number;
  /** The step, counted from 1, to which an infinite behaviour loops back, or `stuttering`. */
  readonly lasso: BehaviourView['lasso'];
}

type Point = readonly [x: number, y: number];

function arrow([x1, y1]: Point, [x2, y2]: Point): VNode {
  // A message from a process to itself curves away from the lane.
  const [viaX, viaY] = x1 === x2 ? [x1 + 26, (y1 + y2) / 2] : [x1, y1];
  const degrees = Math.round((Math.atan2(y2 - viaY, x2 - viaX) * 180) / Math.PI);
  return (
    <>
      <path class="arrow" d={`M${x1} ${y1}Q${viaX} ${viaY} ${x2} ${y2}`} />
      <path
        class="tip"
        d="M-5 0l-7 -3.5v7z"
        transform={`translate(${x2} ${y2}) rotate(${degrees})`}
      />
    </>
  );
}

export function Diagram({ layout, range, current, lasso }: DiagramProps): VNode {
  const { lanes, laneOfStep, messageArrows } = layout;
  let width = 0;
  const centres = lanes.map((name) => {
    width += laneWidth(name);
    return width - laneWidth(name) / 2;
  });
  const height = (range.to - range.from) * rowHeight;
  const x = (step: number): number => centres[laneOfStep[step] ?? 0]!;
  const y = (step: number): number => rowHeight * (step - range.from + 0.5);
  const messageArrow = ({ message, from, to }: MessageArrow): VNode => (
    <g class={from === current || to === current ? 'flight now' : 'flight'}>
      <title>{truncateText(message, 500)}</title>
      {to === undefined ? (
        <path class="undelivered" d={`M${x(from)} ${y(from)}l17 11`} />
      ) : (
        arrow([x(from), y(from)], [x(to), y(to)])
      )}
    </g>
  );
  const dot = (step: number): VNode =>
    laneOfStep[step] === undefined ? (
      <path class="start" d={`M10 ${y(step)}H${width - 10}`} />
    ) : (
      <circle class={step === current ? 'dot now' : 'dot'} cx={x(step)} cy={y(step)} r="4" />
    );
  return (
    <svg class="spacetime" width={width + lassoWidth} height={height} aria-hidden="true">
      <path class="lane" d={centres.map((centre) => `M${centre} 0V${height}`).join('')} />
      {messageArrows
        .filter(({ from, to = from }) => from < range.to && to >= range.from)
        .slice(-messageArrowsMax)
        .map(messageArrow)}
      {Array.from({ length: range.to - range.from }, (_, offset) => dot(range.from + offset))}
      {typeof lasso === 'number' && (
        <path
          class="lasso"
          d={`M${width - 4} ${y(laneOfStep.length - 1)}h12V${y(lasso - 1)}h-12l5 -4m-5 4l5 4`}
        />
      )}
    </svg>
  );
}
