/**
 * The endpoint's side of creating and dropping a table's groups. The endpoint records the request
 * in the placement record, and the control plane carries it out.
 *
 * Invariant: a table receives all of its initial groups at once, and that list stays the same for
 * as long as the table exists.
 */
import { deleteTable } from '../../protocol/placement.ts';
import { evenParts } from '../../storage/placement.ts';
import type { Part } from '../../storage/placement.ts';
import { OutcomeUnknown } from '../requests/client.ts';
import type { ItemClient } from '../requests/itemClient.ts';
import { Metadata } from './metadata.ts';

export interface TableGroupsOptions {
  /** Notifies the control plane that there is work to do. */
  readonly wake: () => void;
  /** The initial number of groups of an on-demand table. */
  readonly onDemand: number;
}

/** The throughput that AWS allows one partition, in capacity units per second. */
const readMax = 3_000;
const writeMax = 1_000;
const groupsMax = 64;
/** Shorter than any table ID. Groups with such an ID never split. */
const ledgerId = 'ledger';
const ledgerGroups = 2;

export class TableGroups {
  readonly #o: TableGroupsOptions;
  readonly #metadata: Metadata;

  constructor(items: ItemClient, o: TableGroupsOptions) {
    this.#o = o;
    this.#metadata = new Metadata(items);
  }

  /** Whether the metadata group exists. If it does not, this requests its creation. */
  async isReady(): Promise<boolean> {
    if (await this.#metadata.find()) return true;
    await this.#metadata.begin().catch((error: unknown) => {
      // Many endpoints try this at once and the next caller checks again, so an unknown outcome
      // need not fail a client's request.
      if (!(error instanceof OutcomeUnknown)) throw error;
    });
    this.#o.wake();
    return false;
  }

  /** The initial partitions of a new table, whose groups are not assigned yet. */
  partsFor(throughput: { readonly read: number; readonly write: number } | undefined): Part[] {
    const { read = 0, write = 0 } = throughput ?? {};
    const wanted = Math.ceil(read / readMax + write / writeMax);
    const count = throughput === undefined ? this.#o.onDemand : Math.min(groupsMax, wanted);
    return evenParts(Math.max(1, count)).map((from) => ({ from, group: 0 }));
  }

  /**
   * Requests groups for the partitions. Returns the partitions with their group numbers, or
   * undefined while the groups are being created. `isGone` checks whether the table has been
   * deleted.
   */
  async made(
    id: string,
    parts: readonly Part[],
    isGone: () => Promise<boolean>,
  ): Promise<readonly Part[] | undefined> {
    const { placements } = this.#metadata;
    const record = await placements.find(id);
    if (record === undefined) {
      await placements.begin(
        id,
        parts.map(({ from }) => from),
      );
      // A delayed caller also finds no record if the table was deleted meanwhile, and must undo its
      // request.
      if (await isGone()) await this.drop(id);
      this.#o.wake();
    }
    if (record?.table !== 'active') return undefined;
    const made = record.groups.filter(({ phase }) => phase === 'made');
    return parts.map(({ from }) => ({
      from,
      group: made.find((group) => group.from === from)!.number,
    }));
  }

  /**
   * The groups of the transaction ledger, or undefined if they do not exist yet. If `isNeeded`,
   * this requests their creation.
   */
  async ledger(isNeeded: boolean): Promise<readonly number[] | undefined> {
    if (!(await this.#metadata.find())) return undefined;
    const { placements } = this.#metadata;
    const record = await placements.find(ledgerId);
    if (record?.table === 'active')
      return record.groups.flatMap(({ phase, number }) => (phase === 'made' ? number : []));
    if (record !== undefined || !isNeeded) return undefined;
    await placements.begin(ledgerId, evenParts(ledgerGroups));
    this.#o.wake();
    return undefined;
  }

  /**
   * Requests the deletion of a table's groups. Returns whether all are gone; if not, call it again.
   */
  async drop(id: string): Promise<boolean> {
    const { placements } = this.#metadata;
    if ((await placements.change(id, deleteTable)) !== undefined) this.#o.wake();
    return (await placements.find(id)) === undefined;
  }
}
