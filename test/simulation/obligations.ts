/**
 * What a group owes during an outage, which is all progress that does not need what is unavailable:
 * - It serves if one storage member can exchange messages with a majority of intact logs.
 * - A storage member with an intact log gets its items, if a peer or the archive can supply them.
 * - Every member that the leader reaches becomes current. If that is all of them, they may truncate.
 * - It gets a leader that reaches all members, if a handover or a free node can bring that about.
 * - A storage replica takes the place of a log replica, if a node can host one.
 *
 * Groups and members come from the chosen logs, and damage from the simulator's record of what it
 * did. A node's own state can end an excuse, by showing that it has recovered, but cannot create one.
 *
 * Only the last two obligations need the control plane. These are the excuses:
 * - A group, including the child of every chosen split, need not answer a consistent read if no
 *   storage member can exchange messages with a majority of intact logs, or no former member can
 *   during a change. It is also excused if nothing can supply its items.
 * - A storage member on a working node need not have its items if its log is damaged or torn. It is
 *   also excused if it reaches no leader, unless it is rebuilding, reaches some node, and a peer or
 *   the archive has the items.
 * - A member need not catch up if its log is damaged or torn, or it reaches no leader.
 * - The leader need not reach every member if its group is excused, or neither another leader nor a
 *   free node would add a current copy. A log replica need not replace the only member that could
 *   take over.
 * - A member with a slow disk does not count as a successor.
 * - A group need not accept writes if most of its disks are almost full, or if its leader's item
 *   store hangs and it has no successor.
 * - A node that is leaving, or whose disk is almost full, does not count as a free node.
 * - A log replica may remain if its group is excused, or no free storage node reaches all storage
 *   members. It is also excused while the healer waits for a silent storage node.
 *
 * The last two are excused unless the control plane reaches the leader, and the successor or the
 * free node. For a table's own group, they are also excused if it cannot read the records that list
 * that group. A log or an item store counts as damaged only if the simulator damaged it, or ended a
 * process during a write.
 */
import { spread } from '../../src/protocol/paxos/membership/zones.ts';
import { zoneOfNode } from '../../src/services/region/nodeZones.ts';
import type { NodeEntry } from '../../src/services/region/regionConfig.ts';
import { hasDisk, nodeOf } from '../../src/services/region/replicaNames.ts';
import type { Replica } from '../../src/services/replica/replica.ts';
import { configuredGroupsMax } from '../../src/storage/placement.ts';
import type { ChosenGroup, Members } from './chosenGroups.ts';
import type { Machine } from './machine.ts';
import type { Outage } from './outage.ts';
import type { SimulatedRegion } from './simulatedRegion.ts';

/** The reasons for which progress is not required. */
export const excuses = {
  noMajority: 'no storage member reaches a majority of intact logs',
  noFormerMajority: 'only the former members can finish a membership change, and lack a majority',
  noSource: 'neither a member nor the archive can supply the items',
  damagedLog: 'the log of the member is damaged or torn',
  noFloor: 'a member or the archive cannot keep up with the log',
  noLink: 'the member is cut off from the leader',
  noControl: 'the control plane is cut off from the leader',
  noRecords: 'the control plane may need records that it cannot read',
  noFreeHost: 'no free node is reachable and in a suitable zone',
  noSpace: 'most disks of a group are almost full',
  noFastDisk: 'only members with slow disks could succeed a leader whose item store hangs',
  mayReturn: 'the control plane waits for a silent storage node',
} as const;

type Excuse = keyof typeof excuses | undefined;

export interface Obligation {
  readonly kind:
    | 'serving'
    | 'holding items'
    | 'replication'
    | 'healing'
    | 'restoring storage'
    | 'truncation';
  readonly isMet: boolean;
  readonly excuse: Excuse;
  readonly failure: string;
}

export interface Circumstances {
  readonly region: SimulatedRegion;
  readonly outage: Outage;
  /** The nodes, and possibly `archive`, that supply no items: see soleSource.ts. */
  readonly withholding?: readonly string[];
}

const hostOf = (member: string): string => nodeOf(undefined, member);

/** The obligations of one group at one moment. */
export class GroupObligations {
  readonly group: ChosenGroup;
  /** The member that serves, if any. */
  readonly leader: string | undefined;
  readonly #region: SimulatedRegion;
  readonly #outage: Outage;
  readonly #withholding: readonly string[];
  readonly #current: Members;

  constructor({ region, outage, withholding = [] }: Circumstances, group: ChosenGroup) {
    this.#region = region;
    this.#outage = outage;
    this.#withholding = withholding;
    this.group = group;
    this.#current = group.epochs.at(-1)!;
    this.leader = this.#current.storage.find((member) => {
      const replica = this.#replica(member);
      // Asking a follower would apply its deferred lease steps, and hide their faults.
      return replica?.stateWithoutLeases.phase === 'leader' && replica.serving;
    });
  }

  get name(): string {
    return `group ${this.group.number} of ${this.#current.members.join(', ')}`;
  }

  serving(hasAnswered: boolean): Obligation {
    const failure = `a group does not serve: ${this.name}`;
    const isMet = hasAnswered && this.leader !== undefined;
    return { kind: 'serving', isMet, excuse: this.whyNotServing, failure };
  }

  holdingItems(): readonly Obligation[] {
    return this.#current.storage.filter(this.#works).map((member) => ({
      kind: 'holding items',
      isMet: this.#replica(member)?.hasItems === true,
      excuse: this.#isIntact(member) ? this.#whyNoItems(member) : 'damagedLog',
      failure: `a member does not get its items: ${member} of group ${this.group.number}`,
    }));
  }

  /** `slot` was chosen during the outage, or was the last one before it. */
  replication(slot: number): readonly Obligation[] {
    return this.#current.members.filter(this.#works).map((member) => ({
      kind: 'replication',
      isMet: (this.#replica(member)?.stateWithoutLeases.commit ?? -1) >= slot,
      excuse: this.#isIntact(member) ? this.#whyNotLed(member) : 'damagedLog',
      failure: `a member does not catch up: ${member} of group ${this.group.number}`,
    }));
  }

  truncation(slot: number): Obligation {
    const { leader } = this;
    const isWhole = leader === undefined || this.#lostTo(leader).length === 0;
    const mayTruncate = (member: string): boolean =>
      (this.#replica(member)?.floor.floor ?? 0) >= slot;
    return {
      kind: 'truncation',
      isMet: this.#current.members.every(mayTruncate),
      excuse: this.whyNotServing ?? (isWhole && this.#hasArchive ? undefined : 'noFloor'),
      failure: `the truncation floor does not reach slot ${slot}: ${this.name}`,
    };
  }

  healing(canReadRecords: boolean): Obligation {
    const { leader } = this;
    const hasRemedy = leader === undefined || this.#hasRemedy(leader);
    return {
      kind: 'healing',
      isMet: leader !== undefined && this.#lostTo(leader).length === 0,
      excuse: this.#whyNoChange(canReadRecords) ?? (hasRemedy ? undefined : 'noFreeHost'),
      failure: `a group is not healed: ${this.name}, led by ${leader ?? 'nobody'}`,
    };
  }

  restoringStorage(canReadRecords: boolean, mayAwaitReturn: boolean): Obligation {
    const { members, storage } = this.#current;
    const isStorage = ({ role }: NodeEntry): boolean => role === 'storage';
    const reachesAll = ({ id }: NodeEntry): boolean =>
      storage.every((member) => this.#outage.connects(id, hostOf(member)));
    const logMembers = members.filter((member) => !storage.includes(member));
    const targets = logMembers.flatMap((member) => this.#targetsFor(member));
    let excuse = this.#whyNoChange(canReadRecords);
    if (!targets.filter(isStorage).some(reachesAll)) excuse ??= 'noFreeHost';
    if (mayAwaitReturn) excuse ??= 'mayReturn';
    const failure = `a group does not regain its storage replicas: ${this.name}`;
    return { kind: 'restoring storage', isMet: logMembers.length === 0, excuse, failure };
  }

  get whyNotWriting(): Excuse {
    const { members } = this.#current;
    const isShort = (member: string): boolean => {
      const { isLow, isFull } = this.#machine(member).state;
      return isLow || isFull;
    };
    if (2 * members.filter(isShort).length > members.length) return 'noSpace';
    const { leader } = this;
    const hasHungItems = leader !== undefined && this.#machine(leader).state.areItemsHung;
    const hasSuccessor = this.#candidatesOf(this.#current).some(this.#mayLead);
    return hasHungItems && !hasSuccessor ? 'noFastDisk' : undefined;
  }

  /** The storage members that no remedy needs to replace. */
  get soundMembers(): readonly string[] {
    const { members, storage } = this.#current;
    const isRunning = (member: string): boolean =>
      this.#isIntact(member) && this.#replica(member) !== undefined;
    const isSound = (member: string): boolean => isRunning(member) && this.#isManaged(member);
    const reachesAll = (member: string): boolean =>
      members.filter(this.#works).every((other) => this.#connects(member, other));
    if (members.every((member) => isRunning(member) && reachesAll(member))) return storage;
    // A handover to a member that reaches all others makes every bad link harmless.
    if (members.every(isSound) && storage.filter(this.#mayLead).some(reachesAll)) return storage;
    const linked = members.filter((member) => this.#reachesMajority(member, this.#current));
    if (linked.length === 0) return [];
    return storage.filter(
      (member) => isSound(member) && linked.every((other) => this.#connects(member, other)),
    );
  }

  /** The members to which `leader` cannot replicate. */
  #lostTo(leader: string): readonly string[] {
    return this.#current.members.filter(
      (member) => !this.#connects(leader, member) || this.#replica(member) === undefined,
    );
  }

  /** Whether a handover, a replacement or both would give the group one more current copy. */
  #hasRemedy(leader: string): boolean {
    const lostCount = this.#lostTo(leader).length;
    const successors = this.#current.storage
      .filter((member) => member === leader || this.#mayLead(member))
      .filter(
        (member) =>
          this.#isIntact(member) && this.#isManaged(member) && this.#connects(leader, member),
      );
    return successors.some((successor) => {
      const lost = this.#lostTo(successor);
      if (lost.length === 0) return true;
      const targets = lost.flatMap((member) => this.#targetsFor(member));
      const hasTarget = targets.some(({ id }) => this.#outage.connects(id, hostOf(successor)));
      return hasTarget && lost.length <= lostCount;
    });
  }

  /** The nodes that could host a replacement of this member, which may include its own. */
  #targetsFor(outgoing: string): readonly NodeEntry[] {
    const { nodes } = this.#region.config;
    const staying = this.#current.members.filter((member) => member !== outgoing).map(hostOf);
    const zoneOf = zoneOfNode(nodes);
    const { storage } = this.#current;
    // A log replica cannot lead, so it is no substitute for the only member that could take over.
    const isLastStandby =
      storage.length === 2 && this.#candidatesOf(this.#current).includes(outgoing);
    const suitable = nodes.filter(
      ({ role, leaving }) => leaving !== true && (role === 'storage' || !isLastStandby),
    );
    return suitable.filter(
      ({ id }) =>
        this.#outage.isManaged(id) &&
        !this.#outage.isLow(id) &&
        !staying.includes(id) &&
        spread([...staying, id], zoneOf),
    );
  }

  /** Whether the group may hold the records of tables, and the control plane cannot reach its leader. */
  get hidesRecords(): boolean {
    return this.group.number <= configuredGroupsMax && this.#isLeaderUnmanaged;
  }

  get #isLeaderUnmanaged(): boolean {
    return this.leader !== undefined && !this.#isManaged(this.leader);
  }

  #whyNoChange(canReadRecords: boolean): Excuse {
    if (this.#whyNoCopy !== undefined) return this.#whyNoCopy;
    if (this.#isLeaderUnmanaged) return 'noControl';
    return this.group.number > configuredGroupsMax && !canReadRecords ? 'noRecords' : undefined;
  }

  get whyNotServing(): Excuse {
    const { epochs } = this.group;
    const candidates = this.#candidatesOf(this.#current);
    if (candidates.length === 0) return 'noMajority';
    const former = epochs.at(-2);
    const hasEntered = (member: string): boolean =>
      this.#isIntact(member) &&
      candidates.some((candidate) => this.#connects(candidate, member)) &&
      this.#replica(member)?.stateWithoutLeases.epoch === epochs.length;
    if (
      former &&
      this.#candidatesOf(former).length === 0 &&
      !this.#current.members.some(hasEntered)
    )
      return 'noFormerMajority';
    const hasSource = (member: string): boolean => this.#hasArchive || !this.#hasLostItems(member);
    return candidates.some(hasSource) ? undefined : 'noSource';
  }

  /** A rebuild needs no leader, but a member may need one to learn that it has joined or forked. */
  #whyNoItems(member: string): Excuse {
    const isRebuilding = this.#replica(member)?.itemRebuild !== undefined;
    const hasSource =
      this.#hasArchive || this.#peerSources.some((peer) => this.#connects(peer, member));
    return isRebuilding && hasSource && !this.#isIsolated(member)
      ? undefined
      : this.#whyNotLed(member);
  }

  #isIsolated(member: string): boolean {
    const node = hostOf(member);
    return !this.#region.hosts.some((host) => host !== node && this.#outage.connects(host, node));
  }

  #whyNotLed(member: string): Excuse {
    const isCutOff = this.leader !== undefined && !this.#connects(this.leader, member);
    return this.#whyNoCopy ?? (isCutOff ? 'noLink' : undefined);
  }

  /** A group that serves has a leader with the items, which may however withhold them. */
  get #whyNoCopy(): Excuse {
    const isWithheld = this.withholdingCount > 0 && this.#peerSources.length === 0;
    return this.whyNotServing ?? (isWithheld ? 'noSource' : undefined);
  }

  get #hasArchive(): boolean {
    return this.#outage.hasArchive && !this.#withholding.includes('archive');
  }

  get #peerSources(): readonly string[] {
    return this.#current.storage.filter(
      (peer) =>
        this.#isIntact(peer) &&
        !this.#isIsolated(peer) &&
        !this.#withholds(peer) &&
        this.#replica(peer)?.hasItems === true,
    );
  }

  get withholdingCount(): number {
    return this.#current.storage.filter(this.#withholds).length;
  }

  readonly #withholds = (member: string): boolean => this.#withholding.includes(hostOf(member));

  #candidatesOf(epoch: Members): readonly string[] {
    return epoch.storage.filter((member) => this.#reachesMajority(member, epoch));
  }

  /** A member with a torn log votes only together with all others: see specs/repair/Doubt.tla. */
  #reachesMajority(candidate: string, { members }: Members): boolean {
    const reached = members.filter((member) => this.#connects(candidate, member));
    if (members.every((member) => reached.includes(member) && !this.#isDamaged(member)))
      return true;
    const voters = reached.filter((member) => this.#isIntact(member));
    return voters.includes(candidate) && 2 * voters.length > members.length;
  }

  readonly #mayLead = (member: string): boolean => !this.#outage.isSlow(hostOf(member));

  readonly #works = (member: string): boolean => this.#outage.works(hostOf(member));

  #connects(a: string, b: string): boolean {
    return this.#outage.connects(hostOf(a), hostOf(b));
  }

  #isManaged(member: string): boolean {
    return this.#outage.isManaged(hostOf(member));
  }

  #isIntact(member: string): boolean {
    return this.#works(member) && !this.#isDamaged(member) && !this.#isTorn(member);
  }

  /** A member that was chosen while its node was down has no log, until the control plane replaces it. */
  #isDamaged(member: string): boolean {
    if (!hasDisk(member)) return true;
    const { isDiskDamaged, isLogDamaged, replicasAtDamage } = this.#machine(member);
    // A member with corrupt items is deleted, together with its log, in order to be rebuilt.
    if (isDiskDamaged && this.#replica(member) === undefined) return true;
    return isLogDamaged && replicasAtDamage.has(member);
  }

  #isTorn(member: string): boolean {
    const { mayHaveTornLog, log } = this.#machine(member);
    return mayHaveTornLog && log?.modeOf(this.group.number) === 'quarantined';
  }

  #hasLostItems(member: string): boolean {
    const { hasLostItems, isDiskDamaged } = this.#machine(member);
    return (hasLostItems || isDiskDamaged) && this.#replica(member)?.hasItems !== true;
  }

  #machine(member: string): Machine {
    return this.#region.machine(hostOf(member));
  }

  #replica(member: string): Replica | undefined {
    const { isRunning, node } = this.#machine(member);
    const replica = isRunning ? node?.replicas.get(this.group.number) : undefined;
    return replica?.stateWithoutLeases.group.id === member ? replica : undefined;
  }
}
