/**
 * Aggregates the nodes' counters into the capacity that each table of a region consumes.
 *
 * Invariant: an unresponsive node, or a table whose name is no longer known, does not prevent the
 * rest from being reported.
 */
import type { Clock } from '../../world/clock.ts';
import type { Address } from '../../world/wire.ts';
import { consumptionPage, wholeTable } from '../admission/consumption.ts';
import type { PartitionUse } from '../admission/consumption.ts';
import { Metadata } from '../metadata/metadata.ts';
import { TableRecords } from '../metadata/tableRecords.ts';
import type { RegionConfig } from '../region/regionConfig.ts';
import type { ItemClient } from '../requests/itemClient.ts';

/** The consumption of a table, a global index or a partition. */
export interface Used {
  /** Capacity units per second, averaged over the last ten seconds. */
  readonly read: number;
  readonly write: number;
  /** Throttled requests per second. */
  readonly throttled: number;
}

export interface TableUse extends Used {
  /** The table's name, or `TABLE/INDEX` for a global index. */
  readonly name: string;
  /** Sorted with the hottest partition first. */
  readonly partitions: readonly (Used & { readonly group: number })[];
}

export interface NodeUse {
  readonly partitions: readonly PartitionUse[];
}

export const sumOf = (all: readonly Used[]): Used => ({
  read: all.reduce((sum, { read }) => sum + read, 0),
  write: all.reduce((sum, { write }) => sum + write, 0),
  throttled: all.reduce((sum, { throttled }) => sum + throttled, 0),
});

const heatOf = ({ read, write, throttled }: Used): number => read + write + throttled;
const hottest = <T extends Used>(all: readonly T[]): readonly T[] =>
  [...all].sort((a, b) => heatOf(b) - heatOf(a));

/**
 * Sums the nodes' counters by table and partition. `names` maps the IDs of tables and indexes to
 * their names.
 */
export function tableUses(
  nodes: readonly (NodeUse | undefined)[],
  names: ReadonlyMap<string, string>,
): readonly TableUse[] {
  const tables = new Map<string, Map<number, Used[]>>();
  for (const { table, group, now } of nodes.flatMap((node) => node?.partitions ?? [])) {
    const name = names.get(table);
    if (name === undefined) continue;
    const partitions = tables.get(name) ?? new Map<number, Used[]>();
    tables.set(name, partitions);
    partitions.set(group, [...(partitions.get(group) ?? []), now]);
  }
  return hottest(
    [...tables].map(([name, groups]) => {
      const all = [...groups].map(([group, each]) => ({ group, ...sumOf(each) }));
      const partitions = all.filter(({ group }) => group !== wholeTable);
      return { name, ...sumOf(all), partitions: hottest(partitions) };
    }),
  );
}

const knownMs = 5_000;

export interface ConsumersOptions {
  readonly region: RegionConfig;
  readonly items: ItemClient;
  readonly clock: Clock;
  readonly fetchPage: (address: Address, path: string) => Promise<unknown>;
}

export interface ConsumersPage {
  readonly region: string;
  /** Sorted with the hottest table first. */
  readonly tables: readonly TableUse[];
}

export class Consumers {
  readonly #o: ConsumersOptions;
  readonly #metadata: Metadata;
  readonly #tables: TableRecords;
  #known: { readonly names: ReadonlyMap<string, string>; readonly atMs: number } | undefined;

  constructor(o: ConsumersOptions) {
    this.#o = o;
    this.#metadata = new Metadata(o.items);
    this.#tables = new TableRecords(o.items);
  }

  async page(): Promise<ConsumersPage> {
    const { region, fetchPage } = this.#o;
    const seen = region.nodes.map(({ http }) =>
      fetchPage(http, consumptionPage).then(
        (page) => page as NodeUse,
        () => undefined,
      ),
    );
    const names = await this.#names();
    return { region: region.region, tables: tableUses(await Promise.all(seen), names) };
  }

  /** Maps the IDs of tables and global indexes to their names. The result is cached briefly. */
  async #names(): Promise<ReadonlyMap<string, string>> {
    const nowMs = this.#o.clock.nowMs();
    if (this.#known !== undefined && nowMs < this.#known.atMs + knownMs) return this.#known.names;
    if (!(await this.#metadata.find())) return new Map();
    const names = new Map<string, string>();
    for (const { id, name, global = [] } of await this.#tables.all()) {
      names.set(id, name);
      for (const index of global) names.set(index.id, `${name}/${index.name}`);
    }
    this.#known = { names, atMs: nowMs };
    return names;
  }
}
