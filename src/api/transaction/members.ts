/**
 * The items of a transaction, whether it reads or writes, before any group hears of them. What must hold:
 * what is wrong with the request refuses it; what is wrong with an item in its table cancels it, with a
 * reason for the first such item.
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
  /** The item, or its key. */
  readonly attributes: Attributes;
}

export interface Asked<T extends Keyed> {
  /** Of its table, as the request has it. */
  readonly name: string;
  /** Throws where it does not fit the table. */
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
    // An empty key is no key of any table.
    if (!(error instanceof ApiError) || error.message.includes('cannot contain an empty'))
      throw error;
    return error;
  }
}

/** Another endpoint may have told already that a strong table is a plain one again. */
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
  readonly toll: Toll | undefined;
  /** Its partition could not pay the toll; gives what the client is told. */
  readonly unpaid: () => ApiError;
  /** `units`: all that the item has consumed. */
  readonly settle: (units: number) => void;
}

/** Each table pays the least that its items can cost. */
export async function payFor<M extends Member>(
  context: Context,
  members: readonly M[],
  { kind, leastOf }: { readonly kind: Paying['kind']; readonly leastOf: (member: M) => number },
): Promise<readonly (M & Paid)[]> {
  const pay = async (member: M): Promise<M & Paid> => {
    const meter = new Meter(context, { table: member.table, kind, key: member.attributes });
    if (kind === 'write' && chargesIndexes(context, member.table))
      await checkIndexesCanPay(context, member.table, member.attributes);
    const [group, least] = [context.items.groupOf(member.key), leastOf(member)];
    const toll = await meter.toll({ group, units: least });
    const settle = (units: number): void => meter.owe(group, Math.max(0, units - least));
    return { meter, toll, settle, unpaid: () => meter.unpaid(), ...member };
  };
  const all = await Promise.all(members.map((member) => pay(member).catch(unlessThrottled)));
  // Kept, it would be paid again at each retry, and a large transaction might never have enough.
  if (all.some((each) => each instanceof ApiError))
    for (const each of all) if (!(each instanceof ApiError)) each.meter.giveBack();
  return withTollsJoined(context, allOrCancelled<M & Paid>(all), kind);
}

/**
 * What costs a partition more than it has at once is admitted as one request, by its first item: one by one the
 * last items would always be throttled for the first.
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

/** `units`: of each member. A table that is named by its ARN too is told as it was named first. */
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
