/**
 * Validates the items (members) of a read or write transaction, before any group is
 * contacted.
 *
 * Invariants:
 * - A malformed request is rejected as a whole.
 * - An item that is invalid for its table cancels the transaction, with a reason for the first such
 *   item.
 */
import { EmptyIndexKeyError, ValidationError } from '../../item/validationError.ts';
import type { Attributes } from '../../item/value.ts';
import { addUnits } from '../capacity/capacity.ts';
import type { Units } from '../../item/capacityUnits.ts';
import type { Context } from '../context.ts';
import {
  EmptyKeyError,
  ApiError,
  unsupportedOnStrongTable,
  transactionCancelled,
  validation,
} from '../errors.ts';
import { isStrong } from '../table/replication.ts';
import type { Table } from '../table/table.ts';
import { isServed } from '../table/tables.ts';

/**
 * A validation error that rejects the whole request, instead of cancelling the transaction with a
 * reason for one item.
 */
export class InvalidMember extends ValidationError {}

interface KeyedItem {
  readonly key: string;
  /** The item or its key. */
  readonly attributes: Attributes;
}

export interface MemberRequest<T extends KeyedItem> {
  /** The table name as written in the request. */
  readonly name: string;
  /** Resolves the member against its table's definition. Throws if it is invalid for that table. */
  readonly resolve: (table: Table) => T;
}

export type TransactionMember<T extends KeyedItem = KeyedItem> = T & {
  readonly name: string;
  readonly table: Table;
};

/** DynamoDB stops at the first item that does not fit its table, and reports `None` for the rest. */
function cancelAtFirstInvalid<T>(all: readonly (T | ApiError)[]): readonly T[] {
  const first = all.find((each) => each instanceof ApiError);
  if (first === undefined) return all as readonly T[];
  throw transactionCancelled(all.map((each) => (each === first ? first : undefined)));
}

function resolveMember<T extends KeyedItem>(
  request: MemberRequest<T>,
  table: Table,
): TransactionMember<T> | ApiError {
  try {
    return { name: request.name, table, ...request.resolve(table) };
  } catch (thrown) {
    if (thrown instanceof InvalidMember) throw thrown;
    // An empty key is invalid for every table, so it rejects the whole request.
    const isEmptyKey = thrown instanceof EmptyKeyError || thrown instanceof EmptyIndexKeyError;
    const error = thrown instanceof ValidationError ? validation(thrown.message) : thrown;
    if (isEmptyKey || !(error instanceof ApiError)) throw error;
    return error;
  }
}

/**
 * Rereads the definitions of strongly consistent global tables, which do not support transactions.
 * Another endpoint may already have told the client that such a table is a regular table again.
 */
async function refreshStrongTables(
  tables: Context['tables'],
  cached: readonly Table[],
): Promise<readonly Table[]> {
  const names = new Set(cached.filter(isStrong).map(({ name }) => name));
  const current = await Promise.all([...names].map((name) => tables.find(name)));
  return cached.map(
    (table) => current.find((each) => each?.id === table.id && isServed(each)) ?? table,
  );
}

export async function resolveMembers<T extends KeyedItem>(
  { tables }: Context,
  requests: readonly MemberRequest<T>[],
): Promise<readonly TransactionMember<T>[]> {
  const cached = await Promise.all(requests.map(({ name }) => tables.get(name)));
  const currentTables = cached.some(isStrong) ? await refreshStrongTables(tables, cached) : cached;
  if (currentTables.some(isStrong)) throw unsupportedOnStrongTable('Transactions are');
  const members = cancelAtFirstInvalid(
    requests.map((request, i) => resolveMember(request, currentTables[i]!)),
  );
  if (new Set(members.map(({ key }) => key)).size < members.length)
    throw validation('Transaction request cannot include multiple operations on one item');
  return members;
}

/**
 * Sums the members' `units` by table. A table that is named both by name and by ARN is reported as
 * it was first named.
 */
export function unitsByTable(
  members: readonly TransactionMember[],
  units: readonly Units[],
): ReadonlyMap<string, Units> {
  const totals = new Map<string, Units>();
  for (const [i, { table }] of members.entries()) {
    const { name } = members.find((each) => each.table.id === table.id)!;
    totals.set(name, addUnits(totals.get(name) ?? 0, units[i]!));
  }
  return totals;
}
