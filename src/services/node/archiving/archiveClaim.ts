/**
 * Whether an archive is this region's. It says so itself, by the region and its history; and what it
 * holds last of a group has to be what the group chose there, since the nodes' data may be older than
 * their archive. What must hold: nothing is added to the archive of another region or history, and
 * nothing counts as archived there, so that no log is cut for it.
 */
import { sameCommand } from '../../../protocol/replication/commandLog.ts';
import type { Command } from '../../../protocol/replication/commandLog.ts';
import type { Archive } from '../../../storage/archive/archive.ts';
import type { ArchiveOwner } from '../../../storage/archive/archiveOwner.ts';
import { sleep } from '../../../world/clock.ts';
import type { Clock, Timer } from '../../../world/clock.ts';
import { commandOf } from './archivedCommand.ts';
import type { ArchivedReplica } from './archivedReplica.ts';

/** The archive is not this region's, as far as can be told. */
export class ForeignArchive extends Error {
  override readonly name = 'ForeignArchive';
}

export interface ArchiveClaimOptions {
  readonly archive: Archive;
  readonly clock: Clock;
  /** Where it is, as the config names it. */
  readonly where: string;
  /** Of this region; the history is '' as long as it is not known. */
  readonly owner: () => ArchiveOwner;
  readonly replicas: ReadonlyMap<number, ArchivedReplica>;
  /** It was found to be another region's before anything had to be archived. */
  readonly foreign: (error: ForeignArchive) => void;
  /** The region begins with this process, so an empty archive has lost nothing. */
  readonly fresh?: boolean;
  readonly wallMs?: () => number;
}

/** Once a node has begun, and again and again, it is looked whose the archive is. */
const firstLookMs = 5_000;
const ownerMs = 60_000;
const settleMs = 1_000;

const next =
  'Set `archive` in region.json to an empty location, the same on all ' +
  'nodes, or move the existing contents away';

const named = ({ region, history }: ArchiveOwner): string =>
  `the region '${region}' (history ID ${history})`;

export class ArchiveClaim {
  readonly #o: ArchiveClaimOptions;
  readonly #compared = new Set<number>();
  #fault: Error | undefined;
  #timer: Timer;
  #closed = false;
  #wasOwned = false;

  constructor(o: ArchiveClaimOptions) {
    this.#o = o;
    this.#timer = o.clock.after(firstLookMs, () => this.#look());
  }

  /** Why nothing can be archived there, also where nothing has to be yet. */
  get fault(): Error | undefined {
    return this.#fault;
  }

  #look(): void {
    const looked = (error?: unknown): void => {
      if (this.#closed) return;
      // A store that does not answer now is told where something is to be archived.
      const fault = error instanceof ForeignArchive ? error : undefined;
      if (fault !== undefined && this.#fault === undefined) this.#o.foreign(fault);
      this.#fault = fault;
      const laterMs = fault === undefined ? ownerMs : firstLookMs;
      this.#timer = this.#o.clock.after(laterMs, () => this.#look());
    };
    this.isOwned().then(() => looked(), looked);
  }

  close(): void {
    this.#closed = true;
    this.#timer.cancel();
  }

  /** Throws where the archive is another region's; tells whether it is this one's. */
  async isOwned(): Promise<boolean> {
    const { archive, where, owner: own } = this.#o;
    const [owner, ours] = [await archive.owner(), own()];
    if (owner === undefined) return false;
    if (ours.history === '') throw new ForeignArchive(this.#unnamed);
    if (owner.region !== ours.region || owner.history !== ours.history) {
      throw new ForeignArchive(
        `the archive at ${where} belongs to ${named(owner)}, but this is ${named(ours)}. ${next}.`,
      );
    }
    this.#wasOwned = true;
    return true;
  }

  get #unnamed(): string {
    const { region } = this.#o.owner();
    return (
      `the history ID of the region '${region}' is not known yet: its first storage node ` +
      'assigns it after contacting all other nodes. Start the nodes that are down.'
    );
  }

  /**
   * The last slot that the archive lists of a group that is led here, all of them being this
   * region's; undefined: it is led here no more.
   */
  async through(group: number): Promise<number | undefined> {
    const { archive } = this.#o;
    let through = await archive.through(group);
    // Another group's first claim may succeed meanwhile, which is no sign of a loss.
    const wasOwned = this.#wasOwned;
    // Read second, so that an archive that was emptied meanwhile is not taken for an owned one.
    const isOwned = await this.isOwned();
    if (!isOwned) {
      // A node that has restarted since the loss knows its own segments only by their contents.
      await archive.removeLeftovers(async () => wasOwned || this.#isAnySame());
      through = await archive.through(group);
    }
    const isSame = through > 0 && (await this.#isSame(group, through));
    if (this.#o.replicas.get(group)?.serving !== true) return undefined;
    if (!isOwned) await this.#own(isSame, wasOwned);
    return through;
  }

  /** An archive without an owner becomes this region's where it is empty, or agrees with the logs. */
  async #own(isSame: boolean, wasOwned: boolean): Promise<void> {
    const { archive, clock, where, owner, fresh, wallMs } = this.#o;
    const ours = owner();
    if (ours.history === '') {
      // As it was before there were owners: what a group itself has archived is its own.
      if (isSame) return;
      throw new ForeignArchive(this.#unnamed);
    }
    const isEmpty = !isSame && (await archive.isEmpty());
    if (!isSame && !isEmpty && !(await this.#isAnySame())) {
      throw new ForeignArchive(
        `the archive at ${where} has no owner record, and its contents ` +
          `cannot be matched to ${named(ours)}. ${next}.`,
      );
    }
    const isLate = isEmpty && wallMs !== undefined && (fresh !== true || wasOwned);
    const record: ArchiveOwner = {
      ...ours,
      ...(isLate && { sinceMs: wallMs() }),
      // Only an archive that had data before it ever had an owner can predate marks.
      ...((isEmpty || wasOwned) && { needsMarks: true }),
    };
    if (!(await this.isOwned())) await archive.own(record);
    // Another region may have found it empty at the same time: the last one that wrote has it.
    await sleep(clock, settleMs);
    await this.isOwned();
  }

  async #isAnySame(): Promise<boolean> {
    for (const group of this.#o.replicas.keys()) {
      const through = await this.#o.archive.through(group);
      if (through > 0 && (await this.#isSame(group, through))) return true;
    }
    return false;
  }

  /** Whether what is archived last is what the group chose; throws where that is something else. */
  async #isSame(group: number, through: number): Promise<boolean> {
    if (this.#compared.has(group)) return true;
    const { archive, replicas } = this.#o;
    const replica = replicas.get(group);
    if (replica === undefined) return false;
    const { commit } = replica.state;
    if (through > commit) {
      // Who follows may know less than its leader.
      if (!replica.serving) return false;
      const why = `it ends at slot ${through}, but the group has chosen ${commit} slots`;
      throw new ForeignArchive(this.#another(group, why));
    }
    for await (const entries of archive.newestFirst(group)) {
      for (const entry of [...entries].reverse()) {
        const is = isChosen(replica, entry.slot, commandOf(entry));
        if (is === undefined) continue;
        if (!is) {
          const why = `it differs from the group's log at slot ${entry.slot}`;
          throw new ForeignArchive(this.#another(group, why));
        }
        this.#compared.add(group);
        return true;
      }
    }
    return false;
  }

  #another(group: number, why: string): string {
    const { where } = this.#o;
    return (
      `the archive at ${where} has diverged from the nodes' data: in group ${group}, ${why}. ` +
      `Another region wrote to it, or the nodes were restored from an older backup. ${next}. ` +
      '`triad restore` gives a restored region its own archive.'
    );
  }
}

/** Whether a command was chosen in its slot; undefined: that tells nothing, or nobody knows. */
function isChosen(
  { state: { log }, calls }: ArchivedReplica,
  slot: number,
  command: Command | undefined,
): boolean | undefined {
  // Barriers are the same in all histories.
  if (command === undefined || command.kind === 'noop') return undefined;
  if (slot > log.base) return sameCommand(log.at(slot), command);
  if (command.kind !== 'write' || calls === undefined) return undefined;
  const { tokens } = calls;
  const known = tokens.slotOf(command.call);
  if (known !== undefined) return known === slot;
  // The oldest are forgotten.
  return tokens.through(slot).length > 0 ? false : undefined;
}
