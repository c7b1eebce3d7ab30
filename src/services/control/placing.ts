/**
 * Creates a table's dedicated groups when the table is created, and drops them when it is deleted;
 * spec: specs/placement/Placement.tla.
 *
 * Invariants: no read or write waits for this work. The process may stop at any time, and another
 * one then continues from the table records.
 *
 * A message that creates a replica can arrive after disk loss or table deletion. Table metadata
 * therefore first records a never-used group number and its members' disk IDs. If a member never
 * appears, the number is abandoned for a new one. Nodes permanently log the numbers they have
 * created or dropped, and create none while their log has unattributed damage. The metadata is
 * stored as ordinary items, so the control plane is stateless.
 *
 * Metadata can be stale after recovery, so new numbers exceed all that nodes report, and unlisted
 * groups are never dropped while a majority holds them.
 */
import type { Logger } from 'pino';
import * as placement from '../../protocol/placement.ts';
import type { State } from '../../protocol/placement.ts';
import { placedAfter } from '../../storage/placement.ts';
import type { Clock, Timer } from '../../world/clock.ts';
import type { Wire } from '../../world/wire.ts';
import { openChildren } from '../metadata/children.ts';
import { Metadata } from '../metadata/metadata.ts';
import type { Placement, Placements } from '../metadata/placements.ts';
import { numbersOn, withoutLeft } from '../node/status/nodeStatus.ts';
import type { NodeStatus } from '../node/status/nodeStatus.ts';
import type { GroupConfig, RegionConfig } from '../region/regionConfig.ts';
import { canBegin, nodeOf, placedGroup } from '../region/replicaNames.ts';
import type { Client } from '../requests/client.ts';
import { ItemClient } from '../requests/itemClient.ts';
import type { Change } from '../requests/requestCodec.ts';
import { emptyNodes } from './emptyNodes.ts';
import { FirstRanges } from './firstRanges.ts';
import { newMembers } from './members.ts';
import { NodeAsks } from './nodeAsks.ts';
import { leaderOf } from './splitter.ts';
import { StrayGroups } from './strayGroups.ts';

export interface PlacingOptions {
  readonly region: RegionConfig;
  /** `close` also closes this client. */
  readonly client: Client;
  readonly wire: Wire;
  readonly clock: Clock;
  /** Polls all nodes for their current status. */
  readonly statuses: () => Promise<readonly (NodeStatus | undefined)[]>;
  readonly logger: Logger;
}

/** Endpoints wake the control plane when there is work. Polling only covers lost notifications. */
const lookMs = 5_000;
const againMs = 500;
const askMs = 1_000;
/**
 * The timeout for creating a replica. Giving up too early wastes a group number, and adds work to a
 * machine that is already busy.
 */
const bearMs = 5_000;

type Group = State['groups'][number];

/** A placement record and the store that holds it. */
interface Kept {
  readonly record: Placement;
  readonly in: Placements;
}

/** Resolves once `isEnough` returns true or all the promises have resolved. */
function enough(all: readonly Promise<void>[], isEnough: () => boolean): Promise<void> {
  return new Promise((done, failed) => {
    for (const each of all) each.then(() => isEnough() && done(), failed);
    Promise.all(all).then(() => done(), failed);
  });
}

export class Placing {
  readonly #o: PlacingOptions;
  readonly #items: ItemClient;
  readonly #metadata: Metadata;
  readonly #ranges: FirstRanges;
  readonly #nodes: NodeAsks;
  readonly #strays: StrayGroups;
  readonly #timer: Timer;
  readonly #working = new Set<string>();
  #again: Timer | undefined;
  #all: readonly Kept[] = [];
  /** The groups that currently hold table items. The array is replaced only when they change. */
  groups: readonly GroupConfig[] = [];
  /** Whether the records have been read. Until then `groups` is empty, even if tables exist. */
  hasLooked = false;
  /**
   * The numbers of all groups that exist or are being dropped, or undefined if they are not known
   * yet.
   */
  there: ReadonlySet<number> | undefined;
  /** The highest group number that any record or node has reported. */
  #lastSeen = placedAfter;
  #looking: Promise<unknown> | undefined;
  #next: Promise<unknown> | undefined;
  #isTroubled = false;
  #closed = false;

  constructor(o: PlacingOptions) {
    this.#o = o;
    const { region, clock } = o;
    this.#items = new ItemClient(o.client, region.groups.length);
    this.#metadata = new Metadata(this.#items);
    this.#ranges = new FirstRanges(this.#items);
    this.#nodes = new NodeAsks(o);
    const { placements } = this.#metadata;
    this.#strays = new StrayGroups({ nodes: this.#nodes, placements, logger: o.logger });
    this.#timer = clock.every(lookMs, () => this.wake());
    this.wake();
  }

  #know(all: readonly Kept[]): void {
    this.#all = all;
    for (const { record } of all) this.#ranges.see(record);
    const made = all.flatMap(({ record }) => record.groups.filter(({ phase }) => phase === 'made'));
    const isSame =
      made.length === this.groups.length &&
      made.every(({ number }, i) => number === this.groups[i]!.number);
    if (!isSame) this.groups = made.map(({ number, members }) => placedGroup(number, members));
  }

  /** How many of a table's groups were splitting in the last pass. */
  splitsOf(id: string): number {
    const kept = this.#all.find(({ record }) => record.id === id);
    return kept === undefined ? 0 : openChildren(kept.record).length;
  }

  /** Starts a pass now or, if one is running, as soon as it finishes. */
  wake(): void {
    if (this.#closed) return;
    if (this.#looking === undefined) {
      const looked = this.#look().then(
        () => (this.#isTroubled = false),
        (err: unknown) => this.#failed(err),
      );
      this.#looking = looked.then(() => (this.#looking = undefined));
    } else this.#next ??= this.#looking.then(() => ((this.#next = undefined), this.wake()));
  }

  /** Logs only the first of several consecutive failures, and schedules a retry. */
  #failed(err: unknown): void {
    if (this.#closed) return;
    if (!this.#isTroubled)
      this.#o.logger.warn({ err }, 'cannot create or drop table partitions yet; will retry');
    this.#isTroubled = true;
    this.#wakeLater();
  }

  #wakeLater(): void {
    this.#again?.cancel();
    this.#again = this.#o.clock.after(againMs, () => this.wake());
  }

  async #look(): Promise<void> {
    // Poll the nodes before reading the records. A group is recorded before any node learns of it,
    // so a new group cannot be mistaken for a stray.
    const seen = await this.#o.statuses();
    const { home, placements } = this.#metadata;
    const all = (await home.all()).map((record): Kept => ({ record, in: home }));
    const isWhole = await this.#metadata.find();
    if (isWhole) for (const record of await placements.all()) all.push({ record, in: placements });
    this.#know(all);
    this.hasLooked = true;
    const held = seen.flatMap(numbersOn);
    const numbers = [
      ...all.flatMap(({ record }) => record.groups.map(({ number }) => number)),
      ...held,
    ];
    this.#lastSeen = numbers.reduce((a, b) => Math.max(a, b), this.#lastSeen);
    // Without the table records, groups that hold items would look like strays.
    if (isWhole) {
      const records = all.map(({ record }) => record);
      const groups = records.flatMap((record) => record.groups);
      const open = groups.flatMap(({ phase, number }) => (phase === 'ended' ? [] : number));
      this.there = new Set([...open, ...held]);
      await this.#strays.seeTo(records, withoutLeft(this.#o.region, seen));
    }
    for (const kept of all) {
      const { id, table } = kept.record;
      if (table === 'active' || this.#closed) continue;
      if (this.#working.has(id)) {
        this.#wakeLater();
        continue;
      }
      this.#working.add(id);
      this.#settle(kept, seen)
        .catch((err: unknown) => this.#failed(err))
        .finally(() => this.#working.delete(id));
    }
  }

  /** Returns whether the node carried out the change. */
  async #ask(node: string, group: number, op: Change, timeoutMs = askMs): Promise<boolean> {
    const answer = await this.#nodes.ask(node, group, op, timeoutMs);
    return typeof answer === 'object' && answer.status === 'ok';
  }

  /** Takes the next step that the table's record calls for. */
  async #settle(kept: Kept, seen: readonly (NodeStatus | undefined)[]): Promise<void> {
    const { id } = kept.record;
    let state = await kept.in.find(id);
    if (state?.table === 'making') state = await this.#make({ ...kept, record: state }, seen);
    const ending = state?.groups.filter(({ phase }) => phase === 'ending') ?? [];
    if (ending.length > 0) state = await this.#end(kept, ending, seen);
    if (state?.table === 'deleting') await kept.in.change(id, placement.strike);
    state = await kept.in.find(id);
    const isSettled = state === undefined || state.table === 'active';
    if (isSettled) this.#note(kept, state);
    else this.#wakeLater();
    // Other tables are waiting for this group, because it stores their records.
    if (isSettled && kept.in === this.#metadata.home) this.wake();
  }

  /** Updates the cached copy of a record that has just been changed or removed. */
  #note(kept: Kept, record: Placement | undefined): void {
    const others = this.#all.filter((each) => each.record.id !== kept.record.id);
    this.#know(record === undefined ? others : [...others, { ...kept, record }]);
  }

  async #make(
    kept: Kept,
    seen: readonly (NodeStatus | undefined)[],
  ): Promise<Placement | undefined> {
    const state = await this.#reserve(kept, seen);
    const making = state?.groups.filter(({ phase }) => phase === 'making') ?? [];
    const begun = await Promise.all(
      making.map((group) => this.#begin(kept.record.id, group, seen)),
    );
    return kept.in.change(kept.record.id, (now) => {
      return making.reduce<State | undefined>((next, { number }, i) => {
        const standing = begun[i]!;
        return (
          next &&
          (placement.confirm(next, { number, standing }) ?? placement.giveUp(next, { number }))
        );
      }, now);
    });
  }

  /** Reserves a group number and member disks for each partition that has no group. */
  async #reserve(
    { record: state, in: placements }: Kept,
    seen: readonly (NodeStatus | undefined)[],
  ): Promise<Placement | undefined> {
    const lacking = state.parts.filter((part) =>
      state.groups.every(({ from, phase }) => from !== part || phase.startsWith('end')),
    );
    if (lacking.length === 0) return state;
    const members = newMembers(this.#o.region.nodes, seen, lacking.length);
    if (members === undefined) throw new Error('too few nodes are up to create groups');
    const first = await placements.numbers(lacking.length, this.#lastSeen);
    return placements.change(state.id, (now) =>
      lacking.reduce<State | undefined>((next, from, i) => {
        return next && placement.reserve(next, { from, number: first + i, members: members[i]! });
      }, now),
    );
  }

  /**
   * Creates a group's replicas, waits until the group serves or times out, and returns the members
   * that exist. The intended leader is created last, so that it finds the others and is elected at
   * once.
   */
  async #begin(
    table: string,
    { number, members }: Group,
    seen: readonly (NodeStatus | undefined)[],
  ): Promise<readonly string[]> {
    const said = await this.#strays.rangeOf(number, seen);
    if (said === undefined) throw new Error(`a node that has group ${number} does not answer`);
    // The group already exists, but a forced recovery has rolled its record back. Abandoning it
    // would lose its items.
    if (said?.table === table) return members;
    const standing: string[] = [];
    const bear = async (member: string): Promise<void> => {
      const op = { kind: 'bear', members } as const;
      if (await this.#ask(nodeOf(undefined, member), number, op, bearMs)) standing.push(member);
    };
    const [leader, ...others] = members.filter(canBegin);
    const needed = Math.floor(members.length / 2);
    await enough(others.map(bear), () => standing.length >= needed);
    await bear(leader!);
    const range = { from: '', until: '', isEventual: false, itemsMax: 1 };
    // Ignore a timeout. A majority of members is enough, and under load a replacement group would
    // take even longer.
    await this.#items.range({ ...range, group: number }).catch(() => undefined);
    return standing;
  }

  /**
   * Whether the group number was allocated twice, in which case the replicas on the nodes belong to
   * the other record.
   */
  #isOfAnother(id: string, number: number): boolean {
    const isHere = (group: Group): boolean => group.number === number && group.phase !== 'ended';
    return this.#all.some(({ record }) => record.id !== id && record.groups.some(isHere));
  }

  /**
   * Archives a group's log before it is dropped. A restore to just before the table's deletion
   * needs its last writes.
   */
  async #archive(group: number, seen: readonly (NodeStatus | undefined)[]): Promise<void> {
    const leader = this.#o.region.archive && leaderOf(seen, group);
    if (leader !== undefined) await this.#nodes.ask(leader, group, { kind: 'archive' }, askMs);
  }

  /**
   * Drops the groups on every node. One unresponsive node is tolerated: it may still hold a
   * replica, but cannot elect a leader alone.
   */
  async #end(
    kept: Kept,
    ending: readonly Group[],
    seen: readonly (NodeStatus | undefined)[],
  ): Promise<Placement | undefined> {
    const nodes = this.#o.region.nodes.map((node) => node.id);
    const dropped = await Promise.all(
      ending.map(async ({ number }) => {
        const isLeft = this.#isOfAnother(kept.record.id, number);
        await this.#archive(number, seen);
        const empty = emptyNodes(this.#o.region.nodes, seen, number);
        const drop = async (node: string): Promise<boolean> => {
          if (isLeft || empty === undefined) return isLeft;
          return (await this.#ask(node, number, { kind: 'drop' })) || empty.includes(node);
        };
        return Promise.all(nodes.map(drop));
      }),
    );
    return kept.in.change(kept.record.id, (now) =>
      ending.reduce<State>((next, { number, members }, i) => {
        const silent = nodes.filter((_, at) => dropped[i]![at] !== true);
        if (silent.length > 1) return next;
        const without = members.filter((member) => !silent.includes(nodeOf(undefined, member)));
        return placement.end(next, { number, without }) ?? next;
      }, now),
    );
  }

  async close(): Promise<void> {
    this.#closed = true;
    this.#timer.cancel();
    this.#again?.cancel();
    this.#o.client.close();
    this.#nodes.close();
    await this.#looking;
  }
}
