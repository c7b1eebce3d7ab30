/**
 * Implements `triad scrub --mend`, which repairs the damage that a scrub found wherever an intact
 * copy exists.
 *
 * Invariants:
 * - A replica is rebuilt only if more replicas of its group match the archive than differ from it.
 * - Only damaged objects are removed from the archive, and only once the current state can be
 *   rebuilt without them.
 */
import type { Archive, Finding } from '../../storage/archive/archive.ts';
import type { NodeLink } from '../requests/nodeLink.ts';
import type { ScrubAsk } from '../requests/requestCodec.ts';
import type { GroupScrub } from './scrubGroup.ts';

export interface MendingOptions {
  readonly links: readonly NodeLink[];
  readonly archive: Archive | undefined;
  readonly signal: AbortSignal;
}

/** The timeout is long because a snapshot of a large group is slow. */
const askMs = 3_600_000;

type Ask = (link: NodeLink, op: ScrubAsk) => Promise<boolean>;

/** Repairs one group and returns a human-readable description of each outcome. */
export async function mend(scrubbed: GroupScrub, o: MendingOptions): Promise<readonly string[]> {
  const { group, archive: findings } = scrubbed;
  const ask: Ask = async (link, op) => {
    o.signal.throwIfAborted();
    const answer = await link.ask({ group, key: '', op }, askMs);
    return typeof answer !== 'string' && answer.status === 'ok';
  };
  const told = await copiesMended(scrubbed, o, ask);
  if (o.archive === undefined) return told;
  const mending = new ArchiveMending(scrubbed, { ...o, archive: o.archive }, ask);
  for (const finding of findings) told.push(await mending.mend(finding));
  return told;
}

async function copiesMended(
  { copies }: GroupScrub,
  { links }: MendingOptions,
  ask: Ask,
): Promise<string[]> {
  const wrong = copies.filter(({ state }) => state === 'differs');
  const right = copies.filter(({ state }) => state === 'equal');
  if (wrong.length === 0) return [];
  if (right.length <= wrong.length) {
    return ['no replica is rebuilt: most of them differ from the archive'];
  }
  const told: string[] = [];
  for (const { node, replica } of wrong) {
    const link = links.find(({ id }) => id === node);
    const isTold = link !== undefined && (await ask(link, { kind: 'wrong', replica }));
    told.push(isTold ? `${node}: rebuilding its replica` : `${node} does not answer`);
  }
  return told;
}

const lostText = (slots: string): string =>
  `no node has ${slots} any more: the region cannot be restored to the time they ` +
  'were written. Later times can be restored from a snapshot';

class ArchiveMending {
  readonly #scrubbed: GroupScrub;
  readonly #o: MendingOptions & { readonly archive: Archive };
  readonly #ask: Ask;

  constructor(scrubbed: GroupScrub, o: MendingOptions & { readonly archive: Archive }, ask: Ask) {
    this.#scrubbed = scrubbed;
    this.#o = o;
    this.#ask = ask;
  }

  async mend(finding: Finding): Promise<string> {
    const { archive } = this.#o;
    const { group } = this.#scrubbed;
    const { kind, first, last } = finding;
    const slots = `slots ${first} to ${last}`;
    if (kind === 'snapshot') return this.#snapshot(last);
    if (kind === 'manifest') {
      const isListed = await archive.relist(group);
      return isListed ? 'its manifest was rewritten' : `no manifest lists the segments of ${slots}`;
    }
    if (kind === 'hole') {
      // An archive may start at a snapshot, but the manifest cannot list segments after a hole in
      // the middle.
      const begins = first === 1 && (await this.#isPassed(last));
      return begins ? lostText(slots) : `restore the archive's objects: no node has ${slots}`;
    }
    for (const link of this.#o.links) {
      if (await this.#ask(link, { kind: 'again', first, last })) {
        return `the segment of ${slots} was rewritten from ${link.id}`;
      }
    }
    if (!(await this.#isPassed(last))) return `no node has ${slots} any more: try again`;
    await archive.giveUp(group, finding);
    return lostText(slots);
  }

  /**
   * Removes a damaged snapshot, but only once it is no longer needed. The snapshot may be the
   * archive's only copy of its slots, because the archive of a group created by a split starts with
   * one.
   */
  async #snapshot(slot: number): Promise<string> {
    const { archive } = this.#o;
    const { group, rebuilt } = this.#scrubbed;
    const snapshots = archive.snapshots(group);
    const it = `the damaged snapshot of slot ${slot}`;
    if (rebuilt.sum === undefined && !(await this.#isPassed(slot))) {
      return `${it} was kept because it cannot be replaced yet: try again once the live replicas match`;
    }
    // If the group has had no writes since that slot, the new snapshot overwrote the damaged one.
    if (await snapshots.isWhole(slot)) return `${it} was rewritten from a live replica`;
    const isFirst = (await archive.firstOf(group)) > 1 && (await snapshots.slots())[0] === slot;
    await snapshots.remove(slot);
    if (!isFirst) return `${it} was removed`;
    return `${it} was removed: the region cannot be restored to times before the next snapshot`;
  }

  /**
   * Returns whether an intact snapshot at or after `last` makes the slots up to `last` unnecessary
   * for restores to later times. If there is none and all live replicas agree, asks a node to take
   * one.
   */
  async #isPassed(last: number): Promise<boolean> {
    const { archive, links } = this.#o;
    const { group, copies } = this.#scrubbed;
    const snapshots = archive.snapshots(group);
    for (const slot of await snapshots.slots()) {
      if (slot >= last && (await snapshots.isWhole(slot))) return true;
    }
    const isOne = copies.every(({ state }) => state === 'alike' || state === 'equal');
    if (!isOne || copies.length === 0) return false;
    for (const link of links) if (await this.#ask(link, { kind: 'snapshot' })) return true;
    return false;
  }
}
