/**
 * Requires, during one outage, all progress that does not need what is unavailable:
 * - A group with a majority of intact logs serves.
 * - A storage member with an intact log gets its items, if a peer or the archive can supply them.
 * - A member on an unavailable node is replaced. If all nodes are available, a group regains all of
 *   its storage replicas.
 *
 * Groups and members come from the chosen logs, and damage from the simulator's record of what it
 * did. A node's own state can end an excuse, by showing that it has recovered, but cannot create one.
 */
import { spread } from '../../src/protocol/membership/zones.ts';
import { zoneOfNode } from '../../src/services/region/nodeZones.ts';
import { nodeOf } from '../../src/services/region/replicaNames.ts';
import type { Replica } from '../../src/services/replica/replica.ts';
import { GroupGone, isUnanswered } from '../../src/services/requests/requestErrors.ts';
import { configuredGroupsMax, rangeKey } from '../../src/storage/placement.ts';
import type { ChosenGroup, Members } from './chosenGroups.ts';
import type { Until } from './events.ts';
import type { Machine } from './machine.ts';
import { readyLimitUs } from './readiness.ts';
import type { SimulatedRegion } from './simulatedRegion.ts';
import type { SimulatedClient } from './workload.ts';

const pollUs = 100_000;
const probeTimeoutMs = 5_000;
/**
 * The time that each member which withholds its items may cost. A copy gives up on a silent leader
 * after 15.5 s and on a follower after 3.5 s, and a new member asks the leader again in between.
 */
const silentSourceUs = 20_000_000;

/** The reasons for which progress is not required. */
const excuses = {
  noMajority: 'no majority of the logs is available and intact',
  noFormerMajority: 'only the former members can finish a membership change, and lack a majority',
  noSource: 'neither a member nor the archive can supply the items',
  damagedLog: 'the log of the member is damaged or torn',
  noControl: 'the control plane is cut off',
  noRecords: 'the control plane may need a group that cannot serve',
  noFreeHost: 'no free node is in a suitable zone',
} as const;

interface Obligation {
  readonly kind: 'serving' | 'holding items' | 'healing';
  readonly isMet: boolean;
  readonly excuse: keyof typeof excuses | undefined;
  readonly failure: string;
}

/** The obligations of one group at one moment. */
class GroupObligations {
  readonly #region: SimulatedRegion;
  readonly #unavailable: string;
  readonly #withholding: readonly string[];
  readonly #group: ChosenGroup;
  readonly #current: Members;

  constructor({ region, unavailable, withholding = [] }: ProgressOptions, group: ChosenGroup) {
    this.#region = region;
    this.#unavailable = unavailable;
    this.#withholding = withholding;
    this.#group = group;
    this.#current = group.epochs.at(-1)!;
  }

  serving(served: ReadonlySet<number>): Obligation {
    const { number } = this.#group;
    const failure = `a group does not serve: group ${number} of ${this.#current.members.join(', ')}`;
    return { kind: 'serving', isMet: served.has(number), excuse: this.whyNotServing, failure };
  }

  holdingItems(): readonly Obligation[] {
    return this.#current.storage.filter(this.#isAvailable).map((member) => ({
      kind: 'holding items',
      isMet: this.#replica(member)?.hasItems === true,
      excuse: this.#isIntact(member) ? this.#whyNoItems(member) : 'damagedLog',
      failure: `a member does not get its items: ${member} of group ${this.#group.number}`,
    }));
  }

  healing(canAllServe: boolean): Obligation {
    const { members, storage } = this.#current;
    const isNodeOut = this.#region.machines.has(this.#unavailable);
    const isMet = isNodeOut
      ? members.every(this.#isAvailable)
      : members.every((member) => storage.includes(member) && this.#replica(member) !== undefined);
    let excuse = this.#whyNoCopy;
    if (this.#unavailable === 'control') excuse ??= 'noControl';
    if (isNodeOut && !this.#hasFreeHost) excuse ??= 'noFreeHost';
    if (this.#group.number > configuredGroupsMax && !canAllServe) excuse ??= 'noRecords';
    const failure = `a group is not healed: group ${this.#group.number} of ${members.join(', ')}`;
    return { kind: 'healing', isMet, excuse, failure };
  }

  get #hasFreeHost(): boolean {
    const { hosts, config } = this.#region;
    const before = this.#current.members.map((member) => nodeOf(undefined, member));
    const staying = before.filter((node) => node !== this.#unavailable);
    const zoneOf = zoneOfNode(config.nodes);
    return hosts.some((host) => !before.includes(host) && spread([...staying, host], zoneOf));
  }

  get whyNotServing(): Obligation['excuse'] {
    const { epochs } = this.#group;
    if (!this.#canElect(this.#current)) return 'noMajority';
    const former = epochs.at(-2);
    const hasEntered = (member: string): boolean =>
      this.#isIntact(member) && this.#replica(member)?.stateWithoutLeases.epoch === epochs.length;
    if (former && !this.#canElect(former) && !this.#current.members.some(hasEntered))
      return 'noFormerMajority';
    const candidates = this.#current.storage.filter(this.#mayVote(this.#current));
    const hasSource = (member: string): boolean => this.#hasArchive || !this.#hasLostItems(member);
    return candidates.some(hasSource) ? undefined : 'noSource';
  }

  /** A rebuild needs no leader, but a member may need one to learn that it has joined or forked. */
  #whyNoItems(member: string): Obligation['excuse'] {
    if (this.#replica(member)?.itemRebuild === undefined) return this.#whyNoCopy;
    return this.#hasArchive || this.#hasPeerSource ? undefined : this.#whyNoCopy;
  }

  /** A group that serves has a leader with the items, which may however withhold them. */
  get #whyNoCopy(): Obligation['excuse'] {
    const isWithheld = this.withholdingCount > 0 && !this.#hasPeerSource;
    return this.whyNotServing ?? (isWithheld ? 'noSource' : undefined);
  }

  get #hasArchive(): boolean {
    return this.#unavailable !== 'archive' && !this.#withholding.includes('archive');
  }

  get #hasPeerSource(): boolean {
    return this.#current.storage.some(
      (peer) =>
        this.#isIntact(peer) && !this.#withholds(peer) && this.#replica(peer)?.hasItems === true,
    );
  }

  get withholdingCount(): number {
    return this.#current.storage.filter(this.#withholds).length;
  }

  readonly #withholds = (member: string): boolean =>
    this.#withholding.includes(nodeOf(undefined, member));

  #canElect(epoch: Members): boolean {
    return 2 * epoch.members.filter(this.#mayVote(epoch)).length > epoch.members.length;
  }

  /** A member with a torn log votes only together with all others: see specs/repair/Doubt.tla. */
  #mayVote({ members }: Members): (member: string) => boolean {
    const areAllPresent = members.every(
      (each) => this.#isAvailable(each) && !this.#isDamaged(each),
    );
    return (member) => areAllPresent || this.#isIntact(member);
  }

  readonly #isAvailable = (member: string): boolean =>
    nodeOf(undefined, member) !== this.#unavailable;

  #isIntact(member: string): boolean {
    return this.#isAvailable(member) && !this.#isDamaged(member) && !this.#isTorn(member);
  }

  #isDamaged(member: string): boolean {
    const { isLogDamaged, replicasAtDamage } = this.#machine(member);
    return isLogDamaged && (replicasAtDamage.has(member) || this.#replica(member) === undefined);
  }

  #isTorn(member: string): boolean {
    const { mayHaveTornLog, log } = this.#machine(member);
    return mayHaveTornLog && log?.modeOf(this.#group.number) === 'quarantined';
  }

  #hasLostItems(member: string): boolean {
    const { hasLostItems, isDiskDamaged } = this.#machine(member);
    return (hasLostItems || isDiskDamaged) && this.#replica(member)?.hasItems !== true;
  }

  #machine(member: string): Machine {
    return this.#region.machine(nodeOf(undefined, member));
  }

  #replica(member: string): Replica | undefined {
    const { isRunning, node } = this.#machine(member);
    const replica = isRunning ? node?.replicas.get(this.#group.number) : undefined;
    return replica?.stateWithoutLeases.group.id === member ? replica : undefined;
  }
}

/** Resolves once the group has answered a consistent read. */
async function probe({ client, proc }: SimulatedClient, group: number): Promise<void> {
  const read = (): Promise<unknown> => {
    if (group > configuredGroupsMax)
      return client.ask(group, rangeKey, { kind: 'item', isEventual: false });
    let key = 'probe';
    while (client.groupOf(key) !== group) key += '+';
    return client.get(key);
  };
  for (;;) {
    try {
      await read();
      return;
    } catch (error) {
      if (!isUnanswered(error) && !(error instanceof GroupGone)) throw error;
      await proc.wait(pollUs);
    }
  }
}

export interface ProgressOptions {
  readonly region: SimulatedRegion;
  readonly until: Until;
  /** The id of a node, `archive` or `control`. */
  readonly unavailable: string;
  /** The nodes, and possibly `archive`, that supply no items: see soleSource.ts. */
  readonly withholding?: readonly string[];
  readonly groups: () => readonly ChosenGroup[];
}

export interface Progress {
  readonly failure: string | undefined;
  /** Whether no group is excused from serving. */
  readonly canAllServe: boolean;
  /** The numbers of obligations that were met, by kind, and that were excused, by kind and reason. */
  readonly met: Readonly<Record<string, number>>;
  readonly excused: Readonly<Record<string, number>>;
}

/** Call when all other faults have ended. Waits until every obligation is met or excused. */
export async function checkProgress(options: ProgressOptions): Promise<Progress> {
  const { region, until, unavailable, withholding, groups } = options;
  const prober = region.clientOn('prober', probeTimeoutMs);
  const [probed, served] = [new Set<number>(), new Set<number>()];
  // A leader that is cut off answers reads until its lease ends, which is no sign of progress.
  if (region.machines.has(unavailable)) await until(region.config.leaseMs * 1_000);
  const silentCounts = groups().map((each) => new GroupObligations(options, each).withholdingCount);
  const limitUs = readyLimitUs + silentSourceUs * Math.max(0, ...silentCounts);
  for (let leftUs = limitUs; ; leftUs -= pollUs) {
    await until(pollUs);
    const all = groups().map((group) => {
      const { number } = group;
      if (!probed.has(number)) void probe(prober, number).then(() => served.add(number));
      probed.add(number);
      return new GroupObligations(options, group);
    });
    const canAllServe = all.every(({ whyNotServing }) => whyNotServing === undefined);
    const obligations = [
      ...all.map((each) => each.serving(served)),
      ...all.flatMap((each) => each.holdingItems()),
      ...all.map((each) => each.healing(canAllServe)),
    ];
    const open = obligations.find(({ isMet, excuse }) => !isMet && excuse === undefined);
    // A node that is still starting has yet to show what it has kept.
    const isStarting = [...region.machines.values()].some(
      ({ id, isRunning, node }) => id !== unavailable && (!isRunning || node === undefined),
    );
    if ((open !== undefined || isStarting) && leftUs > 0) continue;
    prober.proc.exit(true);
    const suffix = withholding === undefined ? '' : ', with one source of items';
    const failure =
      open &&
      `${open.failure}, in ${limitUs / 1e6} s with only '${unavailable}' unavailable${suffix}`;
    return { failure, canAllServe, ...tally(obligations, suffix) };
  }
}

function tally(
  obligations: readonly Obligation[],
  suffix: string,
): Pick<Progress, 'met' | 'excused'> {
  const met: Record<string, number> = {};
  const excused: Record<string, number> = {};
  const add = (counts: Record<string, number>, name: string): void => {
    counts[name + suffix] = (counts[name + suffix] ?? 0) + 1;
  };
  for (const { kind, isMet, excuse } of obligations) {
    if (isMet) add(met, `checks of ${kind} during an outage`);
    else if (excuse !== undefined) add(excused, `checks of ${kind} where ${excuses[excuse]}`);
  }
  return { met, excused };
}
