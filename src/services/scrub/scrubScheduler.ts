/**
 * Schedules continuous background scrubs, which compare a group's replicas to detect silent
 * corruption. The groups are visited in turn at a fixed pace, and one visit to all of them is a
 * pass.
 *
 * Invariants:
 * - Every group whose replicas can be read is compared at least once per `everyMs`.
 * - Only one group is scrubbed at a time, so that clients are not slowed down.
 * - A finding stays in the status until a later scrub finds no difference in its group.
 */
import type { Clock, Timer } from '../../platform/clock.ts';
import type { GroupScrub } from './scrubGroup.ts';
import { describeProblems } from './scrubText.ts';

export const dayMs = 86_400_000;

export interface ScrubSchedulerOptions {
  /** Returns the current groups, which change as groups are created and dropped. */
  readonly groups: () => readonly number[];
  /** The scrub period. */
  readonly everyMs: number;
  readonly clock: Clock;
  readonly wallMs: () => number;
  readonly scrubGroup: (group: number, signal: AbortSignal) => Promise<GroupScrub>;
  /**
   * Whether the region has an archive. Without one, a scrub is complete if the live replicas match
   * each other.
   */
  readonly hasArchive: boolean;
  /** Called when a scrub finds differences in a group that had none at its previous scrub. */
  readonly onFinding: (group: number, messages: readonly string[]) => void;
  /**
   * Called when a group could not be compared, unless its previous scrub failed for the same
   * reason. The scrub is retried.
   */
  readonly onFailure: (group: number, error: unknown) => void;
}

/**
 * The status of background scrubs, for operators and monitoring. The field names are part of the
 * status JSON. For a group that has not been compared yet, ages count from when the control plane
 * learned of the group.
 */
export interface ScrubStatus {
  /** The number of groups compared since the control plane started. */
  readonly compared: number;
  /** The largest time since a group was last compared, over all groups. */
  readonly oldestSeconds: number;
  /** The number of groups whose last scrub was incomplete. */
  readonly lacking: number;
  /**
   * The groups with differing replicas or a damaged archive. `seconds` is the age of the finding,
   * and `told` lists its messages.
   */
  readonly findings: readonly {
    readonly group: number;
    readonly seconds: number;
    readonly told: readonly string[];
  }[];
}

/** Delays the first scrub, because a process is busy right after it starts. */
const startupDelayMs = 60_000;
/**
 * A pass is spread over this fraction of the scrub period. The rest is slack for slow scrubs and
 * retries.
 */
const passFraction = 0.8;
/** The delay before a failed scrub is retried. It is shorter if the scrub period is short. */
const retryDelayMs = 600_000;
/** The delay before a group that differed is scrubbed again, in case it has been repaired. */
const recheckDelayMs = 3_600_000;
const tickMs = 1_000;

interface GroupSchedule {
  dueMs: number;
  readonly firstSeenMs: number;
  comparedMs: number | undefined;
  problems: readonly string[];
  /** The reason why the group's last scrub was incomplete. */
  incompleteReason?: string | undefined;
}

export class ScrubScheduler {
  readonly #options: ScrubSchedulerOptions;
  readonly #schedules = new Map<number, GroupSchedule>();
  readonly #abortOnClose = new AbortController();
  readonly #timer: Timer;
  #running: Promise<void> | undefined;

  constructor(options: ScrubSchedulerOptions) {
    this.#options = options;
    const { clock, everyMs } = options;
    const groups = options.groups();
    const paceMs = (everyMs * passFraction) / groups.length;
    this.#updateSchedules(groups, clock.nowMs());
    this.#timer = clock.every(Math.min(tickMs, Math.ceil(paceMs)), () => this.#startNextDue());
  }

  #startNextDue(): void {
    if (this.#running !== undefined) return;
    const nowMs = this.#options.clock.nowMs();
    this.#updateSchedules(this.#options.groups(), nowMs);
    const [next] = [...this.#schedules]
      .filter(([, { dueMs }]) => dueMs <= nowMs)
      .sort(([, a], [, b]) => a.dueMs - b.dueMs);
    if (next === undefined) return;
    this.#running = this.#scrub(...next).finally(() => (this.#running = undefined));
  }

  /**
   * Brings the schedule in line with the current groups. Their first scrubs are spread over a pass
   * according to the wall clock, so that a restarted control plane continues where it stopped
   * instead of starting again with the first groups.
   */
  #updateSchedules(groups: readonly number[], nowMs: number): void {
    const current = new Set(groups);
    for (const group of this.#schedules.keys())
      if (!current.has(group)) this.#schedules.delete(group);
    const passMs = this.#options.everyMs * passFraction;
    const paceMs = passMs / groups.length;
    const remainingMs = passMs - (this.#options.wallMs() % passMs);
    for (const [i, group] of groups.entries()) {
      if (this.#schedules.has(group)) continue;
      const delayMs = Math.max(
        Math.min(startupDelayMs, paceMs),
        (remainingMs + i * paceMs) % passMs,
      );
      const schedule = {
        dueMs: nowMs + delayMs,
        firstSeenMs: nowMs,
        comparedMs: undefined,
        problems: [],
      };
      this.#schedules.set(group, schedule);
    }
  }

  async #scrub(group: number, schedule: GroupSchedule): Promise<void> {
    const { scrubGroup, clock, everyMs, onFinding, onFailure } = this.#options;
    const passMs = everyMs * passFraction;
    schedule.dueMs = clock.nowMs() + Math.min(retryDelayMs, passMs / 4);
    try {
      const result = await scrubGroup(group, this.#abortOnClose.signal);
      if (!this.#isComplete(result)) throw new Error(describeProblems(result).join('; '));
      schedule.incompleteReason = undefined;
      const hasDifferences = result.verdict === 'differs';
      schedule.dueMs = clock.nowMs() + (hasDifferences ? Math.min(recheckDelayMs, passMs) : passMs);
      schedule.comparedMs = clock.nowMs();
      const wasClean = schedule.problems.length === 0;
      schedule.problems = hasDifferences ? describeProblems(result) : [];
      if (wasClean && schedule.problems.length > 0) onFinding(group, schedule.problems);
    } catch (error) {
      if (!this.#abortOnClose.signal.aborted && String(error) !== schedule.incompleteReason)
        onFailure(group, error);
      schedule.incompleteReason = String(error);
    }
  }

  /**
   * Returns whether every copy that exists was compared. Without an archive, that is the case if
   * all live replicas match each other (state `alike`).
   */
  #isComplete({ verdict, copies: replicaResults }: GroupScrub): boolean {
    if (verdict !== 'partial') return true;
    return (
      !this.#options.hasArchive &&
      replicaResults.length > 0 &&
      replicaResults.every(({ state }) => state === 'alike')
    );
  }

  get status(): ScrubStatus {
    const nowMs = this.#options.clock.nowMs();
    const schedules = [...this.#schedules];
    const ageSeconds = ({ comparedMs: lastComparedMs, firstSeenMs }: GroupSchedule): number =>
      Math.floor((nowMs - (lastComparedMs ?? firstSeenMs)) / 1_000);
    return {
      compared: schedules.filter(
        ([, { comparedMs: lastComparedMs }]) => lastComparedMs !== undefined,
      ).length,
      oldestSeconds: schedules.reduce(
        (oldest, [, schedule]) => Math.max(oldest, ageSeconds(schedule)),
        0,
      ),
      lacking: schedules.filter(([, { incompleteReason }]) => incompleteReason !== undefined)
        .length,
      findings: schedules.flatMap(([group, schedule]) =>
        schedule.problems.length > 0
          ? [{ group, seconds: ageSeconds(schedule), told: schedule.problems }]
          : [],
      ),
    };
  }

  async close(): Promise<void> {
    this.#timer.cancel();
    this.#abortOnClose.abort();
    await this.#running;
  }
}
