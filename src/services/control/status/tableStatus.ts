/**
 * Reports the placement of a region's tables and the state of its metadata service, for `triad
 * status`.
 */
import type { MetadataStatus } from '../../metadata/metadataProcess.ts';
import type { TableRoutingRecord } from '../../metadata/tableRecords.ts';
import type { RegionConfig } from '../../region/regionConfig.ts';
import type { Address } from '../../../platform/wire.ts';
import { ownersOf } from '../../requests/routeCache.ts';

export interface TableStatus {
  readonly table: string;
  /** DynamoDB's `TableStatus`, such as ACTIVE. */
  readonly status: string;
  /** The number of the table's groups that are splitting. */
  readonly splits: number;
  /** The approximate size of one copy on disk. Absent until every partition has been measured. */
  readonly bytes?: number;
  /**
   * In key hash order. Each partition starts at its `from` and ends before the next partition's.
   */
  readonly partitions: readonly {
    readonly group: number;
    readonly from: string;
    /** The node of the serving leader, or '' if there is none. */
    readonly leader: string;
  }[];
}

/** An instance that does not respond has only `node` and `up`. */
export type InstanceStatus = { readonly node: string; readonly up: boolean } & Partial<
  Omit<MetadataStatus, 'node'>
>;

export const tableStatuses = (
  records: readonly TableRoutingRecord[],
  leaderOf: (group: number) => string,
  splitsOf: (id: string) => number,
  bytesOf: (id: string, group: number) => number | undefined = () => undefined,
): readonly TableStatus[] =>
  records.flatMap(({ id, name, status, parts: initialPartitions, owners: currentOwners }) => {
    if (initialPartitions === undefined) return [];
    const partitions = (currentOwners ?? ownersOf(initialPartitions)).map(({ group, from }) => {
      return { group, from, leader: leaderOf(group) };
    });
    const sizes = partitions.flatMap(({ group }) => bytesOf(id, group) ?? []);
    const bytes = sizes.reduce((sum, size) => sum + size, 0);
    const size = sizes.length === partitions.length && { bytes };
    return { table: name, status, partitions, splits: splitsOf(id), ...size };
  });

/** Polls all instances of the metadata service. */
export const instanceStatuses = (
  { metadata = [] }: RegionConfig,
  fetchJson: (http: Address, path: string) => Promise<unknown>,
): Promise<readonly InstanceStatus[]> =>
  Promise.all(
    metadata.map(({ id, http }) =>
      fetchJson(http, '/status').then(
        (page) => ({ ...(page as MetadataStatus), up: true }),
        () => ({ node: id, up: false }),
      ),
    ),
  );

const shownMax = 20;
const columnWidth = 10;
const formatRow = (cells: readonly string[]): string =>
  `  ${cells.map((cell, i) => (i < cells.length - 1 ? cell.padEnd(columnWidth) : cell)).join('')}`;

/** Formats how many partitions each node leads. */
function formatLeaders({ partitions }: TableStatus): string {
  const counts = new Map<string, number>();
  for (const { leader } of partitions)
    counts.set(leader || 'nobody', 1 + (counts.get(leader || 'nobody') ?? 0));
  return [...counts]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([node, count]) => (partitions.length === 1 ? node : `${node} ${count}`))
    .join(', ');
}

export function tableLines(tables: readonly TableStatus[]): readonly string[] {
  if (tables.length === 0) return [];
  const rows = tables.slice(0, shownMax).map((tableStatus) => {
    const { table, status, partitions, splits } = tableStatus;
    const suffix = splits > 0 ? `; ${splits} splitting` : '';
    return formatRow([
      status,
      String(partitions.length),
      `${table}, led by ${formatLeaders(tableStatus)}${suffix}`,
    ]);
  });
  const suffix =
    tables.length > shownMax ? [`  … and ${tables.length - shownMax} more tables`] : [];
  return ['', formatRow(['tables', 'parts']), ...rows, ...suffix];
}

const kilobytes = (bytes: number): string => `${Math.ceil(bytes / 1_024)} KB`;

/**
 * Formats the metadata instances. Their partition counts may differ briefly, until a lagging
 * instance catches up.
 */
export function instanceLines(instances: readonly InstanceStatus[]): readonly string[] {
  if (instances.length === 0) return [];
  const rows = instances.map(({ node, up, partitions = 0, bytes = 0, asked: lookups = 0 }) =>
    formatRow(
      up
        ? [node, 'up', `${partitions} partitions in ${kilobytes(bytes)}, ${lookups} lookups`]
        : [node, 'down'],
    ),
  );
  return ['', formatRow(['metadata', 'state']), ...rows];
}
