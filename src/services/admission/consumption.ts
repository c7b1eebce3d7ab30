/**
 * What each partition on a node consumes, and where its keys are: for metrics, `triad top` and splits.
 * What must hold: noting a request costs next to nothing, however many partitions there are.
 */
import type { Kind } from '../../protocol/partitionAdmission.ts';
import { placeOfKey, tableOfKey } from '../../storage/placement.ts';
import { unitTokens } from './limits.ts';

/** Rates are of the last so many whole seconds. */
const seconds = 10;
/** Nothing older counts for them. */
export const heatMs = (seconds + 1) * 1_000;
const placesMax = 256;
/** A table that was not throttled as a whole for so long is told of no more: it may be gone. */
const idleSeconds = 3_600;
/** In place of a group: no partition refused it. */
export const wholeTable = 0;
/** Where a node, and the control plane, tell of it. */
export const consumptionPage = '/consumption';

type Counted = Record<Kind, number>;

/** Since the node's start, in capacity units and requests. */
export interface Consumed {
  readonly group: number;
  /** Its id: a table's, or a global index's. */
  readonly table: string;
  readonly units: Readonly<Counted>;
  readonly throttled: Readonly<Counted>;
}

export interface Heat {
  /** Units a second; of a whole group with the eventual reads that its other copies are taken to serve. */
  readonly read: number;
  readonly write: number;
  /** Requests a second. */
  readonly throttled: number;
  /** Of the last requests, oldest first; see `placeOfKey`. */
  readonly places: readonly string[];
}

export interface PartitionUse extends Consumed {
  readonly now: Omit<Heat, 'places'>;
}

const none = (): Counted => ({ read: 0, write: 0 });

/** Of the last requests to a group, whether for its table or an index. */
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
  /** By the second, of which each takes the place of the one that long before. */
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
  /** So many other copies of the group are asked for such reads as often as this one. */
  readonly others?: number | undefined;
}

export class Consumption {
  readonly #nowMs: () => number;
  /** By groups, and by the tables and indexes in them. */
  readonly #groups = new Map<number, Map<string, Counts>>();
  readonly #places = new Map<number, Places>();
  /** By groups: what their other copies are taken to serve. */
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

  admitted({ group, key, kind, cost, others = 0 }: Noted): void {
    const counts = this.#of(group, tableOfKey(key));
    counts.note(kind, cost, this.#second);
    if (others > 0) this.#noteElsewhere(group, others * cost);
    this.#notePlace(group, key);
  }

  throttled({ group, key, kind }: Noted): void {
    const counts = this.#of(group, tableOfKey(key));
    counts.refuse(kind, this.#second);
    this.#notePlace(group, key);
  }

  /** A table had no capacity left, whatever its partitions had; endpoints tell of it. */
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

  /** In the text format of Prometheus. */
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

  /** Of all that stands in a group. */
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

  /** The group is not here any more. */
  forget(group: number): void {
    this.#groups.delete(group);
    this.#places.delete(group);
    this.#elsewhere.delete(group);
  }
}
