/** Waits until every group meets its obligations during an outage: see obligations.ts. */
import { nodeOf } from '../../src/services/region/replicaNames.ts';
import { GroupGone, isUnanswered } from '../../src/services/requests/requestErrors.ts';
import { configuredGroupsMax, rangeKey } from '../../src/storage/placement.ts';
import type { ChosenGroup } from './chosenGroups.ts';
import type { Until } from './events.ts';
import { slowSyncUs } from './lastingFaults.ts';
import { MemoryBound } from './memoryBound.ts';
import { excuses, GroupObligations } from './obligations.ts';
import type { Circumstances, Obligation } from './obligations.ts';
import { isPlannedMove } from './plannedMoves.ts';
import { probationUs, readyLimitUs, stallUs } from './readiness.ts';
import { Settling } from './settling.ts';
import type { SimulatedRegion } from './simulatedRegion.ts';
import { keyIn, writeSteadily } from './standingClients.ts';
import type { SimulatedClient, Workload } from './workload.ts';

const pollUs = 100_000;
const probeTimeoutMs = 5_000;
/**
 * The time that each member which withholds its items may cost. A copy gives up on a silent leader
 * after 15.5 s and on a follower after 3.5 s, and a new member asks the leader again in between.
 */
const silentSourceUs = 20_000_000;
/** How long the healer waits for a silent storage node, before it copies the items to another. */
const returnUs = 120_000_000;
/** Replacing a log file may take this many syncs in a row, during which a member makes no progress. */
const syncsPerLogFile = 12;

const idlePassUs = 5_000_000;
/** The time in which the healer must notice a gray failure. */
export const noticeUs = (region: SimulatedRegion): number => stallUs(region) + idlePassUs;

/** Resolves once the group has answered a consistent read. */
async function probe({ client, proc }: SimulatedClient, group: number): Promise<void> {
  const read = (): Promise<unknown> => {
    if (group > configuredGroupsMax)
      return client.ask(group, rangeKey, { kind: 'item', isEventual: false });
    return client.get(keyIn(client, group));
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

export interface ProgressOptions extends Circumstances {
  readonly until: Until;
  readonly workload: Pick<Workload, 'isPaused'>;
  readonly groups: () => readonly ChosenGroup[];
  /** The run has only lasting faults, and time to spare. It also checks truncation, memory and settling. */
  readonly isStaged?: boolean;
  /** The client that writes during a gray failure. Default: a new one. */
  readonly writer?: SimulatedClient | undefined;
}

export interface Progress {
  readonly failure: string | undefined;
  /** Whether no group is excused from serving, or from accepting writes. */
  readonly canAllServe: boolean;
  /** The numbers of obligations that were met, by kind, and that were excused, by kind and reason. */
  readonly met: Readonly<Record<string, number>>;
  readonly excused: Readonly<Record<string, number>>;
}

/** What one check remembers of a group between two polls. */
interface Watched {
  hasAnswered: boolean;
  /** The slot that the members must reach. It stays fixed once the group has answered. */
  slot: number;
  readonly settling: Settling | undefined;
}

function watch(
  { region, outage, isStaged = false }: ProgressOptions,
  prober: SimulatedClient,
  first: GroupObligations,
): Watched {
  const isSuspect = (member: string): boolean => {
    const host = nodeOf(undefined, member);
    const mayStall = outage.isSlow(host) && syncsPerLogFile * slowSyncUs > stallUs(region);
    const { damagedGroups, itemEngine } = region.machine(host);
    const { number } = first.group;
    const isCorrupt = damagedGroups.has(number) && itemEngine.wasCorruptedIn(number);
    return mayStall || isCorrupt || outage.recoveredHosts.has(host);
  };
  const watched: Watched = {
    hasAnswered: false,
    slot: 0,
    settling: isStaged ? new Settling(first, region.events.nowUs, isSuspect) : undefined,
  };
  void probe(prober, first.group.number).then(() => (watched.hasAnswered = true));
  return watched;
}

function hasSilentStorageNode({ region, outage }: ProgressOptions): boolean {
  // No node can start on a disk that hangs or is full.
  const cannotStart = (id: string): boolean => {
    const { isRunning, node } = region.machine(id);
    return !outage.works(id) && (!isRunning || node === undefined);
  };
  return region.config.nodes.some(
    ({ id, role }) => role === 'storage' && (!outage.answersPolls(id) || cannotStart(id)),
  );
}

function timeLimitUs(options: ProgressOptions): number {
  const { region, outage, groups } = options;
  const silentCounts = groups().map((each) => new GroupObligations(options, each).withholdingCount);
  // The failed member and the first choice for its replacement are noticed one after the other.
  const grayUs = outage.isGray ? 2 * noticeUs(region) : 0;
  return readyLimitUs + grayUs + silentSourceUs * Math.max(0, ...silentCounts);
}

/** Call when all other faults have ended. Waits until every obligation is met or excused. */
export async function checkProgress(options: ProgressOptions): Promise<Progress> {
  const { region, until, outage, withholding, groups, isStaged = false } = options;
  const { events, hosts } = region;
  const prober = region.clientOn('prober', probeTimeoutMs);
  // Only writes make a log grow, and show that a disk hangs.
  if (outage.isGray && !options.workload.isPaused) {
    const written = outage.hasUnreportedHang ? region.config.groups : [{ number: 1 }];
    for (const { number } of written)
      void writeSteadily(options.writer ?? prober, number, () => prober.proc.hasExited);
  }
  const memory = new MemoryBound(options);
  const watchedGroups = new Map<number, Watched>();
  // A leader that is cut off answers reads until its lease ends, which is no sign of progress.
  if (hosts.some((a) => hosts.some((b) => !outage.connects(a, b))))
    await until(region.config.leaseMs * 1_000);
  const baseLimitUs = timeLimitUs(options);
  let limitUs = baseLimitUs;
  const quietUs = outage.isGray ? noticeUs(region) : 0;
  for (let elapsedUs = 0; ; elapsedUs += pollUs) {
    const polledUs = events.nowUs;
    await until(pollUs);
    // Time stops once another check has failed the run.
    const hasRunFailed = events.nowUs === polledUs;
    const all = groups().map((group) => new GroupObligations(options, group));
    const canAllServe = all.every(({ whyNotServing }) => whyNotServing === undefined);
    const canReadRecords = canAllServe && !all.some(({ hidesRecords }) => hidesRecords);
    const mayAwaitReturn = hasSilentStorageNode(options);
    const obligations: Obligation[] = [];
    let harm = isStaged ? memory.check() : undefined;
    let lastChangeUs = -Infinity;
    for (const each of all) {
      const watched = watchedGroups.get(each.group.number) ?? watch(options, prober, each);
      watchedGroups.set(each.group.number, watched);
      if (!watched.hasAnswered) watched.slot = each.group.lastWriteSlot;
      harm ??= watched.settling?.observe(each, events.nowUs, (member) =>
        isPlannedMove(region, groups(), each.group, member),
      );
      lastChangeUs = Math.max(lastChangeUs, watched.settling?.lastChangeUs ?? -Infinity);
      obligations.push(
        each.serving(watched.hasAnswered),
        ...each.holdingItems(),
        ...each.replication(watched.slot),
        each.healing(canReadRecords),
        each.restoringStorage(canReadRecords, mayAwaitReturn && !isStaged),
      );
      if (isStaged) obligations.push(each.truncation(watched.slot));
    }
    const unmet = obligations.filter(({ isMet, excuse }) => !isMet && excuse === undefined);
    const [open] = unmet;
    const isOnlyStorageOpen =
      open !== undefined && unmet.every(({ kind }) => kind === 'restoring storage');
    if (isOnlyStorageOpen && mayAwaitReturn) limitUs = baseLimitUs + returnUs;
    // A relapse doubles the probation.
    if (isOnlyStorageOpen && outage.recoveredHosts.size > 0)
      limitUs = Math.max(limitUs, baseLimitUs + 2 * probationUs(region));
    const leftUs = limitUs - elapsedUs;
    // A node that is still starting has yet to show what it has kept.
    const isStarting = [...region.machines.values()].some(
      ({ id, isRunning, node }) => outage.works(id) && (!isRunning || node === undefined),
    );
    const isQuiet = events.nowUs - lastChangeUs >= quietUs;
    const isWaiting = open !== undefined || isStarting ? leftUs > 0 : !isQuiet && leftUs > -quietUs;
    const needsMoreTime = isWaiting || (isStaged && memory.needsMoreTime);
    if (needsMoreTime && harm === undefined && !hasRunFailed) continue;
    prober.proc.exit(true);
    const suffix = withholding === undefined ? '' : ', with one source of items';
    const overdue = open?.failure ?? (isQuiet ? undefined : 'healing does not settle');
    const problem = harm ?? (overdue && `${overdue}, in ${limitUs / 1e6} s`);
    const failure = problem && `${problem}, while ${outage.description}${suffix}`;
    const { met, excused } = tally(obligations, suffix);
    const memoryChecks = { 'checks of memory during an outage': memory.checkCount };
    const whyNotWriting = all.find((each) => each.whyNotWriting)?.whyNotWriting;
    const writing = whyNotWriting && { [`checks of writing where ${excuses[whyNotWriting]}`]: 1 };
    return {
      failure,
      canAllServe: canAllServe && whyNotWriting === undefined,
      met: { ...met, ...memoryChecks },
      excused: { ...excused, ...memory.excused, ...writing },
    };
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
