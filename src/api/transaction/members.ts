/**
 * Validates the items (members) of a read or write transaction and charges capacity for them,
 * before any group is contacted.
 *
 * Invariants:
 * - A malformed request is rejected as a whole.
 * - An item that is invalid for its table cancels the transaction, with a reason for the first such
 *   item.
 */
import { Refused } from '../../item/refused.ts';
import type { Attributes } from '../../item/value.ts';
import { partitionMax, unitTokens } from '../../services/admission/limits.ts';
import type { Toll } from '../../services/admission/toll.ts';
import { added } from '../capacity/capacity.ts';
import type { Units } from '../capacity/capacity.ts';
import type { Context } from '../context.ts';
import { ApiError, notOfStrong, transactionCancelled, validation } from '../errors.ts';
import { isStrong } from '../table/replication.ts';
import { chargesIndexes, checkIndexesCanPay } from '../capacity/indexCharges.ts';
import { Meter, unlessThrottled } from '../capacity/metering.ts';
import type { Paying } from '../capacity/metering.ts';
import type { Table } from '../table/table.ts';
import { isServed } from '../table/tables.ts';

/** Rejects the whole request instead of cancelling the transaction. */
export class InvalidMember extends Refused {}

interface Keyed {
  readonly key: string;
  /** The item or its key. */
  readonly attributes: Attributes;
}

export interface Asked<T extends Keyed> {
  /** The table name as written in the request. */
  readonly name: string;
  /** Resolves the member against its table's definition. Throws if it is invalid for that table. */
  readonly in: (table: Table) => T;
}

export type Member<T extends Keyed = Keyed> = T & { readonly name: string; readonly table: Table };

function allOrCancelled<T>(all: readonly (T | ApiError)[]): readonly T[] {
  const errors = all.map((each) => (each instanceof ApiError ? each : undefined));
  if (errors.some((error) => error !== undefined)) throw transactionCancelled(errors);
  return all as readonly T[];
}

/** DynamoDB stops at the first item that does not fit its table, and reports `None` for the rest. */
function allValid<T>(all: readonly (T | ApiError)[]): readonly T[] {
  const first = all.find((each) => each instanceof ApiError);
  if (first === undefined) return all as readonly T[];
  throw transactionCancelled(all.map((each) => (each === first ? first : undefined)));
}

function memberOf<T extends Keyed>(asked: Asked<T>, table: Table): Member<T> | ApiError {
  try {
    return { name: asked.name, table, ...asked.in(table) };
  } catch (thrown) {
    if (thrown instanceof InvalidMember) throw thrown;
    const error = thrown instanceof Refused ? validation(thrown.message) : thrown;
    // An empty key is invalid for every table, so it rejects the whole request.
    if (!(error instanceof ApiError) || error.message.includes('cannot contain an empty'))
      throw error;
    return error;
  }
}

/**
 * Rereads strongly consistent global tables, because another endpoint may already have reported
 * that one is a regular table again.
 */
async function asTheyAre(
  tables: Context['tables'],
  known: readonly Table[],
): Promise<readonly Table[]> {
  const names = new Set(known.filter(isStrong).map(({ name }) => name));
  const now = await Promise.all([...names].map((name) => tables.find(name)));
  return known.map((table) => now.find((each) => each?.id === table.id && isServed(each)) ?? table);
}

export async function membersOf<T extends Keyed>(
  { tables }: Context,
  all: readonly Asked<T>[],
): Promise<readonly Member<T>[]> {
  const known = await Promise.all(all.map(({ name }) => tables.get(name)));
  const found = known.some(isStrong) ? await asTheyAre(tables, known) : known;
  if (found.some(isStrong)) throw notOfStrong('Transactions are');
  const members = allValid(all.map((asked, i) => memberOf(asked, found[i]!)));
  if (new Set(members.map(({ key }) => key)).size < members.length)
    throw validation('Transaction request cannot include multiple operations on one item');
  return members;
}

export interface Paid {
  readonly meter: Meter;
  /** The capacity charge to send with the request, for admission at the partition. */
  readonly toll: Toll | undefined;
  /**
   * Call this if the partition throttled the request. Refunds the charge and returns the client's
   * error.
   */
  readonly unpaid: () => ApiError;
  /** Charges the remainder. `units` is the total that the item consumed. */
  readonly settle: (units: number) => void;
}

/** Charges each table the minimum cost of its items. */
export async function payFor<M extends Member>(
  context: Context,
  members: readonly M[],
  { kind, minUnitsOf }: { readonly kind: Paying['kind']; readonly minUnitsOf: (member: M) => number },
): Promise<readonly (M & Paid)[]> {
  const pay = async (member: M): Promise<M & Paid> => {
    const meter = new Meter(context, { table: member.table, kind, key: member.attributes });
    if (kind === 'write' && chargesIndexes(context, member.table))
      await checkIndexesCanPay(context, member.table, member.attributes);
    const [group, least] = [context.items.groupOf(member.key), minUnitsOf(member)];
    const toll = await meter.toll({ group, units: least });
    const settle = (units: number): void => meter.owe(group, Math.max(0, units - least));
    return { meter, toll, settle, unpaid: () => meter.unpaid(), ...member };
  };
  const all = await Promise.all(members.map((member) => pay(member).catch(unlessThrottled)));
  // Refund the other members. Otherwise every retry would be charged again, and a large transaction
  // might never have enough capacity.
  if (all.some((each) => each instanceof ApiError))
    for (const each of all) if (!(each instanceof ApiError)) each.meter.giveBack();
  return withTollsJoined(context, allOrCancelled<M & Paid>(all), kind);
}

/**
 * If a partition's items together cost more than its burst limit, admits them as one request that
 * is charged to the first item. Admitted one by one, the first items would always use up the
 * capacity that the last ones need.
 */
function withTollsJoined<M extends Member & Paid>(
  { items }: Context,
  members: readonly M[],
  kind: Paying['kind'],
): readonly M[] {
  const most = partitionMax[kind] * unitTokens;
  const costOf = (some: readonly M[]): number =>
    some.reduce((sum, { toll }) => sum + (toll?.isHeld === true ? toll.cost : 0), 0);
  if (costOf(members) <= most) return members;
  const groups = members.map(({ key }) => items.groupOf(key));
  return members.map((member, i) => {
    const fellows = members.filter((_, other) => groups[other] === groups[i]);
    const cost = costOf(fellows);
    if (cost <= most || member.toll === undefined) return member;
    if (member !== fellows[0]) return { ...member, toll: undefined };
    const unpaid = (): ApiError => {
      for (const { meter } of fellows) meter.giveBack();
      return member.unpaid();
    };
    return { ...member, toll: { ...member.toll, cost }, unpaid };
  });
}

/**
 * Sums the members' `units` by table. A table that is named both by name and by ARN is reported as
 * it was first named.
 */
export function byTable(
  members: readonly Member[],
  units: readonly Units[],
): ReadonlyMap<string, Units> {
  const all = new Map<string, Units>();
  for (const [i, { table }] of members.entries()) {
    const { name } = members.find((each) => each.table.id === table.id)!;
    all.set(name, added(all.get(name) ?? 0, units[i]!));
  }
  return all;
}
