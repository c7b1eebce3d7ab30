/** The visible part of a layout, and how zooming and panning change it. */
import type { Bar } from './layout.ts';

export interface Viewport {
  /** The layout position at the left edge. */
  readonly left: number;
  readonly zoom: number;
  /** In screen pixels. */
  readonly width: number;
  /** The width of the whole layout. */
  readonly extent: number;
}

export type UpdateViewport = (change: (view: Viewport) => Viewport) => void;

const margin = 14;
const zoomMax = 1e6;

export const clamp = (value: number, low: number, high: number): number =>
  Math.max(low, Math.min(high, value));

export const toScreen = ({ left, zoom }: Viewport, x: number): number => (x - left) * zoom;

const zoomToFit = ({ width, extent }: Viewport): number => (width - 2 * margin) / extent;

export function leftRange({ zoom, width, extent }: Viewport): [low: number, high: number] {
  const low = -margin / zoom;
  return [low, Math.max(low, extent - (width - margin) / zoom)];
}

export const scrollTo = (view: Viewport, left: number): Viewport => ({
  ...view,
  left: clamp(left, ...leftRange(view)),
});

export const pan = (view: Viewport, pixels: number): Viewport =>
  scrollTo(view, view.left + pixels / view.zoom);

/** Zooms around the screen position `anchor`. A factor of 0 fits the whole layout. */
export function zoomBy(view: Viewport, factor: number, anchor = view.width / 2): Viewport {
  const zoom = clamp(view.zoom * factor, zoomToFit(view), zoomMax);
  return scrollTo({ ...view, zoom }, view.left + anchor / view.zoom - anchor / zoom);
}

/**
 * Scrolls to a bar unless it is visible, leaving most of the space for the operations before it.
 */
export function reveal(view: Viewport, bar: Bar | undefined): Viewport {
  if (bar === undefined) return view;
  const [left, right] = [toScreen(view, bar.left), toScreen(view, bar.right)];
  if (left >= 0 && right <= view.width) return view;
  const spareWidth = view.width - (right - left);
  if (spareWidth >= 0) return pan(view, left - 0.9 * spareWidth);
  const focus = Number.isNaN(bar.point) ? right : toScreen(view, bar.point);
  return pan(view, focus - (Number.isNaN(bar.point) ? 0.9 : 0.25) * view.width);
}

/** Returns a viewport that shows `bar` at a zoom level at which labels fit. */
export function readableView(width: number, extent: number, bar: Bar | undefined): Viewport {
  return reveal(zoomBy({ left: -margin, zoom: 1, width, extent }, 1, 0), bar);
}
