/**
 * Tracks the capacity that each partition on a node consumes, and samples the hashes of the
 * requested keys. Metrics, `triad top` and splits use the results.
 *
 * Invariant: Recording a request takes constant time, regardless of the number of partitions.
 */
import type { Kind } from '../../protocol/partitionAdmission.ts';
import { placeOfKey, tableOfKey } from '../../storage/placement.ts';
import { unitTokens } from './limits.ts';

/** Rates are averaged over this many complete seconds. */
const seconds = 10;
/** Requests older than this do not affect the rates. */
export const heatMs = (seconds + 1) * 1_000;
const placesMax = 256;
/**
 * A table without table-level throttling for this long is no longer reported, since it may be
 * deleted.
 */
const idleSeconds = 3_600;
/** The group number for requests that the table-level limit throttled, rather than a partition. */
export const wholeTable = 0;
/** The HTTP path at which nodes and the control plane report consumption. */
export const consumptionPage = '/consumption';

type Counted = Record<Kind, number>;

/** Totals since the node started: capacity units consumed and requests throttled. */
export interface Consumed {
  readonly group: number;
  /** The ID of a table or global index. */
  readonly table: string;
  readonly units: Readonly<Counted>;
  readonly throttled: Readonly<Counted>;
}

export interface Heat {
  /**
   * Capacity units per second. For a whole group, `read` includes an estimate of the eventually
   * consistent reads that its other replicas serve.
   */
  readonly read: number;
  readonly write: number;
  /** Throttled requests per second. */
  readonly throttled: number;
  /** The key hashes of the most recent requests, oldest first; see `placeOfKey`. */
  readonly places: readonly string[];
}

export interface PartitionUse extends Consumed {
  readonly now: Omit<Heat, 'places'>;
}

const none = (): Counted => ({ read: 0, write: 0 });

/**
 * A ring buffer with the key hashes of a group's most recent requests, for its table and its
 * indexes.
 */
class Places {
  readonly #places: string[] = [];
  #next = 0;

  add(key: string): void {
    this.#places[this.#next] = placeOfKey(key);
    this.#next = (this.#next + 1) % placesMax;
  }

  get all(): readonly string[] {
    return [...this.#places.slice(this.#next), ...this.#places.slice(0, this.#next)];
  }
}

class Counts implements Consumed {
  readonly group: number;
  readonly table: string;
  readonly units = none();
  readonly throttled = none();
  /** A ring buffer with one entry per second. */
  readonly #recent = Array.from({ length: seconds + 1 }, () => {
    return { second: -1, units: none(), throttled: 0 };
  });

  constructor(group: number, table: string) {
    this.group = group;
    this.table = table;
  }

  #at(second: number) {
    const at = this.#recent[second % this.#recent.length]!;
    if (at.second !== second) Object.assign(at, { second, units: none(), throttled: 0 });
    return at;
  }

  note(kind: Kind, tokens: number, second: number): void {
    const units = tokens / unitTokens;
    this.units[kind] += units;
    this.#at(second).units[kind] += units;
  }

  refuse(kind: Kind, second: number, count = 1): void {
    this.throttled[kind] += count;
    this.#at(second).throttled += count;
  }

  get lastSecond(): number {
    return Math.max(...this.#recent.map(({ second }) => second));
  }

  heat(second: number): PartitionUse['now'] {
    const sum = { read: 0, write: 0, throttled: 0 };
    for (const each of this.#recent) {
      if (each.second >= second || each.second < second - seconds) continue;
      sum.read += each.units.read;
      sum.write += each.units.write;
      sum.throttled += each.throttled;
    }
    return {
      read: sum.read / seconds,
      write: sum.write / seconds,
      throttled: sum.throttled / seconds,
    };
  }
}

interface Noted {
  readonly group: number;
  readonly key: string;
  readonly kind: Kind;
  /** In tokens. */
  readonly cost: number;
  /** The number of other replicas that are assumed to serve as many of these reads as this one. */
  readonly others?: number | undefined;
}

export class Consumption {
  readonly #nowMs: () => number;
  /** Keyed by group, and then by table or index. */
  readonly #groups = new Map<number, Map<string, Counts>>();
  readonly #places = new Map<number, Places>();
  /** The estimated reads of each group's other replicas. */
  readonly #elsewhere = new Map<number, Counts>();

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  get #second(): number {
    return Math.floor(this.#nowMs() / 1_000);
  }

  #of(group: number, table: string): Counts {
    let tables = this.#groups.get(group);
    if (tables === undefined) this.#groups.set(group, (tables = new Map()));
    let counts = tables.get(table);
    if (counts === undefined) tables.set(table, (counts = new Counts(group, table)));
    return counts;
  }

  #notePlace(group: number, key: string): void {
    let places = this.#places.get(group);
    if (places === undefined) this.#places.set(group, (places = new Places()));
    places.add(key);
  }

  #noteElsewhere(group: number, cost: number): void {
    let counts = this.#elsewhere.get(group);
    if (counts === undefined) this.#elsewhere.set(group, (counts = new Counts(group, '')));
    counts.note('read', cost, this.#second);
  }

  /** Records a request that was admitted. */
  admitted({ group, key, kind, cost, others = 0 }: Noted): void {
    const counts = this.#of(group, tableOfKey(key));
    counts.note(kind, cost, this.#second);
    if (others > 0) this.#noteElsewhere(group, others * cost);
    this.#notePlace(group, key);
  }

  /** Records a request that its partition throttled. */
  throttled({ group, key, kind }: Noted): void {
    const counts = this.#of(group, tableOfKey(key));
    counts.refuse(kind, this.#second);
    this.#notePlace(group, key);
  }

  /**
   * Records requests that an endpoint throttled because the table as a whole had no capacity left.
   */
  throttledByTable(table: string, kind: Kind, count: number): void {
    const all = this.#groups.get(wholeTable);
    if (all?.has(table) === false) {
      for (const [id, { lastSecond }] of all)
        if (this.#second - lastSecond > idleSeconds) all.delete(id);
    }
    this.#of(wholeTable, table).refuse(kind, this.#second, count);
  }

  get all(): readonly PartitionUse[] {
    const second = this.#second;
    return [...this.#groups.values()].flatMap((tables) =>
      [...tables.values()].map((counts) => {
        const { group, table, units, throttled } = counts;
        return { group, table, units, throttled, now: counts.heat(second) };
      }),
    );
  }

  /** The totals in the Prometheus text format. */
  get metrics(): string {
    const { all } = this;
    const of = (name: string, help: string, value: (use: PartitionUse, kind: Kind) => number) => [
      `# HELP ${name} ${help}`,
      `# TYPE ${name} counter`,
      ...all.flatMap((use) =>
        (['read', 'write'] as const).flatMap((kind) => {
          const count = value(use, kind);
          const labels = `table="${use.table}",group="${use.group}",op="${kind}"`;
          return count > 0 ? [`${name}{${labels}} ${count}`] : [];
        }),
      ),
    ];
    return [
      ...of('triad_consumed_units_total', 'Consumed capacity units, by table ID', (use, kind) => {
        return use.units[kind];
      }),
      ...of(
        'triad_throttled_requests_total',
        'Throttled requests, by partition; group 0 is the table-level limit',
        (use, kind) => {
          return use.throttled[kind];
        },
      ),
      '',
    ].join('\n');
  }

  /** The current load of a group, summed over its tables and indexes. */
  of(group: number): Heat | undefined {
    const second = this.#second;
    const all = [...(this.#groups.get(group)?.values() ?? [])].map((each) => each.heat(second));
    if (all.length === 0) return undefined;
    const sum = (f: (heat: PartitionUse['now']) => number): number =>
      all.reduce((n, each) => n + f(each), 0);
    return {
      read: sum(({ read }) => read) + (this.#elsewhere.get(group)?.heat(second).read ?? 0),
      write: sum(({ write }) => write),
      throttled: sum(({ throttled }) => throttled),
      places: this.#places.get(group)?.all ?? [],
    };
  }

  /** Discards the data of a group that has left this node. */
  forget(group: number): void {
    this.#groups.delete(group);
    this.#places.delete(group);
    this.#elsewhere.delete(group);
  }
}
