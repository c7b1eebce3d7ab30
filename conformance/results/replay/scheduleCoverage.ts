/** The bounds that a search of schedules completed. */
import { isWithin } from '../../base/runtime/scheduler.ts';
import { counted, listOf } from '../../base/text/quantities.ts';
import type { CallGroup, ScheduleCoverage } from '../schemas/schedule.ts';

type Bounded = Pick<ScheduleCoverage, 'completed'>;

type NearStart = NonNullable<ScheduleCoverage['nearStart']>;

const callsShownMax = 4;

function boundText({ calls, preemptions, faults }: ScheduleCoverage['completed'][number]): string {
  // A lone call is interrupted by a timer, a choice of the store, or another of its own requests.
  const cause = calls === 1 ? ' (such as a timer)' : '';
  const interruptions =
    preemptions === 0 ? '' : `, ${counted(preemptions, 'interruption')}${cause}`;
  const injected = faults === 0 ? 'no injected fault' : counted(faults, 'injected fault');
  return `up to ${counted(calls, 'call')}${interruptions} and ${injected}`;
}

/** The highest bounds that were completed, such as "up to 2 calls, 1 interruption and 1 injected fault". */
export function highestBoundTexts({ completed }: Bounded): string[] {
  const highest = completed.filter((a) => !completed.some((b) => b !== a && isWithin(a, b)));
  return highest.map(boundText);
}

export function scheduleBoundsText(coverage: Bounded): string {
  return `schedules of ${highestBoundTexts(coverage).join(', or ')}`;
}

/** For example, "up to 2 calls, 1 interruption and no injected fault, from the 6 states within 2 calls of the start". */
export function nearStartText({ bound, depth, states }: NearStart): string {
  const initial = states === 1 ? 'the initial state' : `the ${counted(states, 'initial state')}`;
  const near = `the ${counted(states, 'state')} within ${counted(depth, 'call')} of the start`;
  return `${boundText(bound)}, from ${depth === 0 ? initial : near}`;
}

/** A search that was stopped has reached no limit. */
export function limitText({ limit }: Pick<ScheduleCoverage, 'limit'>): string {
  if (limit === undefined) return 'the search was stopped';
  const { amount, unit, calls = amount } = limit;
  if (unit === 'step') return `the search reached its limit of ${counted(calls, 'call')}`;
  return `the search reached its time limit of ${counted(amount, unit)}`;
}

/** The bounds that all these searches have completed. */
function commonBounds(searches: readonly Bounded[]): Bounded['completed'] {
  return (searches[0]?.completed ?? []).filter((bound) =>
    searches.every(({ completed }) => completed.some((other) => isWithin(bound, other))),
  );
}

/** For example, "Book, Cancel; and among Like". It follows the word "among". */
export function groupsText(groups: readonly CallGroup[]): string {
  return groups.map(({ calls }) => listOf(calls, callsShownMax)).join('; and among ');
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
    if (other === undefined) return { calls, isFinished: false, pairsLeftAt: 0, triplesLeftAt: 0 };
    const pairsLeftAt = leftAt([group, other], 'pairsLeftAt');
    const triplesLeftAt = leftAt([group, other], 'triplesLeftAt');
    return {
      calls,
      isFinished: group.isFinished && other.isFinished,
      ...(pairsLeftAt < Infinity && { pairsLeftAt }),
      ...(triplesLeftAt < Infinity && { triplesLeftAt }),
    };
  });
}

/** The claim of one shard holds for both, if the other has got at least as far. */
function mergeNearStarts(a: ScheduleCoverage, b: ScheduleCoverage): NearStart | undefined {
  const covers = (
    { completed, nearStart }: ScheduleCoverage,
    { bound, depth }: NearStart,
  ): boolean =>
    completed.some((other) => isWithin(bound, other)) ||
    (nearStart !== undefined && isWithin(bound, nearStart.bound) && depth <= nearStart.depth);
  return [a.nearStart, b.nearStart].find((each) => each && covers(a, each) && covers(b, each));
}

function mergeLimits(
  { limit }: ScheduleCoverage,
  other: ScheduleCoverage,
): ScheduleCoverage['limit'] {
  if (limit?.calls === undefined) return limit;
  if (other.limit?.calls === undefined) return other.limit;
  return { ...limit, calls: Math.min(limit.calls + other.limit.calls, Number.MAX_SAFE_INTEGER) };
}

/** Combines the coverage of two shards. A bound is complete only if it is in both. */
export function mergeScheduleCoverage(a: ScheduleCoverage, b: ScheduleCoverage): ScheduleCoverage {
  const reachOf = ({ shortRaces }: ScheduleCoverage): number =>
    shortRaces?.isComplete === false ? -1 : (shortRaces?.unvisited?.length ?? Infinity);
  const stepsNeeded = Math.max(a.stepsNeeded ?? 0, b.stepsNeeded ?? 0);
  const secondsNeeded = Math.max(a.secondsNeeded ?? 0, b.secondsNeeded ?? 0);
  return {
    ...a,
    ...b,
    ...(stepsNeeded > 0 && { stepsNeeded }),
    ...(secondsNeeded > 0 && { secondsNeeded }),
    limit: mergeLimits(a, b),
    nearStart: mergeNearStarts(a, b),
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
  };
}
