/**
 * Faults that are timed to hit elections and membership changes. Most protocol guards matter only
 * in the millisecond between two messages, and only if a client sends a request just then, so
 * random faults rarely test them.
 *
 * The usual invariants must hold throughout, and all nodes must become ready again after each
 * fault.
 */
import { nodeOf } from '../../../src/services/region/replicaNames.ts';
import type { Lasting } from '../../../src/services/replica/leaseShares.ts';
import { cutSlotsMost } from '../drawTimes.ts';
import type { Until } from '../events.ts';
import type { FaultKind } from '../faults.ts';
import { SeededRandom } from '../seededRandom.ts';
import { hosts, storageNodes } from '../simulatedRegion.ts';
import type { SimulatedRegion } from '../simulatedRegion.ts';
import type { Trigger } from '../traps.ts';
import { Crowd, group } from './crowd.ts';
import { goodDay, Ground, perSecond, shortfallOf } from './ground.ts';

/**
 * `variant` increases by one with each fault and with each seed, so that a fault can alternate
 * between victims.
 */
type CloseCall = (ground: Ground, crowd: Crowd, turn: number) => Promise<void>;

interface Occasion {
  readonly begin: (ground: Ground, crowd: Crowd) => void;
  /** The types of the messages that the change causes. */
  readonly types: readonly Trigger['type'][];
}

const occasions: readonly Occasion[] = [
  {
    begin: ({ region }, crowd) => crowd.requestNewEpoch(region.leader),
    types: ['change', 'change', 'accepted', 'commit'],
  },
  { begin: (ground) => ground.unseat(), types: ['prepare', 'promise', 'join'] },
  // The muted leader learns of its successor while it still acts as the leader.
  {
    begin: (ground) => ground.befall('mute', ground.region.leader, 2 * ground.leaseUs),
    types: ['promise', 'join'],
  },
  // After a blackout, the new leader must wait for the old leases to expire.
  { begin: (ground) => ground.befall('blackout', '', 1_000), types: ['join', 'accepted'] },
];

const kinds: readonly FaultKind[] = ['powerOff', 'powerOff', 'kill', 'isolate', 'deafen'];
/** Most regions with small limits have truncated their logs after this time. */
const cutUs = 3 * perSecond;

/**
 * Waits until any node receives a message of this type or, if `sender` is given, until that node
 * sends one. Returns the node and its peer, or undefined if no such message is sent in time.
 */
async function moment(
  { region, leaseUs, until }: Ground,
  type: Trigger['type'],
  sender?: string,
): Promise<readonly string[] | undefined> {
  let ends: readonly string[] | undefined;
  const sends = sender !== undefined;
  const disarms = (sends ? [sender] : hosts).map((node) => {
    const spring = (remote: string): void => void (ends ??= [node, remote]);
    return region.network.traps.arm({ type, sends, node, spring });
  });
  await until(2 * leaseUs + perSecond, () => ends !== undefined);
  for (const disarm of disarms) disarm();
  return ends;
}

/**
 * When the message arrives, sends requests to all storage nodes and injects a fault into its
 * receiver or its sender, depending on `variant`.
 */
const aimedAt =
  ({ begin }: Occasion, type: Trigger['type']): CloseCall =>
  async (ground, crowd, turn) => {
    const { random, leaseUs } = ground;
    const forUs = random.between(leaseUs / 10, 2 * leaseUs);
    begin(ground, crowd);
    const ends = await moment(ground, type);
    if (ends === undefined) return;
    for (const node of storageNodes) crowd.call(node);
    if (random.chance(0.5)) for (const node of storageNodes) crowd.requestNewEpoch(node);
    ground.befall(random.pick(kinds), ends[turn % ends.length]!, forUs);
    await ground.pass(forUs);
  };

/**
 * Cuts the node's links to `others` in both directions. Returns a function that heals them. Healing
 * resets the connections, because the old ones would deliver all delayed messages.
 */
function part({ region }: Ground, node: string, others: readonly string[]): () => void {
  region.say(`${node} is partitioned from ${others.join(', ')}`);
  const { network } = region;
  const heals = others.flatMap((other) => [network.cut(node, other), network.cut(other, node)]);
  return () => {
    for (const heal of heals) heal();
    network.reset(node);
  };
}

/**
 * A partitioned leader appends writes that reach no follower, and returns just as its successor
 * steps down. Its log is then the longest, but from an older ballot.
 */
const longerLog: CloseCall = async (ground, crowd) => {
  const { region, leaseUs } = ground;
  const old = region.leader;
  const others = hosts.filter((host) => host !== old);
  const heal = part(ground, old, others);
  void crowd.write(old, 4);
  const serves = (node: string): boolean =>
    region.machine(node).node?.replicas.get(group)?.serving === true;
  await ground.reach(() => others.some(serves), 'no other node becomes the leader');
  heal();
  // The old leader learns of its successor, but its promise does not reach the successor.
  await moment(ground, 'prepare');
  const hear = region.network.cut(old, region.leader);
  await ground.pass(leaseUs / 2);
  ground.unseat();
  await ground.pass(leaseUs);
  hear();
};

interface Election {
  readonly lagging: string;
  readonly slow: string;
}

/**
 * The nodes of the storage followers, in the order in which they campaign when the leader steps
 * down.
 */
function nextInLine(region: SimulatedRegion): readonly [string, string] {
  const { leader, config } = region;
  const { storage } = region.machine(leader).node!.replicas.get(group)!.lasting.group;
  const nodes = storage.map((replica) => nodeOf(config.groups[0], replica));
  return nodes.filter((node) => node !== leader) as [string, string];
}

/**
 * Makes a lagging follower campaign: the preferred successor misses some writes, and the next
 * message it receives says that the leader steps down. Returns once it has sent its prepare.
 */
async function laggingStands(ground: Ground, crowd: Crowd): Promise<Election> {
  const { region } = ground;
  const { leader, network } = region;
  const [lagging, slow] = nextInLine(region);
  region.say(`${lagging} receives nothing from ${leader}`);
  const heal = network.cut(leader, lagging);
  await ground.done(crowd.writeAnew(cutSlotsMost), 'a write');
  await ground.pass(2 * region.times.limits.commitMs * 1_000);
  const letCome = network.strand(leader, lagging);
  heal();
  const { node, life } = region.machine(leader);
  await ground.until(2 * perSecond, () => node!.connectedPeers.includes(lagging));
  life!.now(() => node!.replicas.get(group)?.relinquish());
  await moment(ground, 'prepare', lagging);
  letCome();
  return { lagging, slow };
}

/**
 * Blocks the node's fsyncs until a new leader has waited for the old lease to expire and logs have
 * been truncated.
 */
async function stall(ground: Ground, node: string): Promise<void> {
  const { region, leaseUs } = ground;
  const { state } = region.machine(node);
  region.say(`the disk of ${node} stalls`);
  state.isStalled = true;
  await ground.pass(leaseUs + cutUs);
  state.isStalled = false;
}

/**
 * A lagging follower campaigns, and the promise of an up-to-date follower waits for a stalled disk
 * while logs are truncated.
 */
const latePromise: CloseCall = async (ground, crowd) => {
  const { slow } = await laggingStands(ground, crowd);
  await stall(ground, slow);
};

/**
 * Like `latePromise`, but the first prepare is stuck on an abandoned connection and arrives just as
 * the promise is sent.
 */
const latePrepare: CloseCall = async (ground, crowd) => {
  const { region } = ground;
  const { lagging, slow } = await laggingStands(ground, crowd);
  region.say(`messages from ${lagging} to ${slow} are delayed`);
  const letCome = region.network.strand(lagging, slow);
  await stall(ground, slow);
  await moment(ground, 'promise', slow);
  letCome();
};

const stateOn = ({ region }: Ground, node: string): Lasting | undefined =>
  region.machine(node).node?.replicas.get(group)?.lasting;

/**
 * Writes until a follower has truncated its log past the start of its epoch. It checks followers
 * because the leader may retain entries that were copied from it.
 */
async function cutIntoEpoch(ground: Ground, crowd: Crowd): Promise<void> {
  const isCut = (node: string): boolean => {
    const state = ground.region.machine(node).runs ? stateOn(ground, node) : undefined;
    return state?.phase === 'follower' && state.log.base >= state.opened;
  };
  await ground.done(crowd.writeAnew(cutSlotsMost), 'a write');
  await ground.until(cutUs, () => storageNodes.some(isCut));
  // Wait until the truncation is durable.
  await ground.pass(10 * goodDay.disk.syncUs);
}

/**
 * All nodes lose power, one stays down, and the log replica on l1 replaces it. Logs are truncated,
 * and all nodes lose power again before they have persisted l1's progress. Then l1 returns with its
 * data directory from before it became a member, and the leader returns last.
 */
const forgottenEpoch: CloseCall = async (ground, crowd) => {
  const { region, leaseUs } = ground;
  const standIn = region.machine('l1');
  await ground.reach(() => region.mayHarm(standIn.id), 'not all nodes are ready');
  const comeBack = ground.befall('away', nextInLine(region)[0], 60 * perSecond);
  ground.befall('blackout', '', 1_000);
  await ground.until(10 * perSecond, () => stateOn(ground, standIn.id)?.epoch === 0);
  const folder = standIn.copy();
  await ground.until(10 * perSecond, () => stateOn(ground, standIn.id)?.epoch !== 0);
  await cutIntoEpoch(ground, crowd);
  // Let the followers catch up. An entry held only by the leader and l1 would legitimately be lost.
  await ground.atRest();
  const forUs = leaseUs + 2 * perSecond;
  ground.befall('away', region.leader, forUs);
  ground.befall('blackout', '', 1_000);
  region.say(`${standIn.id} has an older data directory`);
  standIn.putBack(folder);
  await ground.pass(forUs);
  comeBack();
};

const all: readonly CloseCall[] = [
  ...occasions.flatMap((occasion) => occasion.types.map((type) => aimedAt(occasion, type))),
  longerLog,
  latePromise,
  latePrepare,
  forgottenEpoch,
];

/**
 * Runs each targeted fault once under ideal timings, and then restores the seed's timings. Returns
 * the failure, if any.
 */
export function closeCalls(
  region: SimulatedRegion,
  seed: number,
  until: Until,
): Promise<string | undefined> {
  const ground = new Ground(region, new SeededRandom(seed, 41), until);
  const crowd = new Crowd(ground);
  return shortfallOf('after a targeted fault', async () => {
    for (const [i, closeCall] of all.entries()) {
      await ground.ready();
      await ground.atRest();
      crowd.moveOn();
      await closeCall(ground, crowd, seed + i);
    }
    await ground.ready();
    await crowd.leave();
    ground.leave();
  });
}
