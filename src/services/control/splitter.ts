/**
 * Carries out the split of a table's group; spec: specs/placement/ChildPlacement.tla.
 *
 * Invariants:
 * - The child's number is in the table's record before the parent is asked to split.
 * - A process that resumes another process's split reaches the same result.
 * - No read or write waits for the splitter.
 *
 * The control plane records the child's number and the parent's generation first, which makes
 * splits resumable and late requests harmless. The parent keeps its members until a majority of the
 * child's exist. Child replicas are later moved like any others.
 */
import { severalText } from '../../item/change.ts';
import { owns } from '../../protocol/split.ts';
import type { Range } from '../../protocol/split.ts';
import { middlePlace, placedAfter, rangeKey } from '../../storage/placement.ts';
import { rangeText, readRange } from '../../storage/rangeText.ts';
import { sleep } from '../../world/clock.ts';
import type { Clock } from '../../world/clock.ts';
import {
  childIsBorn,
  childIsRefused,
  generationToAsk,
  openChildren,
  reserveChild,
  splitOutcome,
} from '../metadata/children.ts';
import { Metadata } from '../metadata/metadata.ts';
import { TableRecords } from '../metadata/tableRecords.ts';
import type { PlacedRecord } from '../metadata/tableRecords.ts';
import type { GroupLoad } from '../node/serving/groupLoad.ts';
import { numbersOn } from '../node/status/nodeStatus.ts';
import type { GroupStatus, NodeStatus } from '../node/status/nodeStatus.ts';
import { copyMissing } from '../node/serving/splitting.ts';
import { formatOf, toldIn } from '../region/formats.ts';
import { outcomeOf } from '../requests/attempts.ts';
import type { ItemClient } from '../requests/itemClient.ts';
import type { Answer } from '../requests/nodeLink.ts';
import { ownersOf } from '../requests/placedTables.ts';
import { sayFirst } from './firstRanges.ts';
import type { NodeAsks } from './nodeAsks.ts';

/** The status of every node, with undefined for a node that does not respond. */
export type Seen = readonly (NodeStatus | undefined)[];

export interface SplitterOptions {
  readonly items: ItemClient;
  readonly clock: Clock;
  /** Polls all nodes for their current status. */
  readonly statuses: () => Promise<Seen>;
  readonly nodes: Pick<NodeAsks, 'ask'>;
}

export interface SplitDone {
  readonly table: string;
  readonly group: number;
  readonly child: number;
  /** The first key hash that the child owns. */
  readonly at: string;
}

/** The split is impossible, either permanently or for now. */
export class SplitRefused extends Error {
  override readonly name = 'SplitRefused';
}

/** A group's key range, with the size and load that its leader reports. */
export interface Loaded extends GroupLoad {
  readonly range: Range;
}

function refusedOnly(error: unknown): void {
  if (!(error instanceof SplitRefused)) throw error;
}

export function leaderOf(seen: Seen, group: number): string | undefined {
  const leads = (each: GroupStatus): boolean => each.group === group && each.serving;
  return seen.find((status) => status?.groups.some(leads))?.node;
}

/** Returns the reason for a refusal, or '' if the group has split or may do so on a retry. */
function refusalIn(answer: Answer, seen: Seen): string {
  if (typeof answer === 'string') return '';
  if (answer.status === 'failed') return answer.value ?? 'later';
  // An unknown outcome with a reason means that the split format is not in use yet. That normally
  // takes only a moment, but cannot happen while a node is down.
  return answer.status === 'unknown' && seen.includes(undefined) ? (answer.value ?? '') : '';
}

/**
 * Returns the reason that no group can split now, if there is one. Earlier versions would mistake a
 * child's items for its parent's. A node with a damaged log does not know which group numbers it
 * has used, so it would refuse to create a child.
 */
export function whyNone(
  seen: readonly (Pick<NodeStatus, 'node' | 'mode' | 'terms'> | undefined)[],
): string | undefined {
  const there = seen.filter((status) => status !== undefined);
  const those = (all: typeof there): string => all.map(({ node }) => node).join(' and ');
  const old = there.filter(({ terms }) => toldIn(terms).reads < formatOf('splits'));
  if (old.length > 0) return `${those(old)} cannot split groups: upgrade to this version`;
  const damaged = there.filter(({ mode }) => mode === 'quarantined');
  if (damaged.length === 0) return undefined;
  return `the log of ${those(damaged)} is damaged: try again once triad status shows no damage`;
}

/** A group below this size that reports no middle key is split in the middle of its key range. */
const littleBytes = 1 << 20;
const triesMs = 20_000;
const againMs = 100;

export class Splitter {
  readonly #o: SplitterOptions;
  readonly #metadata: Metadata;
  readonly #tables: TableRecords;

  constructor(o: SplitterOptions) {
    this.#o = o;
    this.#metadata = new Metadata(o.items);
    this.#tables = new TableRecords(o.items);
  }

  /**
   * Splits at the key hash `at`, which defaults to the middle of the table's largest group. Pass
   * recent statuses as `lately` to avoid another poll, since each poll waits for unresponsive
   * nodes.
   */
  async split(name: string, at?: string, lately?: Seen): Promise<SplitDone> {
    const record = (await this.#metadata.find()) ? await this.#tables.find(name) : undefined;
    if (record === undefined)
      throw new SplitRefused(`there is no table ${name} with dedicated partitions`);
    if (record.status !== 'ACTIVE') throw new SplitRefused(`table ${name} is ${record.status}`);
    await this.goOn(record);
    const seen = lately ?? (await this.#o.statuses());
    if (at !== undefined) return this.#splitAt(record, { at }, seen);
    return this.#splitLargest(record, seen, this.#o.clock.nowMs() + triesMs);
  }

  async #splitLargest(record: PlacedRecord, seen: Seen, untilMs: number): Promise<SplitDone> {
    const loads = await this.loads(record, 0, seen);
    const [largest] = loads.sort((a, b) => b.bytes - a.bytes);
    if (largest === undefined) {
      if (this.#o.clock.nowMs() > untilMs)
        throw new SplitRefused("none of the table's groups has a reachable leader");
      // An election may be in progress.
      await sleep(this.#o.clock, againMs);
      return this.#splitLargest(record, await this.#o.statuses(), untilMs);
    }
    const { range, bytes } = largest;
    const middle =
      largest.middle ?? (bytes < littleBytes ? middlePlace(range.from, range.until) : undefined);
    if (middle !== undefined) return this.#splitAt(record, { at: middle }, seen);
    throw new SplitRefused(
      `a single partition key holds nearly all the data of group ${range.group}`,
    );
  }

  statuses(): Promise<Seen> {
    return this.#o.statuses();
  }

  /** Splits a group, unless another process has split it since it was measured. */
  async splitMeasured(record: PlacedRecord, measured: Range, at: string): Promise<SplitDone> {
    await this.#metadata.find();
    return this.#splitAt(record, { at, measured }, await this.statuses());
  }

  /**
   * Whether the group that owns a key hash has a leader. A request to a group without one would
   * block until the client's timeout.
   */
  #isLed({ id, parts = [], owners }: PlacedRecord, place: string, seen: Seen): boolean {
    const { items } = this.#o;
    items.place([id], parts, owners);
    return leaderOf(seen, items.ownerAt(id, place)) !== undefined;
  }

  async #ledRanges(record: PlacedRecord, seen: Seen): Promise<readonly Range[]> {
    const after = (place: string): string | null =>
      this.#o.items.boundsOf(record.id).find((bound) => bound > place) ?? null;
    const ranges: Range[] = [];
    for (let place: string | null = ''; place !== null;) {
      if (!this.#isLed(record, place, seen)) place = after(place);
      else {
        ranges.push(await this.#rangeAt(record, place));
        place = ranges.at(-1)!.until;
      }
    }
    return ranges;
  }

  /** Measures each group of a table, except those that have no leader at present. */
  async loads(record: PlacedRecord, enough: number, seen: Seen): Promise<Loaded[]> {
    this.#checkAll(seen);
    const ranges = await this.#ledRanges(record, seen);
    const found = ranges.map(async (range): Promise<readonly Loaded[]> => {
      const leader = leaderOf(seen, range.group);
      const op = { kind: 'load', enough } as const;
      const answer =
        leader === undefined ? 'unsent' : await this.#o.nodes.ask(leader, range.group, op);
      if (typeof answer === 'string' || answer.status !== 'ok') return [];
      return [{ range, ...(JSON.parse(answer.value ?? '{}') as GroupLoad) }];
    });
    return (await Promise.all(found)).flat();
  }

  /**
   * Finishes splits that were started but not completed, since the process that started them may
   * have exited. If `seen` is given, skips groups that have no leader in it.
   */
  async goOn(record: PlacedRecord, seen?: Seen): Promise<void> {
    const state = await this.#metadata.placements.find(record.id);
    for (const open of state === undefined ? [] : openChildren(state)) {
      const { number: child, from: at } = open;
      if (seen !== undefined && !this.#isLed(record, at, seen)) continue;
      const now = await this.#rangeAt(record, at);
      const range = { ...now, generation: generationToAsk(open, now) };
      if (now.group === child) await this.#born(record, child, now);
      else await this.#finish(record, { range, child, at }).catch(refusedOnly);
    }
  }

  async #splitAt(
    record: PlacedRecord,
    { at, measured }: { readonly at: string; readonly measured?: Range },
    seen: Seen,
  ): Promise<SplitDone> {
    const range = await this.#rangeAt(record, at);
    const { group, generation } = measured ?? range;
    if (group !== range.group || generation !== range.generation)
      throw new SplitRefused(`group ${group} has split already`);
    if (at === range.from)
      throw new SplitRefused(`group ${range.group} already starts at that key hash`);
    const child = await this.#reserve(range, at, seen);
    return this.#finish(record, { range, child, at });
  }

  /** Reads the key range of the group that currently owns a key hash. */
  async #rangeAt({ id, parts = [], owners }: PlacedRecord, place: string): Promise<Range> {
    const { items } = this.#o;
    items.place([id], parts, owners);
    for (;;) {
      const group = items.ownerAt(id, place);
      const text = await items.get(rangeKey, false, group);
      if (text === null) await this.#describe(id, parts, group);
      else {
        const range = readRange(text);
        if (owns(range, place)) return range;
        items.learn(range);
      }
    }
  }

  /**
   * Groups that earlier versions created do not store their key range, so write it from the table's
   * record.
   */
  async #describe(table: string, parts: PlacedRecord['parts'], group: number): Promise<void> {
    const own = ownersOf(parts ?? []).find((each) => each.group === group);
    if (own === undefined) throw new SplitRefused(`group ${group} did not report its contents`);
    await sayFirst(this.#o.items, table, own);
  }

  async #reserve({ table, group, generation }: Range, from: string, seen: Seen): Promise<number> {
    this.#checkAll(seen);
    const all = seen.flatMap((status) => status?.groups ?? []);
    const [newest] = all.filter((each) => each.group === group).sort((a, b) => b.epoch - a.epoch);
    const { members = [], storage = [] } = newest ?? {};
    // The leader would also refuse, but only after a group number and a generation had been used
    // up.
    if (storage.length < members.length)
      throw new SplitRefused(`group ${group} cannot split: ${copyMissing}`);
    const { placements } = this.#metadata;
    const last = seen.flatMap(numbersOn).reduce((a, b) => Math.max(a, b), placedAfter);
    const number = await placements.numbers(1, last);
    const reserved = await placements.change(table, (state) =>
      reserveChild(state, { number, from, members, generation }),
    );
    if (reserved === undefined) throw new SplitRefused('the table is being deleted');
    return number;
  }

  #checkAll(seen: Seen): void {
    const why = whyNone(seen);
    if (why !== undefined) throw new SplitRefused(why);
  }

  async #finish(
    record: PlacedRecord,
    { range, child, at }: { readonly range: Range; readonly child: number; readonly at: string },
  ): Promise<SplitDone> {
    const { placements } = this.#metadata;
    const after = await this.#asked(range, child, at).catch(async (error: unknown) => {
      // Unless the split was refused, it may still happen.
      if (!(error instanceof SplitRefused)) throw error;
      // The split may have happened after all, if the parent has split again since.
      const now = await this.#rangeAt(record, at);
      if (now.group === child) return now;
      await placements.change(record.id, (state) => childIsRefused(state, child));
      throw error;
    });
    await this.#born(record, child, after);
    return { table: record.name, group: range.group, child, at };
  }

  /** Records a completed split. `range` is either the child's or the parent's. */
  async #born({ id, name }: PlacedRecord, child: number, range: Range): Promise<void> {
    this.#o.items.learn(range);
    await this.#tables.learn(name, range);
    // This comes last, because no process resumes the split afterwards.
    await this.#metadata.placements.change(id, (state) => childIsBorn(state, child));
  }

  /** Asks the parent to split until the outcome is known, and returns the parent's new range. */
  async #asked({ group, generation }: Range, child: number, at: string): Promise<Range> {
    const { items, clock, nodes, statuses } = this.#o;
    const untilMs = clock.nowMs() + triesMs;
    for (let refused = ''; ;) {
      const text = await items.get(rangeKey, false, group);
      if (text === null) throw new SplitRefused(`group ${group} is gone`);
      const range = readRange(text);
      const outcome = splitOutcome(range, child, generation);
      if (outcome === 'born') return range;
      // The generation has changed, so no earlier request for this split can still be chosen.
      if (outcome === 'over') {
        const why = refused === '' ? 'has split already' : `cannot split: ${refused}`;
        throw new SplitRefused(`group ${group} ${why}`);
      }
      if (clock.nowMs() > untilMs)
        throw new Error(
          `group ${group} was asked to split but has no reachable leader: the ` +
            'split may still happen; see triad status',
        );
      if (refused !== '') {
        // An earlier request, or another process's, could still take effect. Advance the generation
        // to fence it off.
        const value = rangeText({ ...range, generation: generation + 1 });
        await items.change(rangeKey, severalText({ expected: text, value, also: [] }), group);
        continue;
      }
      const seen = await statuses();
      const leader = leaderOf(seen, group);
      const op = { kind: 'split', generation, at, child } as const;
      const answer = leader === undefined ? 'unsent' : await nodes.ask(leader, group, op);
      refused = refusalIn(answer, seen);
      if (refused === '' && outcomeOf(answer) !== 'ok') await sleep(this.#o.clock, againMs);
    }
  }
}
