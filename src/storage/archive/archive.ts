/**
 * The archive of the groups' logs in an object store; src/protocol/wal.ts decides what may be listed.
 * What must hold: a segment is listed only after it was read back as it was made, and the list has no
 * holes; what is read from the archive is what was chosen, or the reading fails. One replica of a
 * group archives at a time; should two have done so, nothing is lost: segments may overlap, since
 * both hold what was chosen, and what the manifest leaves out is found by its name.
 */
import { init, list as listing } from '../../protocol/wal.ts';
import { decodeOwner, encodeOwner, ownerName } from './archiveOwner.ts';
import type { ArchiveOwner } from './archiveOwner.ts';
import { ArchiveDamaged, ArchiveList, hexOf } from './archiveList.ts';
import { ArchiveSnapshots } from './archiveSnapshots.ts';
import {
  lostKind,
  lostName,
  lostPrefix,
  manifestName,
  archivedName,
  groupName,
  groupsPrefix,
  rangeOfName,
  segmentsPrefix,
} from './archiveManifest.ts';
import { sealJson } from '../sealedJson.ts';
import type { ListedRange, Mark } from './archiveManifest.ts';
import { decodeSegment, encodeSegment, encoding } from './archiveSegment.ts';
import type { ArchivedEntry } from './archiveSegment.ts';
import { comparing, inTurns } from '../inPieces.ts';
import type { Turn } from '../inPieces.ts';
import { removeLeftovers } from './leftovers.ts';
import { holeAmong, segmentsAfter, segmentsOf } from './namedSegments.ts';
import type { ObjectStore } from './objectStore.ts';
import { contiguous, firstOf, lastOf, withMarks } from './listedRanges.ts';

export { ArchiveDamaged };

export interface Finding {
  /** `snapshot`: the one of slot `last`. */
  readonly kind: 'hole' | 'missing' | 'damaged' | 'manifest' | 'snapshot';
  readonly first: number;
  readonly last: number;
}

/** For who has nothing else to do. */
const noTurn: Turn = () => Promise.resolve();

const removedAtOnce = 1_000;

export interface ArchivedPart {
  readonly entries: readonly ArchivedEntry[];
  /** None where nobody knows. */
  readonly marks: readonly Mark[];
}

export interface KeepFrom {
  /** What was chosen before is listed no more, as far as a snapshot stands for it. */
  readonly keepFromMs?: number;
  /** Asked only where something is to leave by that time: then this one counts. */
  readonly agreedFromMs?: () => Promise<number>;
}

interface Adding extends KeepFrom {
  /** Between two pieces of the work on the entries' bytes others have their turn. */
  readonly turn?: Turn;
  /** When the entries, and maybe some before them, were known to be chosen. */
  readonly marks?: readonly Mark[];
}

export class Archive {
  readonly #store: ObjectStore;

  constructor(store: ObjectStore) {
    this.#store = store;
  }

  /** Whose it is; undefined: it does not say. */
  async owner(): Promise<ArchiveOwner | undefined> {
    const bytes = await this.#store.get(ownerName);
    const owner = bytes && decodeOwner(bytes);
    if (bytes === undefined || owner !== undefined) return owner;
    throw new ArchiveDamaged(
      `${ownerName}, the archive's owner record, is damaged. Remove it: it will be ` +
        "rewritten if the archive matches the region's logs.",
    );
  }

  /** Only for a caller that found it without an owner, or with this one. */
  async own(owner: ArchiveOwner): Promise<void> {
    await this.#store.put(ownerName, encodeOwner(owner));
  }

  /** Whether no group has archived anything here. */
  async isEmpty(): Promise<boolean> {
    return (await this.#store.list(groupsPrefix, 1)).length === 0;
  }

  /** Only for a caller that found it without an owner; see leftovers.ts. */
  removeLeftovers(isOurs: () => Promise<boolean>): Promise<void> {
    return removeLeftovers(this.#store, isOurs);
  }

  /** Whether a group with a greater number has archived anything. */
  async hasGroupAfter(group: number): Promise<boolean> {
    return (await this.#store.list(groupsPrefix, 1, groupName(group + 1))).length > 0;
  }

  /** What it holds of a group, the newest segment first; without those that are damaged. */
  async *newestFirst(group: number): AsyncGenerator<readonly ArchivedEntry[]> {
    const listed = await this.#listed(group);
    for await (const { first, last, digest } of this.#list(group).newestFirst(listed)) {
      const name = archivedName(group, first, last);
      const bytes = await this.#store.get(name);
      const segment = bytes && decodeSegment(bytes, name, digest);
      if (segment?.group === group) yield segment.entries;
    }
  }

  /** The last slot of the group that the archive holds, all before it included; 0: none. */
  async through(group: number): Promise<number> {
    return lastOf(await this.#listed(group));
  }

  /** As `through`, but an archive that so far has only its first snapshot holds that slot. */
  async lastHeld(group: number): Promise<number> {
    return (await this.through(group)) || this.#lastBirth(group);
  }

  /** As `lastHeld` by the manifest alone, which is much cheaper and may be a segment behind. */
  async lastListed(group: number): Promise<number> {
    return lastOf(contiguous((await this.#list(group).read()) ?? [])) || this.#lastBirth(group);
  }

  async #lastBirth(group: number): Promise<number> {
    return (await this.snapshots(group).births()).at(-1)?.slot ?? 0;
  }

  /** Whether a slot that it holds has a snapshot, or a listed log from one or from the beginning. */
  async canBuild(group: number, slot: number): Promise<boolean> {
    if (slot === 0) return true;
    const base = (await this.snapshots(group).slots()).findLast((each) => each <= slot) ?? 0;
    if (base === slot) return true;
    const listed = await this.#listed(group);
    return listed.length > 0 && firstOf(listed) <= base + 1;
  }

  /** The slot of the snapshot from which the log runs unbroken up to `last`; 0: from its beginning. */
  async logBegins(group: number, last: number): Promise<number> {
    const snapshots = this.snapshots(group);
    const born = (await snapshots.births()).findLast(({ slot }) => slot <= last)?.slot ?? 0;
    const listed = await this.#listed(group);
    const isWhole = listed.length > 0 && firstOf(listed) === 1;
    return isWhole ? born : Math.max(born, await snapshots.oldestFor(firstOf(listed)));
  }

  /** Whether all of a group was archived by a version that kept no timestamps. */
  async isUntimed(group: number): Promise<boolean> {
    const listed = (await this.#list(group).read()) ?? [];
    return listed.length > 0 && listed.every(({ marks }) => marks === undefined);
  }

  /** The first slot that it lists of the group; 1: it lists none, or all. */
  async firstOf(group: number): Promise<number> {
    return firstOf(await this.#listed(group));
  }

  /**
   * Takes the entries that follow; gives the last slot that is listed, and so may be truncated.
   * Entries that do not follow what is there are not taken.
   */
  async add(
    group: number,
    entries: readonly ArchivedEntry[],
    { turn = noTurn, marks = [], ...keepFrom }: Adding = {},
  ): Promise<number> {
    const { bytes, digest } = await inTurns(encoding(group, entries), turn);
    const first = entries[0]?.slot ?? 0;
    const last = first + entries.length - 1;
    const owner = await this.#store.get(ownerName);
    // Before the manifest is read that is written again: a snapshot takes long, and another one may lead by then.
    const keptSlot = await this.#keptSlot(group, keepFrom);
    const list = this.#list(group);
    let segments = contiguous((await list.read()) ?? []);
    const listed = lastOf(segments);
    if (first !== listed + 1) segments = await this.#dated(group, listed, marks);
    const begins = segments.length === 0 && first > 1 && (await this.snapshots(group).reach(first));
    if (first !== lastOf(segments) + 1 && !begins) return lastOf(segments);
    // A second segment without any list would look as if that had been lost.
    if (listed === 0 && segments.length > 0) await list.write(segments);
    const name = archivedName(group, first, last);
    await this.#store.put(name, bytes);
    const read = await this.#store.get(name);
    const intact = read !== undefined && (await inTurns(comparing(read, bytes), turn));
    const state = { ...init(), manifest: first - 1 };
    if (listing(state, { range: { from: first, to: last }, intact }) === undefined) {
      throw new ArchiveDamaged(`${name} failed read-back verification`);
    }
    const kept = segments.filter((each) => each.last >= keptSlot);
    await list.write([...kept, withMarks({ first, last, digest }, marks)]);
    const [manifest, ownerNow] = await Promise.all([list.read(), this.#store.get(ownerName)]);
    if (owner !== undefined && ownerNow?.equals(owner) !== true)
      await this.#undoIfEmptied(group, { first, last });
    return lastOf(contiguous(manifest ?? []));
  }

  /**
   * If the archive was emptied while a segment was added, the new manifest lists segments that are gone.
   * That would hide the loss, and the group would never be seeded again.
   */
  async #undoIfEmptied(
    group: number,
    { first, last }: Pick<ListedRange, 'first' | 'last'>,
  ): Promise<void> {
    const needed = first === 1 ? 1 : 2;
    if ((await this.#store.list(segmentsPrefix(group), needed)).length === needed) return;
    if ((await this.snapshots(group).slots()).length > 0) return;
    await this.#store.delete(manifestName(group));
    await this.#store.delete(archivedName(group, first, last));
    throw new ArchiveDamaged(`the archive was emptied while group ${group} was being archived`);
  }

  /** All that is there, with what `marks` tell of the times of the segments after the slot `listed`. */
  async #dated(group: number, listed: number, marks: readonly Mark[]): Promise<ListedRange[]> {
    const all = await this.#listed(group);
    // Who wrote one segment and did not come to list it has left no times: it counts as archived now. Of
    // what a lost or overwritten manifest listed nobody knows them, but as far as `marks` go back.
    const isOneLeft = listed > 0 && all.at(-2)?.last === listed;
    const known = isOneLeft ? 0 : (marks[0]?.slot ?? Infinity);
    return all.map((range) =>
      range.marks === undefined && range.last > listed && range.last >= known
        ? withMarks(range, marks)
        : range,
    );
  }

  close(): void {
    this.#store.close?.();
  }

  snapshots(group: number): ArchiveSnapshots {
    return new ArchiveSnapshots(this.#store, group);
  }

  /**
   * From where on segments are needed to go back to that time, or any later one: the slot of the last whole snapshot
   * before it. That one stays: whoever goes on from there knows the archive by what it last chose.
   */
  async #keptSlot(group: number, { keepFromMs, agreedFromMs }: KeepFrom): Promise<number> {
    let slots = keepFromMs === undefined ? [] : await this.#snapshotsBefore(group, keepFromMs);
    if (slots.length > 0 && agreedFromMs !== undefined)
      slots = await this.#snapshotsBefore(group, await agreedFromMs());
    for (const slot of slots) if (await this.snapshots(group).isWhole(slot)) return slot;
    return 0;
  }

  /** The slots of those for which a segment could leave, the latest first. */
  async #snapshotsBefore(group: number, atMs: number): Promise<readonly number[]> {
    const segments = contiguous((await this.#list(group).read()) ?? []);
    const then = (await this.#list(group).slotAt(segments, atMs))?.slot ?? 0;
    const slots = then === 0 ? [] : await this.snapshots(group).slots();
    return slots
      .filter((slot) => slot <= then && segments.some(({ last }) => last < slot))
      .reverse();
  }

  /**
   * Removes what is listed no more, from before `first`, which the manifest was seen to begin with a
   * while ago: whoever was adding then has ended. Tells where it begins now.
   */
  async removeBefore(group: number, first: number): Promise<number> {
    const now = firstOf((await this.#list(group).read()) ?? []);
    if (first === 1 || now < first) return now;
    const snapshots = this.snapshots(group);
    const isOld = (name: string): boolean => Number(/-(\d{16})\.\w+$/.exec(name)?.[1]) < first;
    // Sorted: the oldest come first.
    for (let left = true; left;) {
      const names = await this.#store.list(segmentsPrefix(group), removedAtOnce);
      const old = names.filter(isOld);
      for (const name of old) await this.#store.delete(name);
      left = old.length >= removedAtOnce;
    }
    for (const slot of await snapshots.slots()) {
      if (slot < first - 1) await snapshots.remove(slot);
    }
    return now;
  }

  #list(group: number): ArchiveList {
    return new ArchiveList(this.#store, group);
  }

  /**
   * The last slot that was known to be chosen at a time; undefined: nobody knows, since what was archived
   * then has no times, or has lost them, or is not kept for so long.
   */
  async slotAt(group: number, atMs: number): Promise<number | undefined> {
    const list = this.#list(group);
    const manifest = contiguous((await list.read()) ?? []);
    const unlisted = await segmentsAfter(this.#store, group, manifest);
    // One segment beyond the manifest is being added, and is not archived yet.
    const isAdding = manifest.length > 0 && unlisted.length === 1;
    const listed = isAdding ? manifest : [...manifest, ...unlisted];
    if (listed.length === 0) return this.#unwrittenAt(group, atMs);
    const slot = await this.#markedAt(group, listed, atMs);
    if (slot === undefined) return undefined;
    // What comes next without times may have been chosen by then as well.
    for await (const { marks } of list.segments(listed, slot + 1)) return marks && slot;
    return slot;
  }

  /** Of a group that lists nothing: one that split from another one begins with a snapshot. */
  async #unwrittenAt(group: number, atMs: number): Promise<number | undefined> {
    // Its manifest is lost, and so is its beginning.
    if ((await this.#store.list(segmentsPrefix(group), 1)).length > 0) return undefined;
    const snapshots = this.snapshots(group);
    const only = (await snapshots.slots()).at(-1) ?? (await snapshots.births()).at(-1)?.slot;
    return only === undefined ? 0 : snapshots.bornBy(atMs, only);
  }

  /** The slot of the last mark by then, or of the group's beginning. */
  async #markedAt(
    group: number,
    listed: readonly ListedRange[],
    atMs: number,
  ): Promise<number | undefined> {
    const slot = (await this.#list(group).slotAt(listed, atMs))?.slot ?? 0;
    if (firstOf(listed) === 1) return slot;
    const oldest = await this.snapshots(group).oldestFor(firstOf(listed));
    return slot >= oldest ? slot : this.snapshots(group).bornBy(atMs, oldest);
  }

  /** When the last of what is archived of a group was chosen; undefined: nobody knows. */
  async newestMs(group: number): Promise<number | undefined> {
    return (await this.#listed(group)).flatMap(({ marks = [] }) => marks).at(-1)?.atMs;
  }

  /** From when on a group can be brought back, where the archive does not go back to its beginning. */
  async keptSinceMs(group: number): Promise<number | undefined> {
    const listed = await this.#listed(group);
    if (firstOf(listed) === 1) return undefined;
    const oldest = await this.snapshots(group).oldestFor(firstOf(listed));
    for await (const { marks = [] } of this.#list(group).segments(listed, oldest)) {
      const mark = marks.find(({ slot }) => slot >= oldest);
      if (mark !== undefined) return mark.atMs;
    }
    return undefined;
  }

  /** What the manifest lists, up to its first hole, and the segments that go on from there. */
  async #listed(group: number): Promise<ListedRange[]> {
    const manifest = contiguous((await this.#list(group).read()) ?? []);
    return [...manifest, ...(await segmentsAfter(this.#store, group, manifest))];
  }

  /** The entries from one slot to another, in order; throws ArchiveDamaged where one is not there. */
  async *entries(group: number, from: number, to: number): AsyncGenerator<ArchivedEntry> {
    for await (const { entries } of this.parts(group, from, to)) yield* entries;
  }

  /** The same as they were archived together, with what is known of their times. */
  async *parts(group: number, from: number, to: number): AsyncGenerator<ArchivedPart> {
    let next = from;
    const listed = await this.#listed(group);
    for await (const { first, last, digest, marks = [] } of this.#list(group).segments(
      listed,
      from,
    )) {
      if (next > to || first > next) break;
      if (last < next) continue;
      const name = archivedName(group, first, last);
      const bytes = await this.#store.get(name);
      const segment = bytes && decodeSegment(bytes, name, digest);
      if (segment?.group !== group || segment.first !== first) {
        throw new ArchiveDamaged(
          `${name} is missing or damaged. Archive its slots again from a live replica.`,
        );
      }
      const entries = segment.entries.filter(({ slot }) => slot >= next && slot <= to);
      yield { entries, marks: marks.filter(({ slot }) => slot >= next && slot <= to) };
      next = last + 1;
    }
    if (next <= to) {
      throw new ArchiveDamaged(`the archive of group ${group} holds no slot ${next}`);
    }
  }

  /** Whether all that is listed is there, as it was made, without a hole. */
  async verify(group: number): Promise<Finding[]> {
    const list = this.#list(group);
    const manifest = await list.read();
    const names = await this.#store.list(segmentsPrefix(group));
    const findings: Finding[] = [];
    // Who stopped before the first list was written left segments of the first slots alone.
    const births = await this.snapshots(group).births();
    const firsts = [1, ...births.map(({ slot }) => slot + 1)];
    const isBeginning = names.every((name) => firsts.includes(rangeOfName(name)?.first ?? 1));
    if (manifest === undefined && !isBeginning) {
      findings.push({ kind: 'manifest', first: 1, last: 1 });
    }
    const listed = manifest ?? (await this.#listed(group));
    const snapshots = this.snapshots(group);
    for (const slot of await snapshots.slots()) {
      if (!(await snapshots.isWhole(slot)))
        findings.push({ kind: 'snapshot', first: 1, last: slot });
    }
    const lost = new Set(await this.#store.list(lostPrefix(group)));
    const wrong = (kind: 'missing' | 'damaged', range: ListedRange): void => {
      const { first, last } = range;
      if (!lost.has(lostName(group, range))) findings.push({ kind, first, last });
    };
    let next = firstOf(listed);
    if (next > 1 && !(await snapshots.reach(next))) next = 1;
    const damaged = ({ first, last }: ListedRange): void => {
      findings.push({ kind: 'manifest', first, last });
      next = last + 1;
    };
    for await (const segment of list.segments(listed, 1, damaged)) {
      const { first, last, digest } = segment;
      if (first > next) findings.push({ kind: 'hole', first: next, last: first - 1 });
      if (last < next) findings.push({ kind: 'manifest', first, last });
      const bytes = await this.#store.get(archivedName(group, first, last));
      if (bytes === undefined) wrong('missing', segment);
      else if (hexOf(bytes) !== digest) wrong('damaged', segment);
      next = last + 1;
    }
    const hole = holeAmong(names, next);
    if (hole !== undefined) findings.push({ kind: 'hole', ...hole });
    // Of a child that nobody has written to there is its first snapshot, and no segment.
    const born = listed.length === 0 && !names.some(rangeOfName) ? births.at(-1)?.slot : undefined;
    if (born !== undefined && !(await snapshots.reach(born + 1))) {
      findings.push({ kind: 'hole', first: 1, last: born });
    }
    return findings;
  }

  /** Writes the manifest anew, from what it or the segments' names tell; false: some of it is not there. */
  async relist(group: number): Promise<boolean> {
    const list = this.#list(group);
    const listed: ListedRange[] = [];
    for (const each of await this.#listed(group)) {
      const isWhole = each.level === undefined || (await list.isWhole(each));
      const ranges = isWhole ? [each] : await segmentsOf(this.#store, group, each);
      for (const range of ranges) listed.push(range);
    }
    if (lastOf(contiguous(listed)) < lastOf(listed) || listed.length === 0) return false;
    await list.write(listed);
    return true;
  }

  /** A segment is lost for good: it is not found wrong again. */
  async giveUp(group: number, range: Pick<Finding, 'first' | 'last'>): Promise<void> {
    await this.#store.put(lostName(group, range), sealJson(lostKind, range));
  }

  /**
   * Lists the slots between the end of the log and a later snapshot as lost, so that the log can continue
   * from the snapshot. Times in between resolve to a lost slot, and so fail instead of giving older data.
   */
  async skipTo(group: number, snapshot: Mark): Promise<void> {
    const listed = await this.#listed(group);
    const [first, last] = [lastOf(listed) + 1, snapshot.slot];
    if (listed.length === 0 || first > last) return;
    const fromMs = (listed.flatMap(({ marks = [] }) => marks).at(-1)?.atMs ?? 0) + 1;
    const marks = [
      { slot: first, atMs: fromMs },
      { slot: last, atMs: Math.max(fromMs, snapshot.atMs) },
    ];
    await this.giveUp(group, { first, last });
    await this.#list(group).write([...listed, { first, last, digest: '', marks }]);
  }

  /** Mends a damaged or lost segment with what a live replica holds of its slots. */
  async mend(group: number, entries: readonly ArchivedEntry[]): Promise<boolean> {
    const bytes = encodeSegment(group, entries);
    const [first = 0, last = 0] = [entries[0]?.slot, entries.at(-1)?.slot];
    let wanted: ListedRange | undefined;
    for await (const one of this.#list(group).segments(await this.#listed(group), first)) {
      if (one.first === first && one.last === last) wanted = one;
      if (one.first >= first) break;
    }
    if (wanted !== undefined && wanted.digest !== hexOf(bytes)) return false;
    const name = archivedName(group, first, last);
    await this.#store.put(name, bytes);
    return (await this.#store.get(name))?.equals(bytes) === true;
  }
}
