/**
 * Notices times that cannot have come from one clock. With such times either everything overlaps, or
 * one process seems to run long after the others, and a wrong order is then accepted.
 */
import { gap, type Gap } from '../../base/verdict/findings.ts';

export interface Period {
  from: number;
  to: number;
}

/** The processes of one file or run, and when they were active. */
export interface Activity {
  readonly processes: readonly string[];
  readonly period?: Readonly<Period> | undefined;
}

const unitNames = ['seconds', 'milliseconds', 'microseconds', 'nanoseconds'];
/** From 2001 to 2096. */
const epochSeconds = { min: 1e9, max: 4e9 };
/** Just below the ratio of two neighbouring units. */
const unitRatioMin = 900;
/** A pause is suspect if it is this many times as long as all that precedes and follows it. */
const pauseRatioMin = 100;

/** The index of the unit in which this is a recent time since 1970, or -1. */
export function epochUnitOf(time: number): number {
  for (let unit = 0, seconds = time; unit < unitNames.length; unit += 1, seconds /= 1000)
    if (seconds < epochSeconds.max) return seconds >= epochSeconds.min ? unit : -1;
  return -1;
}

export class ClockAudit {
  readonly #periods = new Map<unknown, Period & { count: number }>();
  /** Undefined once a time is not one since 1970. */
  #units: Set<number> | undefined = new Set();
  /** Whether each end so far is larger than its begin by the ratio of two units. */
  #areEndsScaled = true;
  #firstBegin = Infinity;
  #lastBegin = -Infinity;

  note(process: unknown, begin: number, end: number): void {
    const period = this.#periods.get(process);
    if (period === undefined) this.#periods.set(process, { from: begin, to: end, count: 1 });
    else {
      period.from = Math.min(period.from, begin);
      period.to = Math.max(period.to, end);
      period.count += 1;
    }
    if (this.#units?.add(epochUnitOf(begin)).add(epochUnitOf(end)).has(-1)) this.#units = undefined;
    if (begin <= 0) return;
    this.#areEndsScaled &&= end >= unitRatioMin * begin;
    this.#firstBegin = Math.min(this.#firstBegin, begin);
    this.#lastBegin = Math.max(this.#lastBegin, begin);
  }

  get period(): Period | undefined {
    if (this.#periods.size === 0) return undefined;
    const whole = { from: Infinity, to: -Infinity };
    for (const { from, to } of this.#periods.values()) {
      whole.from = Math.min(whole.from, from);
      whole.to = Math.max(whole.to, to);
    }
    return whole;
  }

  gaps(): Gap[] {
    const text = this.#mixedUnits() ?? this.#longPause();
    return text === undefined ? [] : [gap('mixed-clocks', text)];
  }

  #mixedUnits(): string | undefined {
    const units = unitNames.filter((_, unit) => this.#units?.has(unit));
    if (units.length > 1) return `times are given in ${units.join(' and in ')}`;
    if (!this.#areEndsScaled || this.#firstBegin >= this.#lastBegin) return undefined;
    return 'ends seem to be given in a finer unit than beginnings';
  }

  #longPause(): string | undefined {
    const periods = [...this.#periods].sort(([, a], [, b]) => a.from - b.from);
    const whole = this.period;
    if (whole === undefined) return undefined;
    const total = periods.reduce((sum, [, { count }]) => sum + count, 0);
    let [until, countBefore] = [whole.from, 0];
    for (const [process, { from, to, count }] of periods) {
      const pause = from - until;
      const busy = whole.to - whole.from - pause;
      // A single late call is more likely to be a final read.
      const hasTwoSides = countBefore > 1 && total - countBefore > 1;
      if (hasTwoSides && busy > 0 && pause > pauseRatioMin * busy)
        return `process ${String(process)} begins long after all earlier ones have ended, as if it had another clock`;
      until = Math.max(until, to);
      countBefore += count;
    }
    return undefined;
  }
}

export function haveDistinctProcesses(parts: readonly Activity[]): boolean {
  const all = parts.flatMap(({ processes }) => processes);
  return new Set(all).size === all.length;
}

/** Whether there is an instant at which all parts were active. */
export function areSimultaneous(parts: readonly Activity[]): boolean {
  let [from, to] = [-Infinity, Infinity];
  for (const { period } of parts) {
    if (period === undefined) return false;
    [from, to] = [Math.max(from, period.from), Math.min(to, period.to)];
  }
  return from <= to;
}
