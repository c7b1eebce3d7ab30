/**
 * Publishes the archive's completeness marks; spec: specs/backup/RegionRestore.tla. It reads commit
 * slots from the status pages that the control plane polls anyway, and reads the archive only for groups
 * that have changed. No read or write of a client waits for it.
 */
import type { Logger } from 'pino';
import { init, missing, observe, publish } from '../../protocol/regionRestore.ts';
import type { Slots, State } from '../../protocol/regionRestore.ts';
import { Archive } from '../../storage/archive/archive.ts';
import type { ArchiveOwner } from '../../storage/archive/archiveOwner.ts';
import { CompleteMarks, fullMarkMs, sameSlots } from '../../storage/archive/completeMarks.ts';
import type { Head, StoredMark, TimedMark } from '../../storage/archive/completeMarks.ts';
import type { ObjectStore } from '../../storage/archive/objectStore.ts';
import { sleep } from '../../world/clock.ts';
import type { Clock } from '../../world/clock.ts';
import type { Archived } from '../node/serving/scrubAnswers.ts';
import type { NodeStatus } from '../node/status/nodeStatus.ts';
import type { NodeAsks } from './nodeAsks.ts';

export interface ArchiveMarkerOptions {
  /** The marker closes `store` and `nodes` when it is closed itself. */
  readonly store: ObjectStore;
  readonly nodes: Pick<NodeAsks, 'ask' | 'close'>;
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

const passMs = 1_000;
const publishMs = 4_000;
/**
 * Leaders normally archive a write within this time. For entries that take longer, such as an
 * election's barrier, the marker asks the leader to archive them.
 */
const overdueMs = 6_000;
/** A warning is logged once no mark has been published for this long. */
const stuckMs = 60_000;
const closeMs = 1_500;
const observedMax = 32;
const groupsAtOnce = 8;

interface Observed extends TimedMark {
  /** When the mark's second pass ended, by the monotonic clock. */
  readonly endedMs: number;
}

/** A group that held data until its table was deleted. */
interface Ended {
  readonly slot: number;
  readonly goneMs: number;
}

export class ArchiveMarker {
  readonly #o: ArchiveMarkerOptions;
  readonly #archive: Archive;
  readonly #marks: CompleteMarks;
  readonly #closing = new AbortController();
  readonly #loops: Promise<unknown>;
  #state: State = init;
  /** The wall-clock start times of the current pass and of the previous one. */
  #beganMs: number | undefined;
  #previousMs = 0;
  #observed: readonly Observed[] = [];
  #owner: ArchiveOwner | undefined;
  /**
   * Groups that have held data and still had a leader in the last pass. They may be in the process
   * of being dropped.
   */
  readonly #known = new Set<number>();
  readonly #leaders = new Map<number, string>();
  readonly #ended = new Map<number, Ended>();
  /**
   * Each group's last slot that is known to be archived, ordered with the least recently read group
   * first.
   */
  readonly #archived = new Map<number, number>();
  /** When the archive that `#archived` describes was created, or undefined if it had no owner. */
  #sinceMs: number | undefined;
  #last: StoredMark | undefined;
  #throughMs: number | undefined;
  #publishedMs: number;
  #isStuck = false;

  constructor(o: ArchiveMarkerOptions) {
    this.#o = o;
    this.#archive = new Archive(o.store);
    this.#marks = new CompleteMarks(o.store);
    this.#publishedMs = o.clock.nowMs();
    this.#loops = Promise.all([
      this.#every(passMs, () => this.#observe()),
      this.#every(publishMs, () => this.#publish(overdueMs).then((why) => this.#report(why))),
    ]);
  }

  /**
   * The archive holds every write that was acknowledged before this time. Undefined until the first
   * mark is published.
   */
  get throughMs(): number | undefined {
    return this.#throughMs;
  }

  async #every(pauseMs: number, work: () => Promise<void>): Promise<void> {
    const { signal } = this.#closing;
    await sleep(this.#o.clock, pauseMs, signal);
    while (!signal.aborted) {
      await work().catch((error: Error) => this.#report(error.message));
      await sleep(this.#o.clock, pauseMs, signal);
    }
  }

  /**
   * Logs when publishing stalls or resumes. `why` is the reason that no mark was published, or
   * undefined if one was.
   */
  #report(why: string | undefined): void {
    const { clock, logger } = this.#o;
    if (why === undefined) {
      if (this.#isStuck) logger.info('the archive is complete again');
      this.#publishedMs = clock.nowMs();
      this.#isStuck = false;
    } else if (!this.#isStuck && clock.nowMs() - this.#publishedMs >= stuckMs) {
      logger.warn({ why }, 'the archive is incomplete: recent times cannot be restored yet');
      this.#isStuck = true;
    }
  }

  async #observe(): Promise<void> {
    const { statuses, wallMs, clock } = this.#o;
    const askedMs = wallMs();
    const serving = this.#serving(await statuses());
    const groups = this.#o.groups();
    if (groups === undefined) return;
    // If every group has a leader, this poll replaces all earlier slots of the pass, so the pass is
    // dated to this poll.
    if (groups.every((group) => serving.has(group))) this.#beganMs = askedMs;
    const beganMs = (this.#beganMs ??= askedMs);
    const { previous } = this.#state;
    const { state, mark } = observe(this.#state, { serving, groups });
    this.#state = state;
    if (state.previous === previous) return;
    this.#noteEnded(previous, state.previous!);
    for (const group of groups) this.#known.add(group);
    if (mark !== undefined)
      this.#keep({ ...mark, atMs: this.#previousMs, reachMs: wallMs(), endedMs: clock.nowMs() });
    [this.#previousMs, this.#beganMs] = [beganMs, undefined];
  }

  #serving(seen: readonly (NodeStatus | undefined)[]): Slots {
    const slots = new Map<number, number>();
    this.#leaders.clear();
    for (const { node, groups, terms } of seen.filter((status) => status !== undefined)) {
      if (terms !== undefined && terms.history !== '') this.#owner = terms;
      for (const { group, serving, commit } of groups) {
        if (!serving || commit < (slots.get(group) ?? 0)) continue;
        slots.set(group, commit);
        this.#leaders.set(group, node);
      }
    }
    return slots;
  }

  #noteEnded(previous: Slots | undefined, pass: Slots): void {
    for (const group of this.#known) {
      if (pass.has(group)) continue;
      this.#known.delete(group);
      const slot = previous?.get(group);
      if (slot !== undefined) this.#ended.set(group, { slot, goneMs: this.#o.wallMs() });
    }
  }

  #keep(mark: Observed): void {
    // A forced recovery has discarded slots, and other commands will be chosen in them.
    if ([...mark.reach].some(([group, slot]) => slot < (mark.slots.get(group) ?? 0))) {
      this.#observed = [];
      return;
    }
    // An archive that is far behind reaches the old marks first, so thin the list out instead of
    // dropping the oldest.
    const all = [...this.#observed, mark];
    this.#observed = all.length > observedMax ? all.filter((_, i) => i % 2 === 0) : all;
  }

  /**
   * Publishes a mark, or returns the reason that it could not. Asks leaders to archive entries that
   * have waited for `waitMs`.
   */
  async #publish(waitMs: number): Promise<string | undefined> {
    const observed = this.#observed;
    if (observed.length === 0) {
      const groups = this.#o.groups();
      if (groups === undefined) return 'the table records cannot be read';
      return `no leader serves group ${groups.find((group) => !this.#state.pass.has(group))}`;
    }
    const owner = await this.#archive.owner();
    if (owner !== undefined && !this.#isOurs(owner)) return 'the archive belongs to another region';
    const head = await this.#marks.head();
    const isOlder = this.#last !== undefined && (head?.throughMs ?? 0) < this.#throughMs!;
    // Detect a lost archive by its owner record as well as by its head, because a head write that
    // was in flight survives the loss.
    const sinceMs = owner && (owner.sinceMs ?? 0);
    if (isOlder || sinceMs !== this.#sinceMs) {
      this.#sinceMs = sinceMs;
      this.#archived.clear();
      this.#last = undefined;
    }
    // Re-read one group each time, so that the loss of an idle group's archive is also detected.
    const [stalest = 0] = this.#archived.keys();
    this.#archived.delete(stalest);
    await this.#read(missing(observed.at(-1)!, this.#archived));
    const overdue = observed.findLast(({ endedMs }) => endedMs <= this.#o.clock.nowMs() - waitMs);
    if (overdue !== undefined) await this.#request(missing(overdue, this.#archived));
    const mark = publish(observed, this.#archived);
    if (mark === undefined)
      return `group ${missing(observed.at(-1)!, this.#archived)[0]} is not archived`;
    if (owner === undefined) {
      // The request makes the leader write the owner record, provided that the archive matches its
      // log.
      if (overdue !== undefined) await this.#request([...mark.reach.keys()].slice(0, 1));
      return 'no node has claimed the archive';
    }
    await this.#write(await this.#withEnded(mark), head);
    if (owner.marked !== true) await this.#archive.own({ ...owner, marked: true });
    this.#observed = this.#observed.filter(({ endedMs }) => endedMs > mark.endedMs);
    for (const [group, { goneMs }] of this.#ended) {
      if (goneMs > mark.atMs) continue;
      this.#ended.delete(group);
      this.#archived.delete(group);
    }
    return undefined;
  }

  #isOurs({ region, history }: ArchiveOwner): boolean {
    return region === this.#owner?.region && history === this.#owner.history;
  }

  async #read(groups: readonly number[]): Promise<void> {
    await inTurns(groups, async (group) => {
      const known = this.#archived.get(group) ?? 0;
      this.#archived.set(group, Math.max(known, await this.#archive.lastListed(group)));
      return true;
    });
  }

  /**
   * Asks the groups' leaders to archive their logs. Stops at the first failure, so that a failing
   * store is not tried once per group.
   */
  async #request(groups: readonly number[]): Promise<void> {
    await inTurns(groups, async (group) => {
      const leader = this.#leaders.get(group);
      if (leader === undefined) return true;
      const answer = await this.#o.nodes.ask(leader, group, { kind: 'archive' });
      if (typeof answer === 'string' || answer.status !== 'ok') return false;
      const { through } = JSON.parse(answer.value ?? '{}') as Archived;
      this.#archived.set(group, through);
      return through > 0;
    });
  }

  /**
   * Adds the final slots of deleted groups to the mark. A restore to just before a table's deletion
   * needs them in the mark that follows it.
   */
  async #withEnded(mark: TimedMark): Promise<TimedMark> {
    const finals: [number, number][] = [];
    for (const [group, { slot }] of [...this.#ended]) {
      if (mark.reach.has(group)) continue;
      const last = await this.#archive.lastListed(group);
      if (last >= slot) finals.push([group, last]);
    }
    if (finals.length === 0) return mark;
    const slots = new Map([...mark.slots, ...finals]);
    return { ...mark, slots, reach: new Map([...mark.reach, ...finals]) };
  }

  async #write(mark: TimedMark, head: Head | undefined): Promise<void> {
    const last = this.#last;
    const isIdle =
      last !== undefined &&
      Math.abs(mark.atMs - last.atMs) < fullMarkMs &&
      sameSlots(last.slots, mark.reach) &&
      sameSlots(last.reach, mark.slots);
    if (isIdle) await this.#marks.setHead({ mark: last.name, throughMs: mark.atMs });
    else this.#last = await this.#marks.add(mark, head);
    this.#throughMs = mark.atMs;
  }

  /**
   * If the nodes are still running, publishes a final mark, so that the archive is complete up to a
   * planned stop.
   */
  async close(): Promise<void> {
    const { clock, nodes, store } = this.#o;
    this.#closing.abort();
    const last = async (): Promise<void> => {
      await this.#loops;
      if (this.#last === undefined && (await this.#archive.owner()) === undefined) return;
      [this.#state, this.#beganMs, this.#observed] = [init, undefined, []];
      await this.#observe();
      await this.#observe();
      await this.#publish(0);
    };
    const done = new AbortController();
    await Promise.race([last().catch(() => undefined), sleep(clock, closeMs, done.signal)]);
    done.abort();
    nodes.close();
    store.close?.();
  }
}

/** Calls `work` on a few groups at a time, and stops after a batch in which it returned false. */
async function inTurns(
  groups: readonly number[],
  work: (group: number) => Promise<boolean>,
): Promise<void> {
  for (let from = 0; from < groups.length; from += groupsAtOnce) {
    const results = await Promise.all(groups.slice(from, from + groupsAtOnce).map(work));
    if (results.includes(false)) return;
  }
}
