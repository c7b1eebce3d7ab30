/**
 * Checks the write-ahead log of a simulated machine against what is really on stable storage.
 *
 * Invariants, unless a fault has damaged the disk:
 * - No crash corrupts a record that was durable.
 * - No record claims that a position is durable when it is not.
 */
import type { Log } from '../../src/storage/log/log.ts';
import { noGroup } from '../../src/storage/log/record.ts';
import type { RecordHeader } from '../../src/storage/log/record.ts';
import {
  decodeSegmentHeader,
  scanSegment,
  parseFirstPosition,
  segmentHeaderBytes,
} from '../../src/storage/log/segment.ts';
import type { ScannedRecord } from '../../src/storage/log/segment.ts';
import type { Machine } from './machine.ts';

/**
 * Call when the log is opened. Reports a corrupt record, unless injected damage explains it. The
 * positions of such damage are remembered for later starts.
 */
export function checkDurableRecords(
  { id, isDiskDamaged, damagedPositions }: Machine,
  { damage }: Log,
): string | undefined {
  if (isDiskDamaged) for (const { position } of damage) damagedPositions.add(position);
  const unexplainedDamage = damage.find(
    ({ reason, position }) => reason === 'corrupt' && !damagedPositions.has(position),
  );
  return (
    unexplainedDamage &&
    `the log of ${id} has lost what was durable: ${JSON.stringify(unexplainedDamage)}`
  );
}

function scanFile(name: string, bytes: Buffer): readonly ScannedRecord[] {
  const header =
    parseFirstPosition(name) === undefined ? undefined : decodeSegmentHeader(bytes, name);
  if (header === undefined) return [];
  const start = { position: header.first, previous: undefined };
  return [...scanSegment({ bytes, salt: header.salt }, start)];
}

/**
 * Whether an intact record shows that the group wrote nothing at `position`. Each record points to
 * the previous one of its group, and this one points past that position or is the group's first.
 */
function skipsPosition(header: RecordHeader, position: number): boolean {
  const { position: next, groupBackDistance } = header;
  return next > position && (groupBackDistance === 0 || next - groupBackDistance < position);
}

/**
 * The spec (Wal.tla) requires the groups of a damaged log to be quarantined. A torn record that
 * names no group may belong to any, so this checks that all of them are quarantined. The sectors of
 * a write persist in any order, so intact records may follow it, and these can clear their groups.
 */
export function checkQuarantine(
  { id, tornTails, disk }: Pick<Machine, 'id' | 'tornTails' | 'disk'>,
  log: Pick<Log, 'damage' | 'modeOf'>,
  configuredGroups: readonly number[],
): string | undefined {
  const newTornTails = log.damage.filter(
    ({ reason, group, position }) =>
      reason === 'torn' && group === undefined && !tornTails.has(position),
  );
  if (newTornTails.length === 0) return undefined;
  for (const { position } of newTornTails) tornTails.add(position);
  const headers = [...disk.files]
    .flatMap(([name, { cached }]) => scanFile(name, cached))
    .flatMap(({ valid, header }) => (valid && header!.group !== noGroup ? header! : []));
  for (const group of new Set([...configuredGroups, ...headers.map((each) => each.group)])) {
    if (log.modeOf(group) === 'quarantined') continue;
    const ownHeaders = headers.filter((each) => each.group === group);
    const suspect = newTornTails.find(
      ({ position }) => !ownHeaders.some((each) => skipsPosition(each, position)),
    );
    if (suspect !== undefined)
      return `the log of ${id} is torn at position ${suspect.position}, and group ${group} is not quarantined`;
  }
  return undefined;
}

/**
 * Each record states the position up to which the log was durable when it was written. Returns the
 * last such position in the segment if the claim is false, and otherwise undefined.
 */
function findFalseDurabilityClaim(
  name: string,
  cached: Buffer,
  durable: Buffer,
): number | undefined {
  const records = scanFile(name, cached);
  const claimedPosition = records.findLast(({ valid }) => valid)?.header?.durableThrough;
  const end = records.find(({ position }) => position === claimedPosition)?.end;
  if (end === undefined) return undefined;
  const claimedBytes = (bytes: Buffer): Buffer => bytes.subarray(segmentHeaderBytes, end);
  return claimedBytes(cached).equals(claimedBytes(durable)) ? undefined : claimedPosition;
}

/**
 * Call when the power fails. Only a few crash outcomes would expose a false durability claim, so
 * this checks the claim directly.
 */
export function checkDurabilityClaims({ id, isDiskDamaged, disk }: Machine): string | undefined {
  if (isDiskDamaged) return undefined;
  for (const [name, { cached, durable, pending }] of disk.files) {
    if (pending.length === 0) continue;
    const position = findFalseDurabilityClaim(name, cached, durable);
    if (position !== undefined)
      return `the log of ${id} calls position ${position} durable, and it is not`;
  }
  return undefined;
}
