/**
 * Carries out the split of a table's group; spec: specs/placement/ChildPlacement.tla. The existing
 * group is the parent, and the new group that takes over the end of its key range is the child. A
 * split request is valid only for one generation (version number) of the parent's key range.
 *
 * Invariants:
 * - The child's number is in the table's record before the parent is asked to split.
 * - A process that resumes another process's split reaches the same result.
 * - No read or write waits for the splitter.
 *
 * The control plane records the child's number and the parent's generation first, which makes
 * splits resumable and late requests harmless. The parent keeps its members until a majority of the
 * child's members exist. Child replicas are later moved like any others.
 */
import { encodeMultiWrite } from '../../../item/change.ts';
import { owns } from '../../../protocol/split.ts';
import type { Range } from '../../../protocol/split.ts';
import { middleKeyHash, configuredGroupsMax, rangeKey } from '../../../storage/placement.ts';
import { rangeText, readRange } from '../../../storage/rangeText.ts';
import { sleep } from '../../../platform/clock.ts';
import type { Clock } from '../../../platform/clock.ts';
import {
  confirmChild,
  refuseChild,
  generationForSplit,
  pendingChildren,
  reserveChild,
  splitOutcome,
} from '../../metadata/childGroups.ts';
import { Metadata } from '../../metadata/metadata.ts';
import { TableRecords } from '../../metadata/tableRecords.ts';
import type { TableRoutingRecord } from '../../metadata/tableRecords.ts';
import type { GroupLoad } from '../../node/serving/groupLoad.ts';
import { groupNumbersOn } from '../../node/status/nodeStatus.ts';
import type { NodeStatus } from '../../node/status/nodeStatus.ts';
import { replicaMissingMessage } from '../../node/serving/splitting.ts';
import { whyTooOld } from '../../region/releases.ts';
import { outcomeOf } from '../../requests/attempts.ts';
import type { ItemClient } from '../../requests/itemClient.ts';
import type { Answer } from '../../requests/nodeLink.ts';
import { ownersOf } from '../../requests/routeCache.ts';
import { writeInitialRange } from '../placement/initialRanges.ts';
import type { NodeControlClient } from '../nodeControlClient.ts';
import { leaderOf } from '../polledStatuses.ts';
import type { PolledStatuses } from '../polledStatuses.ts';

export interface SplitterOptions {
  readonly items: ItemClient;
  readonly clock: Clock;
  /** Polls all nodes for their current status. */
  readonly statuses: () => Promise<PolledStatuses>;
  readonly nodes: Pick<NodeControlClient, 'ask'>;
}

export interface SplitResult {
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
export interface MeasuredGroup extends GroupLoad {
  readonly range: Range;
}

function ignoreRefusal(error: unknown): void {
  if (!(error instanceof SplitRefused)) throw error;
}

/** Returns the reason for a refusal, or '' if the group has split or may do so on a retry. */
function refusalReason(answer: Answer, polled: PolledStatuses): string {
  if (typeof answer === 'string') return '';
  if (answer.status === 'failed') return answer.value ?? 'later';
  // An unknown outcome with a reason means that the nodes have not yet enabled the storage format
  // that splits need. Enabling it normally takes only a moment, but cannot happen while a node is
  // down.
  return answer.status === 'unknown' && polled.includes(undefined) ? (answer.value ?? '') : '';
}

/**
 * Returns the reason that no group can split now, if there is one. A node with a damaged log does
 * not know which group numbers it has used, so it would refuse to create a child.
 */
export function splitBlocker(
  polled: readonly (Pick<NodeStatus, 'node' | 'mode' | 'version'> | undefined)[],
): string | undefined {
  const responding = polled.filter((status) => status !== undefined);
  const [tooOld] = responding.flatMap(({ node, version }) => whyTooOld(node, version) ?? []);
  if (tooOld !== undefined) return tooOld;
  const damaged = responding.filter(({ mode }) => mode === 'quarantined');
  if (damaged.length === 0) return undefined;
  const names = damaged.map(({ node }) => node).join(' and ');
  return `the log of ${names} is damaged: try again once triad status shows no damage`;
}

/** A group below this size that reports no middle key is split in the middle of its key range. */
const smallGroupBytes = 1 << 20;
const retryLimitMs = 20_000;
const retryDelayMs = 100;

export class Splitter {
  readonly #options: SplitterOptions;
  readonly #metadata: Metadata;
  readonly #tables: TableRecords;

  constructor(options: SplitterOptions) {
    this.#options = options;
    this.#metadata = new Metadata(options.items);
    this.#tables = new TableRecords(options.items);
  }

  /**
   * Splits at the key hash `at`, which defaults to the middle of the table's largest group. Pass
   * recent statuses as `recentStatuses` to avoid another poll, since each poll waits for unresponsive
   * nodes.
   */
  async split(name: string, at?: string, recentStatuses?: PolledStatuses): Promise<SplitResult> {
    const record = (await this.#metadata.find()) ? await this.#tables.find(name) : undefined;
    if (record === undefined)
      throw new SplitRefused(`there is no table ${name} with dedicated partitions`);
    if (record.status !== 'ACTIVE') throw new SplitRefused(`table ${name} is ${record.status}`);
    await this.resumeSplits(record);
    const polled = recentStatuses ?? (await this.#options.statuses());
    if (at !== undefined) return this.#splitAt(record, { at }, polled);
    return this.#splitLargest(record, polled, this.#options.clock.nowMs() + retryLimitMs);
  }

  async #splitLargest(
    record: TableRoutingRecord,
    polled: PolledStatuses,
    deadlineMs: number,
  ): Promise<SplitResult> {
    const measuredGroups = await this.measureGroups(record, 0, polled);
    const [largest] = measuredGroups.sort((a, b) => b.bytes - a.bytes);
    if (largest === undefined) {
      if (this.#options.clock.nowMs() > deadlineMs)
        throw new SplitRefused("none of the table's groups has a reachable leader");
      // An election may be in progress.
      await sleep(this.#options.clock, retryDelayMs);
      return this.#splitLargest(record, await this.#options.statuses(), deadlineMs);
    }
    const { range, bytes } = largest;
    const middle =
      largest.middle ??
      (bytes < smallGroupBytes ? middleKeyHash(range.from, range.until) : undefined);
    if (middle !== undefined) return this.#splitAt(record, { at: middle }, polled);
    throw new SplitRefused(
      `a single partition key holds nearly all the data of group ${range.group}`,
    );
  }

  statuses(): Promise<PolledStatuses> {
    return this.#options.statuses();
  }

  /** Splits a group, unless another process has split it since it was measured. */
  async splitMeasured(
    record: TableRoutingRecord,
    measured: Range,
    at: string,
  ): Promise<SplitResult> {
    await this.#metadata.find();
    return this.#splitAt(record, { at, measured }, await this.statuses());
  }

  /**
   * Whether the group that owns a key hash has a leader. A request to a group without one would
   * block until the client's timeout.
   */
  #ownerHasLeader(
    { id, parts: initialPartitions = [], owners }: TableRoutingRecord,
    keyHash: string,
    polled: PolledStatuses,
  ): boolean {
    const { items } = this.#options;
    items.registerTable([id], initialPartitions, owners);
    return leaderOf(polled, items.ownerAt(id, keyHash)) !== undefined;
  }

  async #rangesWithLeader(
    record: TableRoutingRecord,
    polled: PolledStatuses,
  ): Promise<readonly Range[]> {
    const nextBound = (keyHash: string): string | null =>
      this.#options.items.groupBoundariesOf(record.id).find((bound) => bound > keyHash) ?? null;
    const ranges: Range[] = [];
    for (let keyHash: string | null = ''; keyHash !== null;) {
      if (!this.#ownerHasLeader(record, keyHash, polled)) keyHash = nextBound(keyHash);
      else {
        ranges.push(await this.#rangeAt(record, keyHash));
        keyHash = ranges.at(-1)!.until;
      }
    }
    return ranges;
  }

  /** Measures each group of a table, except those that have no leader at present. */
  async measureGroups(
    record: TableRoutingRecord,
    splitBytes: number,
    polled: PolledStatuses,
  ): Promise<MeasuredGroup[]> {
    this.#checkNodesCanSplit(polled);
    const ranges = await this.#rangesWithLeader(record, polled);
    const measurements = ranges.map(async (range): Promise<readonly MeasuredGroup[]> => {
      const leader = leaderOf(polled, range.group);
      const op = { kind: 'load', splitBytes } as const;
      const answer =
        leader === undefined ? 'unsent' : await this.#options.nodes.ask(leader, range.group, op);
      if (typeof answer === 'string' || answer.status !== 'ok') return [];
      return [{ range, ...(JSON.parse(answer.value ?? '{}') as GroupLoad) }];
    });
    return (await Promise.all(measurements)).flat();
  }

  /**
   * Finishes splits that were started but not completed, since the process that started them may
   * have exited. If `polled` is given, skips groups that have no leader in it.
   */
  async resumeSplits(record: TableRoutingRecord, polled?: PolledStatuses): Promise<void> {
    const state = await this.#metadata.placements.find(record.id);
    for (const pendingChild of state === undefined ? [] : pendingChildren(state)) {
      const { number: child, from: at } = pendingChild;
      if (polled !== undefined && !this.#ownerHasLeader(record, at, polled)) continue;
      const current = await this.#rangeAt(record, at);
      const range = { ...current, generation: generationForSplit(pendingChild, current) };
      if (current.group === child) await this.#recordSplit(record, child, current);
      else await this.#completeSplit(record, { range, child, at }).catch(ignoreRefusal);
    }
  }

  async #splitAt(
    record: TableRoutingRecord,
    { at, measured }: { readonly at: string; readonly measured?: Range },
    polled: PolledStatuses,
  ): Promise<SplitResult> {
    const range = await this.#rangeAt(record, at);
    const { group, generation } = measured ?? range;
    if (group !== range.group || generation !== range.generation)
      throw new SplitRefused(`group ${group} has split already`);
    if (at === range.from)
      throw new SplitRefused(`group ${range.group} already starts at that key hash`);
    const child = await this.#reserveChildNumber(range, at, polled);
    return this.#completeSplit(record, { range, child, at });
  }

  /** Reads the key range of the group that currently owns a key hash. */
  async #rangeAt(
    { id, parts: initialPartitions = [], owners }: TableRoutingRecord,
    keyHash: string,
  ): Promise<Range> {
    const { items } = this.#options;
    items.registerTable([id], initialPartitions, owners);
    for (;;) {
      const group = items.ownerAt(id, keyHash);
      const text = await items.get(rangeKey, false, group);
      if (text === null) await this.#initializeRange(id, initialPartitions, group);
      else {
        const range = readRange(text);
        if (owns(range, keyHash)) return range;
        items.learn(range);
      }
    }
  }

  /**
   * Groups that earlier versions created do not store their key range, so write it from the table's
   * record.
   */
  async #initializeRange(
    table: string,
    initialPartitions: TableRoutingRecord['parts'],
    group: number,
  ): Promise<void> {
    const owner = ownersOf(initialPartitions ?? []).find((each) => each.group === group);
    if (owner === undefined) throw new SplitRefused(`group ${group} did not report its contents`);
    await writeInitialRange(this.#options.items, table, owner);
  }

  async #reserveChildNumber(
    { table, group, generation }: Range,
    from: string,
    polled: PolledStatuses,
  ): Promise<number> {
    this.#checkNodesCanSplit(polled);
    const replicas = polled.flatMap((status) => status?.groups ?? []);
    const [newestReplica] = replicas
      .filter((each) => each.group === group)
      .sort((a, b) => b.epoch - a.epoch);
    const { members = [], storage = [] } = newestReplica ?? {};
    // The leader would also refuse, but only after a group number and a generation had been used
    // up.
    if (storage.length < members.length)
      throw new SplitRefused(`group ${group} cannot split: ${replicaMissingMessage}`);
    const { placements } = this.#metadata;
    const highestNumber = polled
      .flatMap(groupNumbersOn)
      .reduce((a, b) => Math.max(a, b), configuredGroupsMax);
    const number = await placements.allocateNumbers(1, highestNumber);
    const reserved = await placements.change(table, (state) =>
      reserveChild(state, { number, from, members, generation }),
    );
    if (reserved === undefined) throw new SplitRefused('the table is being deleted');
    return number;
  }

  #checkNodesCanSplit(polled: PolledStatuses): void {
    const why = splitBlocker(polled);
    if (why !== undefined) throw new SplitRefused(why);
  }

  async #completeSplit(
    record: TableRoutingRecord,
    { range, child, at }: { readonly range: Range; readonly child: number; readonly at: string },
  ): Promise<SplitResult> {
    const { placements } = this.#metadata;
    const resultingRange = await this.#requestSplit(range, child, at).catch(
      async (error: unknown) => {
        // Unless the split was refused, it may still happen.
        if (!(error instanceof SplitRefused)) throw error;
        // A refusal can also mean that this split succeeded and the parent has split again since, so
        // check which group owns the key hash.
        const current = await this.#rangeAt(record, at);
        if (current.group === child) return current;
        await placements.change(record.id, (state) => refuseChild(state, child));
        throw error;
      },
    );
    await this.#recordSplit(record, child, resultingRange);
    return { table: record.name, group: range.group, child, at };
  }

  /** Records a completed split. `range` is either the child's or the parent's. */
  async #recordSplit({ id, name }: TableRoutingRecord, child: number, range: Range): Promise<void> {
    this.#options.items.learn(range);
    await this.#tables.recordRange(name, range);
    // This comes last, because no process resumes the split afterwards.
    await this.#metadata.placements.change(id, (state) => confirmChild(state, child));
  }

  /** Asks the parent to split until the outcome is known, and returns the parent's new range. */
  async #requestSplit({ group, generation }: Range, child: number, at: string): Promise<Range> {
    const { items, clock, nodes, statuses } = this.#options;
    const deadlineMs = clock.nowMs() + retryLimitMs;
    for (let refusal = ''; ;) {
      const text = await items.get(rangeKey, false, group);
      if (text === null) throw new SplitRefused(`group ${group} is gone`);
      const range = readRange(text);
      const outcome = splitOutcome(range, child, generation);
      if (outcome === 'created') return range;
      // The generation has changed, so no earlier request for this split can still be chosen.
      if (outcome === 'abandoned') {
        const why = refusal === '' ? 'has split already' : `cannot split: ${refusal}`;
        throw new SplitRefused(`group ${group} ${why}`);
      }
      if (clock.nowMs() > deadlineMs)
        throw new Error(
          `group ${group} was asked to split but has no reachable leader: the ` +
            'split may still happen; see triad status',
        );
      if (refusal !== '') {
        // An earlier request, or another process's, could still take effect. Advance the generation
        // to fence it off.
        const value = rangeText({ ...range, generation: generation + 1 });
        await items.change(rangeKey, encodeMultiWrite({ expected: text, value, also: [] }), group);
        continue;
      }
      const polled = await statuses();
      const leader = leaderOf(polled, group);
      const op = { kind: 'split', generation, at, child } as const;
      const answer = leader === undefined ? 'unsent' : await nodes.ask(leader, group, op);
      refusal = refusalReason(answer, polled);
      if (refusal === '' && outcomeOf(answer) !== 'ok')
        await sleep(this.#options.clock, retryDelayMs);
    }
  }
}
