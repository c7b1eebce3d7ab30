/**
 * A replica's state as records of its node's log: what a step changed, and what must be carried on
 * where older records leave the disk.
 */
import type { Opening, State } from '../../protocol/membership/state.ts';
import { CommandLog } from '../../protocol/replication/commandLog.ts';
import type { Command } from '../../protocol/replication/commandLog.ts';
import { image } from '../../protocol/replication/operators.ts';
import type { Kept, LogEntry } from '../../storage/log/log.ts';
import type { Floor } from './truncationFloor.ts';
import { entryOf, imageRecord, recordsOf } from './groupRecords.ts';
import type { GroupRecord } from './groupRecords.ts';
import type { Tokens } from './tokens.ts';

interface ReplicaRecordsOptions {
  readonly group: number;
  /** Whether the region has an archive: nothing leaves the disk without one. */
  readonly archives: boolean;
  readonly floor: Floor;
  readonly tokens: Tokens;
  /** What a replica that waits has copied, after what it took up. */
  readonly copied: () => readonly Command[];
  readonly recordBytes: number | undefined;
}

export type Records = readonly GroupRecord[];

const nothing = (): void => undefined;

/** Of records that were appended in order; where the log has stopped, nothing more becomes durable. */
export function whenDurable(written: readonly Promise<unknown>[], durable: () => void): void {
  const last = written.at(-1);
  if (last === undefined) throw new Error('replica: a write changes the image');
  for (const each of written) if (each !== last) each.catch(nothing);
  last.then(durable, nothing);
}

export function openingOf({ epoch, opened, group }: State): Opening {
  return { epoch, opened, members: group.members, storage: group.storage };
}

export class ReplicaRecords {
  readonly #o: ReplicaRecordsOptions;

  constructor(o: ReplicaRecordsOptions) {
    this.#o = o;
  }

  /** What a step changed of the durable image, in order. */
  of(before: State, after: State): readonly GroupRecord[] {
    // It took up behind a copy: there is nothing before that.
    if (after.log.base > before.log.base) return [this.#image(after, after.log.base)];
    const had = image(before);
    const entered = before.epoch === 0 && after.epoch > 0;
    const log = entered ? CommandLog.of(this.#o.copied(), before.commit) : before.log;
    return recordsOf({ ...had, log }, image(after), before.commit, this.#o.recordBytes);
  }

  entries(records: Records): readonly LogEntry[] {
    return records.map((record) => entryOf(this.#o.group, record));
  }

  /** All that is known beside the log after a slot. */
  #image(state: State, base: number): GroupRecord {
    const { floor, tokens } = this.#o;
    const { promised, logBallot } = state;
    return imageRecord({
      replica: state.group.id,
      promised,
      logBallot,
      base,
      kept: Math.max(base, floor.kept),
      configuration: openingOf(state),
      tokens: tokens.writtenThrough(base),
    });
  }

  /** What an image takes beside a few names. */
  get carriedBytes(): number {
    return this.#o.tokens.bytes;
  }

  /** What the log of the node needs to know before it drops records of this replica. */
  kept(state: State): Kept {
    const { archives, floor, group } = this.#o;
    const { needless } = floor;
    const image = (): LogEntry => entryOf(group, this.#image(state, needless));
    return {
      archived: archives ? needless : 0,
      snapshot: needless,
      needed: needless + 1,
      get image() {
        return image();
      },
    };
  }
}
