/**
 * Cuts a leader off from its peers while its group is idle, writes or changes its members. Random
 * faults rarely reach these states: clients keep every replica awake, and a leader that is also cut
 * off from the control plane is removed, so it never has to reconcile its log as a member.
 *
 * The variant `partitions` ends with this drill. An idle leader is cut off in either direction and
 * in both. The leader must step down within a lease plus one second, and a successor must answer
 * reads. A leader then returns with entries that were never chosen, once to a later ballot and once
 * to a later epoch. The drill has one group of three. It sets the default lease, because the short
 * leases of most runs keep replicas awake.
 */
import { stepDownMs } from '../duties/leases.ts';
import type { SimulatedRegion } from '../simulatedRegion.ts';
import type { Drill, DrillContext } from './drillContext.ts';
import { targetGroup } from './openLoopClients.ts';

/** The default. The rounds of a short lease expire between renewals, which wakes every replica. */
const leaseMs = 2_000;
/** A replica stays awake for up to 30 seconds after a peer has copied from it. */
const idleLimitUs = 60_000_000;
const deliveryUs = 20_000;

const directions = ['incoming', 'outgoing', 'both'] as const;
type Direction = (typeof directions)[number];

const replicaOn = (region: SimulatedRegion, node: string) =>
  region.machine(node).replica(targetGroup);

/** Runs `work` while the leader, which clients and the control plane still reach, is cut off. */
async function whileCutOff(
  context: DrillContext,
  direction: Direction,
  work: (leader: string) => Promise<void>,
): Promise<void> {
  const { region } = context;
  const { leader, network, hosts } = region;
  region.log(`${leader} is cut off from its peers (${direction})`);
  const healFunctions: (() => void)[] = [];
  for (const peer of hosts.filter((host) => host !== leader)) {
    if (direction !== 'outgoing') healFunctions.push(network.cut(peer, leader));
    if (direction !== 'incoming') healFunctions.push(network.cut(leader, peer));
  }
  await work(leader);
  for (const heal of healFunctions) heal();
  // The old connections would deliver the messages that the leader has missed.
  network.reset(leader);
  await context.waitUntilQuiescent();
  await context.waitUntilReady();
}

/** Requires the leader to step down in time, and returns the node that serves instead. */
async function awaitSuccessor(context: DrillContext, leader: string): Promise<string> {
  const { region } = context;
  const replica = replicaOn(region, leader)!;
  await context.waitFor(
    () => replica.leader !== replica.stateWithoutLeases.group.id,
    `${leader} is cut off, but does not step down`,
    Math.ceil((leaseMs + stepDownMs) / region.machine(leader).clocks.rate) * 1_000,
  );
  // A deposed leader may serve until its lease ends.
  const successor = (): string | undefined =>
    region.hosts.find((node) => node !== leader && replicaOn(region, node)?.serving);
  await context.waitFor(() => successor() !== undefined, `no node takes over from ${leader}`);
  return successor()!;
}

/** An idle replica skips its ticks, and reads do not wake it. */
async function cutWhileIdle(context: DrillContext, direction: Direction): Promise<void> {
  const { region } = context;
  const values = await context.writeKeys();
  const isIdle = (node: string): boolean => replicaOn(region, node)?.floor.dueMs === Infinity;
  await context.waitFor(
    () => region.memberNodes.every(isIdle),
    'a member does not become idle',
    idleLimitUs,
  );
  // Lease steps are deferred only once their rounds repeat.
  await context.advance(leaseMs * 1_000);
  await whileCutOff(context, direction, async (leader) => {
    await awaitSuccessor(context, leader);
    await context.expectValues(values);
  });
}

/** The leader returns with entries that were never chosen, to a later ballot or a later epoch. */
function cutWhileWriting(context: DrillContext, changesMembers: boolean): Promise<void> {
  const { random, keys } = context;
  return context.withClient(async ({ client, proc }) => {
    const write = () => Promise.allSettled(keys.map((key) => client.put(key, `${random.next()}`)));
    // The client must know the leader before the cut.
    await context.runToCompletion(write(), 'a write');
    await whileCutOff(context, 'both', async (leader) => {
      void write();
      await context.advance(deliveryUs);
      // Its retries would put the same writes into the same slots of the successor's log.
      proc.exit(true);
      const successor = await awaitSuccessor(context, leader);
      await context.writeKeys();
      if (changesMembers) await replaceFollower(context, leader, successor);
    });
  });
}

async function replaceFollower(
  context: DrillContext,
  leader: string,
  successor: string,
): Promise<void> {
  const { region } = context;
  const epochOf = (node: string): number => replicaOn(region, node)?.stateWithoutLeases.epoch ?? 0;
  const follower = region.memberNodes.find((node) => node !== leader && node !== successor)!;
  const heal = context.partition(follower, ['control']);
  await context.waitFor(() => epochOf(successor) > epochOf(leader), 'no member is replaced');
  heal();
}

/** The nodes keep the longer lease, so this must be the last drill of a run. */
export const leaderCuts: Drill = async (context) => {
  const { region } = context;
  const driftMs = Math.ceil(leaseMs * region.times.driftShare);
  for (const machine of region.machines.values()) {
    machine.config = { ...region.config, leaseMs, driftMs };
    context.restart(machine.id);
    await context.waitUntilReady();
  }
  for (const direction of directions) await cutWhileIdle(context, direction);
  for (const changesMembers of [false, true]) await cutWhileWriting(context, changesMembers);
};
