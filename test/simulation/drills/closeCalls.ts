/**
 * Faults that are aimed at the moments of an election, and of a change of members. Most guards of the protocols decide
 * within the millisecond between two messages, and only if somebody calls just then. What must hold is what always
 * must; and after each close call all nodes get ready again.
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

/** `turn` is one more for each, and for each seed. */
type CloseCall = (ground: Ground, crowd: Crowd, turn: number) => Promise<void>;

interface Occasion {
  readonly begin: (ground: Ground, crowd: Crowd) => void;
  /** The messages that it leads to. */
  readonly types: readonly Trigger['type'][];
}

const occasions: readonly Occasion[] = [
  {
    begin: ({ region }, crowd) => crowd.change(region.leader),
    types: ['change', 'change', 'accepted', 'commit'],
  },
  { begin: (ground) => ground.unseat(), types: ['prepare', 'promise', 'join'] },
  // It hears of its successor while it still leads.
  {
    begin: (ground) => ground.befall('mute', ground.region.leader, 2 * ground.leaseUs),
    types: ['promise', 'join'],
  },
  // Whoever wins has leases to wait out.
  { begin: (ground) => ground.befall('blackout', '', 1_000), types: ['join', 'accepted'] },
];

const kinds: readonly FaultKind[] = ['powerOff', 'powerOff', 'kill', 'isolate', 'deafen'];
/** By then most regions with small limits have cut their logs. */
const cutUs = 3 * perSecond;

/** Until a node has got a message of this type, or `sender` sends one; gives that node and the other end. Undefined: none is sent. */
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

/** As a message comes all nodes are called, and its receiver or its sender is struck, by turns. */
const aimedAt =
  ({ begin }: Occasion, type: Trigger['type']): CloseCall =>
  async (ground, crowd, turn) => {
    const { random, leaseUs } = ground;
    const forUs = random.between(leaseUs / 10, 2 * leaseUs);
    begin(ground, crowd);
    const ends = await moment(ground, type);
    if (ends === undefined) return;
    for (const node of storageNodes) crowd.call(node);
    if (random.chance(0.5)) for (const node of storageNodes) crowd.change(node);
    ground.befall(random.pick(kinds), ends[turn % ends.length]!, forUs);
    await ground.pass(forUs);
  };

/** In both directions; gives what heals it, by new links: on the old ones all would come that was held up. */
function part({ region }: Ground, node: string, others: readonly string[]): () => void {
  region.say(`${node} is parted from ${others.join(', ')}`);
  const { network } = region;
  const heals = others.flatMap((other) => [network.cut(node, other), network.cut(other, node)]);
  return () => {
    for (const heal of heals) heal();
    network.reset(node);
  };
}

/** A leader takes writes that nobody hears of, and is back as its successor hands over: its log is the longer, and the worse. */
const longerLog: CloseCall = async (ground, crowd) => {
  const { region, leaseUs } = ground;
  const old = region.leader;
  const others = hosts.filter((host) => host !== old);
  const heal = part(ground, old, others);
  void crowd.write(old, 4);
  const serves = (node: string): boolean =>
    region.machine(node).node?.replicas.get(group)?.serving === true;
  await ground.reach(() => others.some(serves), 'nobody else leads');
  heal();
  // It comes to know its successor, who does not hear its promise.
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

/** The nodes of the other copies, in the order in which they stand for election when the leader hands over. */
function nextInLine(region: SimulatedRegion): readonly [string, string] {
  const { leader, config } = region;
  const { storage } = region.machine(leader).node!.replicas.get(group)!.lasting.group;
  const nodes = storage.map((replica) => nodeOf(config.groups[0], replica));
  return nodes.filter((node) => node !== leader) as [string, string];
}

/** The next in line misses writes, and the first that it hears again is that its leader hands over; until it asks for promises. */
async function laggingStands(ground: Ground, crowd: Crowd): Promise<Election> {
  const { region } = ground;
  const { leader, network } = region;
  const [lagging, slow] = nextInLine(region);
  region.say(`${lagging} does not hear ${leader}`);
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

/** No sync of a node ends until a new leader has waited out its lease, and logs are cut. */
async function stall(ground: Ground, node: string): Promise<void> {
  const { region, leaseUs } = ground;
  const { state } = region.machine(node);
  region.say(`the disk of ${node} stalls`);
  state.isStalled = true;
  await ground.pass(leaseUs + cutUs);
  state.isStalled = false;
}

/** One that lags stands for election, and the promise of one that does not waits for its disk, while logs are cut. */
const latePromise: CloseCall = async (ground, crowd) => {
  const { slow } = await laggingStands(ground, crowd);
  await stall(ground, slow);
};

/** The same, and the first request for that promise is on a link that was given up: it comes as the promise leaves. */
const latePrepare: CloseCall = async (ground, crowd) => {
  const { region } = ground;
  const { lagging, slow } = await laggingStands(ground, crowd);
  region.say(`what ${lagging} has sent to ${slow} is held up`);
  const letCome = region.network.strand(lagging, slow);
  await stall(ground, slow);
  await moment(ground, 'promise', slow);
  letCome();
};

const stateOn = ({ region }: Ground, node: string): Lasting | undefined =>
  region.machine(node).node?.replicas.get(group)?.lasting;

/** Writes, until a follower has dropped the beginning of its epoch: the leader may keep what was copied from it. */
async function cutIntoEpoch(ground: Ground, crowd: Crowd): Promise<void> {
  const isCut = (node: string): boolean => {
    const state = ground.region.machine(node).runs ? stateOn(ground, node) : undefined;
    return state?.phase === 'follower' && state.log.base >= state.opened;
  };
  await ground.done(crowd.writeAnew(cutSlotsMost), 'a write');
  await ground.until(cutUs, () => storageNodes.some(isCut));
  // Until that is durable.
  await ground.pass(10 * goodDay.disk.syncUs);
}

/**
 * All lose power, one stays away, and the log host takes its place. Logs are cut, and all lose power again before they have
 * written down how far the log host was: that comes back with its folder of before it was a member, and the leader last.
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
  // What the leader alone held beside the log host would be lost, and rightly so.
  await ground.atRest();
  const forUs = leaseUs + 2 * perSecond;
  ground.befall('away', region.leader, forUs);
  ground.befall('blackout', '', 1_000);
  region.say(`${standIn.id} has an older folder`);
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

/** Each of them once, on a good day; then the weather is that of the seed again. Gives what is wrong. */
export function closeCalls(
  region: SimulatedRegion,
  seed: number,
  until: Until,
): Promise<string | undefined> {
  const ground = new Ground(region, new SeededRandom(seed, 41), until);
  const crowd = new Crowd(ground);
  return shortfallOf('after a close call', async () => {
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
