/**
 * Manages the life cycle of all replicas on a node.
 *
 * Invariants:
 * - A node has at most one replica of each group.
 * - A replica's ID is in the log before the replica answers any message.
 * - A node that has lost its log has no replicas until it is asked to build some, and those get new
 *   IDs.
 */
import type { Configuration } from '../../../protocol/membership/state.ts';
import { ItemsDamaged } from '../../../storage/items/itemCodec.ts';
import type { Kept } from '../../../storage/log/log.ts';
import { recordBytes } from '../../../storage/log/record.ts';
import { placedAfter } from '../../../storage/placement.ts';
import type { Clock } from '../../../world/clock.ts';
import { Elections } from '../../replica/elections.ts';
import { bornRecord, entryOf, replicaRecord } from '../../replica/groupRecords.ts';
import type { GroupRecord } from '../../replica/groupRecords.ts';
import { LeaseRounds } from '../../replica/leaseShares.ts';
import { zoneOfNode } from '../../region/nodeZones.ts';
import type { GroupConfig, RegionConfig } from '../../region/regionConfig.ts';
import type { Limits } from '../../replica/limits.ts';
import type { GroupMessage } from '../../replica/messageCodec.ts';
import type { RegionTrace } from '../../replica/replicationTrace.ts';
import { Births } from './births.ts';
import type { Begun } from './births.ts';
import { ByGroup } from './byGroup.ts';
import { DamagedGroups } from './damagedGroups.ts';
import { Doubts } from './doubts.ts';
import { electionTimes } from './electionTimes.ts';
import { KnownGroups } from './knownGroups.ts';
import { Replica } from '../../replica/replica.ts';
import { ItemsLost } from '../../replica/replicaOptions.ts';
import type { Copies } from '../../replica/replicaOptions.ts';
import { newReplica, nodesOf, replicaOn } from '../../region/replicaNames.ts';
import type { Resume } from '../../requests/requestCodec.ts';
import type { NodeStorage } from '../disk/nodeStorage.ts';
import type { OwnIdentity } from '../disk/ownIdentity.ts';
import { Ticks } from './timerWheel.ts';
import { Turns } from '../../replica/copying/turns.ts';

/** The interval between ticks of the replicas that have work to do. */
export const tickMs = 100;

/**
 * The most item snapshots that a node receives at once, and the most that it sends. Each takes
 * about 4 MB of memory.
 */
export const copiesMax = 16;

const endBytes = recordBytes(replicaRecord('').body.length);

export interface HostingOptions {
  readonly region: RegionConfig;
  readonly node: string;
  readonly storage: NodeStorage;
  /**
   * The node's identity, which names its disk and records that it hosts groups that the config does
   * not list.
   */
  readonly own?: Pick<OwnIdentity, 'disk' | 'bears' | 'hasForgotten'>;
  readonly clock: Clock;
  /**
   * The node's batched lease rounds. Without them, each replica handles its lease messages
   * individually.
   */
  readonly leases?: LeaseRounds;
  /**
   * How long leases granted by an earlier process may remain valid: see
   * src/services/node/disk/ownIdentity.ts.
   */
  readonly earlierGrantMs?: number;
  readonly send: (node: string, group: number, message: GroupMessage) => void;
  readonly dirty: (replica: Replica) => void;
  /** How much later than other nodes this node currently campaigns. */
  readonly holdBackMs?: () => number;
  /**
   * Whether the replica's group can elect a leader, optionally without one member: see
   * src/services/node/disk/fullDisks.ts.
   */
  readonly canElect?: (replica: Replica, but?: string) => boolean;
  /** Whether another node is responding to this one. */
  readonly reaches?: (node: string) => boolean;
  /**
   * The last archived slot of a group that this node leads: see
   * src/services/node/archiving/archiver.ts.
   */
  readonly archivedOf?: (group: number) => number;
  readonly trace?: RegionTrace;
  /** Called once for each group whose items on this node are found to be damaged. */
  readonly damaged?: (group: number, error: Error) => void;
  readonly limits?: Limits;
}

export class Hosting {
  readonly replicas: Map<number, Replica>;
  readonly #o: HostingOptions;
  readonly #elections: Elections;
  readonly #ticks = new Ticks(tickMs);
  readonly #changing = new ByGroup();
  /** The first records of new replicas, while they are being written. */
  readonly #beginning = new Map<number, GroupRecord>();
  readonly #groups: KnownGroups;
  readonly copies: Copies = { made: new Turns(copiesMax), served: new Turns(copiesMax) };
  readonly #damaged: DamagedGroups;
  /**
   * The groups whose items are missing. Their logs are retained, since they may be the last copy on
   * any node.
   */
  readonly #itemless = new Set<number>();
  readonly #nodeOf: ReturnType<typeof nodesOf>;
  readonly #zoneOf: (node: string) => string;

  readonly #leases: LeaseRounds;
  readonly #short: () => readonly number[];
  /** The local replicas that may have forgotten their promises. They are not in `replicas`. */
  readonly doubts: Doubts;
  readonly births: Births;

  constructor(o: HostingOptions, replicas: Map<number, Replica>) {
    this.#o = o;
    this.replicas = replicas;
    this.#elections = new Elections(o.clock);
    this.#leases = o.leases ?? new LeaseRounds();
    this.#short = shortGroupsOf(replicas, () => this.#leases.changes);
    this.#nodeOf = nodesOf(o.region.groups);
    this.#zoneOf = zoneOfNode(o.region.nodes);
    this.#groups = new KnownGroups(o.region.groups, o.storage);
    this.doubts = new Doubts({
      replicas,
      send: o.send,
      canElect: o.canElect,
      nodeOf: (group, replica) => this.nodeOf(group, replica),
      trusted: (group, replica) => {
        replicas.set(group, replica);
        o.storage.trust(group);
      },
    });
    this.births = new Births({
      replicas,
      storage: o.storage,
      doubtful: () => this.doubts.waiting,
      tryCreate: (number, id, members) =>
        this.#groups.bear({ number, id, members, inDoubt: true }) !== undefined,
      host: (number, begun) =>
        this.#host(this.#groups.all.get(number)!, begun.id, { ...begun, begun }),
      lost: (number) => this.#lost(number, new ItemsLost('its items do not match its log')),
    });
    const { doubts, births } = this;
    const { storage, damaged: tell } = o;
    this.#damaged = new DamagedGroups({ storage, replicas, doubts, births, tell });
  }

  /**
   * Starts the replicas recorded in the log. `fresh` means that this node is starting as part of a
   * new region.
   */
  async begin(fresh: boolean): Promise<void> {
    const { storage } = this.#o;
    await storage.endAgain();
    this.#groups.findPlaced();
    const written: Promise<unknown>[] = [];
    for (const group of this.#groups.all.values()) {
      if (this.replicas.has(group.number) || this.doubts.replicaOf(group.number)) continue;
      // A quarantined group gets either no replica or one in doubt, so it neither serves clients
      // nor counts in a quorum.
      const isDoubtful = storage.modeOf(group.number) === 'quarantined';
      const replica = isDoubtful
        ? storage.doubt(group.number)
        : namedReplica(this.#o, group, fresh);
      if (replica === '') continue;
      // A replica record starts a new replica, so writing one for an existing replica would end it.
      if (storage.replicaOf(group.number) === undefined && !storage.holds(group.number)) {
        written.push(storage.log.append(entryOf(group.number, replicaRecord(replica))));
      }
      try {
        this.#host(group, replica, { isDoubtful });
      } catch (error) {
        if (!(error instanceof ItemsLost)) throw error;
        if (this.births.await(group.number, { id: replica, isDoubtful }))
          this.#itemless.add(group.number);
        else this.#lost(group.number, error);
      }
    }
    this.#forgetEnded();
    storage.forgetImages();
    await Promise.all(written);
  }

  /**
   * Treats a group with missing items like a quarantined one: the other members have the data, and
   * a new replica is built here.
   */
  #lost(number: number, error: ItemsLost): void {
    this.#itemless.add(number);
    this.#damaged.add(number, error);
  }

  /**
   * A process may exit after ending a replica but before deleting its items, and no request would
   * ever delete them.
   */
  #forgetEnded(): void {
    const { storage } = this.#o;
    const left = storage.groupsLeft.filter((number) => number > placedAfter);
    for (const number of left) this.#forgetSoon(number);
  }

  /** Deletes a group's items in the background, since there may be many. */
  #forgetSoon(number: number): void {
    const forget = async (): Promise<void> => {
      // A replica that was built meanwhile has its own items.
      if (!this.replicas.has(number)) await this.#o.storage.forget(number);
    };
    // The storage reports any failure itself.
    this.#changing.inTurn(number, forget).catch(() => undefined);
  }

  #host(
    group: GroupConfig,
    id: string,
    { isDoubtful = false, begun }: { readonly isDoubtful?: boolean; readonly begun?: Begun } = {},
  ): Replica {
    const { region, clock, storage, dirty, trace, holdBackMs, archivedOf, limits } = this.#o;
    const { canElect, reaches } = this.#o;
    const { doubts } = this;
    const { leaseMs, driftMs } = region;
    const { number, members } = group;
    const first: Configuration = {
      epoch: 1,
      members: members.map(({ replica }) => replica),
      storage: members.filter(({ role }) => role === 'storage').map(({ replica }) => replica),
    };
    const items = storage.itemsOf(number);
    const follow = this.births.follow(items, id);
    const replica: Replica = new Replica({
      number,
      identity: { id, leaseMs, driftMs },
      longerMs: Math.max(0, (this.#o.earlierGrantMs ?? 0) - leaseMs - driftMs),
      first,
      image: begun?.image ?? storage.imageOf(number),
      isNew: begun?.isNew === true,
      inherited: begun?.inherited,
      items,
      takesItems: region.nodes.find((node) => node.id === this.#o.node)?.role === 'storage',
      times: electionTimes(leaseMs, holdBackMs),
      elections: this.#elections,
      leases: this.#leases,
      copies: this.copies,
      unreadable: (error) => {
        if (error instanceof ItemsDamaged) this.damaged(replica, error);
      },
      nowMs: () => clock.nowMs(),
      send: (to, message) => {
        for (const member of to) doubts.send(this.#nodeOf(group, member), number, message);
      },
      sendTo: (node, message) => doubts.send(node, number, message),
      standing: (next) =>
        replica.serving && canElect?.(replica) === false
          ? undefined
          : doubts.standing(number, next),
      nodeOf: (member) => this.#nodeOf(group, member),
      zoneOf: (member) => this.#zoneOf(this.#nodeOf(group, member)),
      reaches,
      log: storage.log,
      dirty,
      wake: () => this.#ticks.wake(number),
      ...(archivedOf !== undefined && { archived: () => archivedOf(number) }),
      ...(trace !== undefined && { trace: trace.of(number, id) }),
      ...(limits !== undefined && { limits }),
    });
    if (isDoubtful) doubts.add(number, replica);
    else this.replicas.set(number, replica);
    if (begun !== undefined) this.#itemless.delete(number);
    this.#ticks.wake(number);
    follow(replica);
    return replica;
  }

  /** Call this every `tickMs`. */
  tick(nowMs: number): void {
    this.#ticks.run(nowMs, (group) => {
      return this.replicas.get(group)?.tick(nowMs) ?? this.doubts.tick(group, nowMs);
    });
  }

  nodeOf(group: number, replica: string): string {
    return this.#nodeOf(this.#groups.all.get(group), replica);
  }

  /**
   * Makes a replica copy the group's log from another node, so that it can become a member of a
   * later epoch. Reuses a replica that is already waiting to join, or else creates one. Returns its
   * ID, or undefined if this node already has a member.
   */
  build(number: number, source: string): Promise<string | undefined> {
    return this.#changing.inTurn(number, async () => {
      const group = this.#groups.join(number);
      // The request may be based on stale status, and a replica in doubt may hold the only record
      // of a member's promises.
      if (group === undefined || this.doubts.isWaitingMember(number)) return undefined;
      let here = this.replicas.get(number);
      if (here === undefined) {
        const id = newReplica(this.#o.node);
        this.births.forget(number);
        await this.doubts.end(number);
        // An earlier replica's items may be damaged, or ahead of the log that the new one copies.
        await this.#o.storage.forget(number);
        this.#damaged.delete(number);
        if (number > placedAfter) await this.#o.own?.bears();
        here = await this.#begin(group, id, replicaRecord(id));
      }
      if (here.state.epoch > 0) return undefined;
      here.follow(source);
      return here.state.group.id;
    });
  }

  /**
   * Replaces a replica that was left out of its group by a new one that waits to become a member, and
   * starts from the old one's items and chosen log. A crash in between leaves items that are ahead of
   * the log, as after any copy of items.
   */
  resume(number: number, { replica, epoch, source }: Resume): Promise<boolean> {
    return this.#changing.inTurn(number, async () => {
      const { storage, node } = this.#o;
      const [old, group] = [this.replicas.get(number), this.#groups.all.get(number)];
      const isMeant = old?.state.group.id === replica && old.state.epoch === epoch && epoch > 0;
      if (!isMeant || group === undefined || this.#damaged.has(number)) return false;
      const chosen = old.chosenLog;
      await this.#end(number);
      // A log replica has no items for the slots that it has truncated.
      const hasItems = storage.itemsOf(number).applied >= chosen.base;
      if (!hasItems) await storage.forget(number);
      const id = newReplica(node);
      const next = await this.#begin(group, id, replicaRecord(id));
      if (hasItems) next.inherit(chosen);
      next.follow(source);
      return true;
    });
  }

  async #begin(group: GroupConfig, id: string, record: GroupRecord): Promise<Replica> {
    const { number } = group;
    this.#beginning.set(number, record);
    await this.#o.storage.begin(number, record);
    this.#itemless.delete(number);
    const replica = this.#host(group, id);
    this.#beginning.delete(number);
    return replica;
  }

  /**
   * Creates an initial member of a new group, if that member was assigned to this disk and the disk
   * has never seen the group's number. This is `Bear` in specs/placement/Placement.tla. Returns
   * whether the member now exists here.
   */
  bear(number: number, members: readonly string[]): Promise<boolean> {
    return this.#changing.inTurn(number, async () => {
      const { node, own } = this.#o;
      const id = replicaOn(node, this.disk);
      if (this.replicas.get(number)?.state.group.id === id) return true;
      const group = this.#groups.bear({ number, id, members, inDoubt: false });
      if (group === undefined) return false;
      await own?.bears();
      (await this.#begin(group, id, bornRecord(id, members))).tick(this.#o.clock.nowMs());
      return true;
    });
  }

  /** Permanently removes a group's replica and items from this node. */
  drop(number: number): Promise<boolean> {
    return this.#changing.inTurn(number, async () => {
      if (number <= placedAfter) return false;
      if (this.#groups.drop(number) || this.#o.storage.modeOf(number) === 'quarantined')
        await this.#end(number);
      // Delete the items even if the replica ended earlier, since they may still exist.
      await this.#o.storage.forget(number);
      this.#groups.forget(number);
      this.#damaged.delete(number);
      this.#itemless.delete(number);
      return true;
    });
  }

  /** Whether the group is known to have been deleted, rather than moved to another node. */
  hasDropped(number: number): boolean {
    return this.#groups.hasDropped(number);
  }

  async #end(number: number): Promise<void> {
    const here = this.replicas.get(number);
    this.replicas.delete(number);
    this.#elections.leave(number);
    this.births.forget(number);
    await this.doubts.end(number);
    await here?.close();
    await this.#o.storage.begin(number, replicaRecord(''));
  }

  /**
   * Ends a replica that is no longer a member, or whose build was abandoned, and deletes its items.
   * Does nothing if the replica is in another epoch than the caller observed. If `replica` is '',
   * this removes a group's leftover damaged data.
   */
  retire(number: number, replica: string, epoch: number): Promise<boolean> {
    return this.#changing.inTurn(number, async () => {
      const here = this.replicas.get(number) ?? this.doubts.replicaOf(number);
      const isMeant = here?.state.group.id === replica && here.state.epoch === epoch;
      if (!isMeant && !(replica === '' && this.remains.includes(number))) return false;
      // The lost record may have been the only one that mentioned this group.
      this.#groups.join(number);
      await this.#end(number);
      // Deleting damaged items may bring down the whole store, so that waits until the group is
      // rebuilt here or dropped.
      if (!this.#damaged.has(number)) this.#forgetSoon(number);
      this.#itemless.delete(number);
      if (!isMeant) this.#damaged.delete(number);
      return true;
    });
  }

  /** The groups whose records or items on this node are damaged and have not been rebuilt yet. */
  get damagedGroups(): readonly number[] {
    return this.#damaged.among(this.#groups.all.keys());
  }

  /**
   * The groups that have damaged data here but no replica: see
   * src/services/node/hosting/damagedGroups.ts.
   */
  get remains(): readonly number[] {
    return this.#damaged.remains;
  }

  /**
   * Handles damage found in a replica's items by a client's read or another node's copy. The
   * replica stops but keeps all of its data, because it cannot know whether the others are intact
   * (src/protocol/repair.ts). The control plane, which does know, retires it. A group's only
   * storage replica continues to serve its undamaged items, since no other node has them. Returns
   * whether the replica has stopped.
   */
  damaged(replica: Replica, error: ItemsDamaged): boolean {
    // A read may finish long after its replica has ended, which says nothing about a replica built
    // since.
    if (this.replicas.get(replica.group) !== replica) return true;
    this.#damaged.add(replica.group, error);
    if (replica.state.group.storage.length <= 1) return false;
    replica.withhold();
    return true;
  }

  /** The groups whose replicas have stopped because of damage, and keep all of their data. */
  get stoppedGroups(): readonly number[] {
    return this.#damaged.stopped;
  }

  /** The name of the node's disk, or '' if the node cannot create groups. */
  get disk(): string {
    return this.#o.own?.disk ?? '';
  }

  /** The groups with a replica here in which a log replica has replaced a storage replica. */
  get shortGroups(): readonly number[] {
    return this.#short();
  }

  /**
   * The bytes that truncation rewrites: an image of each replica, and an end record for each former
   * group.
   */
  get carriedBytes(): number {
    let bytes = this.#groups.knownCount * endBytes;
    for (const { records } of this.replicas.values()) bytes += records.carriedBytes;
    return bytes;
  }

  /** Which of a group's records truncation may remove, and the record to write in their place. */
  keptOf(number: number): Kept {
    const replica = this.replicas.get(number);
    if (replica !== undefined) return replica.records.kept(replica.state);
    // As in quarantine, retain everything: only the control plane knows whether the other replicas
    // are intact.
    const isNeeded = this.#itemless.has(number) || this.births.isAwaited(number);
    const all = isNeeded ? 0 : Number.MAX_SAFE_INTEGER;
    // Truncation must not undo a replica record that has just been written.
    const image = entryOf(number, this.#beginning.get(number) ?? replicaRecord(''));
    return { archived: all, snapshot: all, needed: all, image };
  }

  async close(): Promise<void> {
    this.#elections.close();
    this.births.close();
    await this.doubts.close();
    await Promise.all([...this.replicas.values()].map((replica) => replica.close()));
  }
}

/** The replica that this node holds at startup, from its log or (at bootstrap) the config; '' if none. */
function namedReplica(
  { storage, node, own }: HostingOptions,
  { number, members }: GroupConfig,
  fresh: boolean,
): string {
  const named = storage.replicaOf(number);
  if (named !== undefined) return named;
  // A disk that has lost track of groups never bootstraps, even if told to, because it may have
  // lost this member.
  const begins = fresh && own?.hasForgotten !== true;
  // Logs of earlier versions do not name their replica, so the config does.
  const known = begins || storage.holds(number);
  return (known && members.find((member) => member.node === node)?.replica) || '';
}

/**
 * Lists the groups in which a log replica has replaced a storage replica. It is called several times a
 * second, so the result is cached until `changes` advances.
 */
function shortGroupsOf(
  replicas: ReadonlyMap<number, Replica>,
  changes: () => number,
): () => readonly number[] {
  let last: { readonly at: number; readonly groups: readonly number[] } | undefined;
  return () => {
    const at = changes();
    if (last?.at !== at) last = { at, groups: findShortGroups(replicas) };
    return last.groups;
  };
}

function findShortGroups(replicas: ReadonlyMap<number, Replica>): readonly number[] {
  const short: number[] = [];
  for (const [number, { lasting }] of replicas) {
    const { members, storage } = lasting.group;
    if (lasting.epoch > 1 && storage.length < members.length) short.push(number);
  }
  return short;
}
