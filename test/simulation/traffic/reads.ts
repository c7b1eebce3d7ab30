/** Compares the result of a read with a group's chosen items. Each function returns the difference. */
import { readPage } from '../../../src/services/requests/itemRequests.ts';
import type { RangeOp } from '../../../src/services/requests/itemRequests.ts';
import { hasKeyHash, itemKeyPrefix, tablePrefixOf } from '../../../src/storage/placement.ts';
import { excerpt } from '../failureContext.ts';
import type { ChosenItems } from '../transactionStep/chosenItems.ts';

interface Read {
  readonly items: ReturnType<ChosenItems['asOf']>;
  readonly group: number;
  readonly key: string;
  /** The value of the response. */
  readonly value: string | null;
}

export function checkItem({ items, group, key, value }: Read): string | undefined {
  if (!items.owns(group, key)) return `answers for ${excerpt(key)}, which is outside its range`;
  const chosen = items.lookup(group)(key);
  if (value === chosen) return undefined;
  return `returns ${excerpt(value)} for ${excerpt(key)}, but ${excerpt(chosen)} is chosen`;
}

export function checkPage({ items, group, key, value }: Read, op: RangeOp): string | undefined {
  const end = hasKeyHash(key) ? (items.rangeOf(group)?.until ?? null) : null;
  if (!items.owns(group, key) || (end !== null && op.until > tablePrefixOf(key) + end))
    return `answers for the keys from ${excerpt(key)}, which exceed its range`;
  const lookup = items.lookup(group);
  // An entry of a local index holds the key of its item, and a range read returns that item.
  const chosen = items
    .valuesIn(group, key, op.until)
    .flatMap((each) => (each.startsWith(itemKeyPrefix) ? lookup(each) : each) ?? []);
  if (op.isReverse) chosen.reverse();
  const { items: page, isCut } = readPage(value ?? '');
  if (page.length > op.itemsMax || (isCut && page.length === 0 && op.itemsMax > 0))
    return `ends a page of up to ${op.itemsMax} items after ${page.length}`;
  const compared = isCut || page.length > chosen.length ? page : chosen;
  const index = compared.findIndex((_, i) => page[i] !== chosen[i]);
  if (index < 0) return undefined;
  return `returns ${excerpt(page[index])} as item ${index} from ${excerpt(key)}, but ${excerpt(chosen[index])} is chosen`;
}
