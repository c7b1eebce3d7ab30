/**
 * What stands with a node's data about whose they are, while the node runs. What must hold: a config
 * that does not fit the data is refused before anything of them is opened; what this node told others
 * or promised by it is durable, or learned from them again.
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
  /** The region begins, and this node with it. */
  readonly fresh: boolean;
}

/** The node that gives the region's history its name, as the region begins. */
export function founderOf({ nodes }: RegionConfig): string {
  return nodes.find(({ role }) => role === 'storage')?.id ?? '';
}

export class OwnIdentity {
  readonly #o: OwnIdentityOptions;
  /** For how long leases may still hold that an earlier process of this node granted. */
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

  /** Throws BadConfig where the data are others than the config says. */
  static async read(o: OwnIdentityOptions): Promise<OwnIdentity> {
    const found = await readIdentity(o.disk);
    refuse(found && misfit(found, o.region, o.node), o.node);
    refuse(tooOld(keptIn(found)), o.node);
    return new OwnIdentity(o, found);
  }

  /** Before the node takes part: durable afterwards. `log` may be of before there were identities. */
  async keep(log: EarlierLog & { readonly hasLostUnknown?: boolean }): Promise<void> {
    const { clock, region, node } = this.#o;
    if (this.#isNew) refuse(earlierMisfit(log, region, node), node);
    const grantMs = region.leaseMs + region.driftMs;
    // Read again: another process may have had the folder until it was locked.
    const starts = 1 + ((await readIdentity(this.#o.disk))?.starts ?? 0);
    // Members that were meant for it under its old name may have begun in what was lost.
    const lost = log.hasLostUnknown === true && { disk: newDisk(), hasForgotten: true };
    await this.#change(() => ({ starts, ...lost, formats: { ...this.formats, program, starts } }));
    if (grantMs >= this.earlierGrantMs) return;
    // Once those leases are over, nobody needs to wait for them any more.
    this.#leasesEnd = clock.after(
      this.earlierGrantMs,
      () => void this.#change(() => ({ grantMs })).catch(() => undefined),
    );
  }

  /** How often a node has started on these data, this time included. */
  get starts(): number {
    return this.#identity.starts ?? 0;
  }

  /** The name of the folder: see identity.ts. */
  get disk(): string {
    return this.#identity.disk ?? '';
  }

  get hasForgotten(): boolean {
    return this.#identity.hasForgotten === true;
  }

  /** Before the first group is made here that the config does not name: durable afterwards. */
  async bears(): Promise<void> {
    if (this.#identity.bears !== true) await this.#change(() => ({ bears: true }));
  }

  get formats(): Kept {
    const { pinned, inUse } = this.#identity.formats!;
    return { pinned, inUse };
  }

  /** Durable afterwards. */
  keepFormats(kept: Kept): Promise<void> {
    return this.#change(({ formats }) => ({ formats: { ...formats, ...kept } }));
  }

  get history(): string {
    return this.#identity.history;
  }

  /** Told to nobody before it is durable. The first name counts, also where it is being written. */
  name(history: string): Promise<void> {
    return this.#change((own) => ({ history: own.history === '' ? history : own.history }));
  }

  /** Before others may have the folder: nothing is written any more. */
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
