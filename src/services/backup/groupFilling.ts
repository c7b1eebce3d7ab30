/**
 * Restores one group, as it was at a given slot, into the nodes and the archive of a new region.
 */
import { base } from '../../protocol/membership/state.ts';
import { noBallot } from '../../protocol/replication/ballot.ts';
import { ArchiveDamaged } from '../../storage/archive/archive.ts';
import type { Archive, ArchivedPart } from '../../storage/archive/archive.ts';
import type { ItemStore } from '../../storage/items/itemStore.ts';
import { placedAfter } from '../../storage/placement.ts';
import { readAhead } from '../../storage/readAhead.ts';
import { commandOf, entryOf as archived, writesOf } from '../node/archiving/archivedCommand.ts';
import type { GroupConfig } from '../region/regionConfig.ts';
import { bornRecord, entryOf, imageRecord, replicaRecord } from '../replica/groupRecords.ts';
import type { TokenSlot } from '../replica/tokens.ts';
import type { FilledNode } from './filledNode.ts';
import type { RequeuedUpdates } from './requeuedUpdates.ts';
import { rangeIn } from './restoredRanges.ts';
import type { RestoredRanges } from './restoredRanges.ts';
import type { RestoreFindings } from './restoreFindings.ts';

export interface GroupFillingOptions {
  readonly from: Archive;
  /** The new region's archive. */
  readonly to: Archive;
  readonly nodes: ReadonlyMap<string, FilledNode>;
  readonly ranges: RestoredRanges;
  readonly updates: RequeuedUpdates;
  readonly findings: RestoreFindings;
  readonly atMs: number;
}

/** Entries are archived again in parts of this size, however small the original parts were. */
const partBytes = 4 << 20;
/**
 * The number of recent entries whose idempotency tokens are restored. The new region uses them to
 * recognize the archive as its own.
 */
const tokensKept = 1_000;

export class GroupFilling {
  readonly #group: GroupConfig;
  readonly #o: GroupFillingOptions;
  #last: ArchivedPart['entries'] = [];
  /** The last slot that has been applied. */
  #slot = 0;

  constructor(group: GroupConfig, o: GroupFillingOptions) {
    this.#group = group;
    this.#o = o;
  }

  /**
   * Restores the group through slot `upTo`, and returns its last slot. That is lower in a partial
   * restore, and higher if index updates were queued again.
   */
  async fill(upTo: number): Promise<number> {
    const { number, members } = this.#group;
    const { nodes, ranges, to, atMs } = this.#o;
    const [first, ...others] = members
      .filter(({ role }) => role === 'storage')
      .flatMap(({ node }) => nodes.get(node)!.items ?? []);
    if (first === undefined) throw new Error(`group ${number} has no storage member`);
    this.#slot = await this.#takeUp(first, upTo);
    for await (const part of readAhead(together(this.#parts(upTo)))) await this.#add(first, part);
    if (this.#slot > (await to.lastHeld(number)))
      await to.snapshots(number).addBirth({ slot: this.#slot, atMs });
    await this.#requeue(first);
    const slot = this.#slot;
    const own = ranges.note(first, number);
    // Copy the items to the other stores. If a split left items that belong to another group, they
    // are filtered out, and the first store is rewritten last because it is the source.
    for (const store of slot === 0 ? [] : own === undefined ? others : [...others, first]) {
      const copy = first.snapshot(number);
      const items = own === undefined ? copy.items() : own(copy.items());
      await store.install(number, slot, items).finally(() => copy.close());
    }
    for (const member of members) await this.#begin(member, slot);
    return slot;
  }

  /** Reads the log from the snapshot onward, as far as it is intact. */
  async *#parts(upTo: number): AsyncGenerator<ArchivedPart> {
    const { number } = this.#group;
    const { from, findings } = this.#o;
    const taken = this.#slot;
    // Include the snapshot's own slot if it exists: the new region recognizes its archive by that
    // entry.
    try {
      if (taken > 0) yield* from.parts(number, taken, taken);
    } catch (error) {
      if (!(error instanceof ArchiveDamaged)) throw error;
    }
    if (taken === upTo) return;
    if (taken + 1 < (await from.firstOf(number)) || (await from.through(number)) === 0) {
      findings.lacks(`the base snapshot of group ${number} (triad scrub --mend takes a new one)`);
      return findings.refuseIfMissing();
    }
    try {
      yield* from.parts(number, taken + 1, upTo);
    } catch (error) {
      findings.damaged(error);
    }
  }

  async #add(items: ItemStore, { entries, marks }: ArchivedPart): Promise<void> {
    const { number } = this.#group;
    this.#last = [...this.#last, ...entries.slice(-tokensKept)].slice(-tokensKept);
    const fresh = entries.filter(({ slot }) => slot > this.#slot);
    if (fresh.length > 0) {
      const [first, last] = [fresh[0]!.slot, fresh.at(-1)!.slot];
      items.apply(number, { first, last, writes: fresh.flatMap(writesOf) });
      this.#slot = last;
    }
    await Promise.all([items.commit(), this.#o.to.add(number, entries, { marks })]);
  }

  /**
   * Queues index updates again, as log entries, so that the new region's items and archive agree.
   */
  async #requeue(items: ItemStore): Promise<void> {
    const { number } = this.#group;
    const { updates, atMs } = this.#o;
    const commands = updates.commandsOf(number, rangeIn(items, number));
    if (commands.length === 0) return;
    const entries = commands.map((command, i) => archived(this.#slot + 1 + i, command));
    await this.#add(items, { entries, marks: [{ slot: entries.at(-1)!.slot, atMs }] });
  }

  /**
   * Installs the latest intact snapshot at or before `slot`. Returns its slot, or 0 if there is
   * none.
   */
  async #takeUp(items: ItemStore, slot: number): Promise<number> {
    const { number } = this.#group;
    const [snapshots, copies] = [this.#o.from.snapshots(number), this.#o.to.snapshots(number)];
    for (const at of [...(await snapshots.slots())].reverse()) {
      if (at > slot) continue;
      try {
        await items.install(number, at, snapshots.items(at, copies));
        const birth = (await snapshots.births()).find((each) => each.slot === at);
        if (birth !== undefined) await copies.addBirth(birth);
        return at;
      } catch (error) {
        if (!(error instanceof ArchiveDamaged)) throw error;
        await items.remove(number);
        await copies.remove(at);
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

  /** Writes the log record with which a member starts after `slot`, in the first epoch. */
  async #begin({ replica, node }: GroupConfig['members'][number], slot: number): Promise<void> {
    const { number, members } = this.#group;
    const names = (all: GroupConfig['members']): string[] => all.map((each) => each.replica);
    const configuration = {
      epoch: 1,
      opened: 0,
      members: names(members),
      storage: names(members.filter(({ role }) => role === 'storage')),
    };
    // A group that the config lists gets its first epoch from there; any other group must record
    // it.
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
    await this.#o.nodes.get(node)!.log.append(entryOf(number, record));
  }
}

/** Merges small parts. Parts without timestamps are not merged with parts that have them. */
async function* together(parts: AsyncIterable<ArchivedPart>): AsyncGenerator<ArchivedPart> {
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
    // The clocks of successive leaders differ, so keep the timestamps from going backwards.
    const sinceMs = marks.at(-1)?.atMs ?? 0;
    for (const { slot, atMs } of part.marks) marks.push({ slot, atMs: Math.max(atMs, sinceMs) });
  }
  if (entries.length > 0) yield { entries, marks };
}
