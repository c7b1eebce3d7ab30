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
  /** It is closed with the marker, as `nodes` is. */
  readonly store: ObjectStore;
  readonly nodes: Pick<NodeAsks, 'ask' | 'close'>;
  /**
   * The groups that hold data; undefined: they are not known yet. No mark is published until then, or
   * while one of them has no leader.
   */
  readonly groups: () => readonly number[] | undefined;
  /** Must ask the nodes after it is called. */
  readonly statuses: () => Promise<readonly (NodeStatus | undefined)[]>;
  readonly clock: Clock;
  readonly wallMs: () => number;
  readonly logger: Logger;
}

const passMs = 1_000;
const publishMs = 4_000;
/** Leaders archive writes by then. What still waits, such as an election's barrier, is requested. */
const overdueMs = 6_000;
/** The marks stand still for so long before that is logged. */
const stuckMs = 60_000;
const closeMs = 1_500;
const observedMax = 32;
const groupsAtOnce = 8;

interface Observed extends TimedMark {
  /** By the monotonic clock. */
  readonly endedMs: number;
}

/** A group that held data and is gone: its table was deleted. */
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
  /** When the current pass began, and the previous one. */
  #beganMs: number | undefined;
  #previousMs = 0;
  #observed: readonly Observed[] = [];
  #owner: ArchiveOwner | undefined;
  /** Groups that have held data and still had a leader in the last pass, though they may be ending. */
  readonly #known = new Set<number>();
  readonly #leaders = new Map<number, string>();
  readonly #ended = new Map<number, Ended>();
  /** The last slot that the archive is known to hold of each group, least recently read first. */
  readonly #archived = new Map<number, number>();
  /** When the archive that `#archived` describes was started; undefined: it had no owner. */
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

  /** The archive has everything that was acknowledged before this time; undefined: no mark yet. */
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

  /** `why` no mark was published; undefined: one was. */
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
    // A pass that waited for a leader must not date the slots of now to its beginning.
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
    // An archive that is far behind reaches the old ones first, so they are thinned, not dropped.
    const all = [...this.#observed, mark];
    this.#observed = all.length > observedMax ? all.filter((_, i) => i % 2 === 0) : all;
  }

  /** Returns why nothing was published. Leaders are asked to archive what has waited for `waitMs`. */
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
    // A head that was in flight survives the loss of the archive, so the owner record counts too.
    const sinceMs = owner && (owner.sinceMs ?? 0);
    if (isOlder || sinceMs !== this.#sinceMs) {
      this.#sinceMs = sinceMs;
      this.#archived.clear();
      this.#last = undefined;
    }
    // One group is read again each time, so that the loss of an idle group's archive is noticed too.
    const [stalest = 0] = this.#archived.keys();
    this.#archived.delete(stalest);
    await this.#read(missing(observed.at(-1)!, this.#archived));
    const overdue = observed.findLast(({ endedMs }) => endedMs <= this.#o.clock.nowMs() - waitMs);
    if (overdue !== undefined) await this.#request(missing(overdue, this.#archived));
    const mark = publish(observed, this.#archived);
    if (mark === undefined)
      return `group ${missing(observed.at(-1)!, this.#archived)[0]} is not archived`;
    if (owner === undefined) {
      // A leader that is asked writes the owner record, if the archive matches its log.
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

  /** Stops at the first failure, so that a failing store is not asked once for every group. */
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

  /** A restore to just before a table's deletion needs its groups in the mark that follows. */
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

  /** If the nodes still run, a last mark makes the archive complete through a planned stop. */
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

/** Works on a few groups at a time, until `work` returns false for one. */
async function inTurns(
  groups: readonly number[],
  work: (group: number) => Promise<boolean>,
): Promise<void> {
  for (let from = 0; from < groups.length; from += groupsAtOnce) {
    const results = await Promise.all(groups.slice(from, from + groupsAtOnce).map(work));
    if (results.includes(false)) return;
  }
}
