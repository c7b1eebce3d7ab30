/**
 * Checks the write-ahead log of src/protocol/wal.ts against specs/wal/Wal.tla. The log runs on a
 * simulated disk with a page cache, which can crash and suffer bit flips. Entry bodies and
 * checksums are abstracted to 'right' or 'wrong'. In the actions, `s` is an archive segment and `p`
 * a log position.
 */
import { defineBinding } from '../../../conformance/project/binding/binding.ts';
import type { TlaValue } from '../../../conformance/tla/value/value.ts';
import {
  acknowledge,
  init,
  list,
  recover,
  refuse,
  submit,
  sync,
  truncate,
  write,
} from '../../../src/protocol/wal.ts';
import type { State, Step } from '../../../src/protocol/wal.ts';
import { uploadSegment } from './wal/archiving.ts';
import { lastPosition, perform, rangeOf, readBack } from './wal/disk.ts';
import type { Bounds, DiskRecord, Flag, World } from './wal/disk.ts';
import {
  crash,
  flipArchive,
  flipDisk,
  flipMemory,
  repair,
  takeSnapshot,
} from './wal/environment.ts';

type Constants = Readonly<Record<string, TlaValue>>;

function boundsOf(constants: Constants): Bounds {
  const number = (name: string): number => constants[name] as number;
  return {
    positionMax: number('PositionMax'),
    segmentSize: number('SegmentSize'),
    pendingMax: number('PendingMax'),
    crashMax: number('CrashMax'),
    flipMax: number('FlipMax'),
  };
}

const segmentsOf = ({ positionMax, segmentSize }: Bounds): number[] =>
  Array.from({ length: Math.floor(positionMax / segmentSize) }, (_, i) => i + 1);

const intactEntry = { body: 'right', sum: 'right' } as const;

/** Applies a step of the log, and performs its outputs on the disk and the archive. */
function applyStep(world: World, step: Step | undefined): World | undefined {
  if (step === undefined) return undefined;
  return step.outputs.reduce(perform, { ...world, log: step.state });
}

/** Recomputes the checksum of the first pending entry. */
const currentChecksum = ({ log }: World): unknown => log.pending[0]?.body;

/**
 * The spec's variables. `first` is the position of the file's first record, and `known` the last
 * that the replica holds. `durable` is the last position that the code believes to be synced, and
 * `synced` the last that really is.
 */
interface ModelState {
  readonly mode: State['mode'];
  readonly reason: State['reason'];
  readonly pending: State['pending'];
  readonly first: number;
  readonly file: readonly DiskRecord[];
  readonly known: number;
  readonly durable: number;
  readonly synced: number;
  readonly acked: number;
  readonly snapshot: number;
  readonly archive: readonly ('none' | Flag)[];
  readonly manifest: ReadonlySet<number>;
  readonly crashes: number;
  readonly flips: number;
}

function decode(values: Readonly<Record<string, TlaValue>>, constants: Constants): World {
  const model = values as unknown as ModelState;
  const { mode, reason, pending, first, known, durable, snapshot, manifest } = model;
  const { file, synced, acked, archive, crashes, flips } = model;
  const listed = [...manifest].sort((a, b) => a - b);
  const bounds = boundsOf(constants);
  const lastListedPosition = listed.length === 0 ? 0 : rangeOf(bounds, listed.length).to;
  const log = {
    mode,
    reason,
    pending,
    first,
    known,
    durable,
    snapshot,
    manifest: lastListedPosition,
  };
  const uploadedSegments = Object.fromEntries(archive.map((flag, i) => [i + 1, flag]));
  return {
    bounds,
    log,
    file,
    start: first,
    synced,
    acked,
    archive: uploadedSegments,
    listed,
    crashes,
    flips,
  };
}

function view({ bounds, log, file, synced, acked, archive, listed, crashes, flips }: World) {
  const { mode, reason, pending, first, known, durable, snapshot } = log;
  return {
    mode,
    reason,
    pending,
    first,
    file,
    known,
    durable,
    synced,
    acked,
    snapshot,
    archive: segmentsOf(bounds).map((segment) => archive[segment] ?? 'none'),
    manifest: new Set(listed),
    crashes,
    flips,
  } as unknown as Record<string, TlaValue>;
}

export const wal = defineBinding<World>({
  name: 'wal',
  spec: 'specs/wal/Wal.tla',
  init: (constants) => {
    const bounds = boundsOf(constants);
    const archive = Object.fromEntries(segmentsOf(bounds).map((s) => [s, 'none'] as const));
    const counters = { synced: 0, acked: 0, crashes: 0, flips: 0 };
    return { bounds, log: init(), file: [], start: 1, archive, listed: [], ...counters };
  },
  decode,
  view,
  actions: {
    Submit: (world) => applyStep(world, submit(world.log, { entry: intactEntry }, world.bounds)),
    Write: (world) => applyStep(world, write(world.log, { sum: currentChecksum(world) })),
    // The log refuses to write an entry that was damaged in memory.
    Refuse: (world) => applyStep(world, refuse(world.log, { sum: currentChecksum(world) })),
    Sync: (world) => {
      const upTo = lastPosition(world);
      const next = applyStep(world, sync(world.log, { upTo }));
      return next && { ...next, synced: upTo };
    },
    Acknowledge: (world) => applyStep(world, acknowledge(world.log, { acked: world.acked })),
    Crash: crash,
    Recover: (world) => applyStep(world, recover(world.log, { records: readBack(world) })),
    Repair: (world) => {
      const repaired = repair(world);
      return (
        repaired && applyStep(repaired, recover(repaired.log, { records: readBack(repaired) }))
      );
    },
    TakeSnapshot: takeSnapshot,
    Upload: (world, { s }: { s: number }) => uploadSegment(world, s),
    // An uploaded segment is verified, and then listed in the archive's manifest.
    List: (world, { s }: { s: number }) => {
      const intact = world.archive[s] === 'right';
      return applyStep(world, list(world.log, { range: rangeOf(world.bounds, s), intact }));
    },
    Truncate: (world, { s }: { s: number }) =>
      applyStep(world, truncate(world.log, { range: rangeOf(world.bounds, s) })),
    FlipMemory: flipMemory,
    FlipDisk: (world, { p }: { p: number }) => flipDisk(world, p),
    FlipArchive: (world, { s }: { s: number }) => flipArchive(world, s),
  },
});
