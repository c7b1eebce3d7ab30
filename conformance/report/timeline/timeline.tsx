/** The timeline of a client history, shared by `linearize --html` and the HTML reports. */
import type { VNode } from 'preact';
import { Chart } from './chart.tsx';
import { SearchBox, KeySelector, ChartSurface, ZoomControls } from './controls.tsx';
import { outcomes, type TimelineData } from '../../results/history/timeline.ts';
import { Legend, OffenderList, OperationDetails } from './explanation.tsx';
import { stepAlongOrder, barAfterKeyPress, nextMatch, orderOf } from './selection.ts';
import { useTimeline, type TimelineState } from './useTimeline.ts';
import { pan } from './viewport.ts';

interface TimelineProps {
  readonly data: TimelineData;
  /** The element to fill. Without one, the timeline is a static picture. */
  readonly container?: Element;
  /** The width of a static picture, in pixels. */
  readonly staticWidth?: number;
  /** Omits the controls and the legend, for a short history that has a caption. */
  readonly isCompact?: boolean;
}

export function Timeline(props: TimelineProps): VNode {
  return props.data.label.length === 0 ? <p>The history is empty.</p> : <Viewer {...props} />;
}

function Viewer({ data, container, staticWidth, isCompact = false }: TimelineProps): VNode {
  const state = useTimeline(data, container, staticWidth);
  const { analysis, layout, view, updateViewport, settings } = state;
  const selected = state.current.operation;
  const earlierUnorderedCount = layout.unresolved.filter(({ right }) => right < view.left).length;
  const isInteractive = container !== undefined;
  const chart = (
    <ChartSurface
      updateViewport={updateViewport}
      gutter={state.gutter}
      selected={selected}
      onKey={(event) => handleKey(state, event)}
    >
      <Chart
        showsOnlyOrder={isCompact}
        analysis={analysis}
        layout={layout}
        view={view}
        selected={selected}
        onSelect={state.select}
      />
    </ChartSurface>
  );
  const details = isInteractive && <OperationDetails analysis={analysis} operation={selected} />;
  if (isCompact) {
    return (
      <>
        {chart}
        {details}
      </>
    );
  }
  return (
    <>
      <OffenderList analysis={analysis} onSelect={isInteractive ? state.goTo : undefined} />
      {isInteractive && <Toolbar {...state} />}
      {details}
      {isInteractive && (
        <ZoomControls
          view={view}
          updateViewport={updateViewport}
          zoom={state.zoom}
          onReset={state.resetZoom}
        />
      )}
      {chart}
      <Legend hasOrder={orderOf(data, selected) !== undefined} />
      <p class="tl-help">
        {isInteractive
          ? `${layout.bars.length} of ${data.label.length} operations. `
          : `A static view of a history of ${data.label.length} operations. `}
        {earlierUnorderedCount > 0 &&
          `Indeterminate operations called earlier and not ordered: ${earlierUnorderedCount}. `}
        {!settings.isToScale && 'Time is stretched to fit the labels; events keep their order. '}
        {isInteractive &&
          'Drag or Shift+←/→ to pan; Ctrl+wheel, + or − to zoom, 0 to reset; ' +
            'arrows, Home and End to select; n and p to follow the order.'}
      </p>
      {data.notes.map((note) => (
        <p class="tl-help">{note}</p>
      ))}
    </>
  );
}

function Toolbar({ analysis, layout, current, settings, configure, goTo }: TimelineState): VNode {
  const { data, offenders } = analysis;
  const { isToScale, isOffendingOnly, showsFailed } = settings;
  const followOrder = (direction: 1 | -1): void =>
    goTo(stepAlongOrder(data, layout, current, direction).operation);
  const find = (text: string): boolean => {
    const match = nextMatch(data, layout, current, text);
    if (match) goTo(match.operation);
    return match !== undefined;
  };
  return (
    <div class="tl-controls">
      {data.keys.length > 1 && (
        <KeySelector
          keys={data.keys}
          chosen={settings.key}
          onChoose={(key) => configure({ key })}
        />
      )}
      {offenders.size > 0 && (
        <button
          aria-pressed={isOffendingOnly}
          onClick={() => configure({ isOffendingOnly: !isOffendingOnly })}
        >
          Offending only
        </button>
      )}
      <button aria-pressed={isToScale} onClick={() => configure({ isToScale: !isToScale })}>
        Time to scale
      </button>
      {data.outcome.includes(outcomes.indexOf('fail')) && (
        <button aria-pressed={showsFailed} onClick={() => configure({ showsFailed: !showsFailed })}>
          Show failed
        </button>
      )}
      {orderOf(data, current.operation) && (
        <>
          <button onClick={() => followOrder(-1)}>Previous step</button>
          <button onClick={() => followOrder(1)}>Next step</button>
        </>
      )}
      <SearchBox onFind={find} />
    </div>
  );
}

function handleKey(state: TimelineState, { key, shiftKey }: KeyboardEvent): boolean {
  if (shiftKey && (key === 'ArrowLeft' || key === 'ArrowRight')) {
    state.updateViewport((view) => pan(view, (key === 'ArrowLeft' ? -0.5 : 0.5) * view.width));
  } else if (key === '+' || key === '=') state.zoom(2);
  else if (key === '-') state.zoom(0.5);
  else if (key === '0') state.resetZoom();
  else {
    const bar = barAfterKeyPress(key, state.analysis.data, state.layout, state.current);
    if (bar === undefined) return false;
    state.goTo(bar.operation);
  }
  return true;
}
