/**
 * All items of a table, or entries of an index, in the order in which they stand, group by group where these
 * are the config's: for work that goes on beside requests. What must hold: it can be gone on with from any
 * page, whoever has which items by then.
 */
import { readStored } from '../../item/storedText.ts';
import type { Attributes } from '../../item/value.ts';
import { itemMark } from '../../services/requests/keyLayout.ts';
import { sleep } from '../../world/sleep.ts';
import type { Context } from '../context.ts';
import { entryKey } from './entries.ts';
import { keyOfItem } from '../table/itemKeys.ts';
import type { Index, Table } from '../table/table.ts';

const itemsAtOnce = 100;

export interface Place {
  /** That of the last item before. */
  readonly group: number;
  /** The key of the last item before; '': none. */
  readonly after: string;
}

export interface ItemPage extends Place {
  readonly items: readonly Attributes[];
  readonly keys: readonly string[];
}

/** One of the config's groups, or else some places, whoever has them. */
export interface Partition {
  readonly group?: number;
  readonly from: string;
  readonly until: string;
}

const allPlaces: Partition = { from: '', until: '\u007f' };

/** Those of a table as far as they are known: together they have all of its items, whatever splits. */
export function partitionsOf(items: Context['items'], id: string): readonly Partition[] {
  if (!items.isPlaced(id)) return items.groupsOf(id).map((group) => ({ ...allPlaces, group }));
  const bounds = [allPlaces.from, ...items.boundsOf(id)];
  return bounds.map((from, i) => ({ from, until: bounds[i + 1] ?? allPlaces.until }));
}

export interface PagesAsked {
  readonly table: Table;
  /** Undefined: the table's own items. */
  readonly index?: Index;
  readonly from?: Place;
  /** Undefined: all of them. */
  readonly within?: Partition;
  readonly isEventual: boolean;
  /** After each page, so that clients come first. */
  readonly restMs: number;
  readonly signal: AbortSignal;
}

/** Ends early where the signal is aborted. */
export async function* itemPages(
  { items, clock, isTestMode = false }: Pick<Context, 'items' | 'clock' | 'isTestMode'>,
  asked: PagesAsked,
): AsyncGenerator<ItemPage> {
  const { table, index, isEventual, restMs, signal } = asked;
  const { from = { group: 1, after: '' }, within = allPlaces } = asked;
  const prefix = `${itemMark}${(index ?? table).id}`;
  const range = { until: prefix + within.until, isEventual, itemsMax: itemsAtOnce };
  const keyOf = (item: Attributes): string => {
    const key = keyOfItem(table, item);
    return index === undefined ? key : entryKey(index, item, key)!;
  };
  const isOne = asked.within !== undefined || items.isPlaced(table.id);
  const groups: readonly (number | undefined)[] = isOne ? [within.group] : items.groupsOf(table.id);
  const begun = groups.indexOf(from.group);
  for (const group of groups.slice(Math.max(0, begun))) {
    let after = group === undefined || group === from.group ? from.after : '';
    for (let isCut = true; isCut;) {
      const start = after === '' ? prefix + within.from : `${after}\0`;
      const page = await items.range({ ...range, from: start, group });
      const found = page.items.map(readStored);
      const keys = found.map(keyOf);
      after = keys.at(-1) ?? after;
      isCut = page.isCut;
      yield { group: group ?? items.groupOf(start), after, items: found, keys };
      if (!isTestMode) await sleep(clock, restMs, signal);
      if (signal.aborted) return;
    }
  }
}
