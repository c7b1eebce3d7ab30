/**
 * Archives the chosen (committed) log entries of the groups that this node leads. A group's backlog
 * is its chosen entries that are not archived yet, and is uploaded as a segment once it is large or
 * old enough.
 *
 * Invariants:
 * - Only chosen entries are archived, and in order.
 * - A failing store delays archiving and nothing else.
 * - Two replicas that both believe they lead do no harm, because they archive the same entries (see
 *   src/storage/archive/archive.ts).
 *
 * Leaders archive every 4 MB or five seconds, retrying with backoff up to 15 seconds. A node uploads
 * four small segments at once, or one large one, so a slow store produces larger segments rather
 * than more. To protect request latency, work proceeds in 64 KB pieces at a pace that clears the
 * backlog in four seconds, and files are synced every megabyte.
 */
import type { Archive } from '../../../storage/archive/archive.ts';
import { runYielding } from '../../../storage/chunkedTask.ts';
import type { Timer } from '../../../platform/clock.ts';
import type { ArchivedReplica, ArchiveProgress } from './archivedReplica.ts';
import { hasOnlyNoops, commandBytes, estimateBacklogBytes } from './archivedReplica.ts';
import { ArchivePacer } from './archivePacer.ts';
import { startChildArchive } from './childArchive.ts';
import type { ChildItems } from './childArchive.ts';
import { ChosenMarks } from './chosenMarks.ts';
import { ArchiveRetention } from './archiveRetention.ts';
import type { ArchiveRetentionOptions } from './archiveRetention.ts';
import { nextSegment } from './nextSegment.ts';
import { seedArchive } from './seedArchive.ts';
import type { ArchiveOwnership } from './archiveOwnership.ts';
import { defaultLimits } from '../../replica/limits.ts';

interface ArchiverOptions extends ArchiveRetentionOptions {
  readonly archive: Archive;
  /** Checks that the archive is this region's. Undefined if no other region can share it. */
  readonly ownership?: ArchiveOwnership;
  readonly replicas: ReadonlyMap<number, ArchivedReplica>;
  /** Gives access to a group's items. Undefined if groups never split. */
  readonly itemsOf?: (group: number) => ChildItems;
  /** Called after each attempt to archive a group, since its archived slot may have advanced. */
  readonly onAttempted?: (group: number) => void;
  /** Called with the error when the store starts failing, and with undefined when it recovers. */
  readonly onHealthChange: (error: Error | undefined) => void;
  /** Returns an error while the store is not responding, which counts as failing. */
  readonly stalled?: () => Error | undefined;
  readonly targetBytes?: number;
}

/** A group's backlog is archived once it reaches this size or this age. */
export const { archiveBytes: segmentBytesTarget } = defaultLimits;
export const segmentAgeMs = 5_000;
/**
 * How long a new leader's no-op waits for a write to share a segment with. The wait is bounded,
 * because an unarchived entry keeps its log file from being truncated, and with it all later files,
 * which all groups share.
 */
export const noopAgeMs = 30_000;
const segmentBytesMax = 2 * segmentBytesTarget;
const sweepMs = 500;
/** The number of segments uploaded at once. Each is held in memory several times. */
const jobsMax = 4;
/**
 * Segments are uploaded concurrently only up to this total size. Larger ones would wait for the
 * disk anyway.
 */
const concurrentBytesMax = 1 << 20;
const backoffMsMin = 1_000;
/** No log is truncated before the next attempt, even if the store has long recovered. */
const backoffMsMax = 15_000;

/**
 * The archive ends before the first slot that is still in this replica's log, so the slots in
 * between are lost.
 */
class ArchiveBehind extends Error {
  override readonly name = 'ArchiveBehind';
}

export class Archiver {
  readonly #options: ArchiverOptions;
  readonly #groups = new Map<number, ArchiveProgress>();
  /**
   * Groups that may have something to archive. All other groups are fully archived, or deferred.
   */
  readonly #activeGroups = new Set<number>();
  /** Groups whose backlog holds only no-ops, with the time until which each is deferred. */
  readonly #deferredUntilMs = new Map<number, number>();
  readonly #queue: number[] = [];
  readonly #runningJobs = new Set<Promise<void>>();
  readonly #chosenTimes = new ChosenMarks();
  readonly #timer: Timer;
  readonly #pacer: ArchivePacer;
  readonly #retention: ArchiveRetention;
  #waitingBytes = 0;
  #runningBytes = 0;
  #waiterCount = 0;
  #isFailing = false;
  #failureCount = 0;
  #lastSuccessMs: number;
  #archivedSlotCount = 0;
  #isClosed = false;

  constructor(options: ArchiverOptions) {
    this.#options = options;
    this.#lastSuccessMs = options.clock.nowMs();
    this.#retention = new ArchiveRetention(options);
    this.#timer = options.clock.every(sweepMs, () => this.#sweep());
    this.#pacer = new ArchivePacer({
      clock: options.clock,
      waitingBytes: () => this.#waitingBytes,
      isUrgent: () => this.#isClosed || this.#waiterCount > 0,
    });
  }

  /** The last archived slot of a group that this node leads, or 0 if unknown. */
  lastArchivedSlotOf(group: number): number {
    return this.#groups.get(group)?.archivedThrough ?? 0;
  }

  get archive(): Archive {
    return this.#options.archive;
  }

  /** The number of slots that this node has archived since startup. */
  get slots(): number {
    return this.#archivedSlotCount;
  }

  /** Why archiving fails for a group that this node leads, or undefined if no failure is known. */
  get failing(): Error | undefined {
    for (const { lastError } of this.#groups.values())
      if (lastError !== undefined) return lastError;
    return this.#options.ownership?.fault ?? this.#options.stalled?.();
  }

  /** The number of failed attempts since startup. Each one is retried. */
  get failures(): number {
    return this.#failureCount;
  }

  /** The time since the last successful attempt, or since startup. */
  get msSinceLastSuccess(): number {
    return this.#options.clock.nowMs() - this.#lastSuccessMs;
  }

  /**
   * The number of chosen slots that are not archived yet, in groups that this node leads and that
   * have a backlog.
   */
  get lag(): number {
    let lag = 0;
    for (const [group, { archivedThrough, backlogBytes }] of this.#groups) {
      if (backlogBytes === 0) continue;
      const { commit = 0 } = this.#options.replicas.get(group)?.state ?? {};
      lag += Math.max(0, commit - (archivedThrough ?? 0));
    }
    return lag;
  }

  /** Call this when a replica gains or loses leadership, or its commit index advances. */
  onGroupChanged(group: number): void {
    this.#activeGroups.add(group);
    // Record the time before any client gets a reply, so that the times of different groups respect
    // causality.
    this.#recordChosenTime(group, this.#options.replicas.get(group));
  }

  /** Archives a group's chosen entries now, and resolves to its last archived slot. */
  archiveNow(group: number): Promise<number> {
    return new Promise((resolve) => {
      this.#activeGroups.add(group);
      const progress = this.#progressOf(group);
      if (progress.waiters.length === 0) progress.awaitedSinceMs = this.#options.clock.nowMs();
      progress.waiters.push(resolve);
      this.#waiterCount += 1;
      progress.notBeforeMs = 0;
      progress.needsRecheck = true;
      this.#enqueue(group, progress);
      this.#startJobs();
    });
  }

  /** How long the group's oldest pending call of `archiveNow` has waited, or 0. */
  awaitedMsOf(group: number): number {
    const { waiters = [], awaitedSinceMs = 0 } = this.#groups.get(group) ?? {};
    return waiters.length === 0 ? 0 : this.#options.clock.nowMs() - awaitedSinceMs;
  }

  #progressOf(group: number): ArchiveProgress {
    let progress = this.#groups.get(group);
    if (progress === undefined) {
      progress = {
        archivedThrough: undefined,
        measuredThrough: 0,
        backlogBytes: 0,
        backlogSinceMs: this.#options.clock.nowMs(),
        backoffMs: 0,
        notBeforeMs: 0,
        isQueued: false,
        lastError: undefined,
        waiters: [],
      };
      this.#groups.set(group, progress);
      // This node may have stopped leading the group while it was queued. The next sweep cleans up.
      this.#activeGroups.add(group);
    }
    return progress;
  }

  #sweep(): void {
    const nowMs = this.#options.clock.nowMs();
    this.#waitingBytes = 0;
    const stallError = this.#isFailing ? undefined : this.#options.stalled?.();
    if (stallError !== undefined) this.#options.onHealthChange(stallError);
    this.#isFailing ||= stallError !== undefined;
    for (const [group, untilMs] of this.#deferredUntilMs)
      if (untilMs <= nowMs && this.#deferredUntilMs.delete(group)) this.#activeGroups.add(group);
    for (const group of this.#activeGroups) {
      const replica = this.#options.replicas.get(group);
      this.#recordChosenTime(group, replica);
      if (replica?.state.phase === 'leader') this.#enqueueIfDue(group, replica, nowMs);
      else if ((this.#groups.get(group)?.waiters.length ?? 0) === 0) {
        this.#groups.delete(group);
        this.#activeGroups.delete(group);
      }
    }
    this.#startJobs();
  }

  #recordChosenTime(group: number, replica: ArchivedReplica | undefined): void {
    if (replica === undefined) return this.#chosenTimes.forget(group);
    const { commit, log } = replica.state;
    // The times of evicted slots are needed until those are known to be archived.
    const base = Math.max(log.truncated, Math.min(log.base, this.lastArchivedSlotOf(group)));
    this.#chosenTimes.record(group, { slot: commit, atMs: this.#options.wallMs() }, base);
  }

  #enqueueIfDue(group: number, replica: ArchivedReplica, nowMs: number): void {
    const { commit } = replica.state;
    const progress = this.#progressOf(group);
    this.#remeasure(progress, replica);
    this.#waitingBytes += estimateBacklogBytes(progress, replica);
    if (progress.isQueued) return;
    if (commit === 0 || commit === progress.archivedThrough) this.#activeGroups.delete(group);
    else if (nowMs < progress.notBeforeMs || !replica.serving) return;
    else if (this.#isNewChild(group, progress, replica) || this.#isDue(progress, replica, nowMs))
      this.#enqueue(group, progress);
    else if (progress.backlogBytes === 0 && progress.noopsDueMs !== undefined) {
      this.#activeGroups.delete(group);
      this.#deferredUntilMs.set(group, progress.noopsDueMs);
    }
  }

  /**
   * Whether the group was created by a split and has no archive yet. It is archived at once, to
   * shorten the period that cannot be restored: see src/services/node/archiving/childArchive.ts.
   */
  #isNewChild(
    group: number,
    { archivedThrough }: ArchiveProgress,
    { state }: ArchivedReplica,
  ): boolean {
    const { base } = this.#options.itemsOf?.(group).range ?? {};
    return archivedThrough === undefined && base !== undefined && base === state.log.truncated;
  }

  #isDue(progress: ArchiveProgress, replica: ArchivedReplica, nowMs: number): boolean {
    const wasIdle = progress.backlogBytes === 0 && progress.archivedThrough !== undefined;
    if (wasIdle) progress.backlogSinceMs = nowMs;
    this.#measure(progress, replica);
    if (wasIdle && progress.backlogBytes === 0)
      return nowMs >= (progress.noopsDueMs ??= nowMs + noopAgeMs);
    const { targetBytes = segmentBytesTarget } = this.#options;
    return progress.backlogBytes >= targetBytes || nowMs - progress.backlogSinceMs >= segmentAgeMs;
  }

  /**
   * Measures again once a running job has archived everything measured so far, so that the pacer
   * knows the remaining backlog.
   */
  #remeasure(progress: ArchiveProgress, replica: ArchivedReplica): void {
    const { isQueued: queued, archivedThrough, measuredThrough } = progress;
    if (
      !queued ||
      archivedThrough === undefined ||
      measuredThrough > archivedThrough ||
      replica.state.commit <= archivedThrough
    )
      return;
    progress.measuredThrough = archivedThrough;
    progress.backlogBytes = 0;
    this.#measure(progress, replica);
  }

  #measure(progress: ArchiveProgress, { state, evictedLog }: ArchivedReplica): void {
    const { commit, log } = state;
    const start = Math.max(progress.measuredThrough, log.truncated);
    if (log.isEvicted(start + 1)) {
      progress.backlogBytes += evictedLog!.bytesBetween(start, log.base);
      progress.measuredThrough = log.base;
    }
    for (let slot = Math.max(progress.measuredThrough, log.base) + 1; slot <= commit; slot += 1) {
      // A backlog that already fills a segment needs no further measuring.
      if (progress.backlogBytes >= segmentBytesTarget) break;
      progress.backlogBytes += commandBytes(log.at(slot));
      progress.measuredThrough = slot;
    }
  }

  #enqueue(group: number, progress: ArchiveProgress): void {
    if (progress.isQueued) return;
    progress.isQueued = true;
    this.#queue.push(group);
  }

  #startJobs(): void {
    while (!this.#isClosed && this.#runningJobs.size < jobsMax) {
      const [group] = this.#queue;
      if (group === undefined) return;
      const { backlogBytes } = this.#progressOf(group);
      if (this.#runningJobs.size > 0 && this.#runningBytes + backlogBytes > concurrentBytesMax)
        return;
      this.#queue.shift();
      this.#runningBytes += backlogBytes;
      const job = this.#runJob(group).finally(() => {
        this.#runningJobs.delete(job);
        this.#runningBytes -= backlogBytes;
        this.#startJobs();
      });
      this.#runningJobs.add(job);
    }
  }

  async #runJob(group: number): Promise<void> {
    const progress = this.#progressOf(group);
    try {
      await this.#archive(group, progress);
      progress.backoffMs = 0;
      this.#lastSuccessMs = this.#options.clock.nowMs();
      progress.lastError = undefined;
      if (this.#isFailing) this.#options.onHealthChange(undefined);
      this.#isFailing = false;
    } catch (error) {
      progress.backoffMs = Math.min(backoffMsMax, Math.max(backoffMsMin, 2 * progress.backoffMs));
      progress.notBeforeMs = this.#options.clock.nowMs() + progress.backoffMs;
      // The upload may have succeeded despite the error, so read the last archived slot again next
      // time.
      progress.archivedThrough = undefined;
      this.#failureCount += 1;
      progress.lastError = error as Error;
      if (!this.#isFailing && !this.#isClosed) this.#options.onHealthChange(error as Error);
      this.#isFailing = true;
    }
    progress.isQueued = false;
    this.#resolveWaiters(progress);
    this.#options.onAttempted?.(group);
  }

  /** Gives waiting callers the last archived slot, also after a failure. */
  #resolveWaiters(progress: ArchiveProgress): void {
    const { waiters, archivedThrough = 0 } = progress;
    progress.waiters = [];
    this.#waiterCount -= waiters.length;
    for (const resolve of waiters) resolve(archivedThrough);
  }

  async #archive(group: number, progress: ArchiveProgress): Promise<void> {
    const { archive, replicas } = this.#options;
    if (progress.archivedThrough === undefined || progress.needsRecheck === true) {
      progress.needsRecheck = false;
      progress.archivedThrough = await this.#readArchivedSlot(group);
    }
    if (progress.archivedThrough === undefined) return;
    const { commit: commitSlot = 0, log: currentLog } = replicas.get(group)?.state ?? {};
    const mayDeferNoops =
      progress.waiters.length === 0 &&
      this.#options.clock.nowMs() < (progress.noopsDueMs ?? Infinity);
    if (mayDeferNoops && hasOnlyNoops(currentLog, progress.archivedThrough, commitSlot)) {
      // Only no-ops remain, because another leader has already archived the measured entries.
      progress.measuredThrough = progress.archivedThrough;
      progress.backlogBytes = 0;
      return;
    }
    while (!this.#isClosed && progress.archivedThrough < commitSlot) {
      const { state, evictedLog } = replicas.get(group) ?? {};
      if (state === undefined) return;
      const { log } = state;
      const previousArchivedSlot: number = progress.archivedThrough;
      const chunk = log.isEvicted(previousArchivedSlot + 1)
        ? await evictedLog!.readAfter(previousArchivedSlot)
        : undefined;
      const source = { log: chunk ?? log, commit: state.commit };
      const segment = nextSegment(source, {
        after: previousArchivedSlot,
        upTo: Math.min(commitSlot, chunk?.length ?? Infinity),
        bytesMax: segmentBytesMax,
      });
      if (segment === undefined) {
        // The leader's replica may have been replaced by one that does not know these slots to be
        // chosen.
        if (progress.archivedThrough >= log.truncated) return;
        // Another leader may have archived these slots meanwhile, which allowed the log to be
        // truncated.
        progress.archivedThrough = await this.#ensureArchiveReaches(group, log.truncated, progress);
        continue;
      }
      const yieldControl = (bytes: number): Promise<void> => this.#pacer.pauseAfter(bytes);
      const entries = await runYielding(segment, yieldControl);
      progress.archivedThrough = await archive.add(group, entries, {
        yieldControl,
        marks: this.#chosenTimes.marksUpTo(group, {
          slot: previousArchivedSlot + entries.length,
          atMs: this.#options.wallMs(),
        }),
        ...this.#retention.cutoffFor(group),
      });
      // The archive did not advance. Another node that archives this group concurrently may have
      // listed fewer slots in the manifest, so read the last slot from the archive again.
      if (progress.archivedThrough <= previousArchivedSlot)
        progress.archivedThrough = await archive.lastSegmentSlot(group);
      if (progress.archivedThrough <= previousArchivedSlot)
        throw new Error(`group ${group}: the archive is not accepting writes`);
      this.#archivedSlotCount += progress.archivedThrough - previousArchivedSlot;
    }
    progress.measuredThrough = progress.archivedThrough;
    progress.noopsDueMs = undefined;
    progress.backlogBytes = 0;
    progress.backlogSinceMs = this.#options.clock.nowMs();
  }

  /**
   * Reads the group's last archived slot. Returns undefined if this node no longer leads the group.
   */
  async #readArchivedSlot(group: number): Promise<number | undefined> {
    const { archive, ownership, itemsOf } = this.#options;
    const archivedThrough = await (ownership ?? archive).lastSegmentSlot(group);
    if (archivedThrough !== 0 || itemsOf === undefined) return archivedThrough;
    return startChildArchive(archive.snapshots(group), itemsOf(group), this.#options.wallMs);
  }

  /**
   * Returns the last archived slot, which is at least `base`, the slot after which the log starts.
   * If the archive has lost slots, the first call throws, so that the loss is reported. The retry
   * then restarts the archive from a snapshot.
   */
  async #ensureArchiveReaches(
    group: number,
    base: number,
    { lastError }: ArchiveProgress,
  ): Promise<number> {
    const { archive, itemsOf, wallMs } = this.#options;
    const archivedThrough = await archive.lastArchivedSlot(group);
    if (archivedThrough >= base) return archivedThrough;
    if (lastError instanceof ArchiveBehind && itemsOf !== undefined)
      return seedArchive(archive, { group, items: itemsOf(group), base, wallMs });
    throw new ArchiveBehind(
      `the archive of group ${group} has lost slots: it ends at slot ${archivedThrough}, but the group's ` +
        `logs begin after slot ${base}. It will be seeded again from this replica; the times in ` +
        'between cannot be restored.',
    );
  }

  /** Resolves when all work that was due has finished. */
  async idle(): Promise<void> {
    while (this.#runningJobs.size > 0) await Promise.all(this.#runningJobs);
  }

  /** Aborts running jobs and starts no new ones. */
  async close(): Promise<void> {
    this.#isClosed = true;
    this.#timer.cancel();
    this.#options.ownership?.close();
    this.#options.archive.close();
    await this.idle();
    for (const progress of this.#groups.values()) this.#resolveWaiters(progress);
  }
}
