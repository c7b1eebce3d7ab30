/** A binding that was written before sets were sorted may rely on their former order. */
import type { Presumptions } from '../../base/verdict/presumptions.ts';
import type { StateGraph } from '../../tla/graph/graph.ts';
import { ValueTable } from '../../tla/value/table.ts';

/** The order in which a failure occurs. With `either`, it occurs alike in both. */
export type SavedOrder = Presumptions['valueOrder'];

export type SetOrder = Exclude<SavedOrder, 'either'>;

/** A project that presumes neither order is first checked in the former one. */
export const presumedOrder = (presumptions?: Presumptions): SetOrder =>
  presumptions === undefined || presumptions.valueOrder === 'sorted' ? 'sorted' : 'former';

/** The order in which a saved failure was found. Up to 0.5.0, there was only one, and no record of it. */
export const savedOrderOf = ({
  setOrder = 'former',
}: {
  readonly setOrder?: SavedOrder | undefined;
}): SavedOrder => setOrder;

/** An empty table, except that it has met `members`, which therefore come first in the former order. */
export function tableInOrder(order: SetOrder, members: readonly string[] = []): ValueTable {
  const values = new ValueTable();
  values.useSortedOrder(order === 'sorted');
  for (const text of members) values.parse(text);
  return values;
}

/** The `members` for a table that gives the sets within these values the same former order. */
export const memberTexts = (values: ValueTable, ids: Iterable<number>): string[] =>
  values.membersWithin(ids).map((id) => values.format(id));

/** Makes the graph give its constants, states and arguments in the order that the project expects. */
export function inPresumedOrder(graph: StateGraph, presumptions?: Presumptions): StateGraph {
  const { values } = graph;
  const isSorted = presumedOrder(presumptions) === 'sorted';
  values.useSortedOrder(isSorted);
  const hasComposites = graph.labels.some(({ args }) => args.some((it) => typeof it === 'object'));
  if (isSorted || !hasComposites) return graph;
  const labels = graph.labels.map((label) => ({
    ...label,
    args: label.args.map((arg) => values.value(values.intern(arg))),
  }));
  return { ...graph, labels };
}
