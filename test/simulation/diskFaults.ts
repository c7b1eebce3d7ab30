/**
 * Disk faults for a simulated region. Faults that lose synced data hit one machine at a time, and
 * only when an operator could safely have wiped that machine: see `SimulatedRegion.mayHarm`.
 */
import { segmentHeaderBytes } from '../../src/storage/log/segment.ts';
import type { Deed } from './faults.ts';
import type { SeededRandom } from './seededRandom.ts';
import type { Machine } from './machine.ts';
import type { SimulatedRegion } from './simulatedRegion.ts';

/**
 * Kills a node and damages its disk. Returns a function that restarts the node, or undefined if
 * damage is not allowed now.
 */
function harm(
  region: SimulatedRegion,
  node: string,
  act: (machine: Machine) => void,
): (() => void) | undefined {
  if (!region.mayHarm(node)) return undefined;
  region.say(`${node}: its disk is damaged`);
  region.kill(node);
  act(region.machine(node));
  return () => region.start(node);
}

/**
 * `low` leaves only the node's reserve, and on a `full` disk every write fails. Returns a function
 * that frees the space.
 */
export function fillDisk(region: SimulatedRegion, node: string, level: 'low' | 'full'): () => void {
  const { state } = region.machine(node);
  const field = level === 'low' ? 'isLow' : 'full';
  state[field] = true;
  return () => {
    state[field] = false;
  };
}

/**
 * LevelDB stalls writes while it compacts. This makes the item store of every second node stall
 * much of the time, so that reads, splits, copies and crashes overlap with a commit in progress.
 */
export function stallItemStores({ machines, times }: SimulatedRegion): void {
  for (const [index, { state }] of [...machines.values()].entries())
    if (index % 2 === 0) state.meanItemStallUs = 1_000 * Math.max(200, times.limits.commitMs / 2);
}

type Change = (bytes: Buffer) => void;

export const flipped =
  (random: SeededRandom): Change =>
  (bytes) => {
    for (let flips = random.between(1, 3); flips > 0; flips -= 1) {
      bytes[random.below(bytes.length)]! ^= 1 << random.below(8);
    }
  };

/** Corrupts one random non-empty file whose name ends in `ending`. */
export function damage({ disk }: Machine, random: SeededRandom, change: Change, ending = ''): void {
  const names = [...disk.files.keys()].filter((name) => {
    return name.endsWith(ending) && disk.files.get(name)!.cached.length > 0;
  });
  if (names.length === 0) return;
  const content = disk.files.get(random.pick(names.sort()))!;
  change(content.cached);
  content.durable = Buffer.from(content.cached);
  content.pending = [];
}

/** Starts damage that becomes visible only at the node's next start. */
function laterHarm(
  region: SimulatedRegion,
  node: string,
  begin: (machine: Machine) => void,
): (() => void) | undefined {
  if (!region.mayHarm(node)) return undefined;
  const machine = region.machine(node);
  region.say(`${node}: its disk ignores syncs`);
  machine.harmsLater = true;
  begin(machine);
  return () => {
    machine.harmsLater = false;
    machine.disk.forgets = false;
    region.powerOff(node);
    region.start(node);
  };
}

export const diskDeeds = {
  /** The power fails just before one of the next disk operations. */
  powerOffAtIo: (region, random, node, forUs) => {
    const { state } = region.machine(node);
    state.stopsAfter = random.below(40);
    state.stop = () => {
      region.say(`${node} stops at an operation of its disk`);
      region.powerOff(node);
      region.startIn(forUs, node);
    };
    return () => {
      const stopped = state.stopsAfter === undefined;
      state.stopsAfter = undefined;
      return stopped;
    };
  },
  slowDisk: (region, random, node) => {
    const { state, runs } = region.machine(node);
    if (!runs) return undefined;
    state.times = { ...state.calm, syncUs: random.pick([100_000, 1_000_000]) };
    return () => {
      state.times = state.calm;
    };
  },
  fullDisk: (region, _, node) => {
    return region.machine(node).runs ? fillDisk(region, node, 'full') : undefined;
  },
  failingDisk: (region, random, node) => {
    const { state, runs } = region.machine(node);
    if (!runs) return undefined;
    state.failing = random.pick([0.01, 0.2, 1]);
    return () => {
      state.failing = 0;
    };
  },
  /** One sync fails, the node restarts, and later its power fails. */
  failedSync: (region, _, node) => {
    const { state, runs } = region.machine(node);
    if (!runs || state.failsSync !== undefined) return undefined;
    state.failsSync = 'next';
    return () => {
      const failed = state.failsSync === 'failed';
      state.failsSync = undefined;
      if (failed) region.powerOff(node);
      if (failed) region.start(node);
      return failed;
    };
  },
  /** A bit flips in a log entry that is waiting in memory. No part of that entry may be written. */
  flipMemory: (region, random, node) => {
    const machine = region.machine(node);
    const { log, runs } = machine;
    if (!runs || log === undefined) return undefined;
    const append = log.append.bind(log);
    let hasFlipped = false;
    log.append = (entry) => {
      const kept = append(entry);
      if (hasFlipped || entry.body.length === 0) return kept;
      hasFlipped = machine.isFlipped = true;
      entry.body[random.below(entry.body.length)]! ^= 1 << random.below(8);
      return kept;
    };
    return () => {
      log.append = append;
      if (hasFlipped) region.kill(node);
      if (hasFlipped) region.start(node);
      return hasFlipped;
    };
  },
  shortWrites: (region, random, node) => {
    const { disk, runs } = region.machine(node);
    if (!runs) return undefined;
    disk.taken = (length) => random.between(1, length);
    return () => {
      disk.taken = (length) => length;
    };
  },
  startTwice: (region, _, node) => {
    const started = region.startTwice(node);
    return () => started;
  },
  wipe: (region, _, node) => harm(region, node, (machine) => machine.wipe()),
  flipBits: (region, random, node) =>
    harm(region, node, (machine) => damage(machine, random, flipped(random))),
  rotItems: (region, random, node) => harm(region, node, ({ tables }) => tables.rot(random)),
  /** The last records of the log are overwritten, including the headers that name their groups. */
  garbleTail: (region, random, node) =>
    harm(region, node, ({ disk }) => {
      const name = [...disk.files.keys()]
        .filter((each) => each.endsWith('.wal'))
        .sort()
        .at(-1);
      const content = disk.files.get(name ?? '');
      if (content === undefined) return;
      const end = content.cached.findLastIndex((byte) => byte !== 0) + 1;
      const start = Math.max(segmentHeaderBytes, end - random.between(100, 600));
      if (start < end) random.bytes(end - start).copy(content.cached, start);
      content.durable = Buffer.from(content.cached);
      content.pending = [];
    }),
  /** A misdirected write: a block of a file is also written at another offset. */
  misdirect: (region, random, node) =>
    harm(region, node, (machine) => {
      damage(machine, random, (bytes) => {
        const length = Math.min(bytes.length, 512);
        const [from, to] = [0, 0].map(() => random.below(bytes.length - length + 1)) as [
          number,
          number,
        ];
        bytes.copyWithin(to, from, from + length);
      });
    }),
  /** The disk is replaced by an earlier copy of itself. */
  oldDisk: (region, _, node) => {
    const copy = region.machine(node).copy();
    return () => {
      const end = harm(region, node, (machine) => machine.putBack(copy));
      end?.();
      return end !== undefined;
    };
  },
  /** Syncs report success without persisting anything, and then the power fails. */
  forgetSyncs: (region, _, node) =>
    laterHarm(region, node, ({ disk }) => {
      disk.forgets = true;
    }),
} as const satisfies Record<string, Deed>;
