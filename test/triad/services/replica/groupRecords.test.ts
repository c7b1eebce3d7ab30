/**
 * Replaying a group's log records reproduces its image (the durable state of a replica: its ballots
 * and its log), after any sequence of protocol changes.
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
  upgradeToFirstEpoch,
  recordKinds,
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
const group = { id: 'a', members: ['a'], storage: ['a'], leaseMs: 0, driftMs: 0 };

type Change = (image: Image) => Image;
const changeArbitrary: fc.Arbitrary<Change> = fc.oneof(
  anyBallot.map((promised) => (image: Image) => ({ ...image, promised })),
  anyCommand.map((command) => (image: Image) => ({ ...image, log: image.log.append(command) })),
  fc
    .tuple(anyBallot, fc.nat(), fc.array(anyCommand, { maxLength: 4 }))
    .map(([logBallot, keepSeed, commands]) => (image: Image) => {
      const keptLength = image.log.length === 0 ? 0 : keepSeed % image.log.length;
      const isPromiseLower = compareBallots(image.promised, logBallot) < 0;
      const promised = isPromiseLower ? logBallot : image.promised;
      return { promised, logBallot, log: image.log.replaceAfter(keptLength, commands) };
    }),
);

const ballot = (epoch: number, round: number) => ({ epoch, round, replica: 'a' });

function singleRecord(records: readonly GroupRecord[]): GroupRecord {
  expect(records.length).toBe(1);
  return records[0]!;
}

const comparable = ({ promised, logBallot, log }: Image) => ({
  promised,
  logBallot,
  log: log.slice(1),
});

describe('the records of a group', () => {
  forAll([fc.array(changeArbitrary, { maxLength: 30 })], { seed, numRuns: isLong ? 500 : 150 })(
    'reproduce its image',
    (changes) => {
      const reader = new ImageReader();
      let image: Image = init(group);
      for (const applyChange of changes.map((each) => each)) {
        const after = applyChange(image);
        for (const record of encodeImageChange(image, after, 0)) reader.add(record);
        image = after;
        expect(comparable(reader.image)).toEqual(comparable(image));
      }
    },
  );

  it('start over for a new replica, which adopts the entries that it copied', () => {
    const reader = new ImageReader();
    reader.add(
      singleRecord(encodeImageChange(init(group), { ...init(group), promised: ballot(0, 3) }, 0)),
    );
    expect([reader.replica, upgradeToFirstEpoch(reader.image).promised]).toEqual([
      undefined,
      ballot(1, 3),
    ]);
    reader.add(replicaRecord('a-2'));
    expect([reader.replica, reader.image]).toEqual(['a-2', new ImageReader().image]);
    reader.add(copyRecord(0, [noop, noop]));
    reader.add(copyRecord(2, [noop]));
    const copiedImage = reader.image;
    expect([copiedImage.promised, copiedImage.log.length]).toEqual([noBallot, 3]);
    const imageInEpoch = { promised: ballot(2, 0), logBallot: ballot(2, 0), log: copiedImage.log };
    const record = singleRecord(encodeImageChange(copiedImage, imageInEpoch, 0));
    reader.add(record);
    expect([comparable(reader.image), record.body.length < 10]).toEqual([
      comparable(imageInEpoch),
      true,
    ]);
  });

  it('are rejected if they are not consecutive, or are malformed', () => {
    const log = CommandLog.of([{ kind: 'noop' }, { kind: 'noop' }]);
    const before = { ...init(group), log: CommandLog.of([{ kind: 'noop' }]) };
    const after = { ...before, log: before.log.append({ kind: 'noop' }) };
    const record = singleRecord(encodeImageChange(before, after, 1));
    const reader = new ImageReader();
    reader.add(record);
    expect(() => reader.image).toThrow('slots up to 1 are missing');
    expect(() => reader.add(record)).toThrow(Malformed);
    const newReplicaReader = new ImageReader();
    newReplicaReader.add(replicaRecord('a-2'));
    expect(() => newReplicaReader.add(record)).toThrow(Malformed);
    expect(log.length).toBe(2);
    expect(() => new ImageReader().add({ kind: 99, body: Buffer.alloc(0) })).toThrow(Malformed);
    const truncated = { kind: recordKinds.promised, body: Buffer.from([1]) };
    expect(() => new ImageReader().add(truncated)).toThrow(Malformed);
  });
});

describe('idempotency tokens', () => {
  forAll([fc.array(changeArbitrary, { maxLength: 30 })], { seed, numRuns: isLong ? 500 : 150 })(
    'map to the slots of their writes in the log, and to no others',
    (changes) => {
      const tokens = new DeduplicationTable();
      let image: Image = init(group);
      let tokenCount = 0;
      const withUniqueToken = (command: Command): Command =>
        command.kind === 'write' ? { ...command, call: `t${(tokenCount += 1)}` } : command;
      for (const applyChange of changes) {
        const after = applyChange(image);
        const previousCommands = image.log.slice(1);
        const log = CommandLog.of(
          after.log
            .slice(1)
            .map((command, i) =>
              command === previousCommands[i] ? command : withUniqueToken(command),
            ),
        );
        image = { ...after, log };
        tokens.trackLog(log, 0);
        const slotsByToken = new Map(
          log.slice(1).flatMap((each, i) => (each.kind === 'write' ? [[each.call, i + 1]] : [])),
        );
        for (let n = 1; n <= tokenCount; n += 1) {
          expect(tokens.slotOf(`t${n}`)).toBe(slotsByToken.get(`t${n}`));
        }
      }
    },
  );
});
