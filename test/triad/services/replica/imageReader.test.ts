/**
 * Tests log truncation on disk and in memory. Whichever records the truncation rule removes,
 * reading the rest must reproduce the replica's image (its durable ballots and log) and all of its
 * idempotency tokens. In the records, `base` is the last truncated slot and `kept` is the durable
 * commit index.
 */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { compareBallots, noBallot } from '../../../../src/protocol/paxos/replication/ballot.ts';
import { CommandLog, noop } from '../../../../src/protocol/paxos/replication/commandLog.ts';
import type { Command } from '../../../../src/protocol/paxos/replication/commandLog.ts';
import { init } from '../../../../src/protocol/paxos/replication/state.ts';
import type { Image } from '../../../../src/protocol/paxos/replication/state.ts';
import {
  copyRecord,
  checkpointRecord,
  durableCommitRecord,
  encodeImageChange,
  replicaRecord,
} from '../../../../src/services/replica/groupRecords.ts';
import type { GroupRecord } from '../../../../src/services/replica/groupRecords.ts';
import { ImageReader } from '../../../../src/services/replica/imageReader.ts';
import { DeduplicationTable } from '../../../../src/services/replica/deduplicationTable.ts';
import { Malformed } from '../../../../src/platform/bytes.ts';
import { anyBallot, anyCommand } from './arbitraries.ts';
import { isLong } from '../../../tier.ts';
import { forAll } from '../../../forAll.ts';

const seed = Number(process.env['BISIM_SEED'] ?? 1);
const numRuns = isLong ? 100_000 : 100;
const group = { id: 'a', members: ['a'], storage: ['a'], leaseMs: 0, driftMs: 0 };
const configuration = { epoch: 1, members: ['a'], storage: ['a'], opened: 0 };

type Operation =
  | { readonly kind: 'promise'; readonly ballot: Image['promised'] }
  | { readonly kind: 'append'; readonly command: Command }
  | {
      readonly kind: 'join';
      readonly ballot: Image['promised'];
      /** Selects how many of the uncommitted entries the join keeps. */
      readonly keep: number;
      readonly commands: readonly Command[];
    }
  /**
   * `commit` advances the commit index, and `truncate` the truncation point, by `fraction` of the
   * possible distance.
   */
  | { readonly kind: 'commit' | 'truncate' | 'restart'; readonly fraction: number }
  /** Writes a checkpoint, and removes `fraction` of the oldest records that may be removed. */
  | { readonly kind: 'checkpoint'; readonly fraction: number };

const fraction = fc.double({ min: 0, max: 1, noNaN: true });
const operation: fc.Arbitrary<Operation> = fc.oneof(
  fc.record({ kind: fc.constant('promise' as const), ballot: anyBallot }),
  {
    weight: 4,
    arbitrary: fc.record({ kind: fc.constant('append' as const), command: anyCommand }),
  },
  fc.record({
    kind: fc.constant('join' as const),
    ballot: anyBallot,
    keep: fc.nat(),
    commands: fc.array(anyCommand, { maxLength: 4 }),
  }),
  fc.record({ kind: fc.constantFrom('commit' as const, 'truncate' as const), fraction }),
  fc.record({ kind: fc.constantFrom('checkpoint' as const, 'restart' as const), fraction }),
);

/** A replica's image, together with those of its records that are still on disk. */
class StoredReplica {
  image: Image = init(group);
  records: GroupRecord[] = [];
  tokens = new DeduplicationTable();
  commit = 0;
  truncationPoint = 0;
  #tokenCount = 0;

  apply(nextOperation: Operation): void {
    const { image } = this;
    const { length } = image.log;
    switch (nextOperation.kind) {
      case 'promise':
        return this.#change({ ...image, promised: nextOperation.ballot });
      case 'append':
        return this.#change({
          ...image,
          log: image.log.append(this.#withUniqueToken(nextOperation.command)),
        });
      case 'join': {
        const keptLength = this.commit + (nextOperation.keep % (length - this.commit + 1));
        const isPromiseLower = compareBallots(image.promised, nextOperation.ballot) < 0;
        const promised = isPromiseLower ? nextOperation.ballot : image.promised;
        const commands = nextOperation.commands.map((command) => this.#withUniqueToken(command));
        const log = image.log.replaceAfter(keptLength, commands);
        return this.#change({ promised, logBallot: nextOperation.ballot, log });
      }
      case 'commit':
        this.commit += Math.round(nextOperation.fraction * (length - this.commit));
        return;
      case 'truncate':
        this.truncationPoint += Math.round(
          nextOperation.fraction * (this.commit - this.truncationPoint),
        );
        this.image = { ...image, log: image.log.truncate(this.truncationPoint) };
        this.records.push(durableCommitRecord(this.commit, this.truncationPoint));
        return;
      case 'checkpoint':
        return this.#checkpoint(nextOperation.fraction);
      case 'restart': {
        const recovered = this.read();
        this.image = recovered;
        this.truncationPoint = recovered.log.base;
        this.tokens = new DeduplicationTable(recovered.tokens);
        this.tokens.trackLog(recovered.log, this.commit);
      }
    }
  }

  #change(after: Image): void {
    this.records.push(...encodeImageChange(this.image, after, this.commit));
    this.image = after;
    this.tokens.trackLog(after.log, this.commit);
  }

  /** Gives each write a unique idempotency token, as clients do. */
  #withUniqueToken(command: Command): Command {
    if (command.kind !== 'write') return command;
    return { ...command, call: `t${(this.#tokenCount += 1)}` };
  }

  #checkpoint(fraction: number): void {
    const base = this.truncationPoint;
    const { promised, logBallot } = this.image;
    const tokens = this.tokens.tokensThrough(base);
    const metadata = { promised, logBallot, base, kept: this.commit, configuration, tokens };
    const firstNeededIndex = this.records.findIndex(({ slot }) => slot > base);
    const removableCount = firstNeededIndex < 0 ? this.records.length : firstNeededIndex;
    this.records.push(checkpointRecord({ replica: 'a', ...metadata }));
    this.records.splice(0, Math.round(fraction * removableCount));
  }

  read() {
    const reader = new ImageReader();
    for (const { kind, body } of this.records) reader.add({ kind, body });
    return reader.image;
  }

  get tokenSlots(): readonly (number | undefined)[] {
    return Array.from({ length: this.#tokenCount }, (_, n) => this.tokens.slotOf(`t${n + 1}`));
  }
}

describe('the records of a group after truncation', () => {
  forAll([fc.array(operation, { maxLength: 40 })], { seed, numRuns })(
    'reproduce its image, and the idempotency tokens of the truncated slots',
    (operations) => {
      const stored = new StoredReplica();
      for (const nextOperation of operations) {
        stored.apply(nextOperation);
        const recovered = stored.read();
        const { promised, logBallot, log } = stored.image;
        expect([recovered.promised, recovered.logBallot]).toEqual([promised, logBallot]);
        expect([recovered.log.length, recovered.log.base >= log.base]).toEqual([log.length, true]);
        expect(recovered.log.slice(recovered.log.base + 1)).toEqual(
          log.slice(recovered.log.base + 1),
        );
        const tokens = new DeduplicationTable(recovered.tokens);
        tokens.trackLog(recovered.log, recovered.log.base);
        const recoveredSlots = stored.tokenSlots.map((_, n) => tokens.slotOf(`t${n + 1}`));
        expect(recoveredSlots).toEqual(stored.tokenSlots);
      }
    },
  );

  it.each([
    ['a copy', { epoch: 0, members: [], storage: [] }, 9],
    ['a log member', { epoch: 2, members: ['a', 'b'], storage: ['a'] }, 9],
    ['a storage member', { epoch: 2, members: ['a', 'b'], storage: ['a', 'b'] }, 0],
  ])('show which tokens %s of version 0.4 may have skipped', (_, membership, forgotten) => {
    const reader = new ImageReader();
    const metadata = { promised: noBallot, logBallot: noBallot, base: 9, kept: 9, tokens: [] };
    reader.add(
      checkpointRecord({ replica: 'b', ...metadata, configuration: { ...membership, opened: 0 } }),
    );
    expect(new DeduplicationTable(reader.image.tokens).forgotten).toBe(forgotten);
  });

  // A replica that started from a snapshot has no records for the slots before it.
  it('start after a snapshot, and continue with the entries copied after it', () => {
    const reader = new ImageReader();
    reader.add(replicaRecord('a-2'));
    const tokens = [{ token: 't', slot: 7 }];
    const metadata = { promised: noBallot, logBallot: noBallot, base: 9, kept: 9, tokens };
    reader.add(checkpointRecord({ replica: 'a-2', ...metadata, configuration }));
    reader.add(copyRecord(9, [noop, noop]));
    const { log, kept: commit, tokens: recoveredTokens } = reader.image;
    expect([log.base, log.length, commit, recoveredTokens]).toEqual([9, 11, 9, tokens]);
  });

  // The next change may start at exactly the slot where the first one was interrupted.
  it('do not mistake part of a large change that a crash interrupted for part of the next one', () => {
    const value = 'x'.repeat(1 << 20);
    const command = (call: string): Command => ({ kind: 'write', call, key: 'k', value });
    const commands = Array.from({ length: 9 }, () => command('b'));
    const ballot = { epoch: 1, round: 2, replica: 'a' };
    const [interrupted, stored] = [new StoredReplica(), new StoredReplica()];
    for (const each of [interrupted, stored]) each.apply({ kind: 'append', command: command('a') });
    interrupted.apply({ kind: 'join', ballot, keep: 1, commands });
    const partialRecord = interrupted.records[1]!;
    stored.records.push(partialRecord);
    for (let slot = 2; slot <= partialRecord.slot; slot += 1) {
      stored.apply({ kind: 'append', command: command('c') });
    }
    stored.apply({ kind: 'join', ballot, keep: partialRecord.slot, commands });
    expect(stored.read().log.slice(1)).toEqual(stored.image.log.slice(1));
  });

  it('may start with a checkpoint that precedes missing slots, if those are no longer needed', () => {
    const write = (slot: number): GroupRecord => {
      const log = CommandLog.of(Array.from({ length: slot }, () => noop));
      const before = { promised: noBallot, logBallot: noBallot, log: log.truncate(0) };
      return encodeImageChange(before, { ...before, log: log.append(noop) }, 0)[0]!;
    };
    const metadata = {
      replica: 'a',
      promised: noBallot,
      logBallot: noBallot,
      configuration,
      tokens: [],
    };
    const reader = new ImageReader();

    // The record of slot 2 was written before the first checkpoint, and was removed with the other
    // old records.
    reader.add(checkpointRecord({ ...metadata, base: 1, kept: 1 }));
    reader.add(write(2));
    reader.add(checkpointRecord({ ...metadata, base: 2, kept: 2 }));

    expect(reader.image.log).toMatchObject({ base: 2, length: 3 });
  });

  it('are rejected if a slot that is still needed is missing', () => {
    const stored = new StoredReplica();
    for (let slot = 1; slot <= 4; slot += 1) {
      stored.apply({ kind: 'append', command: { kind: 'noop' } });
    }
    stored.apply({ kind: 'commit', fraction: 0.5 });
    stored.apply({ kind: 'truncate', fraction: 1 });
    expect(stored.truncationPoint).toBe(2);
    stored.apply({ kind: 'checkpoint', fraction: 1 });
    expect(stored.read().log.base).toBe(2);
    stored.records.splice(0, 1);
    expect(() => stored.read()).toThrow(Malformed);
  });

  it('are rejected if the checkpoint that allowed a deletion is lost', () => {
    const stored = new StoredReplica();
    const write = (): void =>
      stored.apply({ kind: 'append', command: { kind: 'write', call: '', key: 'k', value: 'v' } });
    write();
    write();
    stored.apply({ kind: 'checkpoint', fraction: 0 });
    write();
    stored.apply({ kind: 'commit', fraction: 1 });
    stored.apply({ kind: 'truncate', fraction: 1 });
    stored.apply({ kind: 'checkpoint', fraction: 0 });
    stored.records.splice(0, 2);
    expect(stored.read().tokens).toHaveLength(3);
    stored.records.pop();
    expect(() => stored.read()).toThrow('slots up to 2 are missing');
  });

  it(
    'store a large change in several records, which take effect together or not at all',
    { tags: 'slow' },
    () => {
      const value = 'x'.repeat(1 << 20);
      const command = (call: string): Command => ({ kind: 'write', call, key: 'k', value });
      const stored = new StoredReplica();
      stored.apply({ kind: 'append', command: command('a') });
      const commands = Array.from({ length: 9 }, () => command('b'));
      const ballot = { epoch: 1, round: 2, replica: 'a' };
      stored.apply({ kind: 'join', ballot, keep: 1, commands });
      expect(stored.records.length).toBeGreaterThan(4);
      const allRecords = stored.records;
      for (let survivingCount = 1; survivingCount < allRecords.length; survivingCount += 1) {
        stored.records = allRecords.slice(0, survivingCount);
        expect([stored.read().log.length, stored.read().logBallot.round]).toEqual([1, 0]);
      }
      stored.records = allRecords;
      expect([stored.read().log.length, stored.read().logBallot.round]).toEqual([10, 2]);
      stored.apply({ kind: 'commit', fraction: 1 });
      stored.apply({ kind: 'truncate', fraction: 1 });
      for (let removedCount = 0; removedCount < allRecords.length; removedCount += 1) {
        stored.apply({ kind: 'checkpoint', fraction: 1 / (allRecords.length - removedCount) });
        expect([stored.read().log.length, stored.read().logBallot.round]).toEqual([10, 2]);
      }
    },
  );
});
