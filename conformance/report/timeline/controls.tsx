/**
 * The timeline's controls: key selection, search, zoom, and the chart's pointer and keyboard
 * handling.
 */
import type { ComponentChildren, VNode } from 'preact';
import { useLayoutEffect, useMemo, useRef, useState } from 'preact/hooks';
import type { TimelineKey } from '../../results/history/timeline.ts';
import { leftRange, pan, scrollTo, zoomBy } from './viewport.ts';
import type { UpdateViewport, Viewport } from './viewport.ts';

const optionsMax = 200;
const dragThresholdPx = 4;
const sliderSteps = 1000;

interface KeySelectorProps {
  readonly keys: readonly TimelineKey[];
  readonly chosen: number | undefined;
  readonly onChoose: (key: number | undefined) => void;
}

export function KeySelector({ keys, chosen, onChoose }: KeySelectorProps): VNode {
  const [filter, setFilter] = useState('');
  const options = useMemo(() => {
    const matching = keys
      .map(({ name, order }, key) => ({ key, name, fails: order?.isComplete === false }))
      .filter(({ key, name }) => key === chosen || name.includes(filter))
      .sort((a, b) => Number(b.fails) - Number(a.fails));
    const listed = matching.filter(({ key }, index) => key === chosen || index < optionsMax);
    const unlistedCount = matching.length - listed.length;
    return (
      <>
        {listed.map(({ key, name, fails: hasViolation }) => (
          <option key={key} value={key}>
            {hasViolation ? `${name} (violation)` : name}
          </option>
        ))}
        {unlistedCount > 0 && <option disabled>{unlistedCount} more: use the filter</option>}
      </>
    );
  }, [keys, chosen, filter]);
  return (
    <>
      <select
        aria-label="Key"
        value={chosen ?? 'all'}
        onChange={({ currentTarget: { value } }) =>
          onChoose(value === 'all' ? undefined : Number(value))
        }
      >
        <option value="all">All {keys.length} keys</option>
        {options}
      </select>
      {keys.length > optionsMax && (
        <input
          type="search"
          aria-label="Filter keys"
          placeholder="Filter keys"
          onInput={({ currentTarget }) => setFilter(currentTarget.value)}
        />
      )}
    </>
  );
}

/** `onFind` returns whether anything matched. */
export function SearchBox({ onFind }: { readonly onFind: (text: string) => boolean }): VNode {
  const [hasFailed, setFailed] = useState(false);
  return (
    <>
      <input
        type="search"
        aria-label="Find an operation"
        placeholder="Find, then Enter"
        onKeyDown={({ key, currentTarget }) =>
          setFailed(key === 'Enter' && !onFind(currentTarget.value))
        }
      />
      <span aria-live="polite">{hasFailed && 'No match'}</span>
    </>
  );
}

interface ZoomProps {
  readonly view: Viewport;
  readonly updateViewport: UpdateViewport;
  readonly zoom: (factor: number) => void;
  readonly onReset: () => void;
}

export function ZoomControls({ view, updateViewport, zoom, onReset }: ZoomProps): VNode {
  const [low, high] = leftRange(view);
  const step = (high - low) / sliderSteps;
  const isAllVisible = (high - low) * view.zoom < 1;
  return (
    <div class="tl-controls">
      <button aria-label="Zoom out" onClick={() => zoom(0.5)}>
        −
      </button>
      <button aria-label="Zoom in" onClick={() => zoom(2)}>
        +
      </button>
      <button onClick={() => zoom(0)}>Fit all</button>
      <button onClick={onReset}>Reset zoom</button>
      <input
        type="range"
        aria-label="Position in the history"
        max={sliderSteps}
        disabled={isAllVisible}
        value={isAllVisible ? 0 : Math.round((view.left - low) / step)}
        onInput={({ currentTarget: { valueAsNumber } }) =>
          updateViewport((current) => scrollTo(current, low + valueAsNumber * step))
        }
      />
    </div>
  );
}

interface ChartSurfaceProps {
  readonly updateViewport: UpdateViewport;
  /** The width of the column of client names, in pixels. */
  readonly gutter: number;
  readonly selected: number;
  /** Returns whether the key was handled. */
  readonly onKey: (event: KeyboardEvent) => boolean;
  readonly children: ComponentChildren;
}

export function ChartSurface({
  updateViewport,
  gutter,
  selected,
  onKey,
  children,
}: ChartSurfaceProps): VNode {
  const element = useRef<HTMLDivElement>(null);
  const dragStartX = useRef<number | undefined>(undefined);
  const anchorOf = ({ clientX }: MouseEvent): number =>
    clientX - gutter - (element.current?.getBoundingClientRect().left ?? 0);
  useLayoutEffect(() => {
    // scrollIntoView would also scroll the report around the chart.
    const chart = element.current;
    const top = chart?.querySelector<HTMLElement>('.tl-selected')?.offsetTop;
    if (!chart || top === undefined) return;
    const isVisible = top >= chart.scrollTop && top + 60 <= chart.scrollTop + chart.clientHeight;
    if (!isVisible) chart.scrollTop = top - chart.clientHeight / 2;
  }, [selected]);
  return (
    <div
      ref={element}
      class="tl-chart"
      style={{ '--gutter': `${gutter}px` }}
      role="application"
      aria-label="Timeline. Arrow keys select an operation."
      tabIndex={0}
      onKeyDown={(event) => {
        if (event.ctrlKey || event.metaKey || event.altKey) return;
        if (onKey(event)) event.preventDefault();
      }}
      onWheel={(event) => {
        const { deltaX, deltaY } = event;
        if (event.ctrlKey || event.metaKey) {
          updateViewport((view) => zoomBy(view, 2 ** (-deltaY / 200), anchorOf(event)));
        } else if (event.shiftKey || Math.abs(deltaX) > Math.abs(deltaY)) {
          updateViewport((view) => pan(view, deltaX || deltaY));
        } else return;
        event.preventDefault();
      }}
      onDblClick={(event) => updateViewport((view) => zoomBy(view, 4, anchorOf(event)))}
      onPointerDown={({ clientX }) => (dragStartX.current = clientX)}
      onPointerUp={() => (dragStartX.current = undefined)}
      onPointerMove={({ buttons, clientX, pointerId, currentTarget }) => {
        if (buttons !== 1 || dragStartX.current === undefined) return;
        const distance = dragStartX.current - clientX;
        const isDragging = currentTarget.hasPointerCapture(pointerId);
        if (!isDragging && Math.abs(distance) < dragThresholdPx) return;
        // Capturing the pointer also prevents the end of a drag from clicking an operation.
        currentTarget.setPointerCapture(pointerId);
        dragStartX.current = clientX;
        updateViewport((view) => pan(view, distance));
      }}
    >
      {children}
    </div>
  );
}
