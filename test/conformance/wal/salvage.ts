/**
 * Salvages a damaged log with production code. `LogScanResult` classifies the damage and withholds the
 * records after it, `DamageMap` decides whether the tail may be dropped, and logRepair patches the
 * other records.
 */
import * as logRepair from '../../../src/protocol/logRepair.ts';
import { DamageMap } from '../../../src/storage/log/damageMap.ts';
import type { LogEntry } from '../../../src/storage/log/log.ts';
import { LogScanResult } from '../../../src/storage/log/logScanResult.ts';
import {
  encodeCover,
  encodeRepair,
  encodeVerdict,
  internalKind,
} from '../../../src/storage/log/internalRecords.ts';
import { checksum, noGroup } from '../../../src/storage/log/record.ts';
import type { RecordHeader } from '../../../src/storage/log/record.ts';
import { readBack } from './disk.ts';
import type { DiskRecord, World } from './disk.ts';

const group = 1;

const entryOf = (text: string): LogEntry => {
  const body = Buffer.from(text);
  return { group, kind: 0, body, sum: checksum(body) };
};
const right = entryOf('right');
const wrong = entryOf('wrong');

function headerOf(
  fields: Pick<RecordHeader, 'group' | 'kind' | 'position' | 'through'>,
): RecordHeader {
  const before = { group: noGroup, kind: 0, slot: 0 };
  return { ...fields, slot: 0, back: 0, before, previous: 0, bodySum: 0, bodyLength: 0, sum: 0 };
}

/** Appends one of the log's bookkeeping records, after a sync of everything before it. */
function append(reading: LogScanResult, kind: number, body: Buffer): void {
  const { position } = reading.chain;
  const header = headerOf({ group: noGroup, kind, position, through: position - 1 });
  reading.add({ position, valid: true, whole: true, header, body, end: 0 });
}

function open(world: World): LogScanResult {
  const reading = new LogScanResult();
  for (const { position, through, valid, whole } of readBack(world)) {
    const header = headerOf({ group, kind: right.kind, position, through });
    reading.add({ position, valid, whole, header, ...(valid && { body: right.body }), end: 0 });
  }
  const { damageWithoutVerdict: unjudged } = reading;
  if (unjudged.length > 0) append(reading, internalKind.verdict, encodeVerdict(unjudged));
  return reading;
}

/** The peers offer a damaged and an intact copy of each acknowledged record. */
function patchCorrupt(reading: LogScanResult, acked: number): void {
  const corrupt = reading.damage.filter(({ reason }) => reason === 'corrupt');
  let state = logRepair.init<Uint8Array>(
    new Map(corrupt.map((record) => [record.position, [right.sum]])),
  );
  for (const { position } of corrupt) {
    for (const copy of position <= acked ? [wrong, right] : [])
      state = logRepair.receive(state, { position, copy })?.state ?? state;
  }
  for (const { position } of corrupt) {
    const step = logRepair.patch(state, { position });
    for (const { copy } of step?.outputs ?? [])
      append(
        reading,
        internalKind.repair,
        encodeRepair({ position, entry: { ...right, ...copy } }),
      );
    state = step?.state ?? state;
  }
}

const damageOf = ({ damage, lastPositions: lastOf, doubts }: LogScanResult): DamageMap =>
  new DamageMap(damage, lastOf, doubts);

/** The records that the replica continues with, by position; none if it has to be rebuilt. */
export function salvage(world: World): ReadonlyMap<number, DiskRecord> {
  const reading = open(world);
  if (!damageOf(reading).isTorn(group)) patchCorrupt(reading, world.acked);
  const damage = damageOf(reading);
  const salvaged = new Map<number, DiskRecord>();
  if (damage.affects(group)) {
    if (!damage.isTorn(group)) return salvaged;
    append(reading, internalKind.doubt, encodeCover({ group, position: reading.chain.position }));
  }
  const isReliable = reading.reliabilityFilter();
  for (const { position, valid } of readBack(world)) {
    if (!isReliable(right, position)) continue;
    const copy = reading.repairs.get(position)?.entry;
    if (valid) salvaged.set(position, world.file[position - world.start]!);
    else if (copy !== undefined)
      salvaged.set(position, { body: copy.body.toString(), sum: 'right', through: 0, whole: true });
  }
  return salvaged;
}
