/**
 * The groups that tables have for themselves, as endpoints see them: an endpoint writes down that a table
 * is to have some, or none any more, and the control plane sees to it. What must hold: a table that has
 * groups was told all of them, and they stay the same as long as it is there.
 */
import { deleteTable } from '../../protocol/placement.ts';
import { evenParts } from '../../storage/placement.ts';
import type { Part } from '../../storage/placement.ts';
import { OutcomeUnknown } from '../requests/client.ts';
import type { ItemClient } from '../requests/itemClient.ts';
import { Metadata } from './metadata.ts';

export interface TableGroupsOptions {
  /** Tells the control plane that there is something to do. */
  readonly wake: () => void;
  /** How many groups a table has that is on demand. */
  readonly onDemand: number;
}

/** What AWS gives to a partition, in units a second. */
const readMax = 3_000;
const writeMax = 1_000;
const groupsMax = 64;
/** It is shorter than that of any table: such groups never split. */
const ledgerId = 'ledger';
const ledgerGroups = 2;

export class TableGroups {
  readonly #o: TableGroupsOptions;
  readonly #metadata: Metadata;

  constructor(items: ItemClient, o: TableGroupsOptions) {
    this.#o = o;
    this.#metadata = new Metadata(items);
  }

  /** Whether the group is there that has the metadata; it is made where nobody did that yet. */
  async isReady(): Promise<boolean> {
    if (await this.#metadata.find()) return true;
    await this.#metadata.begin().catch((error: unknown) => {
      // Many try this at once, and whoever comes next looks again: no client's request fails for it.
      if (!(error instanceof OutcomeUnknown)) throw error;
    });
    this.#o.wake();
    return false;
  }

  /** Where the parts of a new table begin. */
  partsFor(throughput: { readonly read: number; readonly write: number } | undefined): Part[] {
    const { read = 0, write = 0 } = throughput ?? {};
    const wanted = Math.ceil(read / readMax + write / writeMax);
    const count = throughput === undefined ? this.#o.onDemand : Math.min(groupsMax, wanted);
    return evenParts(Math.max(1, count)).map((from) => ({ from, group: 0 }));
  }

  /** The parts with their groups; undefined: these are still being made. `isGone`: of the table, by now. */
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
      // Whoever was held up finds no record of a table that was deleted meanwhile, either.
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

  /** Those of the ledger of transactions; undefined: they are not made. `isNeeded`: they are to be. */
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

  /** Tells whether all of them are gone; else it is to be asked again. */
  async drop(id: string): Promise<boolean> {
    const { placements } = this.#metadata;
    if ((await placements.change(id, deleteTable)) !== undefined) this.#o.wake();
    return (await placements.find(id)) === undefined;
  }
}
