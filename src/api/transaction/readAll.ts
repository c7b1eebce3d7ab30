/** Read transactions, shared by TransactGetItems and ExecuteTransaction. */
import { attributesBytes } from '../../item/size.ts';
import { decodeStoredItem } from '../../item/storedText.ts';
import type { Attributes } from '../../item/value.ts';
import { isSuccessfulRead, readAtomically } from '../../services/transactions/readAtomically.ts';
import type { ReadAnswer } from '../../services/transactions/readAtomically.ts';
import { readUnits } from '../../item/capacityUnits.ts';
import { consumedCapacityByTable } from '../capacity/capacity.ts';
import type { CapacityDetail } from '../capacity/capacity.ts';
import type { Context } from '../context.ts';
import { transactionCancelled, transactionConflict, transactionTooLarge } from '../errors.ts';
import type { ApiError, Json } from '../errors.ts';
import { transactionBytesMax } from '../input/limits.ts';
import { unitsByTable, resolveMembers } from './members.ts';
import type { MemberRequest, TransactionMember } from './members.ts';
import { TransactionMeter } from './transactionMeter.ts';

export interface TransactionRead {
  readonly key: string;
  readonly attributes: Attributes;
  /** Projects the item for the response. Returns undefined to omit it. */
  readonly project: (item: Attributes) => Json | undefined;
}

export const transactionReadUnits = (bytes: number): number => 2 * readUnits(bytes, true);

function cancellationReason(
  { transactions }: Context,
  { table, key }: TransactionMember,
  answer: ReadAnswer,
  onThrottled: () => ApiError,
): ApiError | undefined {
  // `seen` means that the item was read. For a `locked` item, `by` is the transaction that holds
  // it.
  if (answer.kind === 'seen') return undefined;
  if (answer.kind === 'throttled') return onThrottled();
  if (answer.kind === 'locked')
    transactions.sweep.reportLock({ table: table.name, key }, answer.by);
  return transactionConflict();
}

export async function runReadTransaction(
  context: Context,
  requests: readonly MemberRequest<TransactionRead>[],
  capacityLevel: CapacityDetail,
): Promise<Json> {
  const members = await resolveMembers(context, requests);
  const minUnits = members.map(() => transactionReadUnits(0));
  const meter = new TransactionMeter(context, members, 'read', minUnits);
  await meter.admit();
  const reads = meter.partitionCharges().map((charge, i) => ({ key: members[i]!.key, charge }));
  const answers = await readAtomically(context.transactions.steps, reads);
  if (!answers.every(isSuccessfulRead)) {
    if (answers.some(({ kind }) => kind === 'throttled')) meter.refund();
    else meter.complete(minUnits);
    throw transactionCancelled(
      answers.map((answer, i) =>
        cancellationReason(context, members[i]!, answer, () => meter.recordThrottled(i)),
      ),
    );
  }
  const items = answers.map(({ value }) => (value === null ? undefined : decodeStoredItem(value)));
  const sizes = items.map((item) => (item === undefined ? 0 : attributesBytes(item)));
  const units = sizes.map(transactionReadUnits);
  await meter.settle(units);
  meter.complete(units);
  if (sizes.reduce((sum, bytes) => sum + bytes) > transactionBytesMax) throw transactionTooLarge();
  const projectedItems = items.map((item, i) => item && members[i]!.project(item));
  return {
    Responses: projectedItems.map((Item) => (Item === undefined ? {} : { Item })),
    ...consumedCapacityByTable(capacityLevel, unitsByTable(members, units), 'ReadCapacityUnits'),
  };
}
