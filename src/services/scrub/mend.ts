/**
 * `triad scrub --mend`: what a scrub found wrong is put right where somebody has it right. What must
 * hold: a copy is accused only where most members of its group equal what the archive tells; nothing is
 * taken out of the archive but what is damaged there, and that only once the present can be rebuilt without it.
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

/** Snapshots of large groups take their time. */
const askMs = 3_600_000;

type Ask = (link: NodeLink, op: ScrubAsk) => Promise<boolean>;

/** Tells what was done, in words. */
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
      // An archive may begin with a snapshot, but nothing is listed behind a hole in its midst.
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

  /** It may be all that the archive has of its slots: that of a group that split from another one begins so. */
  async #snapshot(slot: number): Promise<string> {
    const { archive } = this.#o;
    const { group, rebuilt } = this.#scrubbed;
    const snapshots = archive.snapshots(group);
    const it = `the damaged snapshot of slot ${slot}`;
    if (rebuilt.sum === undefined && !(await this.#isPassed(slot))) {
      return `${it} was kept because it cannot be replaced yet: try again once the live replicas match`;
    }
    // Nothing was written since: the new one has taken its place.
    if (await snapshots.isWhole(slot)) return `${it} was rewritten from a live replica`;
    const isFirst = (await archive.firstOf(group)) > 1 && (await snapshots.slots())[0] === slot;
    await snapshots.remove(slot);
    if (!isFirst) return `${it} was removed`;
    return `${it} was removed: the region cannot be restored to times before the next snapshot`;
  }

  /** Whether a snapshot makes all up to a slot needless for all later times; one of the live copies does, too. */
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
