/** The operation that a key press or a search selects. */
import type { TimelineData } from './data.ts';
import type { Bar, Layout } from './layout.ts';
import { orderOf } from './selection.ts';

type Direction = 1 | -1;

/** Returns undefined if the key does not move the selection. */
export function barAfterKey(
  key: string,
  data: TimelineData,
  layout: Layout,
  current: Bar,
): Bar | undefined {
  const { bars } = layout;
  switch (key) {
    case 'ArrowLeft':
      return bars[bars.indexOf(current) - 1] ?? current;
    case 'ArrowRight':
      return bars[bars.indexOf(current) + 1] ?? current;
    case 'ArrowUp':
      return nearestInRow(layout, current, -1);
    case 'ArrowDown':
      return nearestInRow(layout, current, 1);
    case 'Home':
      return bars[0];
    case 'End':
      return bars.at(-1);
    case 'p':
      return alongOrder(data, layout, current, -1);
    case 'n':
      return alongOrder(data, layout, current, 1);
    default:
      return undefined;
  }
}

function nearestInRow({ bars }: Layout, current: Bar, direction: Direction): Bar {
  const distance = (bar: Bar): number => Math.abs(bar.left - current.left);
  const row = bars.filter((bar) => bar.row === current.row + direction);
  return row.reduce((a, b) => (distance(b) < distance(a) ? b : a), row[0] ?? current);
}

/** Follows the key's order, which ends in the operation that blocks it. */
export function alongOrder(
  data: TimelineData,
  { bars }: Layout,
  current: Bar,
  direction: Direction,
): Bar {
  const key = data.key[current.operation];
  const blocked = orderOf(data, current.operation)?.refusals[0]?.operation;
  const steps = orderOf(data, current.operation)?.operations ?? [];
  const shown = new Array<Bar | undefined>(data.label.length);
  for (const bar of bars) if (data.key[bar.operation] === key) shown[bar.operation] = bar;
  const path = [...steps, ...(blocked === undefined ? [] : [blocked])]
    .map((operation) => shown[operation])
    .filter((bar) => bar !== undefined);
  const at = path.indexOf(current);
  if (at !== -1) return path[at + direction] ?? current;
  const earlier = path.filter(({ point }) => point < current.right).length;
  return path[direction === 1 ? earlier : earlier - 1] ?? current;
}

/** The next operation whose label contains the text, wrapping around at the end. */
export function nextMatch(
  data: TimelineData,
  { bars }: Layout,
  current: Bar,
  text: string,
): Bar | undefined {
  const wanted = text.toLowerCase();
  const matches = ({ operation }: Bar): boolean =>
    (data.label[operation] ?? '').toLowerCase().includes(wanted);
  return bars.slice(bars.indexOf(current) + 1).find(matches) ?? bars.find(matches);
}
