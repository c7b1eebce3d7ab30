/**
 * Carries out `triad recover` for groups that have permanently lost members. If a majority is lost,
 * another node copies the surviving replica, and the two are forced to continue as if its log had
 * been chosen. If a majority survives, its members are told to stop waiting for the lost ones.
 *
 * Invariant: nothing is forced before the copy is complete, because a group needs two members to
 * elect a leader and to write.
 */
import { realClock, sleep } from '../../world/clock.ts';
import type { Clock } from '../../world/clock.ts';
import type { KeyRing } from '../../world/keys.ts';
import { securedWire } from '../../world/wire.ts';
import type { Address, Wire } from '../../world/wire.ts';
import { nodeStatuses } from '../node/status/nodeStatus.ts';
import type { NodeStatus } from '../node/status/nodeStatus.ts';
import { fetchPage } from '../region/fetchPage.ts';
import type { RegionConfig } from '../region/regionConfig.ts';
import type { Change } from '../requests/requestCodec.ts';
import { CopyGrowth } from './copyGrowth.ts';
import { deedsOf } from './lostMembers.ts';
import type { LostMembers } from './lostMembers.ts';
import { NodeAsks } from './nodeAsks.ts';
import type { Recovery } from './recovery.ts';

/** The network and clock that a recovery uses, which the simulator replaces. */
export interface RecoveryWorld {
  readonly wire: Wire;
  readonly clock: Clock;
  readonly fetchPage: (address: Address, path: string) => Promise<unknown>;
}

export const realWorld = (keys?: KeyRing): RecoveryWorld => ({
  wire: securedWire(keys),
  clock: realClock,
  fetchPage: (address, path) => fetchPage(address, path, { keys }),
});

export interface Recovered {
  readonly group: number;
  /** The reason that the group was not recovered, or undefined if it was. */
  readonly why?: string;
}

const askMs = 10_000;
const lookMs = 200;
/** A recovery gives up after this long without progress. */
const stillMs = 60_000;
/** After this long without progress, the source is checked. */
const stalledMs = 3_000;
const groupsMax = 8;

type Ask = (node: string, group: number, op: Change) => Promise<string | undefined>;

/** The state that all groups of one recovery share. */
interface Shared extends RecoveryWorld {
  readonly leaseMs: number;
  readonly nodes: RegionConfig['nodes'];
  readonly growth: CopyGrowth;
}

export function recover(
  region: RegionConfig,
  plans: readonly Recovery[],
  world: RecoveryWorld = realWorld(),
): Promise<readonly Recovered[]> {
  const shared = {
    ...world,
    leaseMs: region.leaseMs,
    nodes: region.nodes,
    growth: new CopyGrowth(),
  };
  return each(region, world, plans, (plan, ask) => recoverOne(plan, ask, shared));
}

/**
 * Makes each group's surviving members continue without the lost ones. A group counts as recovered
 * once it has a serving leader.
 */
export async function proceedWithout(
  region: RegionConfig,
  plans: readonly LostMembers[],
  world: RecoveryWorld = realWorld(),
): Promise<readonly Recovered[]> {
  const told = await each(region, world, plans, async (plan, ask) => {
    for (const { node, group, op } of deedsOf(plan)) await ask(node, group, op);
  });
  const groups = told.flatMap(({ group, why }) => (why === undefined ? group : []));
  const open = await leaderless(region, groups, world);
  const why = 'no leader was elected: check triad status and try again';
  return told.map((one) => (open.has(one.group) ? { ...one, why } : one));
}

/**
 * Waits for the groups to elect leaders, for as long as more of them keep doing so. Returns the
 * groups that still have none.
 */
async function leaderless(
  region: RegionConfig,
  groups: readonly number[],
  { clock, fetchPage: ask }: RecoveryWorld,
): Promise<ReadonlySet<number>> {
  const open = new Set(groups);
  let atMs = clock.nowMs();
  while (open.size > 0 && clock.nowMs() - atMs < stillMs) {
    await sleep(clock, lookMs);
    const all = (await nodeStatuses(region, undefined, ask)).flatMap(
      (status) => status?.groups ?? [],
    );
    for (const { group, serving } of all) if (serving && open.delete(group)) atMs = clock.nowMs();
  }
  return open;
}

/** Carries out the plans, a few at a time. */
async function each<Plan extends { readonly group: number }>(
  region: RegionConfig,
  { wire, clock }: RecoveryWorld,
  plans: readonly Plan[],
  carryOut: (plan: Plan, ask: Ask) => Promise<void>,
): Promise<readonly Recovered[]> {
  const nodes = new NodeAsks({ region, wire, clock });
  const ask: Ask = async (node, group, op) => {
    const answer = await nodes.ask(node, group, op, askMs);
    if (typeof answer === 'string') throw new Error(`${node} does not answer`);
    if (answer.status !== 'ok') throw new Error(`${node} refused: ${answer.value ?? 'try again'}`);
    return answer.value ?? undefined;
  };
  const done: Recovered[] = [];
  const left = [...plans];
  const work = async (): Promise<void> => {
    for (let plan = left.shift(); plan !== undefined; plan = left.shift()) {
      const { group } = plan;
      const why = await carryOut(plan, ask).then(
        () => undefined,
        (error: Error) => error.message,
      );
      done.push({ group, ...(why !== undefined && { why }) });
    }
  };
  try {
    await Promise.all(Array.from({ length: groupsMax }, work));
  } finally {
    nodes.close();
  }
  return done.sort((a, b) => a.group - b.group);
}

async function recoverOne(plan: Recovery, ask: Ask, shared: Shared): Promise<void> {
  const { group, from, to, out, epoch, silent, outdated } = plan;
  const { clock } = shared;
  // The healer would retire the outdated replica, but only in a group that has a leader.
  if (outdated !== undefined) await ask(to.id, group, { kind: 'retire', ...outdated });
  const replica = await copied(
    plan,
    () => ask(to.id, group, { kind: 'build', source: from }),
    shared,
  );
  // Retire the damaged replicas, which could otherwise repair each other's logs later and form a
  // second quorum.
  for (const node of plan.damaged)
    await ask(node, group, { kind: 'retire', replica: '', epoch: 0 });
  const storage = plan.storage.filter((member) => member !== out);
  const force: Change = {
    kind: 'force',
    epoch,
    lost: silent,
    members: plan.members.map((member) => (member === out ? replica : member)),
    storage: to.role === 'storage' ? [...storage, replica] : storage,
  };
  // Retry for a while, because leases from before the recovery may still be valid.
  const untilMs = clock.nowMs() + 3 * shared.leaseMs;
  for (;;) {
    try {
      await ask(from, group, force);
      return;
    } catch (error) {
      if (clock.nowMs() > untilMs) throw error;
      await sleep(clock, lookMs);
    }
  }
}

/**
 * Whether the source has restarted and forgotten part of its commit index, which the copy would
 * then never reach.
 */
async function isOutdated({ group, commit, from }: Recovery, shared: Shared): Promise<boolean> {
  const { http } = shared.nodes.find(({ id }) => id === from)!;
  const page = (await shared.fetchPage(http, '/status').catch(() => undefined)) as
    NodeStatus | undefined;
  return page?.groups.some((each) => each.group === group && each.commit < commit) === true;
}

/**
 * Waits until the copy has every slot that the source knows to be chosen. Returns the new replica's
 * name.
 */
async function copied(
  plan: Recovery,
  build: () => Promise<string | undefined>,
  shared: Shared,
): Promise<string> {
  const { group, commit, from, to } = plan;
  const { clock, fetchPage: ask, growth } = shared;
  const beganMs = clock.nowMs();
  for (;;) {
    const replica = await build();
    const page = (await ask(to.http, '/status')) as NodeStatus;
    const copy = page.groups.find((each) => each.group === group && each.replica === replica);
    growth.see(page, group, clock.nowMs());
    if (replica !== undefined && copy !== undefined && copy.copied >= commit) return replica;
    const waitedMs = clock.nowMs() - Math.max(beganMs, growth.grownMs);
    if (waitedMs > stalledMs && (await isOutdated(plan, shared)))
      throw new Error(`${from} restarted after this recovery was planned: run it again`);
    if (waitedMs > stillMs)
      throw new Error(`${to.id} did not receive a copy of the group from ${from}`);
    await sleep(clock, lookMs);
  }
}
