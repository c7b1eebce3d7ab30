import { gap, type Gap } from '../../base/verdict/findings.ts';

const unitNames = ['seconds', 'milliseconds', 'microseconds', 'nanoseconds'];
/** From 2001 to 2096. */
const epochSeconds = { min: 1e9, max: 4e9 };
/** A pause is suspect if it is this many times as long as the rest. One late call may be a final read. */
const pauseRatioMin = { severalCalls: 100, oneCall: 100_000 };

export function mixedClockGaps(columns: readonly Iterable<number>[], origin = 0): Gap[] {
  const gaps = mixedUnitGaps(columns, origin);
  if (gaps.length > 0) return gaps;
  const { from, to } = periodOf(columns, -Infinity, Infinity);
  const early = periodOf(columns, from, (from + to) / 2);
  const late = periodOf(columns, (from + to) / 2, Infinity);
  const busy = early.to - from + (to - late.from);
  const ratio = pauseRatioMin[Math.min(early.count, late.count) > 2 ? 'severalCalls' : 'oneCall'];
  const text = 'some times are far from all others, as if from another clock or left at a default';
  const isSuspect = busy > 0 && late.from - early.to > ratio * busy;
  const next = 'Record all times with one clock, in one unit.';
  return isSuspect ? [gap('suspect-input', text, { next })] : [];
}

type Period = Record<'from' | 'to' | 'count', number>;

function periodOf(columns: readonly Iterable<number>[], min: number, below: number): Period {
  const period = { from: Infinity, to: -Infinity, count: 0 };
  for (const column of columns)
    for (const time of column) {
      if (time < min || time >= below) continue;
      period.from = Math.min(period.from, time);
      period.to = Math.max(period.to, time);
      period.count += 1;
    }
  return period;
}

/** The unit in which this is a recent time since 1970, if there is one. */
function epochUnitOf(time: number): string | undefined {
  for (let unit = 0, seconds = time; unit < unitNames.length; unit += 1, seconds /= 1000)
    if (seconds < epochSeconds.max)
      return seconds >= epochSeconds.min ? unitNames[unit] : undefined;
  return undefined;
}

/** Times since 1970 in two units say nothing about the order of events. */
function mixedUnitGaps(columns: readonly Iterable<number>[], origin: number): Gap[] {
  const units = new Set<string>();
  for (const column of columns)
    for (const time of column) {
      const unit = epochUnitOf(origin + time);
      if (unit !== undefined) units.add(unit);
      else if (time !== Infinity) return [];
    }
  const text = `times are given in ${[...units].join(' and in ')}`;
  return units.size > 1 ? [gap('mixed-clocks', text)] : [];
}
