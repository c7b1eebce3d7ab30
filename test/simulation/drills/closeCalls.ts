/**
 * Faults that are aimed at the moments of an election, and of a change of members. Most guards of the protocols decide
 * within the millisecond between two messages, and only if somebody calls just then. What must hold is what always
 * must; and after each close call all nodes get ready again.
 */
import { electionTimes } from '../../../src/services/node/electionTimes.ts';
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
/** By then a link that broke is made anew. */
const linkedUs = 150_000;

/** Until a node has got a message of this type; gives that node and the sender. Undefined: none is sent. */
async function moment(
  { region, leaseUs, until }: Ground,
  type: Trigger['type'],
): Promise<readonly string[] | undefined> {
  let ends: readonly string[] | undefined;
  const disarms = hosts.map((node) => {
    const spring = (remote: string): void => void (ends ??= [node, remote]);
    return region.network.traps.arm({ type, sends: false, node, spring });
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

/** One that lags stands for election, and the promise of one that does not waits for its disk, while logs are cut. */
const latePromise: CloseCall = async (ground, crowd) => {
  const { region, leaseUs } = ground;
  const { leader } = region;
  const [lagging, slow] = storageNodes.filter((node) => node !== leader);
  const heal = part(ground, leader, [lagging!]);
  await ground.done(crowd.write(leader, cutSlotsMost), 'a write');
  await ground.pass(leaseUs + 2 * region.times.limits.commitMs * 1_000);
  // Without its answer nobody stands, and it gives that once the one that lags has its links again.
  const goOn = ground.befall('stop', slow!, 2 * leaseUs + perSecond);
  const { state } = region.machine(slow!);
  state.times = { ...goodDay.disk, syncUs: 4 * perSecond };
  await ground.pass(electionTimes(region.config.leaseMs).retryMs * 1_000);
  ground.unseat();
  await moment(ground, 'relinquish');
  heal();
  await ground.pass(linkedUs);
  goOn();
  await ground.pass(3 * perSecond);
  state.times = goodDay.disk;
};

const all: readonly CloseCall[] = [
  ...occasions.flatMap((occasion) => occasion.types.map((type) => aimedAt(occasion, type))),
  longerLog,
  latePromise,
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
