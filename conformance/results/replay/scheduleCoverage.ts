/** The bounds that a search of schedules completed. */
import { isWithin } from '../../base/runtime/scheduler.ts';
import { counted, listOf } from '../../base/text/quantities.ts';
import type { CallGroup, ScheduleCoverage } from '../schemas/schedule.ts';

type Bounded = Pick<ScheduleCoverage, 'completed'>;

const callsShownMax = 4;

function boundText({ calls, preemptions, faults }: ScheduleCoverage['completed'][number]): string {
  const limits = [counted(preemptions, 'preemption'), counted(faults, 'fault')];
  return `${counted(calls, 'call')} with ${limits.join(' and ')}`;
}

/** The highest bounds that were completed, such as "up to 2 calls with 1 preemption and 0 faults". */
export function scheduleBoundsText({ completed }: Bounded): string {
  const highest = completed.filter((a) => !completed.some((b) => b !== a && isWithin(a, b)));
  return highest.map((bound) => `up to ${boundText(bound)}`).join(', and ');
}

/** The bounds that all these searches have completed. */
export function commonBounds(searches: readonly Bounded[]): Bounded['completed'] {
  return (searches[0]?.completed ?? []).filter((bound) =>
    searches.every(({ completed }) => completed.some((other) => isWithin(bound, other))),
  );
}

/** For example, "{Book, Cancel}, {Like}". */
export function groupsText(groups: readonly CallGroup[]): string {
  return groups.map(({ calls }) => `{${listOf(calls, callsShownMax)}}`).join(', ');
}

/** The least depth at which one of the groups has such races left, or Infinity. */
export function leftAt(
  groups: readonly CallGroup[],
  races: 'pairsLeftAt' | 'triplesLeftAt',
): number {
  return Math.min(...groups.map((group) => group[races] ?? Infinity));
}

/** Shards may learn different groups. Nothing is claimed for one that only one of them knows. */
function mergeGroups(groups: readonly CallGroup[], others: readonly CallGroup[]): CallGroup[] {
  return groups.map((group) => {
    const { calls } = group;
    const other = others.find((each) => each.calls.join() === calls.join());
    if (other === undefined)
      return { calls, isFinished: false, pairsLeftAt: 0, triplesLeftAt: 0, completed: [] };
    const pairsLeftAt = leftAt([group, other], 'pairsLeftAt');
    const triplesLeftAt = leftAt([group, other], 'triplesLeftAt');
    return {
      calls,
      isFinished: group.isFinished && other.isFinished,
      ...(pairsLeftAt < Infinity && { pairsLeftAt }),
      ...(triplesLeftAt < Infinity && { triplesLeftAt }),
      completed: commonBounds([group, other]),
    };
  });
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
    completed: commonBounds([a, b]),
    ...((a.groups ?? b.groups) && {
      groups: a.groups ? mergeGroups(a.groups, b.groups ?? []) : mergeGroups(b.groups!, []),
      unrelatedRacesLeft: (a.unrelatedRacesLeft ?? 0) + (b.unrelatedRacesLeft ?? 0),
    }),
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
