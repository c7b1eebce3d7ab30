/**
 * Runs the steps of specs/indexes/IndexFeed.tla on real index feeders, and returns the spec's
 * variables. The other index specs extend this one. A step returns false if it is disabled. `f`
 * names a feeder, and `k` an index key.
 *
 * A write leaves a mark, a stored note that the item's index entries need updating. A feeder then
 * goes through these phases:
 * 1. 'taken': it has picked up some marks (`take`).
 * 2. 'located': it has read the index's write counter (`locate`).
 * 3. 'sent': it has read the item and sent the new entries (`read`).
 * 4. 'applied': the index has accepted them, because the counter was unchanged (`deliver`). The
 *    feeder then deletes the marks (`clear`).
 */
import type { CodeView, Constants } from '../../../../conformance/project/binding/binding.ts';
import { marksRange } from '../../../../src/api/indexes/entries.ts';
import type { Table } from '../../../../src/api/table/table.ts';
import type { MultiWrite } from '../../../../src/item/change.ts';
import type { ChangeResult } from '../../../../src/services/requests/itemClient.ts';
import { Endpoint } from './endpoint.ts';
import type { Request, EndpointEnvironment } from './endpoint.ts';
import { entryKeyOf, Groups, index, itemKey, itemView, markView, plainTable } from './groups.ts';
import type { ItemView, MarkView } from './groups.ts';

export type FeederArgs = { readonly f: string };
export type KeyArgs = { readonly k: string };

/** An endpoint that runs a feeder, and the responses that it has received. */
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

/** A feeder's phase, by the kind of request that it is waiting for. */
const phaseByRequestKind = {
  marks: 'taken',
  count: 'taken',
  item: 'located',
  entries: 'sent',
  clear: 'applied',
  record: 'applied',
} as Partial<Record<Request['kind'], string>>;

const multiWriteOf = ({ text }: Request): MultiWrite =>
  (JSON.parse(text!) as { several: MultiWrite }).several;

const messageKey = ({ view }: SentMessage): string =>
  JSON.stringify({ ...view, marks: [...view.marks].map(({ write, keys }) => [write, ...keys]) });

export class IndexFeedSystem implements EndpointEnvironment {
  readonly groups = new Groups();
  readonly feeders = new Map<string, Feeder>();
  readonly writesMax: number;
  table: Table;
  names = 0;
  /** The index's write counter, as in the spec. */
  count = 0;
  #crashes = 0;
  #sent: SentMessage[] = [];
  readonly #constants: Constants;
  /**
   * The code stores a unique name with each index write, where the spec increments a counter. This
   * maps those names to the counter's values.
   */
  readonly #countByName = new Map<string, number>();
  /**
   * For each group created by a split, the counter's value until the group stores its first name.
   */
  readonly initialCountByGroup = new Map<number, number>();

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
    const [request] = this.feeders.get(f)!.endpoint.pendingRequests;
    return request === undefined ? 'idle' : (phaseByRequestKind[request.kind] ?? request.kind);
  }

  #countOf(name: string | null | undefined, group: number): number {
    if (name === null) return this.initialCountByGroup.get(group) ?? 0;
    return this.#countByName.get(name ?? '') ?? -1;
  }

  write(k: string, table = this.table): boolean {
    return this.item.write < this.writesMax && this.groups.put(table, k);
  }

  /** The non-empty subsets of the marks, as bit masks. */
  markMasks(): number[] {
    return Array.from({ length: 2 ** this.groups.range(marksRange).length - 1 }, (_, i) => i + 1);
  }

  async take(f: string, markMask: number, group = this.groups.ownerOf(itemKey)): Promise<boolean> {
    if (this.phaseOf(f) !== 'idle' || this.groups.range(marksRange, group).length === 0)
      return false;
    const feeder = this.feeders.get(f)!;
    await feeder.endpoint.startFeeder(group);
    const { items } = feeder.endpoint.pendingRequests[0]!.run() as { items: readonly string[] };
    feeder.page = items.filter((_, i) => (markMask >> i) & 1);
    feeder.marks = new Set(feeder.page.map(markView));
    return true;
  }

  async locate(f: string): Promise<boolean> {
    if (this.phaseOf(f) !== 'taken') return false;
    const feeder = this.feeders.get(f)!;
    const { endpoint, page } = feeder;
    endpoint.learnSplits();
    if (endpoint.isWaitingFor('marks'))
      await endpoint.answer('marks', { items: page, isCut: false });
    const group = endpoint.pendingRequests[0]?.group ?? 0;
    feeder.count = this.#countOf(await endpoint.answer<string | null>('count'), group);
    return true;
  }

  async read(f: string): Promise<boolean> {
    if (this.phaseOf(f) !== 'located') return false;
    const feeder = this.feeders.get(f)!;
    const { endpoint, marks } = feeder;
    feeder.item = itemView(await endpoint.answer<string | null>('item'));
    if (!endpoint.isWaitingFor('entries')) return true;
    const request = endpoint.pendingRequests[0]!;
    const count = this.#countOf(multiWriteOf(request).expected, request.group);
    const sent = { view: { by: f, count, item: feeder.item, marks }, endpoint, request };
    // The spec's messages form a set, so an equal message from before a crash is treated as lost.
    this.#sent = [...this.#sent.filter((each) => messageKey(each) !== messageKey(sent)), sent];
    return true;
  }

  /** Returns the positions of the index writes in flight, which `deliver` accepts. */
  inFlight(): number[] {
    return [...this.#sent.keys()];
  }

  async deliver(messageIndex: number): Promise<boolean> {
    const { endpoint, request } = this.#sent.splice(messageIndex, 1)[0]!;
    const { isDone } = await endpoint.answer<ChangeResult>('entries');
    if (isDone) this.#countByName.set(multiWriteOf(request).value!, (this.count += 1));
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
