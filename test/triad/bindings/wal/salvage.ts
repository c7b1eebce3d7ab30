/**
 * Salvages the damaged log of specs/wal/Wal.tla with production code. `LogScanResult` classifies
 * each damaged record as torn (it may never have been synced) or corrupt (it was synced), and
 * withholds the records after it. A torn tail is dropped, and corrupt records are patched with
 * copies from peers.
 *
 * The log records these decisions in bookkeeping records: a `verdict` stores the classification, a
 * `repair` holds a patch, and a `doubt` notes that a dropped tail may have held acknowledged
 * entries.
 */
import * as logRepair from '../../../../src/protocol/logRepair.ts';
import { DamageMap } from '../../../../src/storage/log/damageMap.ts';
import type { LogEntry } from '../../../../src/storage/log/log.ts';
import { LogScanResult } from '../../../../src/storage/log/logScanResult.ts';
import {
  encodeCover,
  encodeRepair,
  encodeVerdict,
  internalKind,
} from '../../../../src/storage/log/internalRecords.ts';
import { checksum, noGroup } from '../../../../src/storage/log/record.ts';
import type { RecordHeader } from '../../../../src/storage/log/record.ts';
import { readBack } from './disk.ts';
import type { DiskRecord, World } from './disk.ts';

const group = 1;

const entryOf = (text: string): LogEntry => {
  const body = Buffer.from(text);
  return { group, kind: 0, body, sum: checksum(body) };
};
const intactEntry = entryOf('right');
const damagedEntry = entryOf('wrong');

function headerOf(
  fields: Pick<RecordHeader, 'group' | 'kind' | 'position' | 'durableThrough'>,
): RecordHeader {
  const previousOwner = { group: noGroup, kind: 0, slot: 0 };
  return {
    ...fields,
    slot: 0,
    groupBackDistance: 0,
    previousOwner,
    previousHeaderSum: 0,
    bodySum: 0,
    bodyLength: 0,
    sum: 0,
  };
}

/** Appends one of the log's bookkeeping records, after a sync of everything before it. */
function appendBookkeepingRecord(scan: LogScanResult, kind: number, body: Buffer): void {
  const { position } = scan.chain;
  const header = headerOf({ group: noGroup, kind, position, durableThrough: position - 1 });
  scan.add({ position, valid: true, whole: true, header, body, end: 0 });
}

/** Scans the file as a node does at startup, and stores the classification of any new damage. */
function scanFile(world: World): LogScanResult {
  const scan = new LogScanResult();
  for (const { position, through, valid, whole } of readBack(world)) {
    const header = headerOf({ group, kind: intactEntry.kind, position, durableThrough: through });
    scan.add({ position, valid, whole, header, ...(valid && { body: intactEntry.body }), end: 0 });
  }
  const { damageWithoutVerdict: unclassified } = scan;
  if (unclassified.length > 0)
    appendBookkeepingRecord(scan, internalKind.verdict, encodeVerdict(unclassified));
  return scan;
}

/**
 * Patches the corrupt records. For each acknowledged one, the peers send first a damaged and then
 * an intact copy.
 */
function patchCorrupt(scan: LogScanResult, acked: number): void {
  const corrupt = scan.damage.filter(({ reason }) => reason === 'corrupt');
  let state = logRepair.init<Uint8Array>(
    new Map(corrupt.map((record) => [record.position, [intactEntry.sum]])),
  );
  for (const { position } of corrupt) {
    for (const copy of position <= acked ? [damagedEntry, intactEntry] : [])
      state = logRepair.receive(state, { position, copy })?.state ?? state;
  }
  for (const { position } of corrupt) {
    const step = logRepair.patch(state, { position });
    for (const { copy } of step?.outputs ?? [])
      appendBookkeepingRecord(
        scan,
        internalKind.repair,
        encodeRepair({ position, entry: { ...intactEntry, ...copy } }),
      );
    state = step?.state ?? state;
  }
}

const damageOf = ({ damage, lastPositions, doubts }: LogScanResult): DamageMap =>
  new DamageMap(damage, lastPositions, doubts);

/**
 * Returns the records that the replica keeps, by position. The result is empty if the replica has
 * to be rebuilt.
 */
export function salvage(world: World): ReadonlyMap<number, DiskRecord> {
  const scan = scanFile(world);
  if (!damageOf(scan).isTorn(group)) patchCorrupt(scan, world.acked);
  const damage = damageOf(scan);
  const salvaged = new Map<number, DiskRecord>();
  if (damage.affects(group)) {
    if (!damage.isTorn(group)) return salvaged;
    appendBookkeepingRecord(
      scan,
      internalKind.doubt,
      encodeCover({ group, position: scan.chain.position }),
    );
  }
  const isReliable = scan.reliabilityFilter();
  for (const { position, valid } of readBack(world)) {
    if (!isReliable(intactEntry, position)) continue;
    const copy = scan.repairs.get(position)?.entry;
    if (valid) salvaged.set(position, world.file[position - world.start]!);
    else if (copy !== undefined)
      salvaged.set(position, { body: copy.body.toString(), sum: 'right', through: 0, whole: true });
  }
  return salvaged;
}
