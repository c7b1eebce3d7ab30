/**
 * Implements `triad scrub`, which scrubs all groups of a region, a few at a time.
 *
 * Invariant: Its temporary files are removed whether it succeeds, fails or is aborted.
 */
import { Archive } from '../../storage/archive/archive.ts';
import { scratchEngine } from '../../storage/items/scratchEngine.ts';
import type { Scratch } from '../../storage/items/scratchEngine.ts';
import { realClock } from '../../world/clock.ts';
import type { KeyRing } from '../../world/keys.ts';
import { securedWire } from '../../world/wire.ts';
import { archiveStore } from '../node/archiving/archiveStore.ts';
import { NodeLink } from '../requests/nodeLink.ts';
import type { RegionConfig } from '../region/regionConfig.ts';
import { mend } from './mend.ts';
import { References } from './references.ts';
import { GroupScrubber } from './scrubGroup.ts';
import type { GroupScrub } from './scrubGroup.ts';

export interface SeenArchive {
  /** The first slot that the archive listed. */
  readonly first: number;
  /** The slot at which the replicas were compared. */
  readonly slot: number;
}

interface ScrubOptions {
  readonly region: RegionConfig;
  /** Restricts the scrub to these groups. */
  readonly groups?: readonly number[];
  readonly signal: AbortSignal;
  readonly keys?: KeyRing | undefined;
  /**
   * The state of each group's archive at its previous scrub. Objects that were already obsolete
   * then are deleted.
   */
  readonly seen?: Map<number, SeenArchive>;
  /**
   * Called when a reference copy could not be saved as a snapshot. Until a snapshot is saved,
   * nothing more can be removed from the archive.
   */
  readonly unsaved?: (group: number, error: unknown) => void;
  /** Whether to repair the damage that is found, where possible. */
  readonly mends?: boolean;
  readonly progress?: (done: number, all: number) => void;
}

export interface ScrubReport {
  readonly region: string;
  readonly groups: readonly GroupScrub[];
}

const groupsMax = 4;

export async function scrub(o: ScrubOptions): Promise<ScrubReport> {
  const { region, signal } = o;
  const chosen = region.groups
    .map(({ number }) => number)
    .filter((number) => o.groups?.includes(number) !== false);
  const wire = securedWire(o.keys);
  const links = region.nodes.map(({ id, address }) => {
    const to = { id, address, region: region.region, wire, clock: realClock };
    return new NodeLink({ ...to, role: 'control' });
  });
  const closeLinks = (): void => links.forEach((link) => link.close());
  signal.addEventListener('abort', closeLinks, { once: true });
  const store = region.archive && (await archiveStore(region.archive));
  const archive = store && new Archive(store);
  let scratch: Scratch | undefined;
  try {
    scratch = await scratchEngine('scrub');
    const references = new References(archive!, scratch.engine, signal);
    const of = { links, clock: realClock, signal, archive, rebuiltAt: references.rebuiltAt };
    const groups = await eachOf(chosen, o, async (group) => {
      const once = async () =>
        references.judged(await new GroupScrubber({ ...of, group }).run(), o.unsaved);
      const found = await once();
      const mended =
        o.mends === true && found.verdict === 'differs' ? await mend(found, of) : undefined;
      const scrubbed = mended === undefined ? found : { ...(await once()), mended };
      if (archive !== undefined && scrubbed.verdict === 'equal')
        o.seen?.set(group, await tidied(archive, scrubbed, o.seen.get(group)));
      return scrubbed;
    });
    return { region: region.region, groups };
  } finally {
    signal.removeEventListener('abort', closeLinks);
    closeLinks();
    store?.close?.();
    await scratch?.close();
  }
}

/**
 * Deletes archive objects that were already obsolete at the previous scrub, and returns the state
 * to pass to the next one.
 */
async function tidied(
  archive: Archive,
  { group, slot = 0 }: GroupScrub,
  last: SeenArchive | undefined,
): Promise<SeenArchive> {
  if (last !== undefined) await archive.snapshots(group).removeUnfinished(last.slot);
  return { first: await archive.removeBefore(group, last?.first ?? 1), slot };
}

/**
 * Runs `work` on the groups in order, with limited concurrency. The first failure stops the run.
 */
async function eachOf(
  groups: readonly number[],
  { progress, signal }: ScrubOptions,
  work: (group: number) => Promise<GroupScrub>,
): Promise<readonly GroupScrub[]> {
  const results = new Map<number, GroupScrub>();
  const left = [...groups];
  const run = async (): Promise<void> => {
    for (let group = left.shift(); group !== undefined; group = left.shift()) {
      signal.throwIfAborted();
      results.set(group, await work(group));
      progress?.(results.size, groups.length);
    }
  };
  const runs = Array.from({ length: groupsMax }, () => run());
  try {
    await Promise.all(runs);
  } finally {
    left.length = 0;
    await Promise.allSettled(runs);
  }
  return groups.flatMap((group) => results.get(group) ?? []);
}
