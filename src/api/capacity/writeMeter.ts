/**
 * Charges a write to its table, and to that table's global indexes.
 *
 * Invariant: each index is charged against its own capacity. As in DynamoDB, an index that has run
 * out of capacity throttles writes to its table.
 */
import { unitsOfGlobalIndex, unitsOfTable } from '../../item/capacityUnits.ts';
import type { Units, WriteLimit } from '../../item/capacityUnits.ts';
import { hasEntry } from '../../item/indexes.ts';
import type { Attributes } from '../../item/value.ts';
import type { CapacityCharge } from '../../services/admission/capacityCharge.ts';
import type { Context } from '../context.ts';
import { ApiError } from '../errors.ts';
import { Meter, minimumUnits } from './metering.ts';
import type { ChargeTarget } from './metering.ts';
import type { Index, Table } from '../table/table.ts';

/**
 * The global indexes that are not vector indexes, and have no build or deletion (`work`) in
 * progress.
 */
const chargeableIndexes = ({ global = [] }: Table): readonly Index[] =>
  global.filter(({ vector, work }) => vector === undefined && work === undefined);

/**
 * Whether throttling or Contributor Insights needs the index cost of a write. Computing it requires
 * the previous item.
 */
export const needsIndexCharges = ({ admission }: Context, table: Table): boolean =>
  table.global !== undefined &&
  chargeableIndexes(table).some(
    ({ insights }) => admission?.isEnforced === true || insights?.mode !== undefined,
  );

export interface IndexMeter {
  readonly index: Index;
  readonly meter: Meter;
}

/** The meters of the global indexes that a write to the table must pay. */
export function indexMetersOf(context: Context, target: ChargeTarget): readonly IndexMeter[] {
  const { table, kind, isFree } = target;
  if (kind === 'read' || isFree === true || !needsIndexCharges(context, table)) return [];
  return chargeableIndexes(table).map((index) => ({
    index,
    meter: new Meter(context, { ...target, index }),
  }));
}

/** The new and the old version of an item. */
export type ItemVersions = readonly (Attributes | undefined)[];

export const indexKeyOf = (index: Index, versions: ItemVersions): Attributes | undefined =>
  versions.find((item) => hasEntry(index, item));

/**
 * Meters a write of one item. A write cannot be undone, so it carries a limit to its leader. If it
 * costs more, the leader rejects it, and the caller settles that cost and sends it again.
 */
export class WriteMeter {
  readonly #table: Meter;
  readonly #indexes: readonly IndexMeter[];
  readonly #group: number;
  readonly #minUnits: number;
  /** The units that earlier attempts carried to the partition. */
  #sentUnits = 0;
  #isComplete = false;

  constructor(context: Context, target: ChargeTarget, group: number, minUnits: number) {
    this.#table = new Meter(context, target);
    this.#indexes = indexMetersOf(context, target);
    this.#group = group;
    this.#minUnits = minUnits;
  }

  get isEnforced(): boolean {
    return this.#table.isEnforced;
  }

  get hasIndexes(): boolean {
    return this.#indexes.length > 0;
  }

  readonly #refundAndRethrow = (error: unknown): never => {
    this.complete(0);
    throw error;
  };

  /** Throws a throttling error if the table or any of its indexes has run out of capacity. */
  async admit(): Promise<void> {
    for (const { meter } of this.#indexes)
      await meter.admit(minimumUnits).catch(this.#refundAndRethrow);
    await this.#table.admit(this.#minUnits).catch(this.#refundAndRethrow);
  }

  /** Reserves credit, and returns the limit of the next attempt. Undefined if throttling is off. */
  reserve(): WriteLimit | undefined {
    const table = this.#table.reserve();
    if (table === undefined) return undefined;
    const global = this.#indexes.map(({ index, meter }) => [index.name, meter.reserve()!] as const);
    return { table, global, charged: this.#table.paidUnits };
  }

  /** Sends an attempt. Throws like `admit` if the partition is throttled. */
  send<T>(send: (charge?: CapacityCharge) => Promise<T>): Promise<T> {
    const total = Math.max(this.#minUnits, this.#table.paidUnits);
    const units = Math.max(minimumUnits, total - this.#sentUnits);
    this.#sentUnits = total;
    const response = this.#table.send({ group: this.#group, units }, send);
    if (!this.isEnforced) return response;
    return response.catch((error: unknown) => {
      if (error instanceof ApiError && error.isThrottling) this.complete(0);
      throw error;
    });
  }

  /** Raises the charges to `units`. Throws like `admit`. */
  async settle(units: Units): Promise<void> {
    for (const { index, meter } of this.#indexes)
      await meter.settle(unitsOfGlobalIndex(units, index.name)).catch(this.#refundAndRethrow);
    await this.#table.settle(unitsOfTable(units)).catch(this.#refundAndRethrow);
  }

  /** Records what the write consumed. */
  complete(units: Units, versions: ItemVersions = []): void {
    this.#isComplete = true;
    this.#table.completeRequest({ group: this.#group, units: this.#minUnits }, unitsOfTable(units));
    for (const { index, meter } of this.#indexes)
      meter.complete(unitsOfGlobalIndex(units, index.name), indexKeyOf(index, versions));
  }

  /** Call this last, in any case. A write whose cost is unknown is charged what it has paid. */
  close(): void {
    if (this.#isComplete) return;
    this.#isComplete = true;
    this.#table.complete(Math.max(this.#minUnits, this.#table.paidUnits));
    for (const { meter } of this.#indexes) meter.complete(Math.floor(meter.paidUnits));
  }
}
