/** The state of a timeline: what is shown, which operation is selected, and the viewport. */
import { useLayoutEffect, useMemo, useState } from 'preact/hooks';
import type { TimelineData } from '../../results/history/timeline.ts';
import type { TimelineAnalysis } from './explanation.tsx';
import { characterWidth, layOut, type Bar, type Layout } from './layout.ts';
import { filterOperations, offendersOf, pointsOf, type Filter } from './selection.ts';
import { clamp, readableView, reveal, toScreen, zoomBy } from './viewport.ts';
import type { UpdateViewport, Viewport } from './viewport.ts';

interface Settings extends Filter {
  readonly isToScale: boolean;
}

export interface TimelineState {
  readonly settings: Settings;
  readonly analysis: TimelineAnalysis;
  readonly layout: Layout;
  readonly view: Viewport;
  /** The width of the column of client names, in pixels. */
  readonly gutter: number;
  /** The bar of the selected operation. */
  readonly current: Bar;
  readonly configure: (change: Partial<Settings>) => void;
  readonly updateViewport: UpdateViewport;
  /** Zooms around the selected operation if it is visible. */
  readonly zoom: (factor: number) => void;
  readonly resetZoom: () => void;
  /** Selects an operation without scrolling. */
  readonly select: (operation: number) => void;
  /** Selects an operation and scrolls to it. */
  readonly goTo: (operation: number) => void;
}

const prerenderedWidth = 1140;
/** The space reserved for the chart's border and scrollbar, in pixels. */
const frameWidth = 14;

function useWidth(container: Element | undefined, staticWidth: number): number {
  const [width, setWidth] = useState(() => container?.clientWidth ?? staticWidth);
  useLayoutEffect(() => {
    if (container === undefined) return undefined;
    const observer = new ResizeObserver(() =>
      requestAnimationFrame(() => setWidth(container.clientWidth)),
    );
    observer.observe(container);
    return () => observer.disconnect();
  }, [container]);
  return width;
}

/** The hook that holds a timeline's state. The history must not be empty. */
export function useTimeline(
  data: TimelineData,
  container: Element | undefined,
  staticWidth = prerenderedWidth,
): TimelineState {
  const [settings, setSettings] = useState<Settings>({
    key: data.firstKey,
    isToScale: false,
    isOffendingOnly: false,
    showsFailed: false,
  });
  const [selected, setSelected] = useState<number | undefined>(undefined);
  const [userViewport, setUserViewport] = useState<Viewport | undefined>(undefined);
  const { key, isToScale } = settings;
  const points = useMemo(() => pointsOf(data), [data]);
  const offenders = useMemo(() => offendersOf(data, key), [data, key]);
  const layout = useMemo(() => {
    const operations = filterOperations(data, offenders, settings);
    return layOut(data, operations, { points, offenders, isToScale });
  }, [data, points, offenders, settings]);
  const barOf = (wanted: number | undefined): Bar | undefined =>
    wanted === undefined ? undefined : layout.bars.find(({ operation }) => operation === wanted);
  const [firstOffender] = offenders.keys();
  const current = (barOf(selected) ?? barOf(firstOffender) ?? layout.bars[0]) as Bar;

  const availableWidth = useWidth(container, staticWidth);
  const nameLength = data.clients.reduce((longest, name) => Math.max(longest, name.length), 6);
  const gutter = Math.round(Math.min(nameLength * characterWidth + 16, availableWidth / 5));
  const width = Math.max(100, availableWidth - gutter - frameWidth);
  const defaultViewport = readableView(width, layout.width, current);
  const view = { ...(userViewport ?? defaultViewport), width };
  const updateViewport: UpdateViewport = (change) =>
    setUserViewport((latest) => change({ ...(latest ?? view), width }));
  const [left, right] = [toScreen(view, current.left), toScreen(view, current.right)];
  const anchor = right < 0 || left > width ? width / 2 : clamp((left + right) / 2, 0, width);
  return {
    settings,
    analysis: { data, points, offenders },
    layout,
    view,
    gutter,
    current,
    updateViewport,
    configure: (change) => {
      setSettings({ ...settings, ...change });
      setUserViewport(undefined);
      if (change.key !== undefined) setSelected(undefined);
    },
    zoom: (factor) => updateViewport((viewport) => zoomBy(viewport, factor, anchor)),
    resetZoom: () => setUserViewport(defaultViewport),
    select: (operation) => {
      setSelected(operation);
      setUserViewport(view);
    },
    goTo: (operation) => {
      setSelected(operation);
      updateViewport((viewport) => reveal(viewport, barOf(operation)));
    },
  };
}
