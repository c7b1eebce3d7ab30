/**
 * Combines each table's placement, consumption and availability into one row for the operators'
 * page.
 */
import { placeLetters } from '../../../storage/placement.ts';
import type { Seen } from '../../availability/availability.ts';
import { together } from '../../availability/counts.ts';
import { sumOf } from '../consumers.ts';
import type { TableUse, Used } from '../consumers.ts';
import type { TableStatus } from '../tableStatus.ts';
import type { Overview } from './overview.ts';

export interface PartitionRow extends Used {
  readonly group: number;
  readonly leader: string;
  /** The start and end of the partition's key range, as fractions of the key hash space. */
  readonly from: number;
  readonly until: number;
}

export interface TableRow extends Used, Seen {
  readonly table: string;
  readonly status: string;
  readonly splits: number;
  readonly bytes: number | undefined;
  readonly isAlarmed: boolean;
  readonly partitions: readonly PartitionRow[];
}

/** Converts a key hash to its position in the key hash space, from 0 to 1. */
const shareOf = (place: string): number =>
  [...place].reduceRight(
    (rest, letter) => (placeLetters.indexOf(letter) + rest) / placeLetters.length,
    0,
  );

function partitionRows(
  placed: TableStatus['partitions'],
  uses: readonly TableUse[],
): PartitionRow[] {
  const used = new Map<number, Used>();
  for (const each of uses.flatMap(({ partitions }) => partitions)) {
    const before = used.get(each.group);
    used.set(each.group, sumOf(before === undefined ? [each] : [before, each]));
  }
  return placed.map(({ group, leader, from }, i) => {
    const next = placed[i + 1];
    const until = next === undefined ? 1 : shareOf(next.from);
    return { group, leader, from: shareOf(from), until, ...(used.get(group) ?? sumOf([])) };
  });
}

/**
 * The order of magnitude of the consumption. Sorting by exact values would reorder the rows on
 * every refresh.
 */
const sizeOf = ({ read, write }: Used): number => Math.ceil(Math.log10(1 + read + write));

const troubleOf = ({ isAlarmed, partitions, throttled }: TableRow): number =>
  4 * Number(isAlarmed) +
  2 * Number(partitions.some(({ leader }) => leader === '')) +
  Number(throttled > 0);

/**
 * Returns the tables with problems first, then the busiest. A table's consumption includes its
 * global indexes.
 */
export function tableRows({ tables = [], uses = [], availability }: Overview): readonly TableRow[] {
  const placed = new Map(tables.map((each) => [each.table, each]));
  const seen = new Map(availability.tables.map((each) => [each.table, each]));
  const used = new Map<string, TableUse[]>();
  for (const use of uses) {
    const [table = ''] = use.name.split('/');
    used.set(table, [...(used.get(table) ?? []), use]);
  }
  const alarmed = availability.alarms.filter(({ rule }) => rule === 'table' || rule === 'clients');
  // Tables that are stored in the config's shared groups are known only from their requests.
  const asked = availability.tables.filter(
    ({ served }) => served && together(served.lately).requests,
  );
  const names = new Set([...placed.keys(), ...asked.map(({ table }) => table)]);
  const rows = [...names].sort().map((table): TableRow => {
    const { status = 'ACTIVE', splits = 0, partitions = [], bytes } = placed.get(table) ?? {};
    const own = used.get(table) ?? [];
    return {
      ...seen.get(table),
      ...sumOf(own),
      table,
      status,
      splits,
      bytes,
      isAlarmed: alarmed.some(({ subject }) => subject === table),
      partitions: partitionRows(partitions, own),
    };
  });
  return rows.sort((a, b) => troubleOf(b) - troubleOf(a) || sizeOf(b) - sizeOf(a));
}
