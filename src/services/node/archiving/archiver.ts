/**
 * Archives the chosen entries of the groups that this node leads, in segments cut by size or age.
 *
 * Invariants:
 * - Only chosen entries are archived, and in order.
 * - A failing store delays archiving and nothing else.
 * - Two replicas that both believe they lead do no harm, because they archive the same entries (see
 *   src/storage/archive/archive.ts).
 *
 * Leaders archive chosen entries every 4 MB or five seconds, retrying with backoff up to a minute.
 * A node uploads four small segments at once, or one large one, so a slow store produces larger
 * segments rather than more. To protect request latency, work proceeds in 64 KB pieces at a pace
 * that clears the backlog in four seconds, and files are synced every megabyte.
 */
import type { Archive } from '../../../storage/archive/archive.ts';
import { inTurns } from '../../../storage/inPieces.ts';
import type { Timer } from '../../../world/clock.ts';
import type { ArchivedReplica, Progress } from './archivedReplica.ts';
import { isEmpty, sizeOf, waitingBytes } from './archivedReplica.ts';
import { ArchivePace } from './archivePace.ts';
import { childBegins } from './childArchive.ts';
import type { ChildItems } from './childArchive.ts';
import { ChosenMarks } from './chosenMarks.ts';
import { Keeping } from './keeping.ts';
import type { KeepingOptions } from './keeping.ts';
import { nextSegment } from './nextSegment.ts';
import { seedArchive } from './seedArchive.ts';
import type { ArchiveClaim } from './archiveClaim.ts';
import { usualLimits } from '../../replica/limits.ts';

interface ArchiverOptions extends KeepingOptions {
  readonly archive: Archive;
  /** Checks that the archive is this region's. Undefined if no other region can share it. */
  readonly claim?: ArchiveClaim;
  readonly replicas: ReadonlyMap<number, ArchivedReplica>;
  /** Gives access to a group's items. Undefined if groups never split. */
  readonly itemsOf?: (group: number) => ChildItems;
  /** Called after each attempt to archive a group, since its archived slot may have advanced. */
  readonly listed?: (group: number) => void;
  /** Called with the error when the store starts failing, and with undefined when it recovers. */
  readonly failing: (error: Error | undefined) => void;
  /** Returns an error while the store is not responding, which counts as failing. */
  readonly stalled?: () => Error | undefined;
  readonly enoughBytes?: number;
}

/** A group's backlog is archived once it reaches this size or this age. */
export const { archiveBytes: segmentBytesEnough } = usualLimits;
export const segmentAgeMs = 5_000;
/**
 * How long a new leader's no-op waits for a write to share a segment with. The wait is bounded,
 * because an unarchived entry pins its file in the node's log, and with it all later files of all
 * groups.
 */
export const barrierAgeMs = 30_000;
const segmentBytesMax = 2 * segmentBytesEnough;
const sweepMs = 500;
/** The number of segments uploaded at once. Each is held in memory several times. */
const jobsMax = 4;
/**
 * Segments are uploaded concurrently only up to this total size. Larger ones would wait for the
 * disk anyway.
 */
const togetherBytesMax = 1 << 20;
const pauseMs = 1_000;
const pauseMsMax = 60_000;

/** The archive ends before the first slot that is still in this replica's log. */
class ArchiveBehind extends Error {
  override readonly name = 'ArchiveBehind';
}

export class Archiver {
  readonly #o: ArchiverOptions;
  readonly #groups = new Map<number, Progress>();
  /**
   * Groups that may have something to archive. All other groups are fully archived, or deferred.
   */
  readonly #open = new Set<number>();
  /** Groups whose backlog holds only no-ops, with the time until which each is deferred. */
  readonly #resting = new Map<number, number>();
  readonly #queue: number[] = [];
  readonly #running = new Set<Promise<void>>();
  readonly #marks = new ChosenMarks();
  readonly #timer: Timer;
  readonly #pace: ArchivePace;
  readonly #keeping: Keeping;
  #waitingBytes = 0;
  #runningBytes = 0;
  #waiters = 0;
  #failing = false;
  #failures = 0;
  #workedMs: number;
  #slots = 0;
  #ended = false;

  constructor(o: ArchiverOptions) {
    this.#o = o;
    this.#workedMs = o.clock.nowMs();
    this.#keeping = new Keeping(o);
    this.#timer = o.clock.every(sweepMs, () => this.#sweep());
    this.#pace = new ArchivePace({
      clock: o.clock,
      waitingBytes: () => this.#waitingBytes,
      isUrgent: () => this.#ended || this.#waiters > 0,
    });
  }

  /** The last archived slot of a group that this node leads, or 0 if unknown. */
  archivedOf(group: number): number {
    return this.#groups.get(group)?.through ?? 0;
  }

  get archive(): Archive {
    return this.#o.archive;
  }

  /** The number of slots that this node has archived since startup. */
  get slots(): number {
    return this.#slots;
  }

  /** Why archiving fails for a group that this node leads, or undefined if no failure is known. */
  get failing(): Error | undefined {
    for (const { failed } of this.#groups.values()) if (failed !== undefined) return failed;
    return this.#o.claim?.fault ?? this.#o.stalled?.();
  }

  /** The number of failed attempts since startup. Each one is retried. */
  get failures(): number {
    return this.#failures;
  }

  /** The time since the last successful attempt, or since startup. */
  get sinceWorkedMs(): number {
    return this.#o.clock.nowMs() - this.#workedMs;
  }

  /**
   * The number of chosen slots that are not archived yet, in groups that this node leads and that
   * have a backlog.
   */
  get lag(): number {
    let lag = 0;
    for (const [group, { through, bytes }] of this.#groups) {
      if (bytes === 0) continue;
      const { commit = 0 } = this.#o.replicas.get(group)?.state ?? {};
      lag += Math.max(0, commit - (through ?? 0));
    }
    return lag;
  }

  /** Call this when a replica gains or loses leadership, or its commit index advances. */
  changed(group: number): void {
    this.#open.add(group);
    // Record the time before any client gets a reply, so that the times of different groups respect
    // causality.
    this.#mark(group, this.#o.replicas.get(group));
  }

  /** Archives a group's chosen entries now, and resolves to its last archived slot. */
  request(group: number): Promise<number> {
    return new Promise((done) => {
      this.#open.add(group);
      const progress = this.#progressOf(group);
      progress.waiters.push(done);
      this.#waiters += 1;
      progress.notBeforeMs = 0;
      progress.isUnchecked = true;
      this.#enqueue(group, progress);
      this.#next();
    });
  }

  #progressOf(group: number): Progress {
    let progress = this.#groups.get(group);
    if (progress === undefined) {
      progress = {
        through: undefined,
        seen: 0,
        bytes: 0,
        sinceMs: this.#o.clock.nowMs(),
        pauseMs: 0,
        notBeforeMs: 0,
        queued: false,
        failed: undefined,
        waiters: [],
      };
      this.#groups.set(group, progress);
      // This node may have stopped leading the group while it was queued. The next sweep cleans up.
      this.#open.add(group);
    }
    return progress;
  }

  #sweep(): void {
    const nowMs = this.#o.clock.nowMs();
    this.#waitingBytes = 0;
    const stalled = this.#failing ? undefined : this.#o.stalled?.();
    if (stalled !== undefined) this.#o.failing(stalled);
    this.#failing ||= stalled !== undefined;
    for (const [group, untilMs] of this.#resting)
      if (untilMs <= nowMs && this.#resting.delete(group)) this.#open.add(group);
    for (const group of this.#open) {
      const replica = this.#o.replicas.get(group);
      this.#mark(group, replica);
      if (replica?.state.phase === 'leader') this.#look(group, replica, nowMs);
      else if ((this.#groups.get(group)?.waiters.length ?? 0) === 0) {
        this.#groups.delete(group);
        this.#open.delete(group);
      }
    }
    this.#next();
  }

  #mark(group: number, replica: ArchivedReplica | undefined): void {
    if (replica === undefined) return this.#marks.forget(group);
    const { commit, log } = replica.state;
    this.#marks.note(group, { slot: commit, atMs: this.#o.wallMs() }, log.base);
  }

  #look(group: number, replica: ArchivedReplica, nowMs: number): void {
    const { commit } = replica.state;
    const progress = this.#progressOf(group);
    this.#measureOn(progress, replica);
    this.#waitingBytes += waitingBytes(progress, replica);
    if (progress.queued) return;
    if (commit === 0 || commit === progress.through) this.#open.delete(group);
    else if (nowMs < progress.notBeforeMs || !replica.serving) return;
    else if (this.#isNew(group, progress, replica) || this.#isDue(progress, replica, nowMs))
      this.#enqueue(group, progress);
    else if (progress.bytes === 0 && progress.barriersMs !== undefined) {
      this.#open.delete(group);
      this.#resting.set(group, progress.barriersMs);
    }
  }

  /**
   * Whether the group is a split's child with no archive yet. It is archived at once, to shorten
   * the period that cannot be restored: see src/services/node/archiving/childArchive.ts.
   */
  #isNew(group: number, { through }: Progress, { state }: ArchivedReplica): boolean {
    const { base } = this.#o.itemsOf?.(group).range ?? {};
    return through === undefined && base !== undefined && base === state.log.base;
  }

  #isDue(progress: Progress, { state }: ArchivedReplica, nowMs: number): boolean {
    const wasIdle = progress.bytes === 0 && progress.through !== undefined;
    if (wasIdle) progress.sinceMs = nowMs;
    this.#measure(progress, state);
    if (wasIdle && progress.bytes === 0)
      return nowMs >= (progress.barriersMs ??= nowMs + barrierAgeMs);
    const { enoughBytes = segmentBytesEnough } = this.#o;
    return progress.bytes >= enoughBytes || nowMs - progress.sinceMs >= segmentAgeMs;
  }

  /**
   * Measures again once a running job has archived everything measured so far, so that the pacer
   * knows the remaining backlog.
   */
  #measureOn(progress: Progress, { state }: ArchivedReplica): void {
    const { queued, through, seen } = progress;
    if (!queued || through === undefined || seen > through || state.commit <= through) return;
    progress.seen = through;
    progress.bytes = 0;
    this.#measure(progress, state);
  }

  #measure(progress: Progress, { commit, log }: ArchivedReplica['state']): void {
    for (let slot = Math.max(progress.seen, log.base) + 1; slot <= commit; slot += 1) {
      // A backlog that already fills a segment needs no further measuring.
      if (progress.bytes >= segmentBytesEnough) break;
      progress.bytes += sizeOf(log.at(slot));
      progress.seen = slot;
    }
  }

  #enqueue(group: number, progress: Progress): void {
    if (progress.queued) return;
    progress.queued = true;
    this.#queue.push(group);
  }

  #next(): void {
    while (!this.#ended && this.#running.size < jobsMax) {
      const [group] = this.#queue;
      if (group === undefined) return;
      const { bytes } = this.#progressOf(group);
      if (this.#running.size > 0 && this.#runningBytes + bytes > togetherBytesMax) return;
      this.#queue.shift();
      this.#runningBytes += bytes;
      const job = this.#work(group).finally(() => {
        this.#running.delete(job);
        this.#runningBytes -= bytes;
        this.#next();
      });
      this.#running.add(job);
    }
  }

  async #work(group: number): Promise<void> {
    const progress = this.#progressOf(group);
    try {
      await this.#archive(group, progress);
      progress.pauseMs = 0;
      this.#workedMs = this.#o.clock.nowMs();
      progress.failed = undefined;
      if (this.#failing) this.#o.failing(undefined);
      this.#failing = false;
    } catch (error) {
      progress.pauseMs = Math.min(pauseMsMax, Math.max(pauseMs, 2 * progress.pauseMs));
      progress.notBeforeMs = this.#o.clock.nowMs() + progress.pauseMs;
      // The upload may have succeeded despite the error.
      progress.through = undefined;
      this.#failures += 1;
      progress.failed = error as Error;
      if (!this.#failing && !this.#ended) this.#o.failing(error as Error);
      this.#failing = true;
    }
    progress.queued = false;
    this.#settle(progress);
    this.#o.listed?.(group);
  }

  /** Gives waiting callers the last archived slot, also after a failure. */
  #settle(progress: Progress): void {
    const { waiters, through = 0 } = progress;
    progress.waiters = [];
    this.#waiters -= waiters.length;
    for (const done of waiters) done(through);
  }

  async #archive(group: number, progress: Progress): Promise<void> {
    const { archive, replicas } = this.#o;
    if (progress.through === undefined || progress.isUnchecked === true) {
      progress.isUnchecked = false;
      progress.through = await this.#through(group);
    }
    if (progress.through === undefined) return;
    const { commit: upTo = 0, log: now } = replicas.get(group)?.state ?? {};
    const mayWait =
      progress.waiters.length === 0 && this.#o.clock.nowMs() < (progress.barriersMs ?? Infinity);
    if (mayWait && isEmpty(now, progress.through, upTo)) {
      // The measured entries had already been archived by another leader.
      progress.seen = progress.through;
      progress.bytes = 0;
      return;
    }
    while (!this.#ended && progress.through < upTo) {
      const state = replicas.get(group)?.state;
      if (state === undefined) return;
      const { log } = state;
      const after = progress.through;
      const segment = nextSegment(state, { after, upTo, bytesMax: segmentBytesMax });
      if (segment === undefined) {
        // The leader's replica may have been replaced by one that does not know these slots to be
        // chosen.
        if (progress.through >= log.base) return;
        // Another leader may have archived these slots meanwhile, and had the log truncated.
        progress.through = await this.#reaching(group, log.base, progress);
        continue;
      }
      const turn = (bytes: number): Promise<void> => this.#pace.turn(bytes);
      const entries = await inTurns(segment, turn);
      progress.through = await archive.add(group, entries, {
        turn,
        marks: this.#marks.upTo(group, { slot: after + entries.length, atMs: this.#o.wallMs() }),
        ...this.#keeping.from(group),
      });
      // A concurrent archiver of this group may have listed fewer slots. The archive's own answer
      // counts.
      if (progress.through <= after) progress.through = await archive.through(group);
      if (progress.through <= after)
        throw new Error(`group ${group}: the archive is not accepting writes`);
      this.#slots += progress.through - after;
    }
    progress.seen = progress.through;
    progress.barriersMs = undefined;
    progress.bytes = 0;
    progress.sinceMs = this.#o.clock.nowMs();
  }

  /**
   * Reads the group's last archived slot. Returns undefined if this node no longer leads the group.
   */
  async #through(group: number): Promise<number | undefined> {
    const { archive, claim, itemsOf } = this.#o;
    const through = await (claim ?? archive).through(group);
    if (through !== 0 || itemsOf === undefined) return through;
    return childBegins(archive.snapshots(group), itemsOf(group), this.#o.wallMs);
  }

  /**
   * Returns the last archived slot, which is at least `base`. If the archive has lost slots, the
   * first call throws, so that the loss is reported, and the retry repairs it.
   */
  async #reaching(group: number, base: number, { failed }: Progress): Promise<number> {
    const { archive, itemsOf, wallMs } = this.#o;
    const through = await archive.lastHeld(group);
    if (through >= base) return through;
    if (failed instanceof ArchiveBehind && itemsOf !== undefined)
      return seedArchive(archive, { group, items: itemsOf(group), base, wallMs });
    throw new ArchiveBehind(
      `the archive of group ${group} has lost slots: it ends at slot ${through}, but the group's ` +
        `logs begin after slot ${base}. It will be seeded again from this replica; the times in ` +
        'between cannot be restored.',
    );
  }

  /** Resolves when all work that was due has finished. */
  async idle(): Promise<void> {
    while (this.#running.size > 0) await Promise.all(this.#running);
  }

  /** Aborts running jobs and starts no new ones. */
  async close(): Promise<void> {
    this.#ended = true;
    this.#timer.cancel();
    this.#o.claim?.close();
    this.#o.archive.close();
    await this.idle();
    for (const progress of this.#groups.values()) this.#settle(progress);
  }
}
