/**
 * Creates a table's dedicated groups when the table is created, and drops them when it is deleted;
 * spec: specs/placement/Placement.tla.
 *
 * Each table has a placement record. In it, `table` is the table's lifecycle state, `parts` lists
 * the first key hash of each partition, and each group's phase goes from `reservedGroups` (reserved) to
 * `made` (created), `groupsToDrop` (being dropped) and `ended` (dropped). The records are stored in
 * metadata groups, whose own placement records are in a store called `home`.
 *
 * Invariants:
 * - No read or write waits for this work.
 * - The process may stop at any time, and another one then continues from the table records.
 *
 * A message that creates a replica can arrive after disk loss or table deletion. Table metadata
 * therefore first records a never-used group number and its members' disk IDs. If a member never
 * appears, the number is abandoned for a new one. Nodes permanently log the numbers they have
 * created or dropped, and create no group while their log has damage in an unknown group. The
 * metadata is stored as ordinary items, so the control plane is stateless.
 *
 * Metadata can be stale after a forced recovery, so new numbers exceed all that nodes report, and
 * unlisted groups are never dropped while a majority holds them.
 */
import type { Logger } from 'pino';
import * as placement from '../../../protocol/placement.ts';
import type { State } from '../../../protocol/placement.ts';
import { configuredGroupsMax } from '../../../storage/placement.ts';
import type { Clock, Timer } from '../../../platform/clock.ts';
import type { Wire } from '../../../platform/wire.ts';
import { pendingChildren } from '../../metadata/childGroups.ts';
import { Metadata } from '../../metadata/metadata.ts';
import type { Placement, Placements } from '../../metadata/placements.ts';
import { groupNumbersOn, withoutDepartedNodes } from '../../node/status/nodeStatus.ts';
import type { NodeStatus } from '../../node/status/nodeStatus.ts';
import type { GroupConfig, RegionConfig } from '../../region/regionConfig.ts';
import { hasDisk, nodeOf, groupFromMembers } from '../../region/replicaNames.ts';
import type { Client } from '../../requests/client.ts';
import { ItemClient } from '../../requests/itemClient.ts';
import type { ControlOp } from '../../requests/requestCodec.ts';
import { emptyNodes } from './emptyNodes.ts';
import { InitialRangeWriter } from './initialRanges.ts';
import { chooseNewMembers } from './members.ts';
import { NodeControlClient } from '../nodeControlClient.ts';
import { leaderOf } from '../polledStatuses.ts';
import { StrayGroups } from './strayGroups.ts';

export interface GroupPlacerOptions {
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
const pollIntervalMs = 5_000;
const retryDelayMs = 500;
const requestTimeoutMs = 1_000;
/**
 * The timeout for creating a replica. Giving up too early wastes a group number, and adds work to a
 * machine that is already busy.
 */
const createTimeoutMs = 5_000;

type Group = State['groups'][number];

/** A placement record and the store that holds it. */
interface StoredRecord {
  readonly record: Placement;
  readonly placements: Placements;
}

/** Resolves once `isEnough` returns true or all the promises have resolved. */
function waitForEnough(promises: readonly Promise<void>[], isEnough: () => boolean): Promise<void> {
  return new Promise((resolve, reject) => {
    for (const promise of promises) promise.then(() => isEnough() && resolve(), reject);
    Promise.all(promises).then(() => resolve(), reject);
  });
}

export class GroupPlacer {
  readonly #options: GroupPlacerOptions;
  readonly #items: ItemClient;
  readonly #metadata: Metadata;
  readonly #rangeWriter: InitialRangeWriter;
  readonly #nodes: NodeControlClient;
  readonly #strays: StrayGroups;
  readonly #timer: Timer;
  readonly #tablesInProgress = new Set<string>();
  #retryTimer: Timer | undefined;
  #records: readonly StoredRecord[] = [];
  /** The groups that currently hold table items. The array is replaced only when they change. */
  groups: readonly GroupConfig[] = [];
  /** Whether the records have been read. Until then `groups` is empty, even if tables exist. */
  hasReadRecords = false;
  /**
   * The numbers of all groups that exist or are being dropped, or undefined if they are not known
   * yet.
   */
  existingGroups: ReadonlySet<number> | undefined;
  /** The highest group number that any record or node has reported. */
  #highestGroupNumber = configuredGroupsMax;
  #currentPass: Promise<unknown> | undefined;
  // oxlint-disable-next-line no-unused-private-class-members -- `??=` reads it
  #queuedPass: Promise<unknown> | undefined;
  #isFailing = false;
  #isClosed = false;

  constructor(options: GroupPlacerOptions) {
    this.#options = options;
    const { region, clock } = options;
    this.#items = new ItemClient(options.client, region.groups.length);
    this.#metadata = new Metadata(this.#items);
    this.#rangeWriter = new InitialRangeWriter(this.#items);
    this.#nodes = new NodeControlClient(options);
    const { placements } = this.#metadata;
    this.#strays = new StrayGroups({ nodes: this.#nodes, placements, logger: options.logger });
    this.#timer = clock.every(pollIntervalMs, () => this.wake());
    this.wake();
  }

  #setRecords(storedRecords: readonly StoredRecord[]): void {
    this.#records = storedRecords;
    for (const { record } of storedRecords) this.#rangeWriter.observe(record);
    const createdGroups = storedRecords.flatMap(({ record }) =>
      record.groups.filter(({ phase }) => phase === 'made'),
    );
    const isUnchanged =
      createdGroups.length === this.groups.length &&
      createdGroups.every(({ number }, i) => number === this.groups[i]!.number);
    if (!isUnchanged)
      this.groups = createdGroups.map(({ number, members }) => groupFromMembers(number, members));
  }

  /** How many of a table's groups were splitting in the last pass. */
  splitsOf(id: string): number {
    const stored = this.#records.find(({ record }) => record.id === id);
    return stored === undefined ? 0 : pendingChildren(stored.record).length;
  }

  /** Starts a pass now or, if one is running, as soon as it finishes. */
  wake(): void {
    if (this.#isClosed) return;
    if (this.#currentPass === undefined) {
      const pass = this.#runPass().then(
        () => (this.#isFailing = false),
        (err: unknown) => this.#handleFailure(err),
      );
      this.#currentPass = pass.then(() => (this.#currentPass = undefined));
    } else
      this.#queuedPass ??= this.#currentPass.then(
        () => ((this.#queuedPass = undefined), this.wake()),
      );
  }

  /** Logs only the first of several consecutive failures, and schedules a retry. */
  #handleFailure(err: unknown): void {
    if (this.#isClosed) return;
    if (!this.#isFailing)
      this.#options.logger.warn({ err }, 'cannot create or drop table partitions yet; will retry');
    this.#isFailing = true;
    this.#wakeLater();
  }

  #wakeLater(): void {
    this.#retryTimer?.cancel();
    this.#retryTimer = this.#options.clock.after(retryDelayMs, () => this.wake());
  }

  async #runPass(): Promise<void> {
    // Poll the nodes before reading the records. A group is recorded before any node learns of it,
    // so a new group cannot be mistaken for a stray (a group that no record lists).
    const statuses = await this.#options.statuses();
    const { home, placements } = this.#metadata;
    const storedRecords = (await home.listAll()).map((record): StoredRecord => ({
      record,
      placements: home,
    }));
    const hasTableRecords = await this.#metadata.find();
    if (hasTableRecords)
      for (const record of await placements.listAll()) storedRecords.push({ record, placements });
    this.#setRecords(storedRecords);
    this.hasReadRecords = true;
    const hostedNumbers = statuses.flatMap(groupNumbersOn);
    const numbers = [
      ...storedRecords.flatMap(({ record }) => record.groups.map(({ number }) => number)),
      ...hostedNumbers,
    ];
    this.#highestGroupNumber = numbers.reduce((a, b) => Math.max(a, b), this.#highestGroupNumber);
    // Without the table records, groups that hold items would look like strays.
    if (hasTableRecords) {
      const records = storedRecords.map(({ record }) => record);
      const groups = records.flatMap((record) => record.groups);
      const liveNumbers = groups.flatMap(({ phase, number }) => (phase === 'ended' ? [] : number));
      this.existingGroups = new Set([...liveNumbers, ...hostedNumbers]);
      await this.#strays.reconcile(records, withoutDepartedNodes(this.#options.region, statuses));
    }
    for (const stored of storedRecords) {
      const { id, table } = stored.record;
      if (table === 'active' || this.#isClosed) continue;
      if (this.#tablesInProgress.has(id)) {
        this.#wakeLater();
        continue;
      }
      this.#tablesInProgress.add(id);
      this.#advanceTable(stored, statuses)
        .catch((err: unknown) => this.#handleFailure(err))
        .finally(() => this.#tablesInProgress.delete(id));
    }
  }

  /** Returns whether the node carried out the change. */
  async #send(
    node: string,
    group: number,
    op: ControlOp,
    timeoutMs = requestTimeoutMs,
  ): Promise<boolean> {
    const answer = await this.#nodes.ask(node, group, op, timeoutMs);
    return typeof answer === 'object' && answer.status === 'ok';
  }

  /** Takes the next step that the table's record calls for. */
  async #advanceTable(
    stored: StoredRecord,
    statuses: readonly (NodeStatus | undefined)[],
  ): Promise<void> {
    const { id } = stored.record;
    let state = await stored.placements.find(id);
    if (state?.table === 'making')
      state = await this.#createGroups({ ...stored, record: state }, statuses);
    const groupsToDrop = state?.groups.filter(({ phase }) => phase === 'ending') ?? [];
    if (groupsToDrop.length > 0) state = await this.#dropGroups(stored, groupsToDrop, statuses);
    // `strike` removes the table's record once all its groups have been dropped.
    if (state?.table === 'deleting') await stored.placements.change(id, placement.strike);
    state = await stored.placements.find(id);
    const isSettled = state === undefined || state.table === 'active';
    if (isSettled) this.#updateRecord(stored, state);
    else this.#wakeLater();
    // `home` lists the groups that store all other tables' records, so other tables may have been
    // waiting for this change.
    if (isSettled && stored.placements === this.#metadata.home) this.wake();
  }

  /** Updates the cached copy of a record that has just been changed or removed. */
  #updateRecord(stored: StoredRecord, record: Placement | undefined): void {
    const others = this.#records.filter((other) => other.record.id !== stored.record.id);
    this.#setRecords(record === undefined ? others : [...others, { ...stored, record }]);
  }

  async #createGroups(
    stored: StoredRecord,
    statuses: readonly (NodeStatus | undefined)[],
  ): Promise<Placement | undefined> {
    const state = await this.#reserve(stored, statuses);
    const reservedGroups = state?.groups.filter(({ phase }) => phase === 'making') ?? [];
    const createdMembers = await Promise.all(
      reservedGroups.map((group) => this.#createReplicas(stored.record.id, group, statuses)),
    );
    return stored.placements.change(stored.record.id, (current) => {
      return reservedGroups.reduce<State | undefined>((next, { number }, i) => {
        const startedMembers = createdMembers[i]!;
        return (
          next &&
          (placement.confirm(next, { number, startedMembers }) ??
            placement.giveUp(next, { number }))
        );
      }, current);
    });
  }

  /** Reserves a group number and member disks for each partition that has no group. */
  async #reserve(
    { record: state, placements }: StoredRecord,
    statuses: readonly (NodeStatus | undefined)[],
  ): Promise<Placement | undefined> {
    const unassignedPartitions = state.parts.filter((firstKeyHash) =>
      state.groups.every(({ from, phase }) => from !== firstKeyHash || phase.startsWith('end')),
    );
    if (unassignedPartitions.length === 0) return state;
    const members = chooseNewMembers(
      this.#options.region.nodes,
      statuses,
      unassignedPartitions.length,
    );
    if (members === undefined) throw new Error('too few nodes are up to create groups');
    const firstNumber = await placements.allocateNumbers(
      unassignedPartitions.length,
      this.#highestGroupNumber,
    );
    return placements.change(state.id, (current) =>
      unassignedPartitions.reduce<State | undefined>((next, from, i) => {
        return (
          next && placement.reserve(next, { from, number: firstNumber + i, members: members[i]! })
        );
      }, current),
    );
  }

  /**
   * Creates a group's replicas, waits until the group serves or times out, and returns the members
   * that exist. The intended leader is created last, so that it finds the others and is elected at
   * once.
   */
  async #createReplicas(
    tableId: string,
    { number, members }: Group,
    statuses: readonly (NodeStatus | undefined)[],
  ): Promise<readonly string[]> {
    const storedRange = await this.#strays.rangeOf(number, statuses);
    if (storedRange === undefined)
      throw new Error(`a node that has group ${number} does not answer`);
    // The group already exists, but a forced recovery has rolled its record back. Abandoning it
    // would lose its items.
    if (storedRange?.table === tableId) return members;
    const created: string[] = [];
    const createReplica = async (member: string): Promise<void> => {
      const op = { kind: 'createGroup', members } as const;
      if (await this.#send(nodeOf(undefined, member), number, op, createTimeoutMs))
        created.push(member);
    };
    const [leader, ...others] = members.filter(hasDisk);
    const followersNeeded = Math.floor(members.length / 2);
    await waitForEnough(others.map(createReplica), () => created.length >= followersNeeded);
    await createReplica(leader!);
    // Wait for the group to elect a leader, by making a consistent read of an empty range.
    const range = { from: '', until: '', isEventual: false, itemsMax: 1 };
    // Ignore a timeout. A majority of members is enough, and under load a replacement group would
    // take even longer.
    await this.#items.range({ ...range, group: number }).catch(() => undefined);
    return created;
  }

  /**
   * Whether the group number was allocated twice, in which case the replicas on the nodes belong to
   * the other record.
   */
  #belongsToAnotherTable(id: string, number: number): boolean {
    const isLiveWithNumber = (group: Group): boolean =>
      group.number === number && group.phase !== 'ended';
    return this.#records.some(
      ({ record }) => record.id !== id && record.groups.some(isLiveWithNumber),
    );
  }

  /**
   * Archives a group's log before it is dropped. A restore to just before the table's deletion
   * needs its last writes.
   */
  async #archive(group: number, statuses: readonly (NodeStatus | undefined)[]): Promise<void> {
    const leader = this.#options.region.archive && leaderOf(statuses, group);
    if (leader !== undefined)
      await this.#nodes.ask(leader, group, { kind: 'archive' }, requestTimeoutMs);
  }

  /**
   * Drops the groups on every node. One unresponsive node is tolerated: it may still hold a
   * replica, but cannot elect a leader alone.
   */
  async #dropGroups(
    stored: StoredRecord,
    groupsToDrop: readonly Group[],
    statuses: readonly (NodeStatus | undefined)[],
  ): Promise<Placement | undefined> {
    const nodes = this.#options.region.nodes.map((node) => node.id);
    const dropConfirmations = await Promise.all(
      groupsToDrop.map(async ({ number }) => {
        const belongsElsewhere = this.#belongsToAnotherTable(stored.record.id, number);
        await this.#archive(number, statuses);
        const emptyNodeIds = emptyNodes(this.#options.region.nodes, statuses, number);
        const drop = async (node: string): Promise<boolean> => {
          if (belongsElsewhere || emptyNodeIds === undefined) return belongsElsewhere;
          return (await this.#send(node, number, { kind: 'drop' })) || emptyNodeIds.includes(node);
        };
        return Promise.all(nodes.map(drop));
      }),
    );
    return stored.placements.change(stored.record.id, (current) =>
      groupsToDrop.reduce<State>((next, { number, members }, i) => {
        const unconfirmed = nodes.filter(
          (_, nodeIndex) => dropConfirmations[i]![nodeIndex] !== true,
        );
        if (unconfirmed.length > 1) return next;
        const goneMembers = members.filter(
          (member) => !unconfirmed.includes(nodeOf(undefined, member)),
        );
        return placement.end(next, { number, goneMembers }) ?? next;
      }, current),
    );
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#timer.cancel();
    this.#retryTimer?.cancel();
    this.#options.client.close();
    this.#nodes.close();
    await this.#currentPass;
  }
}
