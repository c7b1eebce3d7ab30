/** Lists the steps of a trace beside its space-time diagram. Only the visible rows are rendered. */
import type { VNode } from 'preact';
import { useEffect, useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import { truncateText } from './markup.ts';
import type { BehaviourView } from '../views/reportPage.ts';
import { Diagram, rowHeight, type RowRange } from './diagram.tsx';
import { traceLayout, type TraceStep } from './diagramLayout.ts';
import { faultOf, StepMark } from './stepMark.tsx';

/**
 * The range of rendered rows moves by whole blocks of this many rows, so that most scroll events
 * render nothing.
 */
const blockRows = 8;
const lassoWidth = 14;
const characterWidth = 7;
const cellPadding = 18;
const titleLengthMax = 10;
const cellLengthMax = 32;

const laneWidth = (name: string): number => Math.min(96, Math.max(30, 7 * name.length + 6));

/** The diagram's grid lines run through the centres of the lanes' headings. */
function gridColumns(lanes: readonly string[]): string {
  const halves = lanes.map((name) => laneWidth(name) / 2);
  return [...halves.map((half, i) => `${half + (halves[i - 1] ?? 0)}px`), 0].join(' ');
}

export interface TraceColumn {
  readonly title: string;
  readonly cell: (step: number) => string | undefined;
}

interface TraceListProps {
  readonly id: string;
  readonly steps: readonly TraceStep[];
  readonly lasso: BehaviourView['lasso'];
  readonly current: number;
  /** Without this callback, the list is static and renders all its rows. */
  readonly onSelect?: (step: number) => void;
  readonly columns?: readonly TraceColumn[];
  readonly onRange?: (range: RowRange) => void;
}

export function argumentText(args: TraceStep['args']): string {
  return args
    .map(({ name, value }) => `${name && `${name} = `}${truncateText(value, 200)}`)
    .join(', ');
}

export function StepTitle({
  step,
  index,
}: {
  readonly step: TraceStep;
  readonly index: number;
}): VNode {
  return (
    <>
      <span class="number">{step.number ?? index + 1}</span>{' '}
      <span class="action">
        {step.action ?? step.label ?? (index === 0 ? 'Initial state' : 'Unknown action')}
        {step.args.length > 0 && <span class="args">({argumentText(step.args)})</span>}
      </span>
    </>
  );
}

/** Fits the title and the values in these rows, unless they are long. In pixels. */
function columnWidth(column: TraceColumn, { from, to }: RowRange): number {
  const lengths = Array.from({ length: to - from }, (_, i) => column.cell(from + i)?.length ?? 0);
  const length = Math.max(Math.min(column.title.length, titleLengthMax), ...lengths);
  return Math.min(length, cellLengthMax) * characterWidth + cellPadding;
}

function cell(column: TraceColumn, step: number, width: number): VNode {
  const text = column.cell(step);
  const truncated = truncateText(text ?? '', 500);
  return (
    <code
      class={text === column.cell(step - 1) ? 'cell muted' : 'cell'}
      style={`width:${width}px`}
      title={truncated}
    >
      {truncated}
    </code>
  );
}

export function TraceList(props: TraceListProps): VNode {
  const { id, steps, lasso, current, onSelect, columns = [], onRange } = props;
  const layout = useMemo(() => traceLayout(steps), [steps]);
  const fault = useMemo(() => faultOf(steps), [steps]);
  const scroller = useRef<HTMLDivElement>(null);
  const [block, setBlock] = useState(0);
  const [visibleRowCount, setVisibleRowCount] = useState(
    onSelect === undefined ? steps.length : blockRows,
  );
  const from = Math.min(steps.length, Math.max(0, block - 1) * blockRows);
  const to = Math.min(steps.length, (block + 2) * blockRows + visibleRowCount);

  const measure = (): void => {
    if (scroller.current === null) return;
    setBlock(Math.floor(scroller.current.scrollTop / rowHeight / blockRows));
    setVisibleRowCount(Math.ceil(scroller.current.clientHeight / rowHeight));
  };
  useEffect(() => {
    const observer = new ResizeObserver(measure);
    observer.observe(scroller.current!);
    return () => observer.disconnect();
  }, []);
  useLayoutEffect(() => {
    const element = scroller.current!;
    const minScrollTop = (current + 3) * rowHeight - element.clientHeight;
    element.scrollTop = Math.min(
      Math.max(element.scrollTop, minScrollTop),
      (current - 1) * rowHeight,
    );
    measure();
  }, [current, steps, visibleRowCount]);
  useEffect(() => onRange?.({ from, to }), [from, to]);

  const indent = layout.lanes.reduce((sum, name) => sum + laneWidth(name), lassoWidth);
  const widths = columns.map((column) => columnWidth(column, { from, to }));
  const columnsWidth = widths.reduce((sum, width) => sum + width, 0);
  const row = (step: TraceStep, index: number): VNode => (
    <div
      key={index}
      id={`${id}-${index}`}
      role="option"
      aria-selected={index === current}
      aria-posinset={index + 1}
      aria-setsize={steps.length}
    >
      <StepTitle step={step} index={index} />
      <StepMark step={step} isAtFault={index === fault} />
      <span class="changed">{index > 0 && columns.length === 0 && step.changed.join(', ')}</span>
      {columns.map((column, i) => cell(column, index, widths[i]!))}
    </div>
  );
  return (
    <div
      class="run"
      id={id}
      ref={scroller}
      role="listbox"
      aria-label="Steps"
      tabIndex={0}
      aria-activedescendant={current >= from && current < to ? `${id}-${current}` : undefined}
      onScroll={measure}
    >
      <div
        style={`--indent:${indent}px;--cells:${columnsWidth}px;height:${(steps.length + 1) * rowHeight}px`}
      >
        <div class="lanes" aria-hidden="true">
          {layout.lanes.map((name) => (
            <span style={`width:${laneWidth(name)}px`} title={truncateText(name, 500)}>
              {truncateText(name, 40)}
            </span>
          ))}
          <div>Step ↓</div>
          {columns.map(({ title }, i) => (
            <code class="cell" style={`width:${widths[i]}px`} title={title}>
              {title}
            </code>
          ))}
        </div>
        <div
          class="rows"
          style={`top:${from * rowHeight}px`}
          onClick={({ clientY, currentTarget }) =>
            onSelect?.(
              from + Math.floor((clientY - currentTarget.getBoundingClientRect().top) / rowHeight),
            )
          }
        >
          {steps.slice(from, to).map((step, offset) => row(step, from + offset))}
          <span class="spacetime" style={`grid-template-columns:${gridColumns(layout.lanes)}`}>
            <Diagram
              layout={layout}
              range={{ from, to }}
              current={current}
              loopRow={typeof lasso === 'number' ? lasso - 1 : undefined}
            />
          </span>
        </div>
      </div>
    </div>
  );
}
