/**
 * Schedules continuous background scrubs, visiting the groups in turn at a fixed pace.
 *
 * Invariants:
 * - Every group whose replicas can be read is compared at least once per `everyMs`.
 * - Only one group is scrubbed at a time, so that clients are not slowed down.
 * - A finding stays in the status until a later scrub finds its group equal.
 */
import type { Clock, Timer } from '../../world/clock.ts';
import type { GroupScrub } from './scrubGroup.ts';
import { toldOf } from './scrubText.ts';

export const dayMs = 86_400_000;

export interface ScrubbingOptions {
  /** Returns the current groups, which change as groups are created and dropped. */
  readonly groups: () => readonly number[];
  readonly everyMs: number;
  readonly clock: Clock;
  readonly wallMs: () => number;
  readonly scrubGroup: (group: number, signal: AbortSignal) => Promise<GroupScrub>;
  /**
   * Whether the region has an archive. Without one, a scrub is complete if the live replicas match
   * each other.
   */
  readonly archives: boolean;
  /** Called when a group differs that did not differ at its previous scrub. */
  readonly found: (group: number, told: readonly string[]) => void;
  /**
   * Called when a group could not be compared, unless its previous scrub failed for the same
   * reason. The scrub is retried.
   */
  readonly failed: (group: number, error: unknown) => void;
}

/**
 * The status of background scrubs, for operators and monitoring. For a group that has not been
 * compared yet, the age counts from when the control plane learned of the group.
 */
export interface ScrubStatus {
  /** The number of groups compared since the control plane started. */
  readonly compared: number;
  /** The longest time since any group was last compared. */
  readonly oldestSeconds: number;
  /** The number of groups whose last scrub was incomplete. Earlier versions omit this field. */
  readonly lacking?: number;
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
const firstMs = 60_000;
/**
 * A pass is spread over this fraction of the period. The rest is slack for slow scrubs and retries.
 */
const paceShare = 0.8;
/** The delay before a failed scrub is retried. It is shorter if the scrub period is short. */
const againMs = 600_000;
/** The delay before a group that differed is scrubbed again, in case it has been repaired. */
const mendedMs = 3_600_000;
const tickMs = 1_000;

interface Turn {
  dueMs: number;
  readonly firstSeenMs: number;
  comparedMs: number | undefined;
  problems: readonly string[];
  /** The reason why the group's last scrub was incomplete. */
  lack?: string | undefined;
}

export class Scrubbing {
  readonly #o: ScrubbingOptions;
  readonly #turns = new Map<number, Turn>();
  readonly #closed = new AbortController();
  readonly #timer: Timer;
  #running: Promise<void> | undefined;

  constructor(o: ScrubbingOptions) {
    this.#o = o;
    const { clock, everyMs } = o;
    const groups = o.groups();
    const paceMs = (everyMs * paceShare) / groups.length;
    this.#follow(groups, clock.nowMs());
    this.#timer = clock.every(Math.min(tickMs, Math.ceil(paceMs)), () => this.#next());
  }

  #next(): void {
    if (this.#running !== undefined) return;
    const nowMs = this.#o.clock.nowMs();
    this.#follow(this.#o.groups(), nowMs);
    const [next] = [...this.#turns]
      .filter(([, { dueMs }]) => dueMs <= nowMs)
      .sort(([, a], [, b]) => a.dueMs - b.dueMs);
    if (next === undefined) return;
    this.#running = this.#take(...next).finally(() => (this.#running = undefined));
  }

  /**
   * Brings the schedule in line with the current groups. Their first scrubs are spread over a pass
   * by the wall clock, so that a restarted control plane continues where it stopped instead of
   * starting again with the first groups.
   */
  #follow(groups: readonly number[], nowMs: number): void {
    const there = new Set(groups);
    for (const group of this.#turns.keys()) if (!there.has(group)) this.#turns.delete(group);
    const passMs = this.#o.everyMs * paceShare;
    const paceMs = passMs / groups.length;
    const leftMs = passMs - (this.#o.wallMs() % passMs);
    for (const [i, group] of groups.entries()) {
      if (this.#turns.has(group)) continue;
      const inMs = Math.max(Math.min(firstMs, paceMs), (leftMs + i * paceMs) % passMs);
      const turn = { dueMs: nowMs + inMs, firstSeenMs: nowMs, comparedMs: undefined, problems: [] };
      this.#turns.set(group, turn);
    }
  }

  async #take(group: number, turn: Turn): Promise<void> {
    const { scrubGroup, clock, everyMs, found, failed } = this.#o;
    const paceMs = everyMs * paceShare;
    turn.dueMs = clock.nowMs() + Math.min(againMs, paceMs / 4);
    try {
      const scrubbed = await scrubGroup(group, this.#closed.signal);
      if (!this.#isWhole(scrubbed)) throw new Error(toldOf(scrubbed).join('; '));
      turn.lack = undefined;
      const differs = scrubbed.verdict === 'differs';
      turn.dueMs = clock.nowMs() + (differs ? Math.min(mendedMs, paceMs) : paceMs);
      turn.comparedMs = clock.nowMs();
      const isNews = turn.problems.length === 0;
      turn.problems = differs ? toldOf(scrubbed) : [];
      if (isNews && turn.problems.length > 0) found(group, turn.problems);
    } catch (error) {
      if (!this.#closed.signal.aborted && String(error) !== turn.lack) failed(group, error);
      turn.lack = String(error);
    }
  }

  /** Returns whether every copy that exists was compared. */
  #isWhole({ verdict, copies }: GroupScrub): boolean {
    if (verdict !== 'partial') return true;
    return !this.#o.archives && copies.length > 0 && copies.every(({ state }) => state === 'alike');
  }

  get status(): ScrubStatus {
    const nowMs = this.#o.clock.nowMs();
    const all = [...this.#turns];
    const secondsOf = ({ comparedMs, firstSeenMs }: Turn): number =>
      Math.floor((nowMs - (comparedMs ?? firstSeenMs)) / 1_000);
    return {
      compared: all.filter(([, { comparedMs }]) => comparedMs !== undefined).length,
      oldestSeconds: all.reduce((most, [, turn]) => Math.max(most, secondsOf(turn)), 0),
      lacking: all.filter(([, { lack }]) => lack !== undefined).length,
      findings: all.flatMap(([group, turn]) =>
        turn.problems.length > 0 ? [{ group, seconds: secondsOf(turn), told: turn.problems }] : [],
      ),
    };
  }

  async close(): Promise<void> {
    this.#timer.cancel();
    this.#closed.abort();
    await this.#running;
  }
}
