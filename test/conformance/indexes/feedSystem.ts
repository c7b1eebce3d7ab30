/**
 * The steps and variables of specs/indexes/IndexFeed.tla, which the other index specs extend.
 *
 * A write leaves a mark, which records that the item's index entries need updating. A feeder takes
 * some marks, reads the index's write counter (`locate`), reads the item, sends the new entries on
 * condition that the counter is unchanged, and finally clears the marks.
 */
import type { CodeView, Constants } from '../../../conformance/binding/binding.ts';
import { marksRange } from '../../../src/api/indexes/entries.ts';
import type { Table } from '../../../src/api/table/table.ts';
import type { MultiWrite } from '../../../src/item/change.ts';
import type { ChangeResult } from '../../../src/services/requests/itemClient.ts';
import { Endpoint } from './endpoint.ts';
import type { Request, EndpointEnvironment } from './endpoint.ts';
import { entryKeyOf, Groups, index, itemKey, itemView, markView, plainTable } from './groups.ts';
import type { ItemView, MarkView } from './groups.ts';

export type FeederArgs = { readonly f: string };
export type KeyArgs = { readonly k: string };

/** An endpoint, and the responses that it has received. */
interface Feeder {
  readonly endpoint: Endpoint;
  marks: ReadonlySet<MarkView>;
  /** The response to its request for marks, which is in flight until `locate`. */
  page: readonly string[];
  count: number;
  item: ItemView;
}

interface SentMessage {
  readonly view: { by: string; count: number; item: ItemView; marks: ReadonlySet<MarkView> };
  readonly endpoint: Endpoint;
  readonly request: Request;
}

const phases = {
  marks: 'taken',
  count: 'taken',
  item: 'located',
  entries: 'sent',
  clear: 'applied',
  record: 'applied',
} as Partial<Record<Request['kind'], string>>;

const batchOf = ({ text }: Request): MultiWrite =>
  (JSON.parse(text!) as { several: MultiWrite }).several;

const messageKey = ({ view }: SentMessage): string =>
  JSON.stringify({ ...view, marks: [...view.marks].map(({ write, keys }) => [write, ...keys]) });

export class IndexFeedSystem implements EndpointEnvironment {
  readonly groups = new Groups();
  readonly feeders = new Map<string, Feeder>();
  readonly writesMax: number;
  table: Table;
  names = 0;
  count = 0;
  #crashes = 0;
  #sent: SentMessage[] = [];
  readonly #constants: Constants;
  /**
   * Maps the unique names that the code writes to the counter values that the spec uses instead.
   */
  readonly #countByName = new Map<string, number>();
  /**
   * For each group, the spec's count at the time the group was created, before it stored a name.
   */
  readonly firstCounts = new Map<number, number>();

  constructor(constants: Constants, table: Table = { ...plainTable, global: [index] }) {
    this.#constants = constants;
    this.writesMax = constants.WritesMax as number;
    this.table = table;
    for (const f of constants.Feeders as ReadonlySet<string>) this.restart(f);
  }

  restart(f: string): Feeder {
    const endpoint = new Endpoint(this);
    const feeder = { endpoint, marks: new Set([]), page: [], count: 0, item: itemView(null) };
    this.feeders.set(f, feeder);
    return feeder;
  }

  get item(): ItemView {
    return itemView(this.groups.get(itemKey));
  }

  phaseOf(f: string): string {
    const [request] = this.feeders.get(f)!.endpoint.waiting;
    return request === undefined ? 'idle' : (phases[request.kind] ?? request.kind);
  }

  #countOf(name: string | null | undefined, group: number): number {
    if (name === null) return this.firstCounts.get(group) ?? 0;
    return this.#countByName.get(name ?? '') ?? -1;
  }

  write(k: string, table = this.table): boolean {
    return this.item.write < this.writesMax && this.groups.put(table, k);
  }

  /** The non-empty subsets of the marks, as bit masks. */
  subsets(): number[] {
    return Array.from({ length: 2 ** this.groups.range(marksRange).length - 1 }, (_, i) => i + 1);
  }

  async take(f: string, subset: number, group = this.groups.ownerOf(itemKey)): Promise<boolean> {
    if (this.phaseOf(f) !== 'idle' || this.groups.range(marksRange, group).length === 0)
      return false;
    const feeder = this.feeders.get(f)!;
    await feeder.endpoint.feed(group);
    const { items } = feeder.endpoint.waiting[0]!.run() as { items: readonly string[] };
    feeder.page = items.filter((_, i) => (subset >> i) & 1);
    feeder.marks = new Set(feeder.page.map(markView));
    return true;
  }

  async locate(f: string): Promise<boolean> {
    if (this.phaseOf(f) !== 'taken') return false;
    const feeder = this.feeders.get(f)!;
    const { endpoint, page } = feeder;
    endpoint.learnSplits();
    if (endpoint.waitsFor('marks')) await endpoint.answer('marks', { items: page, isCut: false });
    const group = endpoint.waiting[0]?.group ?? 0;
    feeder.count = this.#countOf(await endpoint.answer<string | null>('count'), group);
    return true;
  }

  async read(f: string): Promise<boolean> {
    if (this.phaseOf(f) !== 'located') return false;
    const feeder = this.feeders.get(f)!;
    const { endpoint, marks } = feeder;
    feeder.item = itemView(await endpoint.answer<string | null>('item'));
    if (!endpoint.waitsFor('entries')) return true;
    const request = endpoint.waiting[0]!;
    const count = this.#countOf(batchOf(request).expected, request.group);
    const sent = { view: { by: f, count, item: feeder.item, marks }, endpoint, request };
    // The spec's messages form a set, so an equal message from before a crash is treated as lost.
    this.#sent = [...this.#sent.filter((each) => messageKey(each) !== messageKey(sent)), sent];
    return true;
  }

  inFlight(): number[] {
    return [...this.#sent.keys()];
  }

  async deliver(nth: number): Promise<boolean> {
    const { endpoint, request } = this.#sent.splice(nth, 1)[0]!;
    const { isDone } = await endpoint.answer<ChangeResult>('entries');
    if (isDone) this.#countByName.set(batchOf(request).value!, (this.count += 1));
    return true;
  }

  async clear(f: string): Promise<boolean> {
    if (this.phaseOf(f) !== 'applied') return false;
    await this.feeders.get(f)!.endpoint.answer('clear');
    return true;
  }

  crash(f: string): boolean {
    if (this.phaseOf(f) === 'idle' || this.#crashes === this.#constants.CrashMax) return false;
    this.#crashes += 1;
    this.restart(f);
    return true;
  }

  #feederView(f: string): CodeView {
    const { marks, count, item } = this.feeders.get(f)!;
    const phase = this.phaseOf(f);
    const hasItem = phase === 'sent' || phase === 'applied';
    return {
      phase,
      marks: phase === 'idle' ? new Set() : marks,
      count: hasItem || phase === 'located' ? count : 0,
      item: hasItem ? item : itemView(null),
    };
  }

  view(): CodeView {
    const keys = [...(this.#constants.Keys as ReadonlySet<string>)];
    const entryAt = (k: string): number => itemView(this.groups.get(entryKeyOf(k))).write;
    return {
      item: this.item,
      marks: new Set(this.groups.range(marksRange).map(markView)),
      index: Object.fromEntries(keys.map((k) => [k, entryAt(k)])),
      count: this.count,
      feeder: Object.fromEntries([...this.feeders.keys()].map((f) => [f, this.#feederView(f)])),
      sent: new Set(this.#sent.map(({ view }) => view)),
      crashes: this.#crashes,
    };
  }
}
