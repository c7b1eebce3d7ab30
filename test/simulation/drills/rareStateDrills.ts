/**
 * Drills that build a state which needs three or four coinciding faults, and which a brief run
 * would therefore not reach by chance. A variant names those that follow its random faults. They
 * need a region with one group, whose log is truncated within seconds.
 */
import { encodeChange } from '../../../src/item/change.ts';
import type { RegionConfig } from '../../../src/services/region/regionConfig.ts';
import type { Replica } from '../../../src/services/replica/replica.ts';
import { NodeLink } from '../../../src/services/requests/nodeLink.ts';
import type { Request } from '../../../src/services/requests/requestCodec.ts';
import { encodeStep, encodeSteps } from '../../../src/services/transactions/stepCodec.ts';
import { partitionPrefix, tableIdLength } from '../../../src/storage/placement.ts';
import { garbleLogTail } from '../diskFaults.ts';
import type { SimulatedRegion } from '../simulatedRegion.ts';
import type { Trigger } from '../traps.ts';
import { DrillFailure, usPerSecond } from './drillContext.ts';
import type { Drill, DrillContext } from './drillContext.ts';
import { failoverDrills } from './failoverDrills.ts';
import { leaderCuts } from './leaderCuts.ts';
import { targetGroup } from './openLoopClients.ts';
import { operatorDrills } from './operatorDrills.ts';

const logHost = 'l1';
const probeTimeoutMs = 100;
const attemptsMax = 50;
const attemptIntervalUs = 100_000;

const isServing = (region: SimulatedRegion, node: string): boolean =>
  region.machine(node).replica(targetGroup)?.serving === true;

const hasTruncated = (region: SimulatedRegion, node: string): boolean =>
  (region.machine(node).replica(targetGroup)?.stateWithoutLeases.log.truncated ?? 0) > 0;

function runOnReplica(
  region: SimulatedRegion,
  node: string,
  run: (replica: Replica) => unknown,
): void {
  const machine = region.machine(node);
  const replica = machine.replica(targetGroup);
  if (replica !== undefined) machine.proc?.runNow(() => run(replica));
}

/** The config of a client that knows only these nodes. */
const configWith = ({ config }: SimulatedRegion, nodes: readonly string[]): RegionConfig => ({
  ...config,
  nodes: config.nodes.filter(({ id }) => nodes.includes(id)),
});

/** One request of each kind that returns state without logging an entry. */
function revealingRequests(token: string): readonly Pick<Request, 'key' | 'op'>[] {
  const key = partitionPrefix('probe'.padEnd(tableIdLength, '0'), 'absent');
  const deleteIfPresent = encodeChange({
    kind: 'delete',
    condition: { op: 'exists', path: ['k'], is: true },
    values: new Map(),
  });
  const readStep = encodeSteps([encodeStep({ kind: 'read', key })]);
  const ops: readonly Request['op'][] = [
    { kind: 'get' },
    { kind: 'cas', token: `${token} cas`, value: null, expected: 'never written' },
    { kind: 'item', isEventual: false },
    { kind: 'range', isEventual: false, until: `${key}~`, isReverse: false, itemsMax: 1 },
    { kind: 'change', token: `${token} change`, change: deleteIfPresent },
    { kind: 'change', token: `${token} steps`, change: readStep },
  ];
  return ops.map((op) => ({ key, op }));
}

/**
 * The leader's lease expires while its whole log is chosen, and it has not stepped down yet. Under
 * load, a write that cannot be chosen would hold back all later replies.
 */
const lapsedLease: Drill = (context) =>
  context.withClient(async ({ proc }) => {
    const { region } = context;
    const [wire, { clock }] = [region.network.wireOf(proc), proc];
    const links = new Map<string, NodeLink>();
    for (const { id, address } of region.config.nodes)
      links.set(id, new NodeLink({ id, address, region: region.config.region, wire, clock }));
    const probe = (node: string, token: string): Promise<boolean[]> => {
      const answered = revealingRequests(token).map(async (request) => {
        const answer = await links
          .get(node)!
          .ask({ group: targetGroup, ...request }, probeTimeoutMs);
        return typeof answer === 'object' && ['ok', 'failed'].includes(answer.status);
      });
      return context.runToCompletion(Promise.all(answered), 'a probe');
    };
    let { leader } = region;
    for (
      let attempt = 1;
      (await probe(leader, `leased ${attempt}`)).includes(false);
      attempt += 1
    ) {
      if (attempt === attemptsMax) throw new DrillFailure('no leader answers all probes');
      await context.advance(attemptIntervalUs);
      leader = region.leader;
    }
    const peers = region.hosts.filter((host) => host !== leader);
    const heal = context.partition(leader, peers);
    await context.waitFor(() => !isServing(region, leader), 'the lease does not expire');
    const index = (await probe(leader, 'lapsed')).indexOf(true);
    if (index >= 0)
      throw new DrillFailure(
        `${leader} answers ${JSON.stringify(revealingRequests('lapsed')[index]!.op)} without a lease`,
      );
    heal();
  });

/**
 * Returns whether the leader serves and has truncated its log, so that a new replica needs a
 * snapshot. A recent source of a copy retains its log for a while, so another member then campaigns.
 */
function electTruncatedLeader(region: SimulatedRegion): boolean {
  const { leader, memberNodes } = region;
  if (!isServing(region, leader)) return false;
  const truncatedNodes = memberNodes.filter((node) => hasTruncated(region, node));
  if (truncatedNodes.includes(leader)) return true;
  const [successor] = truncatedNodes;
  if (successor !== undefined) runOnReplica(region, successor, (replica) => replica.campaign());
  return false;
}

/** Longer than the interval at which a request for the log is repeated, so that answers overlap. */
const copyDelayUs = 250_000;

/**
 * A follower's disk is wiped while no other node is free, so its replacement must be built on the
 * same node. At the given message the copy loses its source, and must find another.
 * All the while clients write, and messages reach the node late.
 */
async function replaceInPlace(context: DrillContext, interruption: Trigger): Promise<void> {
  const { region } = context;
  const follower = (): string => region.memberNodes.find((each) => each !== region.leader)!;
  await context.waitFor(
    () => electTruncatedLeader(region) && region.tryAllowDiskDamage(follower()),
    'no leader truncates its log while all nodes are ready',
    60 * usPerSecond,
  );
  const node = follower();
  const endFaults = [
    context.injectFault('away', logHost, 60 * usPerSecond),
    ...region.memberNodes.map((peer) => region.network.delay(peer, node, copyDelayUs)),
  ];
  region.replaceDisk(node);
  let source: string | undefined;
  region.network.traps.arm({ ...interruption, node, fire: (remote) => (source = remote) });
  await context.runUntil(20 * usPerSecond, () => source !== undefined);
  if (source === undefined) throw new DrillFailure(`${node} does not copy the items`);
  endFaults.push(context.partition(node, [source]));
  const hasJoined = (): boolean =>
    (region.machine(node).replica(targetGroup)?.stateWithoutLeases.epoch ?? 0) > 0;
  await context.waitFor(hasJoined, `the lost member is not replaced on ${node}`, 30 * usPerSecond);
  for (const end of endFaults) end();
}

const clientPauseUs = 300_000;

const copyAbortedAtStart: Drill = (context) =>
  context.withConcurrentClients(clientPauseUs, () =>
    replaceInPlace(context, { type: 'itemsRequest', sends: true }),
  );

const copyAbortedMidway: Drill = async (context) => {
  // These values fill more than one chunk of a snapshot.
  await context.withClient(async ({ client }) => {
    for (const key of ['large 1', 'large 2', 'large 3'])
      await context.runToCompletion(client.put(key, 'x'.repeat(360_000)), 'a write');
  });
  await context.withConcurrentClients(clientPauseUs, () =>
    replaceInPlace(context, { type: 'items', sends: false }),
  );
};

/**
 * `staleNode` misses a write, and one of the two members that have it loses it in a torn log. Only
 * that member reaches both others, so it campaigns while in doubt, and must inherit the best log.
 */
async function campaignInDoubt(context: DrillContext, staleNode: string): Promise<void> {
  const { region, random, firstKey } = context;
  const others = region.memberNodes.filter((node) => node !== staleNode);
  const tornNode = random.pick(others);
  const intactNodes = others.filter((node) => node !== tornNode);
  await context.waitFor(() => region.tryAllowDiskDamage(tornNode), 'not all nodes are ready');
  const healTornNode = context.partition(tornNode, [staleNode]);
  const heal = context.partition(staleNode, intactNodes);
  // If the stale node leads, these make its log the longest, but that of an older ballot.
  await context.withClient(
    ({ client }) => {
      const puts = context.keys.map((key) =>
        client.put(`unchosen ${key}`, '', { timeoutMs: probeTimeoutMs }),
      );
      return context.runToCompletion(Promise.allSettled(puts), 'a write');
    },
    configWith(region, [staleNode]),
  );
  const hasLeader = (): boolean => others.some((node) => isServing(region, node));
  await context.waitFor(hasLeader, 'the majority has no leader');
  // The value is longer than the part of the log that is garbled.
  const value = `missed by ${staleNode} at ${region.events.nowUs}`.padEnd(1_000);
  await context.withClient(
    ({ client }) => context.runToCompletion(client.put(firstKey, value), 'a write'),
    configWith(region, others),
  );
  const machine = region.machine(tornNode);
  region.log(`${tornNode}: the end of its log is torn`);
  region.kill(tornNode);
  garbleLogTail(machine, random);
  healTornNode();
  region.start(tornNode);
  await context.waitFor(() => machine.node !== undefined, `${tornNode} does not start`);
  const isInDoubt = (): boolean =>
    machine.node?.hosting?.doubts.replicaOf(targetGroup) !== undefined;
  for (let attempt = 0; attempt < attemptsMax && isInDoubt(); attempt += 1) {
    runOnReplica(region, tornNode, (replica) => replica.campaign());
    await context.advance(attemptIntervalUs);
  }
  heal();
  const readValue = await context.withClient(({ client }) =>
    context.runToCompletion(client.get(firstKey), 'a read'),
  );
  if (readValue !== value) throw new DrillFailure(`the write '${value.trim()}' is lost`);
}

const doubtWithShorterLog: Drill = (context) => {
  const { memberNodes, leader } = context.region;
  return campaignInDoubt(context, context.random.pick(memberNodes.filter((id) => id !== leader)));
};

const doubtWithOlderLog: Drill = (context) => campaignInDoubt(context, context.region.leader);

/**
 * A member loses its items after truncating its log, so it must rebuild them. A random loss often
 * comes earlier, when the log still restores them.
 */
const itemsLost: Drill = async (context) => {
  const { region } = context;
  const findTruncated = (): string | undefined =>
    region.memberNodes.find((node) => hasTruncated(region, node));
  await context.waitFor(() => findTruncated() !== undefined, 'no member truncates its log');
  const node = findTruncated()!;
  // The syncs of these writes also make the truncation durable.
  const values = await context.writeKeys();
  await context.waitUntilQuiescent();
  region.log(`${node} loses its items`);
  region.kill(node);
  region.machine(node).setItemsAside();
  region.start(node);
  await context.waitUntilReady();
  await context.expectValues(values);
};

export const rareStateDrills = {
  itemsLost,
  lapsedLease,
  leaderCuts,
  copyAbortedAtStart,
  copyAbortedMidway,
  doubtWithShorterLog,
  doubtWithOlderLog,
  leaseDurationChange: operatorDrills.leaseDurationChange,
  ...failoverDrills,
};

export type RareStateDrill = keyof typeof rareStateDrills;
