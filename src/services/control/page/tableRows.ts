/**
 * Combines each table's placement, consumption and availability into one row for the operators'
 * page.
 */
import { keyHashAlphabet } from '../../../storage/placement.ts';
import type { AvailabilityViews } from '../../availability/availability.ts';
import { sumKinds } from '../../availability/counts.ts';
import { sumUsage } from '../consumers.ts';
import type { TableUsage, Usage } from '../consumers.ts';
import type { TableStatus } from '../status/tableStatus.ts';
import type { Overview } from './overview.ts';

export interface PartitionRow extends Usage {
  readonly group: number;
  readonly leader: string;
  /** The start and end of the partition's key range, as fractions of the key hash space. */
  readonly from: number;
  readonly until: number;
}

export interface TableRow extends Usage, AvailabilityViews {
  readonly table: string;
  readonly status: string;
  readonly splits: number;
  readonly bytes: number | undefined;
  readonly isAlarmed: boolean;
  readonly partitions: readonly PartitionRow[];
}

/** Converts a key hash to its position in the key hash space, from 0 to 1. */
const hashFraction = (keyHash: string): number =>
  [...keyHash].reduceRight(
    (rest, letter) => (keyHashAlphabet.indexOf(letter) + rest) / keyHashAlphabet.length,
    0,
  );

function partitionRows(
  partitionStatuses: TableStatus['partitions'],
  usages: readonly TableUsage[],
): PartitionRow[] {
  const usageByGroup = new Map<number, Usage>();
  for (const each of usages.flatMap(({ partitions }) => partitions)) {
    const previous = usageByGroup.get(each.group);
    usageByGroup.set(each.group, sumUsage(previous === undefined ? [each] : [previous, each]));
  }
  return partitionStatuses.map(({ group, leader, from }, i) => {
    const next = partitionStatuses[i + 1];
    const until = next === undefined ? 1 : hashFraction(next.from);
    return {
      group,
      leader,
      from: hashFraction(from),
      until,
      ...(usageByGroup.get(group) ?? sumUsage([])),
    };
  });
}

/**
 * The order of magnitude of the consumption. Sorting by exact values would reorder the rows on
 * every refresh.
 */
const loadMagnitude = ({ read, write }: Usage): number => Math.ceil(Math.log10(1 + read + write));

const severityOf = ({ isAlarmed, partitions, throttled }: TableRow): number =>
  4 * Number(isAlarmed) +
  2 * Number(partitions.some(({ leader }) => leader === '')) +
  Number(throttled > 0);

/**
 * Returns the tables with problems first, then the busiest. A table's consumption includes its
 * global indexes.
 */
export function tableRows({
  tables = [],
  uses: tableUsages = [],
  availability,
}: Overview): readonly TableRow[] {
  const statusByTable = new Map(tables.map((each) => [each.table, each]));
  const availabilityByTable = new Map(availability.tables.map((each) => [each.table, each]));
  const usagesByTable = new Map<string, TableUsage[]>();
  for (const usage of tableUsages) {
    const [table = ''] = usage.name.split('/');
    usagesByTable.set(table, [...(usagesByTable.get(table) ?? []), usage]);
  }
  const tableAlarms = availability.alarms.filter(
    ({ rule }) => rule === 'table' || rule === 'clients',
  );
  // Tables that are stored in the config's shared groups are known only from the requests that
  // endpoints counted in the last five minutes (`lately`).
  const requestedTables = availability.tables.filter(
    ({ served: endpointStats }) => endpointStats && sumKinds(endpointStats.lately).requests,
  );
  const names = new Set([...statusByTable.keys(), ...requestedTables.map(({ table }) => table)]);
  const rows = [...names].sort().map((table): TableRow => {
    const {
      status = 'ACTIVE',
      splits = 0,
      partitions = [],
      bytes,
    } = statusByTable.get(table) ?? {};
    const usages = usagesByTable.get(table) ?? [];
    return {
      ...availabilityByTable.get(table),
      ...sumUsage(usages),
      table,
      status,
      splits,
      bytes,
      isAlarmed: tableAlarms.some(({ subject }) => subject === table),
      partitions: partitionRows(partitions, usages),
    };
  });
  return rows.sort((a, b) => severityOf(b) - severityOf(a) || loadMagnitude(b) - loadMagnitude(a));
}
