/**
 * Maintains the identity file, which records the region and node that a data directory belongs to.
 *
 * Invariants:
 * - A config that does not match the data is rejected before the data is opened.
 * - Anything that this node has announced or promised on the basis of its identity is durable, or
 *   can be learned again from its peers.
 *
 * A disk that lost records of unknown ownership takes a new identity, so that no member can be
 * initialized on it twice.
 */
import { start } from '../../../protocol/deployment.ts';
import type { Kept } from '../../../protocol/deployment.ts';
import { newDisk, newHistory, readIdentity, writeIdentity } from '../../../storage/identity.ts';
import type { Identity } from '../../../storage/identity.ts';
import type { Clock, Timer } from '../../../world/clock.ts';
import type { Disk } from '../../../world/disk.ts';
import { bornWith, formatText, keptIn, program } from '../../region/formats.ts';
import { BadConfig } from '../../region/regionConfig.ts';
import type { RegionConfig } from '../../region/regionConfig.ts';
import { earlierMisfit, misfit } from '../../region/dataFit.ts';
import type { EarlierLog } from '../../region/dataFit.ts';
import { placement } from '../../../storage/placement.ts';
import { beginningsOf } from '../../region/terms.ts';

export interface OwnIdentityOptions {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly region: RegionConfig;
  readonly node: string;
  /** This node is starting as part of a new region. */
  readonly fresh: boolean;
}

/** The node that assigns the region's history ID at bootstrap. */
export function founderOf({ nodes }: RegionConfig): string {
  return nodes.find(({ role }) => role === 'storage')?.id ?? '';
}

export class OwnIdentity {
  readonly #o: OwnIdentityOptions;
  /** How long leases granted by an earlier process of this node may remain valid. */
  readonly earlierGrantMs: number;
  readonly #isNew: boolean;
  #identity: Identity;
  #last: Promise<unknown> = Promise.resolve();
  #leasesEnd: Timer | undefined;

  private constructor(o: OwnIdentityOptions, found: Identity | undefined) {
    this.#o = o;
    const { region, node, fresh } = o;
    const grantMs = region.leaseMs + region.driftMs;
    this.#isNew = found === undefined;
    this.earlierGrantMs = found?.grantMs ?? grantMs;
    const begins = fresh && node === founderOf(region);
    this.#identity = {
      region: region.region,
      node,
      placement,
      groups: beginningsOf(region.groups),
      history: begins ? newHistory() : '',
      disk: newDisk(),
      ...found,
      formats: begins && found === undefined ? bornWith : keptIn(found),
      grantMs: Math.max(grantMs, this.earlierGrantMs),
    };
  }

  /** Throws `BadConfig` if the data does not match the config. */
  static async read(o: OwnIdentityOptions): Promise<OwnIdentity> {
    const found = await readIdentity(o.disk);
    refuse(found && misfit(found, o.region, o.node), o.node);
    refuse(tooOld(keptIn(found)), o.node);
    return new OwnIdentity(o, found);
  }

  /**
   * Persists the identity for this start. Call it before the node participates. The log may predate
   * identity files.
   */
  async keep(log: EarlierLog & { readonly hasLostUnknownRecords?: boolean }): Promise<void> {
    const { clock, region, node } = this.#o;
    if (this.#isNew) refuse(earlierMisfit(log, region, node), node);
    const grantMs = region.leaseMs + region.driftMs;
    // Read again, because another process may have used the directory before this one locked it.
    const starts = 1 + ((await readIdentity(this.#o.disk))?.starts ?? 0);
    // Members assigned to the disk under its old name may have started within the lost records.
    const lost = log.hasLostUnknownRecords === true && { disk: newDisk(), hasForgotten: true };
    await this.#change(() => ({ starts, ...lost, formats: { ...this.formats, program, starts } }));
    if (grantMs >= this.earlierGrantMs) return;
    // Once the earlier, longer leases have expired, later starts no longer need to wait for them.
    this.#leasesEnd = clock.after(
      this.earlierGrantMs,
      () => void this.#change(() => ({ grantMs })).catch(() => undefined),
    );
  }

  /** How many times a node has started on this data, including this time. */
  get starts(): number {
    return this.#identity.starts ?? 0;
  }

  /** The unique name of the data directory: see src/storage/identity.ts. */
  get disk(): string {
    return this.#identity.disk ?? '';
  }

  get hasForgotten(): boolean {
    return this.#identity.hasForgotten === true;
  }

  /**
   * Durably records that this disk hosts groups that the config does not list. Call it before
   * creating the first one.
   */
  async bears(): Promise<void> {
    if (this.#identity.bears !== true) await this.#change(() => ({ bears: true }));
  }

  get formats(): Kept {
    const { pinned, inUse } = this.#identity.formats!;
    return { pinned, inUse };
  }

  /** Resolves once the formats are durable. */
  persistFormats(kept: Kept): Promise<void> {
    return this.#change(({ formats }) => ({ formats: { ...formats, ...kept } }));
  }

  get history(): string {
    return this.#identity.history;
  }

  /**
   * Persists the region's history ID, which must not be announced until then. The first ID wins,
   * even while it is still being written.
   */
  name(history: string): Promise<void> {
    return this.#change((own) => ({ history: own.history === '' ? history : own.history }));
  }

  /** Waits for pending writes. Call it before releasing the directory's lock. */
  async close(): Promise<void> {
    this.#leasesEnd?.cancel();
    await this.#last;
  }

  #change(change: (own: Identity) => Partial<Identity>): Promise<void> {
    const changed = this.#last.then(async () => {
      const identity = { ...this.#identity, ...change(this.#identity) };
      await writeIdentity(this.#o.disk, identity);
      this.#identity = identity;
    });
    this.#last = changed.catch(() => undefined);
    return changed;
  }
}

function tooOld(kept: Kept): string | undefined {
  if (start(kept, { reads: program.reads, others: [] }) !== undefined) return undefined;
  const reads = `this version only reads up to ${formatText(program.reads)}`;
  const next = 'Nothing was changed: start the version that last ran here, or a later one';
  return `its folder is pinned to format ${kept.pinned}, and ${reads}. ${next}`;
}

function refuse(fault: string | undefined, node: string): void {
  if (fault !== undefined) throw new BadConfig(`${node} does not start: ${fault}.`);
}
