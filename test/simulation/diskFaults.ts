/**
 * What goes wrong with the disks of a simulated region. Those that lose what was synced befall one
 * machine at a time, and only where an operator might as well have wiped it: see `mayHarm`.
 */
import { segmentHeaderBytes } from '../../src/storage/log/segment.ts';
import type { Deed } from './faults.ts';
import type { SeededRandom } from './seededRandom.ts';
import type { Machine } from './machine.ts';
import type { SimulatedRegion } from './simulatedRegion.ts';

/** Stops a machine, does something to its disk, and starts it again in the end. */
function harm(
  region: SimulatedRegion,
  node: string,
  act: (machine: Machine) => void,
): (() => void) | undefined {
  if (!region.mayHarm(node)) return undefined;
  region.say(`${node}: its disk is harmed`);
  region.kill(node);
  act(region.machine(node));
  return () => region.start(node);
}

/** `low` leaves only the node's reserve; on a `full` disk every write fails. Returns what frees the space again. */
export function fillDisk(region: SimulatedRegion, node: string, level: 'low' | 'full'): () => void {
  const { state } = region.machine(node);
  const field = level === 'low' ? 'isLow' : 'full';
  state[field] = true;
  return () => {
    state[field] = false;
  };
}

/**
 * LevelDB holds writes back while it compacts. The item stores of every second node do so for much of
 * the time, so that reads, splits, copies and crashes meet a commit under way.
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

/** Some bytes of one file, other than they were written. `ending`: of its name. */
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

/** Where a harm begins now and shows at the next start only. */
function laterHarm(
  region: SimulatedRegion,
  node: string,
  begin: (machine: Machine) => void,
): (() => void) | undefined {
  if (!region.mayHarm(node)) return undefined;
  const machine = region.machine(node);
  region.say(`${node}: its disk forgets`);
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
  /** The power fails right before one of the next operations of the disk. */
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
  /** One sync fails, the node is started again, and later its power fails. */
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
  /** A bit of what waits to be written is another one than it was: nothing of it may be written. */
  flipMemory: (region, random, node) => {
    const machine = region.machine(node);
    const { log, runs } = machine;
    if (!runs || log === undefined) return undefined;
    const append = log.append.bind(log);
    let flipped = false;
    log.append = (entry) => {
      const kept = append(entry);
      if (flipped || entry.body.length === 0) return kept;
      flipped = machine.isFlipped = true;
      entry.body[random.below(entry.body.length)]! ^= 1 << random.below(8);
      return kept;
    };
    return () => {
      log.append = append;
      if (flipped) region.kill(node);
      if (flipped) region.start(node);
      return flipped;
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
  /** The last records of the log are overwritten, with the headers that name their groups. */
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
  /** What was written to one place is at another one, too. */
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
  /** A copy of the disk of a while ago takes its place. */
  oldDisk: (region, _, node) => {
    const copy = region.machine(node).copy();
    return () => {
      const end = harm(region, node, (machine) => machine.putBack(copy));
      end?.();
      return end !== undefined;
    };
  },
  /** Syncs do nothing and say they have; then the power fails. */
  forgetSyncs: (region, _, node) =>
    laterHarm(region, node, ({ disk }) => {
      disk.forgets = true;
    }),
} as const satisfies Record<string, Deed>;
