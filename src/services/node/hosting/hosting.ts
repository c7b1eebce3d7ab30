/**
 * The replicas that a node holds, of whatever groups. What must hold: there is one of a group at
 * most; which one it is stands in the log before it answers anything; a node that lost its log
 * holds none, until it is asked to build some, and those have new names.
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

/** Between two looks at those replicas that have something to do. */
export const tickMs = 100;

/** Copies of items that a node makes at once, and that it serves: each holds some 4 MB. */
export const copiesMax = 16;

const endBytes = recordBytes(replicaRecord('').body.length);

export interface HostingOptions {
  readonly region: RegionConfig;
  readonly node: string;
  readonly storage: NodeStorage;
  /** The name of the node's disk; `bears`: to be called before it bears a group. */
  readonly own?: Pick<OwnIdentity, 'disk' | 'bears' | 'hasForgotten'>;
  readonly clock: Clock;
  /** Of the node; alone a replica takes each round by itself. */
  readonly leases?: LeaseRounds;
  /** How long leases may still hold that an earlier process granted; see ownIdentity.ts. */
  readonly earlierGrantMs?: number;
  readonly send: (node: string, group: number, message: GroupMessage) => void;
  readonly dirty: (replica: Replica) => void;
  /** How much later than others this node stands for election now. */
  readonly holdBackMs?: () => number;
  /** Whether an election can be won in its group, by all `but` one member; see fullDisks.ts. */
  readonly canElect?: (replica: Replica, but?: string) => boolean;
  /** Whether another node answers this one. */
  readonly reaches?: (node: string) => boolean;
  /** The last slot of a group that the archive lists, where this node leads it; see archiver.ts. */
  readonly archivedOf?: (group: number) => number;
  readonly trace?: RegionTrace;
  /** Told once of each group whose items here are not as they were written; see `damaged`. */
  readonly damaged?: (group: number, error: Error) => void;
  readonly limits?: Limits;
}

export class Hosting {
  readonly replicas: Map<number, Replica>;
  readonly #o: HostingOptions;
  readonly #elections: Elections;
  readonly #ticks = new Ticks(tickMs);
  readonly #changing = new ByGroup();
  /** Replicas that are being written down. */
  readonly #beginning = new Map<number, GroupRecord>();
  readonly #groups: KnownGroups;
  readonly copies: Copies = { made: new Turns(copiesMax), served: new Turns(copiesMax) };
  readonly #damaged: DamagedGroups;
  /** Of the damaged: their logs may be all that any node has left of them. */
  readonly #itemless = new Set<number>();
  readonly #nodeOf: ReturnType<typeof nodesOf>;
  readonly #zoneOf: (node: string) => string;

  readonly #leases: LeaseRounds;
  readonly #short: () => readonly number[];
  /** Replicas here that may have forgotten what they promised; they are none of `replicas`. */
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
      bears: (number, id, members) =>
        this.#groups.bear({ number, id, members, inDoubt: true }) !== undefined,
      host: (number, begun) =>
        this.#host(this.#groups.all.get(number)!, begun.id, { ...begun, begun }),
      lost: (number) => this.#lost(number, new ItemsLost('its items do not match its log')),
    });
    const { doubts, births } = this;
    const { storage, damaged: tell } = o;
    this.#damaged = new DamagedGroups({ storage, replicas, doubts, births, tell });
  }

  /** `fresh`: the region begins, and this node with it. */
  async begin(fresh: boolean): Promise<void> {
    const { storage } = this.#o;
    await storage.endAgain();
    this.#groups.findPlaced();
    const written: Promise<unknown>[] = [];
    for (const group of this.#groups.all.values()) {
      if (this.replicas.has(group.number) || this.doubts.replicaOf(group.number)) continue;
      // A group in quarantine gets no replica, or one in doubt: it neither serves nor counts.
      const isDoubtful = storage.modeOf(group.number) === 'quarantined';
      const replica = isDoubtful
        ? storage.doubt(group.number)
        : namedReplica(this.#o, group, fresh);
      if (replica === '') continue;
      // A name begins a replica: to a log that holds one already it would be its end.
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

  /** As in quarantine: its fellows have what it lost, and another one is built here. */
  #lost(number: number, error: ItemsLost): void {
    this.#itemless.add(number);
    this.#damaged.add(number, error);
  }

  /** A process may end after its replica and before the items: nobody would ask for them again. */
  #forgetEnded(): void {
    const { storage } = this.#o;
    const left = storage.groupsLeft.filter((number) => number > placedAfter);
    for (const number of left) this.#forgetSoon(number);
  }

  /** Nobody waits for it: the items may be many. */
  #forgetSoon(number: number): void {
    const forget = async (): Promise<void> => {
      // One that was built meanwhile has items of its own.
      if (!this.replicas.has(number)) await this.#o.storage.forget(number);
    };
    // Where it fails the storage has told it.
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

  /** To be called every `tickMs`. */
  tick(nowMs: number): void {
    this.#ticks.run(nowMs, (group) => {
      return this.replicas.get(group)?.tick(nowMs) ?? this.doubts.tick(group, nowMs);
    });
  }

  nodeOf(group: number, replica: string): string {
    return this.#nodeOf(this.#groups.all.get(group), replica);
  }

  /**
   * A replica that copies the group's log from another node, to become a member of a next epoch:
   * the one that waits already, or a new one in the place of one that is out. Undefined where a
   * member is here.
   */
  build(number: number, source: string): Promise<string | undefined> {
    return this.#changing.inTurn(number, async () => {
      const group = this.#groups.join(number);
      // Whoever asks has looked long ago: this may be all that is left of what a member has promised.
      if (group === undefined || this.doubts.isWaitingMember(number)) return undefined;
      let here = this.replicas.get(number);
      if (here === undefined) {
        const id = newReplica(this.#o.node);
        this.births.forget(number);
        await this.doubts.end(number);
        // What one before it applied may be damaged, or ahead of what this one copies.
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
      // A log replica has no items for the slots that it has dropped.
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
   * A member of a group that is made now begins here, if it was meant for this disk, which never had
   * to do with that number: spec Placement, `Bear`. Tells whether it is here.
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

  /** Nothing of the group is here any more, and never will be. */
  drop(number: number): Promise<boolean> {
    return this.#changing.inTurn(number, async () => {
      if (number <= placedAfter) return false;
      if (this.#groups.drop(number) || this.#o.storage.modeOf(number) === 'quarantined')
        await this.#end(number);
      // Also of a replica that ended before: its items may be there still.
      await this.#o.storage.forget(number);
      this.#groups.forget(number);
      this.#damaged.delete(number);
      this.#itemless.delete(number);
      return true;
    });
  }

  /** Whether the group is known to be no more, here or elsewhere. */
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
   * A replica that is in no epoch any more ends, or one whose copy is given up, and what it would
   * serve with it; not one that has entered another epoch than the asker saw. Without a name: what
   * remains of one.
   */
  retire(number: number, replica: string, epoch: number): Promise<boolean> {
    return this.#changing.inTurn(number, async () => {
      const here = this.replicas.get(number) ?? this.doubts.replicaOf(number);
      const isMeant = here?.state.group.id === replica && here.state.epoch === epoch;
      if (!isMeant && !(replica === '' && this.remains.includes(number))) return false;
      // Its number may be known by nothing but the record that was lost.
      this.#groups.join(number);
      await this.#end(number);
      // To remove what is damaged may end the whole store: that waits until its place is needed.
      if (!this.#damaged.has(number)) this.#forgetSoon(number);
      this.#itemless.delete(number);
      if (!isMeant) this.#damaged.delete(number);
      return true;
    });
  }

  /** The groups whose records or items here were found damaged, and that are not built anew. */
  get damagedGroups(): readonly number[] {
    return this.#damaged.among(this.#groups.all.keys());
  }

  /** See damagedGroups.ts. */
  get remains(): readonly number[] {
    return this.#damaged.remains;
  }

  /**
   * What a replica holds was found damaged, as a client read it or another node copied it. It stops,
   * and keeps every byte: whether others are whole it cannot know (src/protocol/repair.ts), and has
   * it given up by who does. The last one of its group that holds items serves what is not damaged:
   * nobody has it else. Tells whether it has stopped.
   */
  damaged(replica: Replica, error: ItemsDamaged): boolean {
    // A read may end long after its replica: that says nothing of one that was built since.
    if (this.replicas.get(replica.group) !== replica) return true;
    this.#damaged.add(replica.group, error);
    if (replica.state.group.storage.length <= 1) return false;
    replica.withhold();
    return true;
  }

  /** Groups whose replicas here have stopped, and keep all they have. */
  get stoppedGroups(): readonly number[] {
    return this.#damaged.stopped;
  }

  /** The name of the node's disk, '' where it bears no groups. */
  get disk(): string {
    return this.#o.own?.disk ?? '';
  }

  /** Groups with a replica here in which a log replica has taken the place of a copy. */
  get shortGroups(): readonly number[] {
    return this.#short();
  }

  /** What truncation writes again: an image of each replica, and the end of each group that is no more. */
  get carriedBytes(): number {
    let bytes = this.#groups.knownCount * endBytes;
    for (const { records } of this.replicas.values()) bytes += records.carriedBytes;
    return bytes;
  }

  /** Of a group: what may leave the disk, and what is written again in its place. */
  keptOf(number: number): Kept {
    const replica = this.replicas.get(number);
    if (replica !== undefined) return replica.records.kept(replica.state);
    // As in quarantine: whoever has it built anew knows that others are whole, and this node does not.
    const isNeeded = this.#itemless.has(number) || this.births.isAwaited(number);
    const all = isNeeded ? 0 : Number.MAX_SAFE_INTEGER;
    // A name that was written down just now is not taken back.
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
  // A disk that has forgotten groups begins no region, whatever it is told: it may have lost this member.
  const begins = fresh && own?.hasForgotten !== true;
  // A log of the time when it did not say whose it is.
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
