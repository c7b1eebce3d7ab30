/**
 * Tests salvaging the body of a log record whose header is damaged. The body may be used for repair
 * only if it is the one that was written there.
 */
import { expect, it } from 'vitest';
import { LogFile } from '../../../../src/storage/log/logFile.ts';
import {
  bodyChecksumOffset,
  checksum,
  headerBytes,
  writeRecord,
} from '../../../../src/storage/log/record.ts';
import { segmentName } from '../../../../src/storage/log/segment.ts';
import { SimulatedDisk } from '../../../simulation/disk.ts';
import { options } from './logModel.ts';

const bodies = ['record 1', 'record 2', 'record 3'].map((text) => Buffer.from(text));
/** The group, kind and slot of the second record, which the tests damage. */
const owner = { group: 1, kind: 1, slot: 2 };
const open = (disk: SimulatedDisk): Promise<LogFile> =>
  LogFile.open(disk, { ...options, segmentBytesMax: 1 << 20, onRecord: () => undefined });

/** Returns the body salvaged from the second record after `damage` has changed its bytes. */
async function salvageAfter(damage: (record: Buffer) => unknown): Promise<string | undefined> {
  const disk = new SimulatedDisk();
  const originalLog = await open(disk);
  for (const [i, body] of bodies.entries())
    await originalLog.append({ ...owner, slot: i + 1, body, sum: checksum(body) });
  await originalLog.close();
  const file = disk.files.get(segmentName(1))!;
  const offset = file.cached.indexOf(bodies[1]!);
  damage(file.cached.subarray(offset - headerBytes, offset + bodies[1]!.length));
  file.durable = Buffer.from(file.cached);
  const log = await open(disk);
  expect(log.damage).toMatchObject([{ ...owner, reason: 'corrupt' }]);
  const [found] = await log.salvage.salvageDamaged(log.damage);
  await log.close();
  return found?.body && Buffer.from(found.body).toString();
}

it('salvages the body if a header byte outside the body checksum is damaged', async () => {
  for (let offset = 0; offset < headerBytes; offset += 1) {
    const expected =
      offset >= bodyChecksumOffset && offset < bodyChecksumOffset + 4 ? undefined : 'record 2';
    expect(await salvageAfter((record) => (record[offset]! ^= 1)), `byte ${offset}`).toBe(expected);
  }
});

it('rejects a record that was misdirected from another segment', async () => {
  const body = Buffer.from('stranger');
  const links = {
    position: 2,
    durableThrough: 1,
    groupBackDistance: 1,
    previousOwner: owner,
    previousHeaderSum: 0,
  };
  const fields = { ...owner, ...links, bodySum: checksum(body) };
  const overwrite = (record: Buffer): number => writeRecord(record, 0, { fields, body, salt: 7 });
  expect(await salvageAfter(overwrite)).toBeUndefined();
});

it('rejects an erased record, although four 0xff bytes are their own checksum', async () => {
  expect(await salvageAfter((record) => record.fill(0xff))).toBeUndefined();
});
