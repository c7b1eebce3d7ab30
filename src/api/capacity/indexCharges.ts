/**
 * What a write costs the global indexes of its table. What must hold: each pays from its own capacity, and
 * one that has none left holds back the writes of its table, as at AWS.
 */
import { hasEntry } from '../../item/indexes.ts';
import type { Attributes } from '../../item/value.ts';
import type { Units } from './capacity.ts';
import type { Context } from '../context.ts';
import { Meter } from './metering.ts';
import type { Index, Table } from '../table/table.ts';

const paying = ({ global = [] }: Table): readonly Index[] =>
  global.filter(({ vector, work }) => vector === undefined && work === undefined);

/** Whether anybody needs to know what a write does to them: that follows from the item as it was. */
export const chargesIndexes = ({ tolls }: Context, table: Table): boolean =>
  table.global !== undefined &&
  paying(table).some(({ insights }) => tolls?.isHeld === true || insights?.mode !== undefined);

/** Throws what a client is told that is throttled. `key`: the item, as far as the request has it. */
export async function checkIndexesCanPay(
  context: Context,
  table: Table,
  key: Attributes | undefined,
): Promise<void> {
  for (const index of paying(table))
    await new Meter(context, { table, index, kind: 'write', key }).checkPaidUp();
}

/** `items`: as it became, and as it was. */
export function chargeIndexes(
  context: Context,
  table: Table,
  units: Units,
  items: readonly (Attributes | undefined)[],
): void {
  if (typeof units === 'number') return;
  for (const index of paying(table)) {
    const key = items.find((item) => hasEntry(index, item));
    new Meter(context, { table, index, kind: 'write', key }).charge(
      units.global.get(index.name) ?? 0,
    );
  }
}
