/**
 * Turns a replica's state into records of its node's log: the changes made by each step, and the
 * checkpoint that is written before older records are deleted.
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
  /** Whether the region has an archive. Without one, no record is ever deleted. */
  readonly archives: boolean;
  readonly floor: Floor;
  readonly tokens: Tokens;
  /** The entries that a future member has copied, after any slots that it skipped. */
  readonly copied: () => readonly Command[];
  readonly recordBytes: number | undefined;
}

export type Records = readonly GroupRecord[];

const nothing = (): void => undefined;

/**
 * Calls back once all appends, made in order, are durable. Never calls back if the log has failed.
 */
export function whenDurable(written: readonly Promise<unknown>[], durable: () => void): void {
  const last = written.at(-1);
  if (last === undefined) throw new Error('replica: a write must change the image');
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

  /** Returns the records, in order, for a step's changes to the durable state. */
  of(before: State, after: State): readonly GroupRecord[] {
    // The replica skipped ahead during catch-up, so a checkpoint replaces all earlier records.
    if (after.log.base > before.log.base) return [this.#image(after, after.log.base)];
    const had = image(before);
    const entered = before.epoch === 0 && after.epoch > 0;
    const log = entered ? CommandLog.of(this.#o.copied(), before.commit) : before.log;
    return recordsOf({ ...had, log }, image(after), before.commit, this.#o.recordBytes);
  }

  entries(records: Records): readonly LogEntry[] {
    return records.map((record) => entryOf(this.#o.group, record));
  }

  /** A checkpoint of all state except the log entries after `base`. */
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

  /** The approximate size of a checkpoint, which consists mostly of idempotency tokens. */
  get carriedBytes(): number {
    return this.#o.tokens.bytes;
  }

  /**
   * Tells the node's log which of this replica's records it must retain, and provides the
   * checkpoint.
   */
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
