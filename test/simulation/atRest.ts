/**
 * Checks that a region without faults and clients comes to rest: its nodes report no problem and
 * have no pending work, and every action of an operator has finished. Their counters must then equal
 * a recount.
 */
import { ByteWriter } from '../../src/platform/bytes.ts';
import { NodeControlClient } from '../../src/services/control/nodeControlClient.ts';
import { nodeHealth } from '../../src/services/node/status/nodeHealth.ts';
import { nodeStatus } from '../../src/services/node/status/nodeStatus.ts';
import type { StorageNode } from '../../src/services/node/storageNode.ts';
import type { NodeEntry } from '../../src/services/region/regionConfig.ts';
import { writeTokens } from '../../src/services/replica/deduplicationTable.ts';
import { Replica } from '../../src/services/replica/replica.ts';
import { LogFile } from '../../src/storage/log/logFile.ts';
import { configuredGroupsMax } from '../../src/storage/placement.ts';
import { isScratchFile } from '../../src/storage/scratchFiles.ts';
import type { Until } from './events.ts';
import type { Machine } from './machine.ts';
import { hasOnlyMembers } from './quiescence.ts';
import type { SimulatedRegion } from './simulatedRegion.ts';
import { Spies } from './storage/spies.ts';

/** The longest that anything is postponed is a probation after a relapse. */
const restLimitUs = 180_000_000;
/** Longer than a replica waits before it repeats a message. */
const silenceUs = 1_500_000;
/** As in the store's encoding, which is not imported because a wrong size would pass its own check. */
const tokenOverheadBytes = 4;

type Problem = string | undefined;

function reportedProblem({ node, healthContext, isDiskDamaged }: Machine): Problem {
  const health = nodeHealth(node!, healthContext!);
  // A damaged log file is reported until it is deleted, for which a region at rest writes too little.
  const [reason] =
    health.ready && isDiskDamaged ? health.notes : [...health.reasons, ...health.notes];
  if (reason !== undefined) return `reports that ${reason}`;
  const status = nodeStatus(node!, health);
  const lists = ['unreachable', 'damaged', 'rebuilding', 'doubtful', 'overdue', 'remains'] as const;
  const list = lists.find((name) => (status[name]?.length ?? 0) > 0);
  if (list !== undefined) return `lists ${JSON.stringify(status[list])} as ${list}`;
  const group = status.groups.find(({ leader, silent, stalled }) => !leader || silent || stalled);
  return group && `describes a replica as ${JSON.stringify(group)}`;
}

function pendingWork({ times, config }: SimulatedRegion, { id, node, disk }: Machine): Problem {
  const isLeaving = config.nodes.some((entry) => entry.id === id && entry.leaving === true);
  if (isLeaving && node!.replicas.size > 0) return 'is leaving, but still has replicas';
  for (const { group, stateWithoutLeases, floor } of node!.replicas.values()) {
    const { log, commit } = stateWithoutLeases;
    if (floor.floor < commit - Math.max(1, times.limits.truncateAfterSlots))
      return `may truncate group ${group} only to slot ${floor.floor} of ${commit}`;
    if (floor.floor - log.truncated > 2 * times.limits.truncateAfterSlots)
      return `keeps the slots ${log.truncated + 1} to ${floor.floor} of group ${group}`;
  }
  const hasEvicted = [...node!.replicas.values()].some(
    ({ stateWithoutLeases: { log } }) => log.base > log.truncated,
  );
  const scratchFile = hasEvicted ? undefined : [...disk.files.keys()].find(isScratchFile);
  return scratchFile && `keeps the scratch file ${scratchFile}`;
}

function miscountOf({ group, calls: { tokens }, stateWithoutLeases }: Replica): Problem {
  const all = tokens.tokensThrough(Infinity);
  const bytes = all.reduce((sum, { token }) => sum + tokenOverheadBytes + token.length, 0);
  if (tokens.bytes !== bytes)
    return `counts ${tokens.bytes} bytes of tokens in group ${group}, but has ${bytes}`;
  const { commit } = stateWithoutLeases;
  const writer = new ByteWriter();
  writeTokens(writer, tokens.tokensThrough(commit));
  const isEncoded = tokens.encodedThrough(commit).equals(writer.take());
  return isEncoded ? undefined : `encodes other tokens of group ${group} than it has`;
}

function miscount(node: StorageNode): Problem {
  return [...node.replicas.values()].map(miscountOf).find((problem) => problem !== undefined);
}

function firstProblem(region: SimulatedRegion, check: (machine: Machine) => Problem): Problem {
  for (const machine of region.machines.values()) {
    const problem = machine.isRunning && machine.node ? check(machine) : 'is not running';
    if (problem !== undefined) return `${machine.id} ${problem}`;
  }
  return undefined;
}

/** Returns the last work other than renewing leases and polling that was done in this time, if any. */
async function activityDuring(until: Until): Promise<Problem> {
  const spies = new Spies();
  let activity: Problem;
  spies.wrap(Replica.prototype, 'receive', (receive) => {
    return function (this: Replica, message, ...rest) {
      if (message.type !== 'renew' && message.type !== 'grant')
        activity = `group ${this.group} still sends '${message.type}'`;
      receive.call(this, message, ...rest);
    };
  });
  spies.wrap(NodeControlClient.prototype, 'ask', (ask) => {
    return function (this: NodeControlClient, node, group, op, ...rest) {
      activity = `the control plane still asks ${node} for '${op.kind}'`;
      return ask.call(this, node, group, op, ...rest);
    };
  });
  spies.wrap(LogFile.prototype, 'append', (append) => {
    return function (this: LogFile, entry) {
      activity ??= `a log still gets records of group ${entry.group}`;
      return append.call(this, entry);
    };
  });
  await until(silenceUs).finally(() => spies.restore());
  return activity;
}

/** A node may hold up to twice the average number of replicas for the sake of a zone. */
function missedZone({ config, machines, groups }: SimulatedRegion): Problem {
  const staying = config.nodes.filter(({ role, leaving }) => role === 'storage' && !leaving);
  const replicasOf = ({ id }: NodeEntry): ReadonlyMap<number, Replica> =>
    machines.get(id)!.node!.replicas;
  const total = staying.reduce((sum, node) => sum + replicasOf(node).size, 0);
  for (const group of groups) {
    const zones = staying.filter((node) => replicasOf(node).has(group)).map(({ zone }) => zone);
    const target = staying.find(
      (node) => !zones.includes(node.zone) && replicasOf(node).size < (2 * total) / staying.length,
    );
    if (target !== undefined && new Set(zones).size < zones.length)
      return `group ${group} has two members in one zone, and none in that of ${target.id}`;
  }
  return undefined;
}

/** A sender keeps the permit for an abandoned copy until its timeout. */
function unfinishedCopy({ node }: Machine): Problem {
  const { incoming, outgoing } = node!.hosting!.copies;
  const isIdle = [incoming, outgoing].every(({ running, waiting }) => running + waiting === 0);
  return isIdle ? undefined : 'counts copies that do not exist';
}

function orphanedItems({ node, itemEngine }: Machine): Problem {
  const group = itemEngine.storedGroups.find(
    (each) => each > configuredGroupsMax && !node!.replicas.has(each),
  );
  return group === undefined ? undefined : `keeps the items of group ${group} without a replica`;
}

function unfinishedWork(region: SimulatedRegion): Problem {
  const wrongRoute = region.metadata?.wrongRoute;
  if (wrongRoute !== undefined) return `the metadata service ${wrongRoute}`;
  return firstProblem(region, (machine) => pendingWork(region, machine)) ?? missedZone(region);
}

/** `hasEndpoints` excuses the work of groups, since endpoints write in the background. */
export async function checkAtRest(
  region: SimulatedRegion,
  until: Until,
  hasEndpoints: boolean,
): Promise<Problem> {
  let problem: Problem;
  for (let leftUs = restLimitUs; leftUs > 0; leftUs -= silenceUs) {
    const activity = await activityDuring(until);
    problem =
      firstProblem(region, reportedProblem) ??
      firstProblem(region, unfinishedCopy) ??
      firstProblem(region, orphanedItems) ??
      (hasOnlyMembers(region) ? undefined : 'a replica that is no member is never deleted') ??
      region.pendingChecks.map((check) => check()).find((each) => each !== undefined) ??
      (hasEndpoints ? undefined : (unfinishedWork(region) ?? activity));
    if (problem !== undefined) continue;
    region.count('regions at rest');
    if (region.config.nodes.some(({ leaving }) => leaving === true)) region.count('drained nodes');
    const wrongCount = firstProblem(region, ({ node }) => miscount(node!));
    return wrongCount && `a counter is wrong: ${wrongCount}`;
  }
  return `not at rest in ${restLimitUs / 1e6} s: ${problem}`;
}
