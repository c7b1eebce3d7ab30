/**
 * Selects timeline operations by filter, key press or search, and derives the linearization points
 * and the offenders. An offender is an operation that is involved in the violation, or that cannot
 * extend the longest legal order.
 */
import {
  outcomes,
  type KeyOrder,
  type OperationOutcome,
  type TimelineData,
} from '../../results/history/timeline.ts';
import type { Bar, Layout } from './layout.ts';

export interface LinearizationPoints {
  /** Each operation's position in its key's order, or -1. */
  readonly step: Int32Array;
  /** The earliest time at which that order lets the operation take effect. */
  readonly time: Float64Array;
}

export interface Offender {
  /** Labels the operation in the list and the chart. The involved ones count in the order of their calls. */
  readonly number: number;
  /**
   * Why the operation cannot come next in the order. Set only if real time would allow it to come
   * next.
   */
  readonly why: string | undefined;
  /**
   * False if the operation is not part of the violation, but only another candidate for the next
   * step.
   */
  readonly isInvolved: boolean;
  /** Whether it is the one that cannot come next. If none is, all involved operations are to blame. */
  readonly isToBlame: boolean;
}

export type Offenders = ReadonlyMap<number, Offender>;

export const outcomeOf = (data: TimelineData, operation: number): OperationOutcome =>
  outcomes[data.outcome[operation] as number] as OperationOutcome;

export const orderOf = (data: TimelineData, operation: number): KeyOrder | undefined =>
  data.keys[data.key[operation] as number]?.order;

export function pointsOf(data: TimelineData): LinearizationPoints {
  const step = new Int32Array(data.label.length).fill(-1);
  const time = new Float64Array(data.label.length).fill(NaN);
  for (const { order } of data.keys) {
    let now = -Infinity;
    order?.operations.forEach((operation, index) => {
      now = Math.max(now, data.invoke[operation] as number);
      step[operation] = index;
      time[operation] = now;
    });
  }
  return { step, time };
}

/**
 * Lists the offenders in this order: the first operation that cannot extend the longest legal
 * order, the other operations involved in the violation, and the other candidates for the next
 * step. `refusals` holds the operations that cannot extend that order.
 */
export function offendersOf(data: TimelineData, key: number | undefined): Offenders {
  const isShown = (operation: number): boolean => key === undefined || data.key[operation] === key;
  const keyRefusals = key === undefined ? undefined : data.keys[key]?.order?.refusals;
  const refusals = (keyRefusals ?? data.refusals).filter(({ operation }) => isShown(operation));
  const reasons = new Map(refusals.map(({ operation, why }) => [operation, why]));
  const rejectedOperations = [...reasons.keys()];
  const involved = new Set([...rejectedOperations.slice(0, 1), ...data.involved.filter(isShown)]);
  const others = rejectedOperations.filter((operation) => !involved.has(operation));
  const byCall = [...involved].sort((a, b) => data.invoke[a]! - data.invoke[b]! || a - b);
  const numbers = new Map([...byCall, ...others].map((operation, index) => [operation, index + 1]));
  return new Map(
    [...involved, ...others].map((operation) => [
      operation,
      {
        number: numbers.get(operation)!,
        why: reasons.get(operation),
        isInvolved: involved.has(operation),
        isToBlame: operation === (rejectedOperations[0] ?? operation),
      },
    ]),
  );
}

export interface Filter {
  /** Undefined selects all keys. */
  readonly key: number | undefined;
  readonly isOffendingOnly: boolean;
  readonly showsFailed: boolean;
}

/**
 * Returns the operations that pass the filter. A condition that would hide all of them is ignored.
 */
export function filterOperations(
  data: TimelineData,
  offenders: Offenders,
  filter: Filter,
): number[] {
  const { key, isOffendingOnly, showsFailed } = filter;
  if (isOffendingOnly && offenders.size > 0) return [...offenders.keys()];
  const keyOperations = [...data.key.keys()].filter(
    (operation) => key === undefined || data.key[operation] === key,
  );
  const withoutFailed = keyOperations.filter(
    (operation) => outcomeOf(data, operation) !== 'fail' || offenders.has(operation),
  );
  return showsFailed || withoutFailed.length === 0 ? keyOperations : withoutFailed;
}

type Direction = 1 | -1;

/**
 * Returns the bar that a key press selects, or undefined if the key does not move the selection.
 */
export function barAfterKeyPress(
  pressedKey: string,
  data: TimelineData,
  layout: Layout,
  current: Bar,
): Bar | undefined {
  const { bars } = layout;
  switch (pressedKey) {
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
      return stepAlongOrder(data, layout, current, -1);
    case 'n':
      return stepAlongOrder(data, layout, current, 1);
    default:
      return undefined;
  }
}

function nearestInRow({ bars }: Layout, current: Bar, direction: Direction): Bar {
  const distance = (bar: Bar): number => Math.abs(bar.left - current.left);
  const row = bars.filter((bar) => bar.row === current.row + direction);
  return row.reduce((a, b) => (distance(b) < distance(a) ? b : a), row[0] ?? current);
}

/**
 * Moves one step along the key's order. After an incomplete order comes the first operation that
 * cannot extend it.
 */
export function stepAlongOrder(
  data: TimelineData,
  { bars }: Layout,
  current: Bar,
  direction: Direction,
): Bar {
  const key = data.key[current.operation];
  const rejectedOperation = orderOf(data, current.operation)?.refusals[0]?.operation;
  const steps = orderOf(data, current.operation)?.operations ?? [];
  const barByOperation = new Array<Bar | undefined>(data.label.length);
  for (const bar of bars) if (data.key[bar.operation] === key) barByOperation[bar.operation] = bar;
  const path = [...steps, ...(rejectedOperation === undefined ? [] : [rejectedOperation])]
    .map((operation) => barByOperation[operation])
    .filter((bar) => bar !== undefined);
  const index = path.indexOf(current);
  if (index !== -1) return path[index + direction] ?? current;
  const earlierCount = path.filter(({ point }) => point < current.right).length;
  return path[direction === 1 ? earlierCount : earlierCount - 1] ?? current;
}

/** The next operation whose label contains the text, wrapping around at the end. */
export function nextMatch(
  data: TimelineData,
  { bars }: Layout,
  current: Bar,
  text: string,
): Bar | undefined {
  const query = text.toLowerCase();
  const matches = ({ operation }: Bar): boolean =>
    (data.label[operation] ?? '').toLowerCase().includes(query);
  return bars.slice(bars.indexOf(current) + 1).find(matches) ?? bars.find(matches);
}
