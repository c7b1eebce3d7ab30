/** Read transactions, shared by TransactGetItems and ExecuteTransaction. */
import { attributesBytes } from '../../item/size.ts';
import { readStored } from '../../item/storedText.ts';
import type { Attributes } from '../../item/value.ts';
import { isSeen, readTogether } from '../../services/transactions/readTogether.ts';
import type { ReadAnswer } from '../../services/transactions/readTogether.ts';
import { consumedByAll, readUnits } from '../capacity/capacity.ts';
import type { Wanted } from '../capacity/capacity.ts';
import type { Context } from '../context.ts';
import { transactionCancelled, transactionConflict, transactionTooLarge } from '../errors.ts';
import type { ApiError, Json } from '../errors.ts';
import { transactionBytesMax } from '../input/limits.ts';
import { byTable, membersOf, payFor } from './members.ts';
import type { Asked, Member, Paid } from './members.ts';

export interface Read {
  readonly key: string;
  readonly attributes: Attributes;
  /** Projects the item for the response. Returns undefined to omit it. */
  readonly show: (item: Attributes) => Json | undefined;
}

export const unitsOfRead = (bytes: number): number => 2 * readUnits(bytes, true);

function errorOf(
  { transactions }: Context,
  { table, key, unpaid }: Member & Paid,
  answer: ReadAnswer,
): ApiError | undefined {
  if (answer.is === 'seen') return undefined;
  if (answer.is === 'throttled') return unpaid();
  if (answer.is === 'locked') transactions.sweep.suspect({ table: table.name, key }, answer.by);
  return transactionConflict();
}

export async function readAll(
  context: Context,
  asked: readonly Asked<Read>[],
  capacityLevel: Wanted,
): Promise<Json> {
  const paying = { kind: 'read', minUnitsOf: () => unitsOfRead(0) } as const;
  const members = await payFor(context, await membersOf(context, asked), paying);
  const parts = members.map(({ key, toll }) => ({ key, toll }));
  const answers = await readTogether(context.transactions.steps, parts);
  if (!answers.every(isSeen))
    throw transactionCancelled(answers.map((answer, i) => errorOf(context, members[i]!, answer)));
  const items = answers.map(({ value }) => (value === null ? undefined : readStored(value)));
  const sizes = items.map((item) => (item === undefined ? 0 : attributesBytes(item)));
  const units = sizes.map(unitsOfRead);
  for (const [i, { settle }] of members.entries()) settle(units[i]!);
  if (sizes.reduce((sum, bytes) => sum + bytes) > transactionBytesMax) throw transactionTooLarge();
  const shown = items.map((item, i) => item && members[i]!.show(item));
  return {
    Responses: shown.map((Item) => (Item === undefined ? {} : { Item })),
    ...consumedByAll(capacityLevel, byTable(members, units), 'ReadCapacityUnits'),
  };
}
