/**
 * Publishes the archive's completeness marks; spec: specs/backup/RegionRestore.tla. A mark
 * certifies that the archive can restore the whole region to a given time. It is built from two
 * consecutive passes, each of which collects every group's commit slot. The first gives `slots`,
 * which covers all writes acknowledged before that time, and the second gives `reach`, which also
 * covers everything that those writes depend on.
 *
 * The marker reads commit slots from the status pages that the control plane polls anyway, and
 * reads the archive only for groups that have changed. No read or write of a client waits for it.
 */
import type { Logger } from 'pino';
import { init, missing, observe, publish } from '../../../protocol/regionRestore.ts';
import type { Slots, State } from '../../../protocol/regionRestore.ts';
import { Archive } from '../../../storage/archive/archive.ts';
import type { ArchiveOwner } from '../../../storage/archive/archiveOwner.ts';
import {
  CompleteMarks,
  fullMarkIntervalMs,
  sameSlots,
} from '../../../storage/archive/completeMarks.ts';
import type { Head, StoredMark, TimedMark } from '../../../storage/archive/completeMarks.ts';
import type { ObjectStore } from '../../../storage/archive/objectStore.ts';
import { sleep } from '../../../platform/clock.ts';
import type { Clock } from '../../../platform/clock.ts';
import type { ArchiveResponse } from '../../node/serving/scrubRequests.ts';
import type { NodeStatus } from '../../node/status/nodeStatus.ts';
import type { NodeControlClient } from '../nodeControlClient.ts';

export interface ArchiveMarkerOptions {
  /** The marker closes `store` and `nodes` when it is closed itself. */
  readonly store: ObjectStore;
  readonly nodes: Pick<NodeControlClient, 'ask' | 'close'>;
  /**
   * Returns the groups that hold data, or undefined if they are not known yet. No mark is published
   * until they are known, or while one of them has no leader.
   */
  readonly groups: () => readonly number[] | undefined;
  /** Must poll the nodes on every call: a status from before the call is not good enough. */
  readonly statuses: () => Promise<readonly (NodeStatus | undefined)[]>;
  readonly clock: Clock;
  readonly wallMs: () => number;
  readonly logger: Logger;
}

const passIntervalMs = 1_000;
const publishIntervalMs = 4_000;
/**
 * Leaders normally archive a write within this time. For entries that take longer, such as the
 * no-op of a new leader, the marker asks the leader to archive them.
 */
const overdueMs = 6_000;
/** A warning is logged once no mark has been published for this long. */
const stuckAfterMs = 60_000;
const closeTimeoutMs = 1_500;
const observedMarksMax = 32;
const groupsPerBatch = 8;

interface ObservedMark extends TimedMark {
  /** When the mark's second pass ended, by the monotonic clock. */
  readonly endedMs: number;
}

/** A group that held data until its table was deleted. */
interface DeletedGroup {
  readonly slot: number;
  readonly deletedMs: number;
}

export class ArchiveMarker {
  readonly #options: ArchiveMarkerOptions;
  readonly #archive: Archive;
  readonly #marks: CompleteMarks;
  readonly #closing = new AbortController();
  readonly #loops: Promise<unknown>;
  #state: State = init;
  /** The wall-clock start times of the current pass and of the previous one. */
  #passStartedMs: number | undefined;
  #previousPassStartedMs = 0;
  #unpublishedMarks: readonly ObservedMark[] = [];
  /**
   * The region's name and history ID as its nodes report them, which the archive's owner record
   * must match.
   */
  #regionIdentity: ArchiveOwner | undefined;
  /**
   * Groups that have held data and still had a leader in the last pass. They may be in the process
   * of being dropped.
   */
  readonly #liveGroups = new Set<number>();
  readonly #leaders = new Map<number, string>();
  readonly #deletedGroups = new Map<number, DeletedGroup>();
  /**
   * Each group's last slot that is known to be archived, ordered with the least recently read group
   * first.
   */
  readonly #archivedSlots = new Map<number, number>();
  /** When the archive that `#archivedSlots` describes was created, or undefined if it had no owner. */
  #archiveSinceMs: number | undefined;
  #lastMark: StoredMark | undefined;
  #throughMs: number | undefined;
  #lastPublishedMs: number;
  #isStuck = false;

  constructor(options: ArchiveMarkerOptions) {
    this.#options = options;
    this.#archive = new Archive(options.store);
    this.#marks = new CompleteMarks(options.store);
    this.#lastPublishedMs = options.clock.nowMs();
    this.#loops = Promise.all([
      this.#repeat(passIntervalMs, () => this.#observe()),
      this.#repeat(publishIntervalMs, () =>
        this.#publish(overdueMs).then((failureReason) => this.#logProgress(failureReason)),
      ),
    ]);
  }

  /**
   * The archive holds every write that was acknowledged before this time. Undefined until the first
   * mark is published.
   */
  get throughMs(): number | undefined {
    return this.#throughMs;
  }

  async #repeat(pauseMs: number, work: () => Promise<void>): Promise<void> {
    const { signal } = this.#closing;
    await sleep(this.#options.clock, pauseMs, signal);
    while (!signal.aborted) {
      await work().catch((error: Error) => this.#logProgress(error.message));
      await sleep(this.#options.clock, pauseMs, signal);
    }
  }

  /**
   * Logs when publishing stalls or resumes. The argument is the reason that no mark was published,
   * or undefined if one was.
   */
  #logProgress(failureReason: string | undefined): void {
    const { clock, logger } = this.#options;
    if (failureReason === undefined) {
      if (this.#isStuck) logger.info('the archive is complete again');
      this.#lastPublishedMs = clock.nowMs();
      this.#isStuck = false;
    } else if (!this.#isStuck && clock.nowMs() - this.#lastPublishedMs >= stuckAfterMs) {
      logger.warn(
        { why: failureReason },
        'the archive is incomplete: recent times cannot be restored yet',
      );
      this.#isStuck = true;
    }
  }

  async #observe(): Promise<void> {
    const { statuses, wallMs, clock } = this.#options;
    const polledMs = wallMs();
    const servingSlots = this.#servingSlots(await statuses());
    const groups = this.#options.groups();
    if (groups === undefined) return;
    // If every group has a leader, this poll replaces all earlier slots of the pass, so the pass is
    // dated to this poll.
    if (groups.every((group) => servingSlots.has(group))) this.#passStartedMs = polledMs;
    const passStartedMs = (this.#passStartedMs ??= polledMs);
    const { previous } = this.#state;
    const { state, mark } = observe(this.#state, { serving: servingSlots, groups });
    this.#state = state;
    if (state.previous === previous) return;
    this.#recordDeletedGroups(previous, state.previous!);
    for (const group of groups) this.#liveGroups.add(group);
    if (mark !== undefined)
      this.#addObserved({
        ...mark,
        atMs: this.#previousPassStartedMs,
        reachMs: wallMs(),
        endedMs: clock.nowMs(),
      });
    [this.#previousPassStartedMs, this.#passStartedMs] = [passStartedMs, undefined];
  }

  #servingSlots(statuses: readonly (NodeStatus | undefined)[]): Slots {
    const slots = new Map<number, number>();
    this.#leaders.clear();
    for (const { node, groups, terms: handshake } of statuses.filter(
      (status) => status !== undefined,
    )) {
      if (handshake !== undefined && handshake.history !== '') this.#regionIdentity = handshake;
      for (const { group, serving: isServing, commit } of groups) {
        if (!isServing || commit < (slots.get(group) ?? 0)) continue;
        slots.set(group, commit);
        this.#leaders.set(group, node);
      }
    }
    return slots;
  }

  #recordDeletedGroups(previous: Slots | undefined, pass: Slots): void {
    for (const group of this.#liveGroups) {
      if (pass.has(group)) continue;
      this.#liveGroups.delete(group);
      const slot = previous?.get(group);
      if (slot !== undefined)
        this.#deletedGroups.set(group, { slot, deletedMs: this.#options.wallMs() });
    }
  }

  #addObserved(mark: ObservedMark): void {
    // A forced recovery has discarded slots, and other commands will be chosen in them.
    if ([...mark.reach].some(([group, slot]) => slot < (mark.slots.get(group) ?? 0))) {
      this.#unpublishedMarks = [];
      return;
    }
    // An archive that is far behind reaches the old marks first, so thin the list out instead of
    // dropping the oldest.
    const all = [...this.#unpublishedMarks, mark];
    this.#unpublishedMarks =
      all.length > observedMarksMax ? all.filter((_, i) => i % 2 === 0) : all;
  }

  /**
   * Publishes a mark, or returns the reason that it could not. Asks leaders to archive entries that
   * have waited for `waitMs`.
   */
  async #publish(waitMs: number): Promise<string | undefined> {
    const observed = this.#unpublishedMarks;
    if (observed.length === 0) {
      const groups = this.#options.groups();
      if (groups === undefined) return 'the table records cannot be read';
      return `no leader serves group ${groups.find((group) => !this.#state.pass.has(group))}`;
    }
    const owner = await this.#archive.owner();
    if (owner !== undefined && !this.#isOurs(owner)) return 'the archive belongs to another region';
    const head = await this.#marks.head();
    const hasHeadRegressed =
      this.#lastMark !== undefined && (head?.throughMs ?? 0) < this.#throughMs!;
    // Detect a wiped archive from its owner record, and not only from its head (the pointer to the
    // latest mark), because a write of the head that was in flight survives the wipe.
    const sinceMs = owner && (owner.sinceMs ?? 0);
    if (hasHeadRegressed || sinceMs !== this.#archiveSinceMs) {
      this.#archiveSinceMs = sinceMs;
      this.#archivedSlots.clear();
      this.#lastMark = undefined;
    }
    // Re-read one group each time, so that the loss of an idle group's archive is also detected.
    const [leastRecentlyRead = 0] = this.#archivedSlots.keys();
    this.#archivedSlots.delete(leastRecentlyRead);
    await this.#readArchivedSlots(missing(observed.at(-1)!, this.#archivedSlots));
    const overdueMark = observed.findLast(
      ({ endedMs }) => endedMs <= this.#options.clock.nowMs() - waitMs,
    );
    if (overdueMark !== undefined)
      await this.#requestArchiving(missing(overdueMark, this.#archivedSlots));
    const mark = publish(observed, this.#archivedSlots);
    if (mark === undefined)
      return `group ${missing(observed.at(-1)!, this.#archivedSlots)[0]} is not archived`;
    if (owner === undefined) {
      // The request makes the leader write the owner record, provided that the archive matches its
      // log.
      if (overdueMark !== undefined)
        await this.#requestArchiving([...mark.reach.keys()].slice(0, 1));
      return 'no node has claimed the archive';
    }
    await this.#writeMark(await this.#withDeletedGroups(mark), head);
    if (owner.marked !== true) await this.#archive.setOwner({ ...owner, marked: true });
    this.#unpublishedMarks = this.#unpublishedMarks.filter(({ endedMs }) => endedMs > mark.endedMs);
    for (const [group, { deletedMs }] of this.#deletedGroups) {
      if (deletedMs > mark.atMs) continue;
      this.#deletedGroups.delete(group);
      this.#archivedSlots.delete(group);
    }
    return undefined;
  }

  #isOurs({ region, history }: ArchiveOwner): boolean {
    return region === this.#regionIdentity?.region && history === this.#regionIdentity.history;
  }

  async #readArchivedSlots(groups: readonly number[]): Promise<void> {
    await forEachInBatches(groups, async (group) => {
      const knownSlot = this.#archivedSlots.get(group) ?? 0;
      this.#archivedSlots.set(
        group,
        Math.max(knownSlot, await this.#archive.lastManifestSlot(group)),
      );
      return true;
    });
  }

  /**
   * Asks the groups' leaders to archive their logs. Stops at the first failure, so that a failing
   * store is not tried once per group.
   */
  async #requestArchiving(groups: readonly number[]): Promise<void> {
    await forEachInBatches(groups, async (group) => {
      const leader = this.#leaders.get(group);
      if (leader === undefined) return true;
      const answer = await this.#options.nodes.ask(leader, group, { kind: 'archive' });
      if (typeof answer === 'string' || answer.status !== 'ok') return false;
      const { through: archivedThroughSlot } = JSON.parse(answer.value ?? '{}') as ArchiveResponse;
      this.#archivedSlots.set(group, archivedThroughSlot);
      return archivedThroughSlot > 0;
    });
  }

  /**
   * Adds the final slots of deleted groups to the mark. A restore to just before a table's deletion
   * needs them in the mark that follows it.
   */
  async #withDeletedGroups(mark: TimedMark): Promise<TimedMark> {
    const finalSlots: [number, number][] = [];
    for (const [group, { slot }] of [...this.#deletedGroups]) {
      if (mark.reach.has(group)) continue;
      const last = await this.#archive.lastManifestSlot(group);
      if (last >= slot) finalSlots.push([group, last]);
    }
    if (finalSlots.length === 0) return mark;
    const slots = new Map([...mark.slots, ...finalSlots]);
    return { ...mark, slots, reach: new Map([...mark.reach, ...finalSlots]) };
  }

  async #writeMark(mark: TimedMark, head: Head | undefined): Promise<void> {
    const last = this.#lastMark;
    const isIdle =
      last !== undefined &&
      Math.abs(mark.atMs - last.atMs) < fullMarkIntervalMs &&
      sameSlots(last.slots, mark.reach) &&
      sameSlots(last.reach, mark.slots);
    if (isIdle) await this.#marks.setHead({ mark: last.name, throughMs: mark.atMs });
    else this.#lastMark = await this.#marks.add(mark, head);
    this.#throughMs = mark.atMs;
  }

  /**
   * If the nodes are still running, publishes a final mark, so that the archive is complete up to a
   * planned stop.
   */
  async close(): Promise<void> {
    const { clock, nodes, store } = this.#options;
    this.#closing.abort();
    const publishFinalMark = async (): Promise<void> => {
      await this.#loops;
      if (this.#lastMark === undefined && (await this.#archive.owner()) === undefined) return;
      [this.#state, this.#passStartedMs, this.#unpublishedMarks] = [init, undefined, []];
      await this.#observe();
      await this.#observe();
      await this.#publish(0);
    };
    const done = new AbortController();
    await Promise.race([
      publishFinalMark().catch(() => undefined),
      sleep(clock, closeTimeoutMs, done.signal),
    ]);
    done.abort();
    nodes.close();
    store.close?.();
  }
}

/** Calls `work` on a few groups at a time, and stops after a batch in which it returned false. */
async function forEachInBatches(
  groups: readonly number[],
  work: (group: number) => Promise<boolean>,
): Promise<void> {
  for (let from = 0; from < groups.length; from += groupsPerBatch) {
    const results = await Promise.all(groups.slice(from, from + groupsPerBatch).map(work));
    if (results.includes(false)) return;
  }
}
