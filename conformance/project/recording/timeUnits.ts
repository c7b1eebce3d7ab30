import { gap, type Gap } from '../../base/verdict/findings.ts';

const unitNames = ['seconds', 'milliseconds', 'microseconds', 'nanoseconds'];
/** From 2001 to 2096. */
const epochSeconds = { min: 1e9, max: 4e9 };

/** The unit in which this is a recent time since 1970, if there is one. */
function epochUnitOf(time: number): string | undefined {
  for (let unit = 0, seconds = time; unit < unitNames.length; unit += 1, seconds /= 1000)
    if (seconds < epochSeconds.max)
      return seconds >= epochSeconds.min ? unitNames[unit] : undefined;
  return undefined;
}

/** Times since 1970 in two units say nothing about the order of events. */
export function mixedUnitGaps(columns: readonly Iterable<number>[], origin = 0): Gap[] {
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
