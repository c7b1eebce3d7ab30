/** The bounds that a search of schedules completed. */
import { isWithin } from '../../base/runtime/scheduler.ts';
import { counted } from '../../base/text/quantities.ts';
import type { ScheduleCoverage } from '../schemas/schedule.ts';

function boundText({ calls, preemptions, faults }: ScheduleCoverage['completed'][number]): string {
  const limits = [counted(preemptions, 'preemption'), counted(faults, 'fault')];
  return `${counted(calls, 'call')} with ${limits.join(' and ')}`;
}

/** The highest bounds that were completed, such as "up to 2 calls with 1 preemption and 0 faults". */
export function scheduleBoundsText({ completed }: ScheduleCoverage): string {
  const highest = completed.filter((a) => !completed.some((b) => b !== a && isWithin(a, b)));
  return highest.map((bound) => `up to ${boundText(bound)}`).join(', and ');
}

/** Combines the coverage of two shards. A bound is complete only if it is in both. */
export function mergeScheduleCoverage(a: ScheduleCoverage, b: ScheduleCoverage): ScheduleCoverage {
  const reachOf = ({ shortRaces }: ScheduleCoverage): number =>
    shortRaces?.isComplete === false ? -1 : (shortRaces?.unvisited?.length ?? Infinity);
  const stepsNeeded = Math.max(a.stepsNeeded ?? 0, b.stepsNeeded ?? 0);
  return {
    ...a,
    ...b,
    ...(stepsNeeded > 0 && { stepsNeeded }),
    completed: a.completed.filter((bound) => b.completed.some((other) => isWithin(bound, other))),
    ...(reachOf(a) < reachOf(b) && { shortRaces: a.shortRaces }),
    states: Math.max(a.states, b.states),
    systematic: a.systematic + b.systematic,
    sampled: a.sampled + b.sampled,
    hasPauses: a.hasPauses || b.hasPauses,
    neverOverlapped: a.neverOverlapped.filter((pair) => b.neverOverlapped.includes(pair)),
    keptApart: [...new Set([...a.keptApart, ...b.keptApart])],
    keptApartByChoice: [...new Set([a, b].flatMap((each) => each.keptApartByChoice ?? []))],
  };
}
