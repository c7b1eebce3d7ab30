/** The operations that a choice of key selects, and what is known about each. */
import { outcomes } from './data.ts';
import type { KeyOrder, OperationOutcome, TimelineData } from './data.ts';

export interface Points {
  /** Each operation's position in its key's order, or -1. */
  readonly step: Int32Array;
  /** The earliest time at which that order lets the operation take effect. */
  readonly time: Float64Array;
}

export interface Offender {
  /** Its number in the list and the chart. */
  readonly number: number;
  /** Why it cannot come next, if real time would allow it to. */
  readonly why: string | undefined;
  /** False for a mere alternative to the operation that blocks the order. */
  readonly isInvolved: boolean;
}

export type Offenders = ReadonlyMap<number, Offender>;

export const outcomeOf = (data: TimelineData, operation: number): OperationOutcome =>
  outcomes[data.outcome[operation] as number] as OperationOutcome;

export const orderOf = (data: TimelineData, operation: number): KeyOrder | undefined =>
  data.keys[data.key[operation] as number]?.order;

export function pointsOf(data: TimelineData): Points {
  const step = new Int32Array(data.label.length).fill(-1);
  const time = new Float64Array(data.label.length).fill(NaN);
  for (const { order } of data.keys) {
    let now = -Infinity;
    order?.operations.forEach((operation, at) => {
      now = Math.max(now, data.invoke[operation] as number);
      step[operation] = at;
      time[operation] = now;
    });
  }
  return { step, time };
}

/** The operation that blocks the order, the others involved, and then the other candidates. */
export function offendersOf(data: TimelineData, key: number | undefined): Offenders {
  const isShown = (operation: number): boolean => key === undefined || data.key[operation] === key;
  const own = key === undefined ? undefined : data.keys[key]?.order?.refusals;
  const refusals = (own ?? data.refusals).filter(({ operation }) => isShown(operation));
  const reasons = new Map(refusals.map(({ operation, why }) => [operation, why]));
  const refused = [...reasons.keys()];
  const involved = new Set([...refused.slice(0, 1), ...data.involved.filter(isShown)]);
  return new Map(
    [...new Set([...involved, ...refused])].map((operation, at) => [
      operation,
      { number: at + 1, why: reasons.get(operation), isInvolved: involved.has(operation) },
    ]),
  );
}

export interface Filter {
  /** Undefined selects all keys. */
  readonly key: number | undefined;
  readonly isOffendingOnly: boolean;
  readonly showsFailed: boolean;
}

/** Ignores a condition that would leave nothing to show. */
export function filtered(data: TimelineData, offenders: Offenders, filter: Filter): number[] {
  const { key, isOffendingOnly, showsFailed } = filter;
  if (isOffendingOnly && offenders.size > 0) return [...offenders.keys()];
  const all = [...data.key.keys()].filter((row) => key === undefined || data.key[row] === key);
  const relevant = all.filter((row) => outcomeOf(data, row) !== 'fail' || offenders.has(row));
  return showsFailed || relevant.length === 0 ? all : relevant;
}
