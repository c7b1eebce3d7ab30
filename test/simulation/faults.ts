/**
 * The faults of a simulated region. The whole schedule is generated before the run, so that the
 * shrinker can remove one fault without changing the others. Each seed chooses which kinds occur
 * and how often.
 */
import type { Replica } from '../../src/services/replica/replica.ts';
import { diskDeeds } from './diskFaults.ts';
import type { SeededRandom } from './seededRandom.ts';
import { hosts, storageNodes } from './simulatedRegion.ts';
import type { SimulatedRegion } from './simulatedRegion.ts';
import { anyNode, trapTypes } from './traps.ts';
import type { Trigger } from './traps.ts';

/**
 * Injects one kind of fault, which will last for `forUs`. Returns a function that ends the fault,
 * or undefined if the fault does not apply now. That function returns `false` if the fault turned
 * out to have no effect.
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

/** Cuts the links between `node` and each of `all`, in both directions. */
function cutBoth(region: SimulatedRegion, node: string, all: readonly string[]): () => void {
  const ways = all.flatMap((other): [string, string][] => [
    [node, other],
    [other, node],
  ]);
  return cutAll(region, ways);
}

const networkDeeds = {
  /** The node is cut off from the other nodes and the control plane. Clients still reach it. */
  isolate: (region, _, node) => cutBoth(region, node, others(node)),
  /** The node is cut off from all hosts, including clients. */
  unplug: (region, _, node) => cutBoth(region, node, [...others(node), ...clientHosts]),
  /** The node receives from its peers, but cannot send to them. */
  mute: (region, _, node) =>
    cutAll(
      region,
      others(node).map((other) => [node, other] as const),
    ),
  /** The node sends to its peers, but receives nothing from them. */
  deafen: (region, _, node) =>
    cutAll(
      region,
      others(node).map((other) => [other, node] as const),
    ),
  /**
   * The node is cut off from the control plane, which replaces it while it is alive and possibly
   * the leader.
   */
  unseen: (region, _, node) => cutBoth(region, node, ['control']),
  /** The node is cut off from one other host, and both still reach the rest. */
  part: (region, random, node) => cutBoth(region, node, [random.pick(others(node))]),
  /**
   * The node loses its peers one after the other, and regains them in the same way. The last peer
   * may restart in between, so the leases that the peers granted expire at different times.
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
  /** The node's connections are reset. */
  reset: ({ network }, _, node) => (network.reset(node) ? (): void => undefined : undefined),
  /** The node's responses do not reach the clients. */
  silence: (region, _, node) =>
    cutAll(
      region,
      clientHosts.map((client) => [node, client] as const),
    ),
  /**
   * Some of the node's responses are lost with their connection, after the request has taken
   * effect.
   */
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
  /**
   * Client requests reach the node late. It remains the leader, but the clients may have timed out.
   */
  unheard: (region, _, node) =>
    cutAll(
      region,
      clientHosts.map((client) => [client, node] as const),
    ),
  /**
   * A control plane's request to change the membership is delayed. It is overtaken either by the
   * other control plane's request or by the expiry of the receiving leader's lease.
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
  /** The whole network has high jitter and packet loss. */
  weather: (region, random) => {
    const { network } = region;
    const jitterUs = random.pick([20_000, 200_000]);
    network.times = { ...network.calm, jitterUs, lost: random.pick([0.05, 0.3]) };
    return () => {
      network.times = network.calm;
    };
  },
  /** Every request to the archive fails. */
  noArchive: ({ objects }) => {
    objects.times = { ...objects.calm, failing: 1 };
    return () => {
      objects.times = objects.calm;
    };
  },
} as const satisfies Record<string, Deed>;

/** Faults that pause processes or disturb their clocks. */
const timeDeeds = {
  /** The process is paused, while its clocks keep running. */
  stop: (region, _, node) => {
    const { life } = region.machine(node);
    if (life === undefined || life.stopped || life.ended) return undefined;
    life.stop();
    return () => life.goOn();
  },
  /** A control plane is paused, so that it acts on stale information when it resumes. */
  stopControl: ({ controls }, random) => {
    const { life } = random.pick(controls);
    if (life.stopped) return undefined;
    life.stop();
    return () => life.goOn();
  },
  /**
   * The machine is suspended, which stops its monotonic clock. After resuming, it may reconnect to
   * its clients before its peers.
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
      // The node may still consider itself the leader until it compares its clocks, which it does
      // when it renews its lease.
      const lookUs = (region.config.leaseMs / 2) * perMs;
      region.events.in(lookUs, () => (region.machine(node).isTrusted = true));
      if (life.ended) return;
      clocks.stoodStillUs += (region.events.nowUs - fromUs) * clocks.rate;
      life.goOn();
    };
  },
  /** The wall clock jumps by up to an hour, and is corrected when the fault ends. */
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
  /** Leaders give up their ballots while entries may be in flight. */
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
  /** The power fails, and nothing restarts the node until the fault ends. */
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
  /** The node shuts down gracefully. */
  close: (region, _, node) => {
    if (!region.close(node)) return undefined;
    return () => region.start(node);
  },
  /** All nodes lose power, and restart at random times. */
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
/**
 * The kinds that seeds choose from. `away` is scheduled separately, for at most one node. The other
 * excluded kinds must be requested explicitly.
 */
export const faultKinds = (Object.keys(deeds) as readonly FaultKind[]).filter(
  (kind) => !['away', 'dropReplies', 'garbleTail', ...Object.keys(leaderDeeds)].includes(kind),
);

/** Faults that test the protocols: processes that crash or pause, and messages that are lost. */
const lossKinds: readonly FaultKind[] = [
  ...(['powerOff', 'powerOffAtIo', 'blackout', 'kill', 'close', 'stop', 'suspend'] as const),
  ...(['isolate', 'mute', 'deafen', 'part', 'fade', 'reset', 'unseen', 'stopControl'] as const),
  ...(['unheard', 'overtaken'] as const),
];

/** Faults that test the log: writes that are lost or corrupted on disk or in memory. */
const writingKinds: readonly FaultKind[] = [
  ...(['powerOff', 'powerOffAtIo', 'kill', 'blackout', 'shortWrites', 'slowDisk'] as const),
  ...(['failingDisk', 'failedSync', 'flipMemory', 'flipBits', 'misdirect', 'oldDisk'] as const),
];

export interface Fault {
  /** The index of this fault among all faults of its seed. */
  readonly place: number;
  /** The start time, counted from when the region first serves. */
  readonly atUs: number;
  readonly forUs: number;
  readonly kind: FaultKind;
  /**
   * A node id, or `leader` for the first group's leader at that time, or `any` for the first node
   * that meets the trigger (all nodes, if there is no trigger).
   */
  readonly node: string;
  /** The seed for the fault's own random choices. */
  readonly seed: number;
  /** The message that the fault waits for, if any. */
  readonly trigger?: Trigger;
}

/**
 * Mean intervals between faults, in milliseconds. Rare faults may last long enough for members to
 * be replaced.
 */
const rhythms = [25, 25, 50, 100, 4_000];
/** The intervals for runs with a long outage, which must leave time to replace members. */
const slowRhythms = [25, 50, 250, 1_000, 4_000];
/**
 * The intervals for brief runs: several faults within a few seconds, with time to elect a leader
 * between them.
 */
const briefRhythms = [100, 250, 500];
const lengths = [5, 50, 300, 1_500, 8_000, 30_000];
/**
 * Bounds on the mean number of concurrent faults. With too many nothing works, and with too few no
 * bug shows.
 */
const [atOnceMin, atOnceMax] = [0.05, 8];
const faultsOfSeed = 10;
/** Occasionally a fault lasts this many times longer than usual, so that members are replaced. */
const muchLonger = 30;
/**
 * Minimum durations, below which a fault has no effect. For example, an unseen node is replaced
 * only after this time, and a node with a failing disk must have attempted another write.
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

/** A fault schedule. No fault starts at or after `untilUs`. */
export interface Faults {
  readonly all: readonly Fault[];
  readonly untilUs: number;
}

/** Chooses the messages that this seed's faults may wait for. */
function drawTriggers(random: SeededRandom): readonly Trigger[] {
  if (random.chance(0.6)) return [];
  return Array.from({ length: random.between(1, 3) }, () => {
    const type = random.chance(0.3) ? 'change' : random.pick(trapTypes);
    return { type, sends: random.chance(0.5) };
  });
}

interface Rhythm {
  readonly everyMs: number;
  /** The mean duration of most faults. */
  readonly lastsMs: number;
  /**
   * When the faults start. This is often at once, because a region's initial state lasts only
   * briefly.
   */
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

/**
 * Makes one node unavailable for most of the run, so that its replacements are exposed to the other
 * faults.
 */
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

/**
 * Generates a fault schedule. If `lastsUs` is given, the faults start at once and stop after that
 * time.
 */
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
  // The unavailable node gets no other faults, because ending one would restart it.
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
 * Puts many short faults before the schedule `later`. Each strikes the next node that sends or
 * receives one of the given message types. The region recovers from each quickly, so that rare
 * operations keep happening. Meanwhile every node loses some of its responses.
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
