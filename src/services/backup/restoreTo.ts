/**
 * Makes a region anew as it was at a time, from its archive alone, while the region itself may go on.
 * What must hold: it holds what each group had chosen by then, whole and in order, and nothing later; it
 * has a history and an archive of its own, so that neither region takes the other for itself.
 */
import { join } from 'node:path';
import { base } from '../../protocol/membership/state.ts';
import { noBallot } from '../../protocol/replication/ballot.ts';
import { Archive, ArchiveDamaged } from '../../storage/archive/archive.ts';
import type { ArchivedPart } from '../../storage/archive/archive.ts';
import type { ItemStore } from '../../storage/items/itemStore.ts';
import { newHistory, writeIdentity } from '../../storage/identity.ts';
import { placedAfter, placement } from '../../storage/placement.ts';
import { readAhead } from '../../storage/readAhead.ts';
import { replaceFile } from '../../storage/wholeFile.ts';
import { realDisk } from '../../world/disk.ts';
import { archiveStore } from '../node/archiving/archiveStore.ts';
import { commandOf, writesOf } from '../node/archiving/archivedCommand.ts';
import { bornWith } from '../region/formats.ts';
import { BadConfig, readRegion } from '../region/regionConfig.ts';
import type { ArchiveConfig, GroupConfig, RegionConfig } from '../region/regionConfig.ts';
import { beginningsOf } from '../region/terms.ts';
import { bornRecord, entryOf, imageRecord, replicaRecord } from '../replica/groupRecords.ts';
import type { TokenSlot } from '../replica/tokens.ts';
import { filling } from './backup.ts';
import { copyItems, FilledNode } from './filledNode.ts';
import { regionFile } from './parts.ts';
import { PlacedAt } from './placedAt.ts';
import { placeOf } from './restore.ts';
import { RestoredRanges } from './restoredRanges.ts';
import { withoutLeavers } from './withoutLeavers.ts';

export interface RestoreToOptions {
  /** The region's folder, or any other with its `region.json`. */
  readonly from: string;
  readonly data: string;
  readonly atMs: number;
  /** This group alone; the others are empty. */
  readonly group?: number;
  /** Where the new region listens. */
  readonly placed: (region: RegionConfig) => Promise<RegionConfig>;
  readonly progress?: (group: number) => void;
}

export interface RestoredGroup {
  readonly group: number;
  /** The last that is in it; 0: nothing was written yet. */
  readonly slot: number;
  /** The archive has nothing later of it, and this is before the time that was asked for. */
  readonly endsMs?: number;
}

/** Entries are archived anew in parts of so many bytes, however small they were. */
const partBytes = 4 << 20;
const none: readonly ArchivedPart[] = [];
/** By them the new region knows its archive for its own. */
const tokensKept = 1_000;

export async function restoreTo(o: RestoreToOptions): Promise<readonly RestoredGroup[]> {
  const region = await readRegion(regionFile(o.from));
  if (region.archive === undefined) {
    throw new BadConfig(
      `${regionFile(o.from)} configures no archive: there is nothing to restore from`,
    );
  }
  const archive = new Archive(await archiveStore(region.archive));
  try {
    const { placed, records } = await new PlacedAt(archive, o.atMs).find(region.groups.length);
    const groups = [...region.groups, ...placed].map((each) => withoutLeavers(each, region.nodes));
    if (o.group !== undefined && !groups.some(({ number }) => number === o.group)) {
      throw new BadConfig(`the region has no group ${o.group}`);
    }
    // A group of a table is found by its records alone.
    const isOfTable = o.group !== undefined && o.group > placedAfter;
    const wanted = o.group === undefined ? undefined : [o.group, ...(isOfTable ? records : [])];
    const points = await pointsOf(archive, groups, { atMs: o.atMs, wanted });
    const own = groups.slice(0, region.groups.length);
    const archived = { ...region, groups: own, archive: region.archive };
    await filling(o.data, () => make(archive, { region: archived, groups }, points, o));
    return points;
  } finally {
    archive.close();
  }
}

async function pointsOf(
  archive: Archive,
  groups: readonly GroupConfig[],
  { atMs, wanted }: { readonly atMs: number; readonly wanted: readonly number[] | undefined },
): Promise<readonly RestoredGroup[]> {
  const points: RestoredGroup[] = [];
  for (const { number } of groups) {
    const isWanted = wanted?.includes(number) !== false;
    const slot = isWanted ? await archive.slotAt(number, atMs) : 0;
    if (slot === undefined) {
      const time = new Date(atMs).toISOString();
      const sinceMs = await archive.keptSinceMs(number);
      const why =
        sinceMs === undefined || sinceMs <= atMs
          ? 'entries archived then have no timestamps. Choose a later time'
          : 'the earliest restorable time is ' +
            `${new Date(sinceMs).toISOString()}. Choose that time or a ` +
            'later one';
      throw new BadConfig(`the archive cannot restore group ${number} to ${time}: ${why}.`);
    }
    const endsMs = isWanted ? await archive.newestMs(number) : undefined;
    const ends = endsMs === undefined || endsMs >= atMs ? {} : { endsMs };
    points.push({ group: number, slot, ...ends });
  }
  return points;
}

type Archived = RegionConfig & { readonly archive: ArchiveConfig };

async function make(
  archive: Archive,
  { region, groups: all }: { readonly region: Archived; readonly groups: readonly GroupConfig[] },
  points: readonly RestoredGroup[],
  o: RestoreToOptions,
): Promise<void> {
  const { data, progress } = o;
  const history = newHistory();
  const place = placeOf(region.archive, history);
  const to = new Archive(
    await archiveStore(
      place.kind === 'directory' ? { ...place, path: join(data, place.path) } : place,
    ),
  );
  const twins = twinsOf(region.nodes, all);
  const nodes = new Map<string, FilledNode>();
  const ranges = new RestoredRanges();
  try {
    for (const { id } of region.nodes) {
      nodes.set(id, await FilledNode.open(join(data, id), !twins.has(id)));
    }
    await to.own({ region: region.region, history });
    for (const { group: number, slot } of points) {
      const group = all.find((each) => each.number === number)!;
      await new GroupFilling(group, nodes, ranges).fill({ archive, to, slot });
      progress?.(number);
    }
    if (o.group === undefined) ranges.check(new Date(o.atMs).toISOString());
  } finally {
    to.close();
    for (const node of nodes.values()) await node.close();
  }
  for (const [twin, of] of twins) await copyItems(join(data, of), join(data, twin));
  const groups = beginningsOf(region.groups);
  for (const { id } of region.nodes) {
    const bears = all.length > groups.length;
    const own = { region: region.region, node: id, history, groups, placement, grantMs: 0, bears };
    await writeIdentity(await realDisk(join(data, id)), { ...own, formats: bornWith });
  }
  // Last: without it this is no region.
  const disk = await realDisk(data);
  // The region itself may go on, and its consumers are not to hear of what is done to a copy.
  const { kinesis: _, ...config } = await o.placed(region);
  const text = JSON.stringify({ ...config, archive: place }, null, 2);
  await replaceFile(disk, 'region.json', Buffer.from(`${text}\n`));
  await disk.syncFolder();
}

/** Of the nodes that hold the same groups' items as an earlier one: which one. */
function twinsOf(
  nodes: RegionConfig['nodes'],
  groups: readonly GroupConfig[],
): ReadonlyMap<string, string> {
  const firsts = new Map<string, string>();
  const twins = new Map<string, string>();
  for (const { id } of nodes) {
    const held = groups.flatMap(({ number, members }) => {
      return members.some(({ node, role }) => node === id && role === 'storage') ? [number] : [];
    });
    const first = firsts.get(held.join());
    if (first === undefined) firsts.set(held.join(), id);
    else twins.set(id, first);
  }
  return twins;
}

interface Source {
  readonly archive: Archive;
  /** The new region's. */
  readonly to: Archive;
  readonly slot: number;
}

class GroupFilling {
  readonly #group: GroupConfig;
  readonly #nodes: ReadonlyMap<string, FilledNode>;
  readonly #ranges: RestoredRanges;
  #last: ArchivedPart['entries'] = [];

  constructor(group: GroupConfig, nodes: ReadonlyMap<string, FilledNode>, ranges: RestoredRanges) {
    this.#group = group;
    this.#nodes = nodes;
    this.#ranges = ranges;
  }

  async fill({ archive, to, slot }: Source): Promise<void> {
    const { number, members } = this.#group;
    const [first, ...others] = members
      .filter(({ role }) => role === 'storage')
      .flatMap(({ node }) => this.#nodes.get(node)!.items ?? []);
    if (first === undefined) throw new Error(`group ${number} has no storage member`);
    const taken = await this.#takeUp(first, { archive, to, slot });
    // Of a child that nobody has written to yet there is its first snapshot, and no log.
    const listedFrom =
      (await archive.through(number)) > 0 ? await archive.firstOf(number) : Infinity;
    if (taken < slot && taken + 1 < listedFrom) {
      throw new ArchiveDamaged(
        `the base snapshot of group ${number} is missing or damaged in the archive. Run triad ` +
          'scrub --mend to take a new snapshot; times after that can be restored.',
      );
    }
    // The slot of the snapshot itself, too: the new region knows its archive by it.
    const begins = Math.max(taken, listedFrom);
    const parts = begins <= slot ? archive.parts(number, begins, slot) : none;
    for await (const { entries, marks } of readAhead(together(parts))) {
      this.#last = [...this.#last, ...entries.slice(-tokensKept)].slice(-tokensKept);
      const fresh = entries.filter((entry) => entry.slot > taken);
      if (fresh.length > 0) {
        const [from, last] = [fresh[0]!.slot, fresh.at(-1)!.slot];
        first.apply(number, { first: from, last, writes: fresh.flatMap(writesOf) });
      }
      await Promise.all([first.commit(), to.add(number, entries, { marks })]);
    }
    const own = this.#ranges.note(first, number);
    // What the first one gives away is read to the end before it leaves.
    for (const store of slot === 0 ? [] : own === undefined ? others : [...others, first]) {
      const copy = first.snapshot(number);
      const items = own === undefined ? copy.items() : own(copy.items());
      await store.install(number, slot, items).finally(() => copy.close());
    }
    for (const member of members) await this.#begin(member, slot);
  }

  /** From the last snapshot before the slot that is whole; gives its slot, or 0. */
  async #takeUp(items: ItemStore, { archive, to, slot }: Source): Promise<number> {
    const { number } = this.#group;
    const snapshots = archive.snapshots(number);
    for (const at of [...(await snapshots.slots())].reverse()) {
      if (at > slot) continue;
      try {
        await items.install(number, at, snapshots.items(at, to.snapshots(number)));
        const birth = (await snapshots.births()).find((each) => each.slot === at);
        if (birth !== undefined) await to.snapshots(number).addBirth(birth);
        return at;
      } catch (error) {
        if (!(error instanceof ArchiveDamaged)) throw error;
        await items.remove(number);
        await to.snapshots(number).remove(at);
      }
    }
    return 0;
  }

  get #tokens(): readonly TokenSlot[] {
    return this.#last.flatMap((entry) => {
      const command = commandOf(entry);
      return command?.kind === 'write' ? [{ token: command.call, slot: entry.slot }] : [];
    });
  }

  /** Each member takes up behind the slot, as one of the first epoch. */
  async #begin({ replica, node }: GroupConfig['members'][number], slot: number): Promise<void> {
    const { number, members } = this.#group;
    const names = (all: GroupConfig['members']): string[] => all.map((each) => each.replica);
    const configuration = {
      epoch: 1,
      opened: 0,
      members: names(members),
      storage: names(members.filter(({ role }) => role === 'storage')),
    };
    // The config tells of its own groups in which epoch they begin.
    const ballot = number > placedAfter ? base(1) : noBallot;
    const empty =
      number > placedAfter ? bornRecord(replica, names(members)) : replicaRecord(replica);
    const record =
      slot === 0
        ? empty
        : imageRecord({
            replica,
            promised: ballot,
            logBallot: ballot,
            base: slot,
            kept: slot,
            configuration,
            tokens: this.#tokens,
          });
    await this.#nodes.get(node)!.log.append(entryOf(number, record));
  }
}

/** Small parts are put together; those of which nobody knows the times stay apart. */
async function* together(
  parts: AsyncIterable<ArchivedPart> | Iterable<ArchivedPart>,
): AsyncGenerator<ArchivedPart> {
  let [entries, marks, bytes]: [
    ArchivedPart['entries'][number][],
    ArchivedPart['marks'][number][],
    number,
  ] = [[], [], 0];
  for await (const part of parts) {
    const isOther = part.marks.length > 0 !== marks.length > 0;
    if (entries.length > 0 && (isOther || bytes >= partBytes)) {
      yield { entries, marks };
      [entries, marks, bytes] = [[], [], 0];
    }
    for (const entry of part.entries) {
      entries.push(entry);
      bytes += entry.body.length;
    }
    // Clocks of leaders differ: what comes later is later.
    const sinceMs = marks.at(-1)?.atMs ?? 0;
    for (const { slot, atMs } of part.marks) marks.push({ slot, atMs: Math.max(atMs, sinceMs) });
  }
  if (entries.length > 0) yield { entries, marks };
}
