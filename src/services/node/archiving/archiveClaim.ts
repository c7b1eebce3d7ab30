/**
 * Checks that an archive belongs to this region. The archive's owner record must name this region
 * and its history ID. The last entries archived for a group must also match what the group chose,
 * because the nodes' data may be older than the archive.
 *
 * Invariant: the node adds nothing to the archive of another region or history, and counts nothing
 * in it as archived, so no log is truncated on its account.
 */
import { sameCommand } from '../../../protocol/replication/commandLog.ts';
import type { Command } from '../../../protocol/replication/commandLog.ts';
import type { Archive } from '../../../storage/archive/archive.ts';
import type { ArchiveOwner } from '../../../storage/archive/archiveOwner.ts';
import { sleep } from '../../../world/clock.ts';
import type { Clock, Timer } from '../../../world/clock.ts';
import { commandOf } from './archivedCommand.ts';
import type { ArchivedReplica } from './archivedReplica.ts';

/** The archive belongs to another region, or cannot be shown to belong to this one. */
export class ForeignArchive extends Error {
  override readonly name = 'ForeignArchive';
}

export interface ArchiveClaimOptions {
  readonly archive: Archive;
  readonly clock: Clock;
  /** The archive's location, as given in the config. */
  readonly where: string;
  /** This region's identity. Its history ID is '' until the node has learned it. */
  readonly owner: () => ArchiveOwner;
  readonly replicas: ReadonlyMap<number, ArchivedReplica>;
  /**
   * Called when the periodic check finds a foreign archive, even if there is nothing to archive
   * yet.
   */
  readonly foreign: (error: ForeignArchive) => void;
  /** This process bootstraps the region, so an empty archive has lost nothing. */
  readonly fresh?: boolean;
  readonly wallMs?: () => number;
}

/** Ownership is checked this long after startup, and then periodically. */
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

  /** The result of the periodic check: why nothing can be archived, or undefined. */
  get fault(): Error | undefined {
    return this.#fault;
  }

  #look(): void {
    const looked = (error?: unknown): void => {
      if (this.#closed) return;
      // Other errors, such as an unreachable store, are reported when there is something to
      // archive.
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

  /**
   * Returns true if the archive is this region's and false if it has no owner. Throws if it is
   * another region's.
   */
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
   * Returns the last archived slot of a group, after checking that the archive is this region's.
   * Returns undefined if this node no longer leads the group.
   */
  async through(group: number): Promise<number | undefined> {
    const { archive } = this.#o;
    let through = await archive.through(group);
    // Read before the check, because another group may claim the archive meanwhile, which does not
    // indicate a loss.
    const wasOwned = this.#wasOwned;
    // Checked after reading the slot, so that an archive that was emptied meanwhile does not count
    // as owned.
    const isOwned = await this.isOwned();
    if (!isOwned) {
      // A node that has restarted since the loss can recognize its own segments only by their
      // contents.
      await archive.removeLeftovers(async () => wasOwned || this.#isAnySame());
      through = await archive.through(group);
    }
    const isSame = through > 0 && (await this.#isSame(group, through));
    if (this.#o.replicas.get(group)?.serving !== true) return undefined;
    if (!isOwned) await this.#own(isSame, wasOwned);
    return through;
  }

  /** Claims an archive that has no owner, provided that it is empty or agrees with the logs. */
  async #own(isSame: boolean, wasOwned: boolean): Promise<void> {
    const { archive, clock, where, owner, fresh, wallMs } = this.#o;
    const ours = owner();
    if (ours.history === '') {
      // Without a history ID, behave as versions without owner records did: trust a matching
      // archive.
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
      // Completeness marks are optional only in an archive that had data before it ever had an
      // owner.
      ...((isEmpty || wasOwned) && { needsMarks: true }),
    };
    if (!(await this.isOwned())) await archive.own(record);
    // Another region may have found the archive empty at the same time. The last writer wins, so
    // check again.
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

  /**
   * Whether the last archived entries are known to be those that the group chose. Throws if they
   * differ.
   */
  async #isSame(group: number, through: number): Promise<boolean> {
    if (this.#compared.has(group)) return true;
    const { archive, replicas } = this.#o;
    const replica = replicas.get(group);
    if (replica === undefined) return false;
    const { commit } = replica.state;
    if (through > commit) {
      // A follower's commit index may lag behind its leader's.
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

/**
 * Whether `command` was chosen in `slot`. Undefined if the comparison would prove nothing, or the
 * replica no longer knows.
 */
function isChosen(
  { state: { log }, calls }: ArchivedReplica,
  slot: number,
  command: Command | undefined,
): boolean | undefined {
  // No-ops look the same in every history.
  if (command === undefined || command.kind === 'noop') return undefined;
  if (slot > log.base) return sameCommand(log.at(slot), command);
  if (command.kind !== 'write' || calls === undefined) return undefined;
  const { tokens } = calls;
  const known = tokens.slotOf(command.call);
  if (known !== undefined) return known === slot;
  // The deduplication table evicts its oldest tokens, so a missing token counts only if older ones
  // remain.
  return tokens.through(slot).length > 0 ? false : undefined;
}
