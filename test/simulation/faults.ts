/**
 * What goes wrong in a simulated region, all of it drawn before it begins: so one fault can be left
 * out and the others stay. Which kinds there are, and how often, is drawn anew for every seed.
 */
import type { Replica } from '../../src/services/replica/replica.ts';
import { diskDeeds } from './diskFaults.ts';
import type { SeededRandom } from './seededRandom.ts';
import { hosts, storageNodes } from './simulatedRegion.ts';
import type { SimulatedRegion } from './simulatedRegion.ts';
import { anyNode, trapTypes } from './traps.ts';
import type { Trigger } from './traps.ts';

/**
 * What a kind of fault does; gives what ends it, which gives `false` where nothing came of it after all;
 * undefined: there was nobody that it could befall. `forUs`: for how long it lasts.
 */
export type Deed = (
  region: SimulatedRegion,
  random: SeededRandom,
  node: string,
  forUs: number,
) => (() => unknown) | undefined;

const perMs = 1_000;
const perSecond = 1_000_000;

export const clientHosts = Array.from({ length: 10 }, (_, i) => `c${i}`);
const others = (node: string): string[] => [...hosts, 'control'].filter((each) => each !== node);

function cutAll(region: SimulatedRegion, ways: readonly (readonly [string, string])[]): () => void {
  const heals = ways.map(([from, to]) => region.network.cut(from, to));
  return () => heals.forEach((heal) => heal());
}

/** In both directions. */
function cutBoth(region: SimulatedRegion, node: string, all: readonly string[]): () => void {
  const ways = all.flatMap((other): [string, string][] => [
    [node, other],
    [other, node],
  ]);
  return cutAll(region, ways);
}

const networkDeeds = {
  /** From all other nodes, in both directions; clients still reach it. */
  isolate: (region, _, node) => cutBoth(region, node, others(node)),
  /** From everybody. */
  unplug: (region, _, node) => cutBoth(region, node, [...others(node), ...clientHosts]),
  /** It hears, and is not heard. */
  mute: (region, _, node) =>
    cutAll(
      region,
      others(node).map((other) => [node, other] as const),
    ),
  /** It is heard, and hears nothing. */
  deafen: (region, _, node) =>
    cutAll(
      region,
      others(node).map((other) => [other, node] as const),
    ),
  /** The control plane takes it for dead, and replaces it while it lives, and maybe leads. */
  unseen: (region, _, node) => cutBoth(region, node, ['control']),
  /** Two nodes do not reach each other; both reach the others. */
  part: (region, random, node) => cutBoth(region, node, [random.pick(others(node))]),
  /**
   * The others lose it one after the other, and find it again so. The last of them may have been started
   * since: what it was granted by them ends at other times.
   */
  fade: (region, random, node, forUs) => {
    const all = storageNodes.filter((other) => other !== node);
    const first = random.pick(all);
    const last = all.filter((other) => other !== first);
    const heals = [cutBoth(region, node, [first])];
    const laterUs = region.config.leaseMs * perMs * (1 + random.share());
    const restarts = random.chance(0.5);
    region.events.in(0.8 * forUs, () => heals.pop()?.());
    region.events.in(Math.min(forUs / 2, laterUs), () => {
      if (heals.length === 0) return;
      heals.push(cutBoth(region, node, last));
      if (!restarts) return;
      for (const other of last) region.kill(other);
      for (const other of last) region.start(other);
    });
    return () => {
      for (const heal of heals.splice(0)) heal();
    };
  },
  /** Its links break, and are made anew. */
  reset: ({ network }, _, node) => (network.reset(node) ? (): void => undefined : undefined),
  /** No answer reaches the clients. */
  silence: (region, _, node) =>
    cutAll(
      region,
      clientHosts.map((client) => [node, client] as const),
    ),
  /** Some of its responses are lost with their connection, after the request has taken effect. */
  dropReplies: ({ network }, random, node) => {
    if (network.interceptor !== undefined) return undefined;
    network.interceptor = {
      refusesConnection: () => false,
      arrived: ({ from, to, frame, deliver }) => {
        const isAffected = (node === anyNode || from === node) && clientHosts.includes(to);
        const isLost = isAffected && random.chance(node === anyNode ? 0.15 : 0.3);
        if (isLost) network.reset(to);
        else deliver(frame);
      },
    };
    return () => (network.interceptor = undefined);
  },
  /** What clients send it comes late: they may have stopped waiting, and it leads all the while. */
  unheard: (region, _, node) =>
    cutAll(
      region,
      clientHosts.map((client) => [client, node] as const),
    ),
  /**
   * What a control plane asks for, so that members change, is overtaken: by what the other one asks for,
   * or by the end of the lease of the leader that it comes to.
   */
  overtaken: (region, random) => {
    const { network, events, config } = region;
    const leaseUs = config.leaseMs * perMs;
    const heals: (() => void)[] = [];
    const endsLease = random.chance(0.5);
    let isSprung = false;
    const spring = (node: string): void => {
      isSprung = true;
      const late = network.cut('control', node);
      const apart = endsLease
        ? cutBoth(
            region,
            node,
            hosts.filter((host) => host !== node),
          )
        : late;
      heals.push(...new Set([late, apart]));
      events.in(1.5 * leaseUs, () => heals.shift()?.());
      events.in(3 * leaseUs + perSecond, () => heals.shift()?.());
    };
    const disarm = network.traps.arm({ type: 'reconfigure', sends: true, node: 'control', spring });
    return () => {
      disarm();
      for (const heal of heals.splice(0)) heal();
      return isSprung;
    };
  },
  /** All of the network is slow, and loses much. */
  weather: (region, random) => {
    const { network } = region;
    const jitterUs = random.pick([20_000, 200_000]);
    network.times = { ...network.calm, jitterUs, lost: random.pick([0.05, 0.3]) };
    return () => {
      network.times = network.calm;
    };
  },
  /** The archive takes and gives nothing. */
  noArchive: ({ objects }) => {
    objects.times = { ...objects.calm, failing: 1 };
    return () => {
      objects.times = objects.calm;
    };
  },
} as const satisfies Record<string, Deed>;

/** A machine is slow, or away, and its clocks say nothing of it, or too much. */
const timeDeeds = {
  /** The process gets no time; its clocks go on. */
  stop: (region, _, node) => {
    const { life } = region.machine(node);
    if (life === undefined || life.stopped || life.ended) return undefined;
    life.stop();
    return () => life.goOn();
  },
  /** A control plane gets no time: what it asks for afterwards was right before. */
  stopControl: ({ controls }, random) => {
    const { life } = random.pick(controls);
    if (life.stopped) return undefined;
    life.stop();
    return () => life.goOn();
  },
  /**
   * The machine is suspended: one of its clocks stands still. It may find the other nodes later than
   * its clients.
   */
  suspend: (region, random, node) => {
    const { life, clocks } = region.machine(node);
    if (life === undefined || life.stopped || life.ended) return undefined;
    const fromUs = region.events.nowUs;
    life.stop();
    region.machine(node).isTrusted = false;
    const found = random.chance(0.5) ? networkDeeds.isolate(region, random, node) : undefined;
    return () => {
      if (found !== undefined) region.events.in(random.below(perSecond), found);
      // Until it has looked at its clocks it takes itself for what it was: it does as it renews its lease.
      const lookUs = (region.config.leaseMs / 2) * perMs;
      region.events.in(lookUs, () => (region.machine(node).isTrusted = true));
      if (life.ended) return;
      clocks.stoodStillUs += (region.events.nowUs - fromUs) * clocks.rate;
      life.goOn();
    };
  },
  /** Somebody sets the wall clock, and sets it back. */
  setClock: (region, random, node) => {
    const { clocks } = region.machine(node);
    const byUs = (random.chance(0.5) ? 1 : -1) * random.between(1, 3_600_000) * 1_000;
    clocks.setUs += byUs;
    return () => {
      clocks.setUs -= byUs;
    };
  },
} as const satisfies Record<string, Deed>;

/** Changes the leader of some groups at once, while the node's other groups stay as they are. */
function changeLeaders(change: (replica: Replica) => unknown): Deed {
  return (region, random, host) => {
    const { life, node } = region.machine(host);
    if (life === undefined || life.ended || node === undefined) return undefined;
    life.now(() => {
      for (const replica of node.replicas.values()) if (random.chance(0.6)) change(replica);
    });
    return () => undefined;
  };
}

const leaderDeeds = {
  /** Leaders give up their ballots, with whatever they have in flight. */
  relinquish: changeLeaders((replica) => replica.relinquish()),
  /** Followers suspect a leader that is alive, as any failure detector may. */
  suspect: changeLeaders((replica) => replica.lasting.phase === 'follower' && replica.campaign()),
} as const satisfies Record<string, Deed>;

export const deeds = {
  /** The power fails. */
  powerOff: (region, _, node) => {
    if (!region.machine(node).runs) return undefined;
    region.powerOff(node);
    return () => region.start(node);
  },
  kill: (region, _, node) => {
    if (!region.machine(node).runs) return undefined;
    region.kill(node);
    return () => region.start(node);
  },
  /** The power fails, and nobody brings it back before the end. */
  away: (region, _, node) => {
    const machine = region.machine(node);
    if (machine.isAway) return undefined;
    machine.isAway = true;
    region.powerOff(node);
    return () => {
      machine.isAway = false;
      region.start(node);
    };
  },
  /** It is asked to end, and does so in its own time. */
  close: (region, _, node) => {
    if (!region.close(node)) return undefined;
    return () => region.start(node);
  },
  /** Everybody's power fails; they come back one after the other. */
  blackout: (region, random, _, forUs) => {
    for (const host of hosts) region.powerOff(host);
    for (const host of hosts) region.startIn(random.below(forUs), host);
    return () => hosts.forEach((host) => region.start(host));
  },
  ...leaderDeeds,
  ...timeDeeds,
  ...networkDeeds,
  ...diskDeeds,
} as const satisfies Record<string, Deed>;

export type FaultKind = keyof typeof deeds;
/** The kinds that seeds draw from. One node at most is `away`, and the others must be asked for. */
export const faultKinds = (Object.keys(deeds) as readonly FaultKind[]).filter(
  (kind) => !['away', 'dropReplies', 'garbleTail', ...Object.keys(leaderDeeds)].includes(kind),
);

/** Those that the protocols are there for: processes that come and go, and messages that do not come. */
const lossKinds: readonly FaultKind[] = [
  ...(['powerOff', 'powerOffAtIo', 'blackout', 'kill', 'close', 'stop', 'suspend'] as const),
  ...(['isolate', 'mute', 'deafen', 'part', 'fade', 'reset', 'unseen', 'stopControl'] as const),
  ...(['unheard', 'overtaken'] as const),
];

/** Those that the log is there for: what a disk, or the memory before it, makes of what is written. */
const writingKinds: readonly FaultKind[] = [
  ...(['powerOff', 'powerOffAtIo', 'kill', 'blackout', 'shortWrites', 'slowDisk'] as const),
  ...(['failingDisk', 'failedSync', 'flipMemory', 'flipBits', 'misdirect', 'oldDisk'] as const),
];

export interface Fault {
  /** Among all that were drawn for its seed. */
  readonly place: number;
  /** Since the region serves. */
  readonly atUs: number;
  readonly forUs: number;
  readonly kind: FaultKind;
  /** `leader`: whoever leads the first group then. `any`: whoever meets the trigger, or all nodes. */
  readonly node: string;
  /** Of its own dice. */
  readonly seed: number;
  /** What it waits for; undefined: nothing. */
  readonly trigger?: Trigger;
}

/** Between two faults; what is rare may last long enough for members to be replaced. */
const rhythms = [25, 25, 50, 100, 4_000];
/** Where members are to be replaced meanwhile. */
const slowRhythms = [25, 50, 250, 1_000, 4_000];
/** Several faults within a few seconds, with time to elect a leader between them. */
const briefRhythms = [100, 250, 500];
const lengths = [5, 50, 300, 1_500, 8_000, 30_000];
/** Of a rhythm: many at once leave nothing that works, and short ones nothing to find. */
const [atOnceMin, atOnceMax] = [0.05, 8];
const faultsOfSeed = 10;
/** Now and then one lasts so many times as long as the others, and members are replaced. */
const muchLonger = 30;
/**
 * What lasts for less time comes to nothing: a node that is not seen is replaced after that, and one
 * whose disk has failed is to have written again.
 */
const leastUs: Partial<Record<FaultKind, number>> = {
  dropReplies: perSecond,
  unseen: 4 * perSecond,
  unheard: 4 * perSecond,
  overtaken: 8 * perSecond,
  fade: 2 * perSecond,
  failedSync: 2 * perSecond,
  flipMemory: perSecond,
};

/** `untilUs`: nothing is drawn from then on. */
export interface Faults {
  readonly all: readonly Fault[];
  readonly untilUs: number;
}

/** What the faults of a seed may wait for. */
function drawTriggers(random: SeededRandom): readonly Trigger[] {
  if (random.chance(0.6)) return [];
  return Array.from({ length: random.between(1, 3) }, () => {
    const type = random.chance(0.3) ? 'change' : random.pick(trapTypes);
    return { type, sends: random.chance(0.5) };
  });
}

interface Rhythm {
  readonly everyMs: number;
  /** Of most faults. */
  readonly lastsMs: number;
  /** From the start: a region is young for a moment only. */
  readonly fromUs: number;
  readonly untilUs: number;
}

function drawRhythm(random: SeededRandom, among: readonly number[], lastsUs?: number): Rhythm {
  const everyMs = random.pick(among);
  const fitting = lengths.filter((each) => {
    return each >= atOnceMin * everyMs && each <= atOnceMax * everyMs;
  });
  const shortUs = random.between(3, 15) * perSecond;
  const fromUs = lastsUs === undefined ? random.pick([0, perSecond]) : 0;
  const untilUs = lastsUs ?? fromUs + Math.max(shortUs, faultsOfSeed * everyMs * perMs);
  return { everyMs, lastsMs: random.pick(fitting), fromUs, untilUs };
}

/** One that is away for most of the time, so that others take its place and meet the faults instead. */
function drawAbsence(random: SeededRandom, { untilUs }: Rhythm): Fault {
  const kind = random.pick(['away', 'away', 'isolate', 'unseen'] as const);
  const forUs = Math.round((0.5 + random.share() / 2) * untilUs);
  return { place: 0, atUs: 1, forUs, kind, node: random.pick(storageNodes), seed: random.next() };
}

function drawLength(random: SeededRandom, kind: FaultKind, { lastsMs }: Rhythm): number {
  const usualUs = 1 + random.around(lastsMs * perMs);
  const drawnUs = random.chance(0.03) ? muchLonger * usualUs : usualUs;
  return Math.max(leastUs[kind] ?? 0, drawnUs);
}

/** If `lastsUs` is given, the faults begin at once and end after that time. */
export function drawFaults(
  random: SeededRandom,
  lastsUs?: number,
  only?: readonly FaultKind[],
): Faults {
  const share = random.pick([0.15, 0.4, 1]);
  const from = random.pick([lossKinds, faultKinds, writingKinds]);
  const kinds = only ?? from.filter(() => random.chance(share));
  const isOneAway = random.chance(0.5) && only === undefined;
  const usual = isOneAway ? slowRhythms : rhythms;
  const rhythm = drawRhythm(random, lastsUs === undefined ? usual : briefRhythms, lastsUs);
  const all = isOneAway ? [drawAbsence(random, rhythm)] : [];
  // The end of a fault would bring it back.
  const here = hosts.filter((host) => host !== all[0]?.node);
  const often = [...here, 'leader', 'leader'];
  const nodes = only === undefined ? random.pick([[random.pick(here)], here, often]) : often;
  const triggers = drawTriggers(random);
  for (let atUs = rhythm.fromUs; kinds.length > 0;) {
    atUs += random.around(rhythm.everyMs * perMs);
    if (atUs >= rhythm.untilUs) break;
    const [node, kind] = [random.pick(nodes), random.pick(kinds)];
    const forUs = drawLength(random, kind, rhythm);
    const waits = triggers.length > 0 && random.chance(0.5);
    const trigger = waits ? { trigger: random.pick(triggers) } : {};
    all.push({ place: all.length, atUs, forUs, kind, node, seed: random.next(), ...trigger });
  }
  return { all, untilUs: rhythm.untilUs };
}

export interface Ambush {
  readonly forUs: number;
  readonly types: readonly Trigger['type'][];
  readonly kinds: readonly FaultKind[];
}

const ambushEveryUs = 120_000;
const ambushLastsUs = 100_000;

/**
 * Precedes `later` by many short faults, each of which strikes the next node that sends or receives one of some messages.
 * The region recovers from each quickly, so that rare operations keep happening. Meanwhile every node loses some of its responses.
 */
export function afterAmbushes(random: SeededRandom, ambush: Ambush, later: Faults): Faults {
  const { forUs: untilUs, types, kinds } = ambush;
  const all: Fault[] = [
    { place: 0, atUs: 0, forUs: untilUs, kind: 'dropReplies', node: anyNode, seed: random.next() },
  ];
  for (let atUs = 0; atUs < untilUs; atUs += random.around(ambushEveryUs)) {
    const kind = random.pick(kinds);
    const forUs = Math.max(leastUs[kind] ?? 1, random.around(ambushLastsUs));
    const trigger = { type: random.pick(types), sends: random.chance(0.7) };
    all.push({ place: all.length, atUs, forUs, kind, node: anyNode, seed: random.next(), trigger });
  }
  for (const fault of later.all)
    all.push({ ...fault, place: all.length, atUs: untilUs + fault.atUs });
  return { all, untilUs: untilUs + later.untilUs };
}
