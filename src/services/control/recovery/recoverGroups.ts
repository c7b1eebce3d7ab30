/**
 * Carries out `triad recover` for groups that have permanently lost members. If a majority is lost,
 * another node copies the surviving replica, and the two are forced to continue as if its log had
 * been chosen. If a majority survives, its members are told to stop waiting for the lost ones.
 *
 * Invariant: nothing is forced before the copy is complete, because a group needs two members to
 * elect a leader and to write.
 */
import { realClock, sleep } from '../../../platform/clock.ts';
import type { Clock } from '../../../platform/clock.ts';
import type { KeyRing } from '../../../platform/keys.ts';
import { securedWire } from '../../../platform/wire.ts';
import type { Address, Wire } from '../../../platform/wire.ts';
import { fetchNodeStatuses } from '../../node/status/nodeStatus.ts';
import type { NodeStatus } from '../../node/status/nodeStatus.ts';
import { fetchPage } from '../../region/fetchPage.ts';
import type { RegionConfig } from '../../region/regionConfig.ts';
import type { ControlOp } from '../../requests/requestCodec.ts';
import { CopyGrowth } from './copyGrowth.ts';
import { proceedWithoutRequests } from './lostMembers.ts';
import type { LostMembers } from './lostMembers.ts';
import { NodeControlClient } from '../nodeControlClient.ts';
import type { RecoveryPlan } from './forcedRecoveryPlan.ts';

/** The network and clock that a recovery uses, which the simulator replaces. */
export interface RecoveryPlatform {
  readonly wire: Wire;
  readonly clock: Clock;
  readonly fetchPage: (address: Address, path: string) => Promise<unknown>;
}

export const realRecoveryPlatform = (keys?: KeyRing): RecoveryPlatform => ({
  wire: securedWire(keys),
  clock: realClock,
  fetchPage: (address, path) => fetchPage(address, path, { keys }),
});

export interface RecoveryResult {
  readonly group: number;
  /** The reason that the group was not recovered, or undefined if it was. */
  readonly why?: string;
}

const requestTimeoutMs = 10_000;
const pollIntervalMs = 200;
/** A recovery gives up after this long without progress. */
const noProgressTimeoutMs = 60_000;
/** After this long without progress, the recovery checks whether the source node has restarted. */
const checkSourceAfterMs = 3_000;
const concurrentGroupsMax = 8;

type SendChange = (node: string, group: number, op: ControlOp) => Promise<string | undefined>;

/** The state that all groups of one recovery share. */
interface RecoveryContext extends RecoveryPlatform {
  readonly leaseMs: number;
  readonly nodes: RegionConfig['nodes'];
  readonly growth: CopyGrowth;
}

export function recover(
  region: RegionConfig,
  plans: readonly RecoveryPlan[],
  platform: RecoveryPlatform = realRecoveryPlatform(),
): Promise<readonly RecoveryResult[]> {
  const context = {
    ...platform,
    leaseMs: region.leaseMs,
    nodes: region.nodes,
    growth: new CopyGrowth(),
  };
  return runPlans(region, platform, plans, (plan, send) => recoverOne(plan, send, context));
}

/**
 * Makes each group's surviving members continue without the lost ones. A group counts as recovered
 * once it has a serving leader.
 */
export async function proceedWithout(
  region: RegionConfig,
  plans: readonly LostMembers[],
  platform: RecoveryPlatform = realRecoveryPlatform(),
): Promise<readonly RecoveryResult[]> {
  const results = await runPlans(region, platform, plans, async (plan, send) => {
    for (const { node, group, op } of proceedWithoutRequests(plan)) await send(node, group, op);
  });
  const groups = results.flatMap(({ group, why: failureReason }) =>
    failureReason === undefined ? group : [],
  );
  const pending = await waitForLeaders(region, groups, platform);
  const failureReason = 'no leader was elected: check triad status and try again';
  return results.map((result) =>
    pending.has(result.group) ? { ...result, why: failureReason } : result,
  );
}

/**
 * Waits for the groups to elect leaders, for as long as more of them keep doing so. Returns the
 * groups that still have none.
 */
async function waitForLeaders(
  region: RegionConfig,
  groups: readonly number[],
  { clock, fetchPage: fetchJson }: RecoveryPlatform,
): Promise<ReadonlySet<number>> {
  const pending = new Set(groups);
  let lastProgressMs = clock.nowMs();
  while (pending.size > 0 && clock.nowMs() - lastProgressMs < noProgressTimeoutMs) {
    await sleep(clock, pollIntervalMs);
    const replicas = (await fetchNodeStatuses(region, undefined, fetchJson)).flatMap(
      (status) => status?.groups ?? [],
    );
    for (const { group, serving } of replicas)
      if (serving && pending.delete(group)) lastProgressMs = clock.nowMs();
  }
  return pending;
}

/** Carries out the plans, a few at a time. */
async function runPlans<Plan extends { readonly group: number }>(
  region: RegionConfig,
  { wire, clock }: RecoveryPlatform,
  plans: readonly Plan[],
  carryOut: (plan: Plan, send: SendChange) => Promise<void>,
): Promise<readonly RecoveryResult[]> {
  const nodes = new NodeControlClient({ region, wire, clock });
  const send: SendChange = async (node, group, op) => {
    const answer = await nodes.ask(node, group, op, requestTimeoutMs);
    if (typeof answer === 'string') throw new Error(`${node} does not answer`);
    if (answer.status !== 'ok') throw new Error(`${node} refused: ${answer.value ?? 'try again'}`);
    return answer.value ?? undefined;
  };
  const results: RecoveryResult[] = [];
  const queue = [...plans];
  const runWorker = async (): Promise<void> => {
    for (let plan = queue.shift(); plan !== undefined; plan = queue.shift()) {
      const { group } = plan;
      const failureReason = await carryOut(plan, send).then(
        () => undefined,
        (error: Error) => error.message,
      );
      results.push({ group, ...(failureReason !== undefined && { why: failureReason }) });
    }
  };
  try {
    await Promise.all(Array.from({ length: concurrentGroupsMax }, runWorker));
  } finally {
    nodes.close();
  }
  return results.sort((a, b) => a.group - b.group);
}

async function recoverOne(
  plan: RecoveryPlan,
  send: SendChange,
  context: RecoveryContext,
): Promise<void> {
  const {
    group,
    from: sourceNode,
    to: targetNode,
    out: replacedMember,
    epoch,
    silent: unresponsiveNodes,
    outdated,
  } = plan;
  const { clock } = context;
  // The healer would retire the outdated replica, but only in a group that has a leader.
  if (outdated !== undefined) await send(targetNode.id, group, { kind: 'retire', ...outdated });
  const replica = await waitForCopy(
    plan,
    () => send(targetNode.id, group, { kind: 'build', source: sourceNode }),
    context,
  );
  // Retire (delete) the damaged replicas, which could otherwise repair each other's logs later and
  // form a second quorum. An empty name and epoch 0 stand for damaged data that no longer forms a
  // replica.
  for (const node of plan.damaged)
    await send(node, group, { kind: 'retire', replica: '', epoch: 0 });
  const storage = plan.storage.filter((member) => member !== replacedMember);
  const forceRequest: ControlOp = {
    kind: 'force',
    epoch,
    lost: unresponsiveNodes,
    members: plan.members.map((member) => (member === replacedMember ? replica : member)),
    storage: targetNode.role === 'storage' ? [...storage, replica] : storage,
  };
  // Retry for a while, because leases from before the recovery may still be valid.
  const deadlineMs = clock.nowMs() + 3 * context.leaseMs;
  for (;;) {
    try {
      await send(sourceNode, group, forceRequest);
      return;
    } catch (error) {
      if (clock.nowMs() > deadlineMs) throw error;
      await sleep(clock, pollIntervalMs);
    }
  }
}

/**
 * Whether the source has restarted and forgotten part of its commit index, which the copy would
 * then never reach.
 */
async function isPlanOutdated(
  { group, commit, from: sourceNode }: RecoveryPlan,
  context: RecoveryContext,
): Promise<boolean> {
  const { http } = context.nodes.find(({ id }) => id === sourceNode)!;
  const page = (await context.fetchPage(http, '/status').catch(() => undefined)) as
    | NodeStatus
    | undefined;
  return (
    page?.groups.some((replica) => replica.group === group && replica.commit < commit) === true
  );
}

/**
 * Waits until the copy has every slot that the source knows to be chosen. Returns the new replica's
 * name.
 */
async function waitForCopy(
  plan: RecoveryPlan,
  requestCopy: () => Promise<string | undefined>,
  context: RecoveryContext,
): Promise<string> {
  const { group, commit, from: sourceNode, to: targetNode } = plan;
  const { clock, fetchPage: fetchJson, growth: copyProgress } = context;
  const startedMs = clock.nowMs();
  for (;;) {
    const replica = await requestCopy();
    const page = (await fetchJson(targetNode.http, '/status')) as NodeStatus;
    const copy = page.groups.find(
      (candidate) => candidate.group === group && candidate.replica === replica,
    );
    copyProgress.observe(page, group, clock.nowMs());
    if (replica !== undefined && copy !== undefined && copy.copied >= commit) return replica;
    const waitedMs = clock.nowMs() - Math.max(startedMs, copyProgress.lastProgressMs);
    if (waitedMs > checkSourceAfterMs && (await isPlanOutdated(plan, context)))
      throw new Error(`${sourceNode} restarted after this recovery was planned: run it again`);
    if (waitedMs > noProgressTimeoutMs)
      throw new Error(`${targetNode.id} did not receive a copy of the group from ${sourceNode}`);
    await sleep(clock, pollIntervalMs);
  }
}
