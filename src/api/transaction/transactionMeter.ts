/**
 * Charges a transaction to the tables of its items (members), and to their global indexes.
 *
 * Invariants:
 * - Each table or index is charged for all its members as one request. Charged one by one, the
 *   first members would always use up the capacity that the last ones need.
 * - If one of them throttles the transaction, all are refunded. Otherwise every retry would be
 *   charged again.
 */
import { unitsOfGlobalIndex, unitsOfTable } from '../../item/capacityUnits.ts';
import type { Units } from '../../item/capacityUnits.ts';
import type { CapacityCharge } from '../../services/admission/capacityCharge.ts';
import { Meter, minimumUnits, rethrowUnlessThrottled } from '../capacity/metering.ts';
import type { ChargeTarget } from '../capacity/metering.ts';
import { indexKeyOf, indexMetersOf } from '../capacity/writeMeter.ts';
import type { ItemVersions } from '../capacity/writeMeter.ts';
import type { Context } from '../context.ts';
import { transactionCancelled } from '../errors.ts';
import type { ApiError } from '../errors.ts';
import type { Index } from '../table/table.ts';
import type { TransactionMember } from './members.ts';

/** A table or global index, and the positions of the members that it pays for. */
interface Account {
  readonly meter: Meter;
  readonly index?: Index;
  readonly positions: readonly number[];
}

const shareOf = ({ index }: Account, units: Units): number =>
  index === undefined ? unitsOfTable(units) : unitsOfGlobalIndex(units, index.name);

const totalOf = (account: Account, units: readonly Units[]): number =>
  account.positions.reduce((sum, i) => sum + shareOf(account, units[i]!), 0);

/** Every array that a method takes or returns has one element for each member. */
export class TransactionMeter {
  readonly #members: readonly TransactionMember[];
  readonly #minUnits: readonly number[];
  readonly #groups: readonly number[];
  readonly #accounts: Account[] = [];
  /** The meter of each member's table. */
  readonly #tableMeters: Meter[] = [];

  constructor(
    context: Context,
    members: readonly TransactionMember[],
    kind: ChargeTarget['kind'],
    minUnits: readonly number[],
  ) {
    this.#members = members;
    this.#minUnits = minUnits;
    this.#groups = members.map(({ key }) => context.items.groupOf(key));
    for (const table of new Map(members.map((each) => [each.table.id, each.table])).values()) {
      const positions = members.flatMap((each, i) => (each.table.id === table.id ? i : []));
      const meter = new Meter(context, { table, kind });
      for (const i of positions) this.#tableMeters[i] = meter;
      const indexes = indexMetersOf(context, { table, kind });
      this.#accounts.push(...[...indexes, { meter }].map((each) => ({ ...each, positions })));
    }
  }

  /** Charges the members' minimum costs. Cancels the transaction if capacity has run out. */
  admit(): Promise<void> {
    return this.#chargeAll((account) =>
      account.meter.admit(account.index ? minimumUnits : totalOf(account, this.#minUnits)),
    );
  }

  /** Raises the charges to `units`, before the transaction takes effect. Throws like `admit`. */
  settle(units: readonly Units[]): Promise<void> {
    return this.#chargeAll((account) => account.meter.settle(totalOf(account, units)));
  }

  async #chargeAll(charge: (account: Account) => Promise<void>): Promise<void> {
    const accounts = this.#accounts.filter(({ meter }) => meter.isEnforced);
    const errors = await Promise.all(
      accounts.map((account) => charge(account).catch(rethrowUnlessThrottled)),
    );
    if (errors.every((error) => error === undefined)) return;
    this.refund();
    const reasons = this.#members.map(({ attributes }, i) =>
      accounts
        .find(({ positions }, at) => errors[at] !== undefined && positions.includes(i))
        ?.meter.recordThrottled('table', attributes),
    );
    throw transactionCancelled(reasons);
  }

  /** Records what the members consumed. `versions` names their entries in global indexes. */
  complete(units: readonly Units[], versions: readonly ItemVersions[] = []): void {
    for (const account of this.#accounts) {
      const { meter, index, positions } = account;
      meter.complete(totalOf(account, units));
      for (const i of positions) {
        const share = shareOf(account, units[i]!);
        const key = index ? indexKeyOf(index, versions[i] ?? []) : this.#members[i]!.attributes;
        meter.recordConsumed(key, share);
        if (index === undefined && !meter.isEnforced)
          meter.chargePartitionLater(this.#groups[i]!, share - this.#minUnits[i]!);
      }
    }
  }

  refund(): void {
    for (const { meter } of this.#accounts) meter.refund();
  }

  /** Returns the client's error for a member that its partition throttled. */
  recordThrottled(position: number): ApiError {
    const { attributes } = this.#members[position]!;
    return this.#tableMeters[position]!.recordThrottled('partition', attributes);
  }

  /** The charges that the members carry to their partitions. */
  partitionCharges(): readonly (CapacityCharge | undefined)[] {
    return this.#groups.map((group, i) =>
      this.#tableMeters[i]!.partitionCharge({ group, units: this.#minUnits[i]! }),
    );
  }
}
