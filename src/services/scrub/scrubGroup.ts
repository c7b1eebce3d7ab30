/**
 * Scrubs one group by comparing its live replicas with a reference copy rebuilt from the archive
 * alone. The comparison rules are in src/protocol/scrub.ts.
 *
 * A scrub picks a marker slot slightly beyond the leader's commit index. Each replica snapshots its
 * items there and computes a checksum while it keeps serving. The reference copy is built from the
 * latest snapshot and later segments by independent code. Any replica that differs is reported,
 * even if all do. Without a reference copy, the scrub is incomplete and blames no replica.
 *
 * Invariants:
 * - All copies that are compared were read at the same slot.
 * - A replica that could not be read is reported, never skipped.
 */
import { compare, init, mark, rebuild } from '../../protocol/scrub.ts';
import type { CopyReport, Scrubber, Step } from '../../protocol/scrub.ts';
import { ArchiveDamaged } from '../../storage/archive/archive.ts';
import type { Archive, Finding } from '../../storage/archive/archive.ts';
import type { ItemChecksum } from '../../storage/items/itemSnapshot.ts';
import { sleep } from '../../world/clock.ts';
import type { Clock } from '../../world/clock.ts';
import type { Reading } from '../replica/copyMark.ts';
import type { NodeLink } from '../requests/nodeLink.ts';
import type { ScrubAsk } from '../requests/requestCodec.ts';
import type { Archived, Where } from '../node/serving/scrubAnswers.ts';

export interface CopyResult {
  readonly node: string;
  readonly replica: string;
  /**
   * `equal` and `differs` compare the replica with the reference copy. Without a reference copy,
   * the state is `alike` if all live replicas match each other, and `unjudged` if they do not.
   */
  readonly state: 'equal' | 'differs' | 'alike' | 'unjudged' | 'unread';
  readonly sum?: string;
  readonly items?: number;
  readonly bytes?: number;
  readonly why?: string;
}

export interface GroupScrub {
  readonly group: number;
  /** `partial` means that no difference was found, but some copies could not be compared. */
  readonly verdict: 'equal' | 'differs' | 'partial';
  /** The slot at which the copies were read. */
  readonly slot?: number;
  readonly copies: readonly CopyResult[];
  readonly rebuilt: Partial<ItemChecksum> & { readonly why?: string };
  /** Damage found in the archive itself. */
  readonly archive: readonly Finding[];
  /**
   * The repairs that were attempted before this result was taken. See src/services/scrub/mend.ts.
   */
  readonly mended?: readonly string[];
}

interface GroupScrubOptions {
  readonly group: number;
  readonly links: readonly NodeLink[];
  readonly clock: Clock;
  readonly signal: AbortSignal;
  /** Undefined if the region has no archive. */
  readonly archive: Archive | undefined;
  readonly rebuiltAt: (group: number, slot: number) => Promise<ItemChecksum>;
}

const askMs = 2_000;
/** The timeout is long because computing the checksum of a large replica is slow. */
const checksumMs = 3_600_000;
/** How long a replica may take to reach the marker slot. */
const waitMs = 2_000;
const pauseMs = 200;
const attemptsMax = 24;
/**
 * After this many attempts in which a node did not answer, the scrub proceeds without that node.
 */
const silentMax = 3;

interface Leader {
  readonly link: NodeLink;
  readonly where: Where;
  /**
   * The link to each storage replica's node, by replica name. Undefined if the node does not
   * answer.
   */
  readonly copies: ReadonlyMap<string, NodeLink | undefined>;
}

interface Marked {
  readonly slot: number;
  readonly leader: Leader;
  readonly readings: ReadonlyMap<string, Reading | undefined>;
}

class Passed extends Error {
  readonly applied: number;

  constructor(applied: number) {
    super('a replica has passed the marker');
    this.applied = applied;
  }
}

export class GroupScrubber {
  readonly #o: GroupScrubOptions;

  constructor(o: GroupScrubOptions) {
    this.#o = o;
  }

  async run(): Promise<GroupScrub> {
    const { group } = this.#o;
    const marked = await this.#marked();
    if (marked === undefined) {
      const why = 'there is no serving leader, or the replicas could not be read at the same slot';
      return { group, verdict: 'partial', copies: [], rebuilt: { why }, archive: [] };
    }
    const { slot, leader } = marked;
    const { copy, why, damaged, findings } = await this.#rebuilt(slot, leader);
    const copies = judged(marked, copy);
    const isWrong =
      damaged || copies.some(({ state }) => state === 'differs' || state === 'unjudged');
    const isWhole = copy !== undefined && copies.every(({ state }) => state === 'equal');
    const verdict = isWrong ? 'differs' : isWhole ? 'equal' : 'partial';
    const rebuilt = { ...copy, ...(why !== undefined && { why }) };
    return { group, verdict, slot, copies, rebuilt, archive: findings };
  }

  async #ask<T>(link: NodeLink, op: ScrubAsk, timeoutMs = askMs): Promise<T | undefined> {
    this.#o.signal.throwIfAborted();
    const answer = await link.ask({ group: this.#o.group, key: '', op }, timeoutMs);
    this.#o.signal.throwIfAborted();
    if (typeof answer === 'string' || answer.status !== 'ok') return undefined;
    return JSON.parse(answer.value ?? 'null') as T;
  }

  /** Finds the serving leader of the newest epoch, and the nodes of its storage replicas. */
  async #leader(): Promise<Leader | undefined> {
    const all = await Promise.all(
      this.#o.links.map(async (link) => ({ link, where: await this.#where(link) })),
    );
    const [first] = all
      .filter(({ where }) => where?.serving)
      .sort((a, b) => b.where!.epoch - a.where!.epoch);
    if (first?.where === undefined) return undefined;
    const { link, where } = first;
    const copies = where.storage.map((replica) => {
      return [replica, all.find((each) => each.where?.replica === replica)?.link] as const;
    });
    return { link, where, copies: new Map(copies) };
  }

  #where(link: NodeLink): Promise<Where | undefined> {
    return this.#ask<Where>(link, { kind: 'where' });
  }

  /**
   * Reads all replicas at a slot that none of them has passed yet. That slot is the leader's commit
   * index plus a margin, which adapts to the number of writes that arrive while the requests are in
   * flight.
   */
  async #marked(): Promise<Marked | undefined> {
    let [margin, silent] = [0, 0];
    for (let attempt = 0; attempt < attemptsMax; attempt += 1) {
      const leader = await this.#leader();
      const commit = leader && ((await this.#where(leader.link))?.commit ?? leader.where.commit);
      if (leader === undefined || commit === undefined) {
        await sleep(this.#o.clock, pauseMs);
        continue;
      }
      const slot = commit + margin;
      try {
        const readings = await this.#readings(leader, slot);
        const all = [...readings.values()];
        const isMissing = all.includes(undefined);
        silent += isMissing ? 1 : 0;
        const isLate = all.some((reading) => reading?.kind === 'dropped');
        if (!isLate && (!isMissing || silent >= silentMax)) return { slot, leader, readings };
        margin = isLate ? Math.floor(margin / 4) : margin;
        if (isMissing) await sleep(this.#o.clock, pauseMs);
      } catch (error) {
        if (!(error instanceof Passed)) throw error;
        margin = 2 * Math.max(margin, error.applied - slot) + 1;
      }
    }
    return undefined;
  }

  async #readings(
    { copies }: Leader,
    slot: number,
  ): Promise<ReadonlyMap<string, Reading | undefined>> {
    const asked = [...copies].map(async ([replica, link]) => {
      const ask = { kind: 'checksum', slot, waitMs } as const;
      const reading = link && (await this.#ask<Reading>(link, ask, checksumMs));
      // Throwing avoids waiting for the other replicas.
      if (reading?.kind === 'passed') throw new Passed(reading.applied);
      return [replica, reading] as const;
    });
    return new Map(await Promise.all(asked));
  }

  async #rebuilt(slot: number, leader: Leader): Promise<Rebuilt> {
    const { archive, group, rebuiltAt, signal } = this.#o;
    const none = { damaged: false, findings: [] };
    if (archive === undefined) return { ...none, why: 'the region has no archive' };
    let findings: readonly Finding[] = [];
    try {
      const { through, why } = await this.#archived(slot, leader.link);
      findings = await archive.verify(group);
      const damaged = findings.length > 0;
      const isBehind = through < slot;
      const ends = `it ends at slot ${through}${why === undefined ? '' : `: ${why}`}`;
      if (isBehind) return { damaged, findings, why: ends };
      const born = (await archive.snapshots(group).births()).at(-1)?.slot ?? 0;
      if (slot < born) return { damaged, findings, why: `it begins with slot ${born}` };
      return { copy: await rebuiltAt(group, slot), damaged, findings };
    } catch (error) {
      signal.throwIfAborted();
      const damaged = findings.length > 0 || error instanceof ArchiveDamaged;
      return { why: (error as Error).message, damaged, findings };
    }
  }

  /** Asks the leader to archive up to `slot`, and follows the leadership if it moves. */
  async #archived(slot: number, link: NodeLink): Promise<Archived> {
    let archived: Archived = { through: 0 };
    let leader: NodeLink | undefined = link;
    for (let attempt = 0; attempt < attemptsMax; attempt += 1) {
      const answer: Archived | undefined =
        leader && (await this.#ask(leader, { kind: 'archive' }, checksumMs));
      if (answer !== undefined && answer.through >= archived.through) archived = answer;
      if (archived.through >= slot) break;
      await sleep(this.#o.clock, pauseMs);
      leader = (await this.#leader())?.link;
    }
    return archived;
  }
}

interface Rebuilt {
  readonly copy?: ItemChecksum;
  /** The reason why there is no copy. */
  readonly why?: string;
  /** Whether the archive is missing something that it lists, or holds it corrupted. */
  readonly damaged: boolean;
  readonly findings: readonly Finding[];
}

function taken(step: Step<Scrubber> | undefined): Scrubber {
  if (step === undefined) throw new Error('scrub: an action that must be enabled is disabled');
  return step.state;
}

const copyOf = (reading: Reading): string =>
  reading.kind === 'read' ? reading.sum : `no copy: ${reading.kind}`;

/** Classifies each replica by comparing it with the reference copy. */
function judged(
  { slot, leader, readings }: Marked,
  rebuilt: ItemChecksum | undefined,
): CopyResult[] {
  const seen = [...readings].flatMap(([replica, reading]) => {
    return reading === undefined || reading.kind === 'unreadable' ? [] : [replica];
  });
  const wrong = rebuilt && accused(slot, rebuilt, readings, seen);
  const isOne = new Set(seen.map((replica) => copyOf(readings.get(replica)!))).size === 1;
  return [...readings].map(([replica, reading]): CopyResult => {
    const of = { node: leader.copies.get(replica)?.id ?? '', replica };
    if (reading === undefined) return { ...of, state: 'unread', why: 'its node does not answer' };
    if (reading.kind === 'damaged') return { ...of, state: 'differs', why: reading.why };
    if (reading.kind === 'unreadable') return { ...of, state: 'unread', why: reading.why };
    if (reading.kind !== 'read') return { ...of, state: 'unread', why: reading.kind };
    const { sum, items, bytes } = reading;
    const read = { ...of, sum, items, bytes };
    if (wrong === undefined) return { ...read, state: isOne ? 'alike' : 'unjudged' };
    return { ...read, state: wrong.includes(replica) ? 'differs' : 'equal' };
  });
}

/**
 * Runs the scrub protocol on the readings and returns the replicas for which it raises an alarm.
 */
function accused(
  slot: number,
  { sum }: ItemChecksum,
  readings: ReadonlyMap<string, Reading | undefined>,
  replicas: readonly string[],
): readonly string[] {
  const marked = taken(mark(init('scrubber'), { length: slot }));
  const reports = replicas.map((replica): [string, CopyReport] => {
    const reading = readings.get(replica)!;
    const at = reading.kind === 'read' ? reading.slot : slot;
    return [replica, { at, copy: copyOf(reading) }];
  });
  const heard = { ...marked, reports: Object.fromEntries(reports) };
  const measured = taken(rebuild(heard, { archived: slot, copy: sum }));
  return taken(compare(measured, { replicas })).alarm;
}
