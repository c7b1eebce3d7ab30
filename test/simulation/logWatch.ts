/**
 * The write-ahead log of a simulated machine, as one sees it who knows what is on the platter. What must hold, unless
 * its disk was harmed: no crash leaves a record damaged that was durable, and no record calls durable what is not.
 */
import type { Log } from '../../src/storage/log/log.ts';
import {
  decodeSegmentHeader,
  scanSegment,
  segmentFirst,
  segmentHeaderBytes,
} from '../../src/storage/log/segment.ts';
import type { Machine } from './machine.ts';

/** As the log is read back. Where a disk was harmed that is remembered. */
export function lostRecord({ id, harmed, scars }: Machine, { damage }: Log): string | undefined {
  if (harmed) for (const { position } of damage) scars.add(position);
  const lost = damage.find(({ reason, position }) => reason === 'corrupt' && !scars.has(position));
  return lost && `the log of ${id} has lost what was durable: ${JSON.stringify(lost)}`;
}

/** Wal.tla quarantines a damaged log. A torn tail that names no owner may belong to any group. */
export function unquarantinedGroup(
  { id, tornTails }: Machine,
  log: Log,
  groups: readonly number[],
): string | undefined {
  const torn = log.damage.filter(
    ({ reason, group, position }) =>
      reason === 'torn' && group === undefined && !tornTails.has(position),
  );
  for (const { position } of torn) tornTails.add(position);
  const group =
    torn.length === 0 ? undefined : groups.find((each) => log.modeOf(each) !== 'quarantined');
  return group === undefined
    ? undefined
    : `the log of ${id} ends in damage, and group ${group} is not quarantined`;
}

/** The last position that a record of a segment calls durable, if the platter lacks anything up to it. */
function falselyDurable(name: string, cached: Buffer, durable: Buffer): number | undefined {
  const header = decodeSegmentHeader(cached, name);
  if (header === undefined) return undefined;
  const start = { position: header.first, previous: undefined };
  const records = [...scanSegment({ bytes: cached, salt: header.salt }, start)];
  const through = records.findLast(({ valid }) => valid)?.header?.through;
  const end = records.find(({ position }) => position === through)?.end;
  if (end === undefined) return undefined;
  const upToIt = (bytes: Buffer): Buffer => bytes.subarray(segmentHeaderBytes, end);
  return upToIt(cached).equals(upToIt(durable)) ? undefined : through;
}

/** As power fails. Few of the ways in which that may leave the sectors would show it: this looks at all at once. */
export function falseRecord({ id, harmed, disk }: Machine): string | undefined {
  if (harmed) return undefined;
  for (const [name, { cached, durable, pending }] of disk.files) {
    if (pending.length === 0 || segmentFirst(name) === undefined) continue;
    const position = falselyDurable(name, cached, durable);
    if (position !== undefined)
      return `the log of ${id} calls position ${position} durable, and it is not`;
  }
  return undefined;
}
