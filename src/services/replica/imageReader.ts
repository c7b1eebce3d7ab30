/**
 * Rebuilds a replica's durable state (its "image") by replaying its write-ahead log records, which
 * src/services/replica/groupRecords.ts defines. The oldest records may have been deleted, in which
 * case a later checkpoint must cover the missing slots. Only that holds their tokens and membership.
 *
 * Invariant: If only records of truncated slots were deleted, and only after a checkpoint, the
 * result equals that of replaying all records, from the log's first remaining slot onwards.
 */
import type { Records } from '../../protocol/emptyCopy.ts';
import type { EpochStart } from '../../protocol/paxos/membership/state.ts';
import { compareBallots, noBallot } from '../../protocol/paxos/replication/ballot.ts';
import type { Ballot } from '../../protocol/paxos/replication/ballot.ts';
import { CommandLog } from '../../protocol/paxos/replication/commandLog.ts';
import type { Command } from '../../protocol/paxos/replication/commandLog.ts';
import type { Image } from '../../protocol/paxos/replication/state.ts';
import { ByteReader, Malformed } from '../../platform/bytes.ts';
import { readBallot, readCommand } from './commandCodec.ts';
import { readImageMetadata, recordKinds } from './groupRecords.ts';
import type { GroupRecord } from './groupRecords.ts';
import { DeduplicationTable, markGap } from './deduplicationTable.ts';
import type { TokenSlot } from './deduplicationTable.ts';

/** A replica's state as recovered from its records. */
export interface GroupImage extends Image {
  /** The durable commit index: the number of slots that the records declare committed. */
  readonly kept: number;
  /** The idempotency tokens of truncated slots. */
  readonly tokens: readonly TokenSlot[];
  /**
   * The latest membership among the truncated slots. Undefined means the group's initial
   * membership.
   */
  readonly configuration: EpochStart | undefined;
}

/**
 * The entries after slot `start` of a suffix that spans several records and is not complete yet.
 */
interface StagedSuffix {
  readonly start: number;
  readonly entries: Command[];
}

export class ImageReader {
  #replica: string | undefined;
  #promised: Ballot = noBallot;
  #logBallot: Ballot = noBallot;
  /** The slot before the first command, or undefined until a record determines it. */
  #base: number | undefined;
  #commands: Command[] = [];
  /**
   * True once the replica's very first record has been seen. No records were deleted then, so no
   * slot may be missing.
   */
  #hasFirstRecord = false;
  #staged: StagedSuffix | undefined;
  /** The last slot that was skipped, and that no checkpoint has covered since, or 0. */
  #missingThrough = 0;
  #durableCommit = 0;
  #tokens = new DeduplicationTable();
  #configuration: EpochStart | undefined;
  #recordCount = 0;
  #startsWithName = false;
  #copiedCount = 0;

  get records(): Omit<Records, 'showsDamage'> {
    return {
      count: this.#recordCount,
      startsWithName: this.#startsWithName,
      copiedCount: this.#copiedCount,
    };
  }

  add(record: Omit<GroupRecord, 'slot'>): void {
    const lengthBefore = this.#length;
    this.#apply(record);
    const { kind } = record;
    if (this.#recordCount === 0)
      this.#startsWithName = kind === recordKinds.replica && this.#replica !== '';
    this.#recordCount += 1;
    // A checkpoint that skips ahead extends the log, and one that truncation writes does not.
    const isProgress = this.#length > lengthBefore || kind === recordKinds.kept;
    if (isProgress && this.#promised.epoch === 0) this.#copiedCount += 1;
  }

  #apply({ kind, body }: Omit<GroupRecord, 'slot'>): void {
    const reader = new ByteReader(body);
    switch (kind) {
      case recordKinds.promised:
        this.#promised = readBallot(reader);
        break;
      case recordKinds.append:
        this.#append(reader.count(), readCommand(reader));
        break;
      case recordKinds.suffix:
        this.#setLogBallot(readBallot(reader));
        this.#replaceSuffix(reader.count(), reader.list(readCommand));
        break;
      case recordKinds.replica:
        this.#startReplica(reader.text());
        break;
      case recordKinds.kept:
        this.#applyDurableCommit(reader.count(), reader.count());
        break;
      case recordKinds.image:
        this.#applyCheckpoint(reader);
        break;
      case recordKinds.staged:
        this.#stage(reader.count(), reader.list(readCommand));
        break;
      case recordKinds.joined:
        this.#setLogBallot(readBallot(reader));
        this.#applyStaged(reader.count(), reader.count());
        break;
      default:
        throw new Malformed(`unknown group record kind: ${kind}`);
    }
    reader.end();
  }

  #startReplica(replica: string): void {
    this.#hasFirstRecord = true;
    this.#replica = replica;
    this.#promised = noBallot;
    this.#logBallot = noBallot;
    this.#base = 0;
    this.#commands = [];
    this.#staged = undefined;
    this.#missingThrough = 0;
    this.#durableCommit = 0;
    this.#tokens = new DeduplicationTable();
    this.#configuration = undefined;
  }

  /** The replica that owns these records. Undefined for older logs, which do not name it. */
  get replica(): string | undefined {
    return this.#replica;
  }

  /** The durable commit index: the number of slots that the records declare committed. */
  get kept(): number {
    return this.#durableCommit;
  }

  get #length(): number {
    return (this.#base ?? 0) + this.#commands.length;
  }

  /**
   * Moves past a gap left by deleted records, which can occur even after a checkpoint. A later
   * checkpoint must cover the skipped slots, or the `image` getter throws.
   */
  #skipThrough(lastSkippedSlot: number): void {
    if (this.#base !== undefined && lastSkippedSlot <= this.#length) return;
    if (this.#hasFirstRecord) throw new Malformed(`slot ${lastSkippedSlot} is missing`);
    this.#restartAfter(lastSkippedSlot);
  }

  #restartAfter(slot: number): void {
    this.#base = slot;
    this.#commands = [];
    this.#missingThrough = slot;
  }

  #append(slot: number, command: Command): void {
    this.#skipThrough(slot - 1);
    if (slot !== this.#length + 1) {
      throw new Malformed(`slot ${slot} follows slot ${this.#length}`);
    }
    this.#commands.push(command);
  }

  #setLogBallot(logBallot: Ballot): void {
    this.#logBallot = logBallot;
    if (compareBallots(logBallot, this.#promised) > 0) this.#promised = logBallot;
  }

  #replaceSuffix(prefixLength: number, entries: readonly Command[]): void {
    this.#skipThrough(prefixLength);
    if (prefixLength < (this.#base ?? 0)) {
      // The new suffix starts before the first slot read so far, so it replaces all commands.
      this.#base = prefixLength;
      this.#commands = [];
      this.#missingThrough = Math.min(this.#missingThrough, prefixLength);
    }
    this.#commands.length = prefixLength - (this.#base ?? 0);
    for (const command of entries) this.#commands.push(command);
  }

  #stage(start: number, entries: readonly Command[]): void {
    const staged = this.#staged;
    const isContiguous = staged !== undefined && staged.start + staged.entries.length === start;
    if (!isContiguous) this.#staged = { start, entries: [...entries] };
    else for (const command of entries) staged.entries.push(command);
  }

  /**
   * Replaces the slots after the common prefix with the staged ones, which end at slot `end`. The
   * first staged records may have been deleted.
   */
  #applyStaged(prefixLength: number, end: number): void {
    const { start, entries } = this.#staged ?? { start: end, entries: [] };
    this.#staged = undefined;
    if (start + entries.length !== end) throw new Malformed('a staged record is missing');
    // Skip earlier staged entries, which may be left from a write that a crash interrupted.
    if (start <= prefixLength)
      return this.#replaceSuffix(prefixLength, entries.slice(prefixLength - start));
    this.#restartAfter(start);
    this.#commands = entries;
  }

  #applyDurableCommit(durableCommit: number, base: number): void {
    this.#durableCommit = Math.max(this.#durableCommit, durableCommit);
    this.#truncate(base);
  }

  #applyCheckpoint(reader: ByteReader): void {
    const metadata = readImageMetadata(reader);
    const {
      replica,
      promised,
      logBallot,
      base,
      kept: durableCommit,
      configuration,
      tokens,
    } = metadata;
    this.#replica = replica;
    this.#promised = promised;
    this.#logBallot = logBallot;
    // A replica that skipped ahead during catch-up has no slots before the base.
    if (this.#base === undefined || base > this.#length) this.#restartAfter(base);
    this.#durableCommit = Math.max(this.#durableCommit, durableCommit);
    this.#truncate(base);
    if (base >= this.#missingThrough) this.#missingThrough = 0;
    const { epoch, members, storage } = configuration;
    const isLogMember = members.includes(replica) && !storage.includes(replica);
    // Versions up to 0.4 did not mark the tokens that a log replica had skipped.
    const mayHaveSkipped = isLogMember || (epoch === 0 && tokens.length === 0);
    this.#tokens = new DeduplicationTable(mayHaveSkipped ? markGap(tokens, base) : tokens);
    this.#configuration = configuration;
  }

  /**
   * Truncates the log, but retains the idempotency tokens and configuration of the dropped slots.
   */
  #truncate(base: number): void {
    if (this.#base === undefined || base <= this.#base) return;
    this.#skipThrough(base);
    const count = base - this.#base;
    const first = this.#base + 1;
    const dropped = this.#commands.splice(0, count);
    this.#base = base;
    const tokens: TokenSlot[] = [];
    for (const [index, command] of dropped.entries()) {
      const slot = first + index;
      if (command.kind === 'write') tokens.push({ token: command.call, slot });
      if (command.kind !== 'reconfigure') continue;
      const { epoch, members, storage } = command;
      this.#configuration = { epoch: epoch + 1, members, storage, opened: slot };
    }
    this.#tokens.restore(tokens);
  }

  /** Throws if slots are missing, as when a disk has lost the checkpoint that allowed their deletion. */
  get image(): GroupImage {
    const base = this.#base ?? 0;
    if (this.#missingThrough > 0)
      throw new Malformed(`slots up to ${this.#missingThrough} are missing`);
    return {
      promised: this.#promised,
      logBallot: this.#logBallot,
      log: CommandLog.of(this.#commands, base),
      kept: this.#durableCommit,
      tokens: this.#tokens.tokensThrough(base),
      configuration: this.#configuration,
    };
  }
}
