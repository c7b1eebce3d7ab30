/**
 * Accounts for the search of groups apart from the stages that release 0.4.0 had. Those keep their
 * calls, and a gap that only the search of groups has met fails no project below `strict: '0.5'`.
 */
import type { Gap } from '../../../base/verdict/findings.ts';
import type { GapId } from '../../../base/verdict/gapKinds.ts';
import { sharedNowMs } from '../timeBudget.ts';
import type { SchedulePolicy } from './policy.ts';

/** As fractions of the steps. With a spec, the systematic search already covers every state. */
const deeperShare = { withSpec: 0.25, withoutSpec: 0.5 } as const;
/** Without a spec or `--steps`, the share grows with the binding. */
const defaultDeeperShare = { perCall: 0.08, max: 2.5 } as const;
/** The search of groups ends at this fraction of the time limit, since reaching that is inconclusive. */
const timeLimitShare = 0.85;
/** A search that took less than this fraction of the time limit was mostly warming up. */
const measurableShare = 0.02;
/** An advised time limit leaves room for the other strategies, and for a busier machine. */
const timeMargin = 2;
/** The gaps that a lack of time can cause. */
const timeGaps: readonly GapId[] = [
  'short-races-unfinished',
  'unvisited-states',
  'pair-not-overlapped',
];

export function deeperShareOf<S>(
  { hasSpec, labels }: SchedulePolicy<S>,
  isDefault: boolean,
): number {
  if (hasSpec) return deeperShare.withSpec;
  const { perCall, max } = defaultDeeperShare;
  return Math.max(deeperShare.withoutSpec, isDefault ? Math.min(max, perCall * labels.length) : 0);
}

const keyOf = ({ id, name, text }: Gap): string => `${id} ${name} ${text}`;

export class DeeperBudget {
  elapsedMs = 0;
  /** The real time that the replay had left when the search of schedules began. */
  readonly timeLimitMs: number;
  private readonly createdAtMs = sharedNowMs();
  private earlierCalls = 0;
  /** The meter's reading when the current work began. */
  private startedAtCalls: number | undefined;
  private readonly countByGap = new Map<string, number>();

  constructor(
    public callsMax: number,
    private readonly meter: { calls(): number; nowMs(): number; gaps(): Gap[] },
    stopsAtMs: number = Infinity,
  ) {
    this.timeLimitMs = Math.max(0, stopsAtMs - this.createdAtMs);
  }

  /** Whether there is time for a search that takes `factor` times as long as this one has so far. */
  hasTimeFor(factor: number): boolean {
    return factor * (sharedNowMs() - this.createdAtMs) < timeLimitShare * this.timeLimitMs;
  }

  /** The time limit for a search that is `factor` times as long, unless the present one will do. */
  secondsFor(factor: number): number | undefined {
    const spentMs = sharedNowMs() - this.createdAtMs;
    if (spentMs < measurableShare * this.timeLimitMs || this.hasTimeFor(factor)) return undefined;
    return Math.max(1, (timeMargin * factor * spentMs) / 1_000);
  }

  get calls(): number {
    const { startedAtCalls = this.meter.calls() } = this;
    return this.earlierCalls + this.meter.calls() - startedAtCalls;
  }

  get isSpending(): boolean {
    return this.startedAtCalls !== undefined;
  }

  isBelow(share: number): boolean {
    return this.calls < share * this.callsMax && this.hasTimeFor(1);
  }

  async spend(work: () => Promise<void>): Promise<void> {
    const { meter, countByGap } = this;
    this.startedAtCalls = meter.calls();
    const startedMs = meter.nowMs();
    const before = new Map(meter.gaps().map((each) => [keyOf(each), each.count]));
    await work();
    this.earlierCalls = this.calls;
    this.startedAtCalls = undefined;
    this.elapsedMs += meter.nowMs() - startedMs;
    for (const each of meter.gaps()) {
      const added = each.count - (before.get(keyOf(each)) ?? 0);
      countByGap.set(keyOf(each), (countByGap.get(keyOf(each)) ?? 0) + added);
    }
  }

  /** `wasCutByTime`: the other stages ran out of time, of which this search may have taken some. */
  dated(found: Gap, wasCutByTime: boolean): Gap {
    const isOwn = this.countByGap.get(keyOf(found)) === found.count;
    const isCaused = wasCutByTime && this.calls > 0 && timeGaps.includes(found.id);
    return isOwn || isCaused ? { ...found, since: '0.5' } : found;
  }
}
