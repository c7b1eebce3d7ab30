/**
 * Aggregates the nodes' counters into the capacity that each table of a region consumes.
 *
 * Invariant: an unresponsive node, or a table whose name is no longer known, does not prevent the
 * rest from being reported.
 */
import type { Clock } from '../../platform/clock.ts';
import type { Address } from '../../platform/wire.ts';
import { consumptionPage, wholeTable } from '../admission/consumption.ts';
import type { PartitionUse } from '../admission/consumption.ts';
import { Metadata } from '../metadata/metadata.ts';
import { TableRecords } from '../metadata/tableRecords.ts';
import type { RegionConfig } from '../region/regionConfig.ts';
import type { ItemClient } from '../requests/itemClient.ts';

/** The consumption of a table, a global index or a partition. */
export interface Usage {
  /** Capacity units per second, averaged over the last ten seconds. */
  readonly read: number;
  readonly write: number;
  /** Throttled requests per second. */
  readonly throttled: number;
}

export interface TableUsage extends Usage {
  /** The table's name, or `TABLE/INDEX` for a global index. */
  readonly name: string;
  /** Sorted with the hottest partition first. */
  readonly partitions: readonly (Usage & { readonly group: number })[];
}

export interface NodeUsage {
  readonly partitions: readonly PartitionUse[];
}

export const sumUsage = (all: readonly Usage[]): Usage => ({
  read: all.reduce((sum, { read }) => sum + read, 0),
  write: all.reduce((sum, { write }) => sum + write, 0),
  throttled: all.reduce((sum, { throttled }) => sum + throttled, 0),
});

/** A rough measure of how busy a table or partition is, used only for sorting. */
const heatOf = ({ read, write, throttled }: Usage): number => read + write + throttled;
const sortByHeat = <T extends Usage>(all: readonly T[]): readonly T[] =>
  [...all].sort((a, b) => heatOf(b) - heatOf(a));

/**
 * Sums the nodes' counters by table and partition. `names` maps the IDs of tables and indexes to
 * their names.
 */
export function usageByTable(
  nodes: readonly (NodeUsage | undefined)[],
  names: ReadonlyMap<string, string>,
): readonly TableUsage[] {
  const tables = new Map<string, Map<number, Usage[]>>();
  for (const { table, group, now: currentUsage } of nodes.flatMap(
    (node) => node?.partitions ?? [],
  )) {
    const name = names.get(table);
    if (name === undefined) continue;
    const partitions = tables.get(name) ?? new Map<number, Usage[]>();
    tables.set(name, partitions);
    partitions.set(group, [...(partitions.get(group) ?? []), currentUsage]);
  }
  return sortByHeat(
    [...tables].map(([name, groups]) => {
      const all = [...groups].map(([group, usages]) => ({ group, ...sumUsage(usages) }));
      const partitions = all.filter(({ group }) => group !== wholeTable);
      return { name, ...sumUsage(all), partitions: sortByHeat(partitions) };
    }),
  );
}

const namesCacheMs = 5_000;

export interface ConsumptionMonitorOptions {
  readonly region: RegionConfig;
  readonly items: ItemClient;
  readonly clock: Clock;
  readonly fetchPage: (address: Address, path: string) => Promise<unknown>;
}

export interface ConsumptionReport {
  readonly region: string;
  /** Sorted with the hottest table first. */
  readonly tables: readonly TableUsage[];
}

export class ConsumptionMonitor {
  readonly #options: ConsumptionMonitorOptions;
  readonly #metadata: Metadata;
  readonly #tables: TableRecords;
  #namesCache: { readonly names: ReadonlyMap<string, string>; readonly atMs: number } | undefined;

  constructor(options: ConsumptionMonitorOptions) {
    this.#options = options;
    this.#metadata = new Metadata(options.items);
    this.#tables = new TableRecords(options.items);
  }

  async page(): Promise<ConsumptionReport> {
    const { region, fetchPage } = this.#options;
    const nodeUsages = region.nodes.map(({ http }) =>
      fetchPage(http, consumptionPage).then(
        (page) => page as NodeUsage,
        () => undefined,
      ),
    );
    const names = await this.#tableNames();
    return { region: region.region, tables: usageByTable(await Promise.all(nodeUsages), names) };
  }

  /** Maps the IDs of tables and global indexes to their names. The result is cached briefly. */
  async #tableNames(): Promise<ReadonlyMap<string, string>> {
    const nowMs = this.#options.clock.nowMs();
    if (this.#namesCache !== undefined && nowMs < this.#namesCache.atMs + namesCacheMs)
      return this.#namesCache.names;
    if (!(await this.#metadata.find())) return new Map();
    const names = new Map<string, string>();
    for (const { id, name, global: globalIndexes = [] } of await this.#tables.listAll()) {
      names.set(id, name);
      for (const index of globalIndexes) names.set(index.id, `${name}/${index.name}`);
    }
    this.#namesCache = { names, atMs: nowMs };
    return names;
  }
}
