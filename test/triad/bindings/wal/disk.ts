/**
 * The simulated disk and archive on which a write-ahead log is checked against specs/wal/Wal.tla.
 * Record bodies and checksums are abstracted to flags, and a checksum matches a body if the two
 * flags are equal.
 *
 * Invariant: The disk changes only through the code's outputs, a crash, or damage.
 */
import type {
  Limits,
  LogRecord,
  Output,
  Range,
  ReadRecord,
  State,
} from '../../../../src/protocol/wal.ts';

export type Flag = 'right' | 'wrong';

export interface DiskRecord {
  readonly body: string;
  readonly sum: string;
  readonly through: number; // The last position that was synced when this record was written.
  readonly whole: boolean; // False if a crash cut the record short.
}
export interface Bounds extends Limits {
  readonly segmentSize: number;
  readonly crashMax: number;
  readonly flipMax: number;
}
export interface World {
  readonly bounds: Bounds;
  /** The state of the code under test. */
  readonly log: State;
  /** The log file as the page cache shows it, including records that are not yet synced. */
  readonly file: readonly DiskRecord[];
  /** The position of the file's first record. It is stored separately, as in a real file's name. */
  readonly start: number;
  /** The last position that would survive a crash. */
  readonly synced: number;
  /** The highest position that has been acknowledged. */
  readonly acked: number;
  readonly archive: Readonly<Record<number, 'none' | Flag>>;
  /** The segments listed in the archive's manifest. */
  readonly listed: readonly number[];
  readonly crashes: number;
  /** The number of bit flips so far. */
  readonly flips: number;
}

export const lastPosition = ({ start, file }: World): number => start + file.length - 1;

/** Reads the file as the code does: every record, with the result of verifying its checksum. */
export function readBack({ start, file }: World): ReadRecord[] {
  return file.map(({ body, sum, through, whole }, index) => {
    const valid = whole && body === sum;
    return { position: start + index, body, sum, through, valid, whole };
  });
}

const toDiskRecord = ({ body, sum, through }: LogRecord): DiskRecord => ({
  body: body as string,
  sum: sum as string,
  through,
  whole: true,
});

/** Returns the log positions that a segment covers. */
export const rangeOf = ({ segmentSize }: Bounds, segment: number): Range => ({
  from: (segment - 1) * segmentSize + 1,
  to: segment * segmentSize,
});

const segmentOf = ({ segmentSize }: Bounds, { to }: Range): number => to / segmentSize;

/** Applies one of the code's outputs to the disk and the archive. */
export function perform(world: World, output: Output): World {
  switch (output.kind) {
    case 'persist':
      return { ...world, file: [...world.file, toDiskRecord(output.record)] };
    case 'reply':
      return { ...world, acked: output.upTo };
    case 'rewrite': {
      const file = world.file.slice(0, output.last - world.start + 1);
      return { ...world, file, synced: world.start + file.length - 1 };
    }
    case 'list':
      return { ...world, listed: [...world.listed, segmentOf(world.bounds, output.range)] };
    case 'drop':
      return {
        ...world,
        start: output.upTo + 1,
        file: world.file.slice(output.upTo - world.start + 1),
      };
    case 'stop':
      return world;
    case 'upload':
      throw new Error('uploads are performed by the archiver: see archiving.ts');
  }
}
