/** The paths that one shard of a replay runs: each belongs to one shard, and together they are all. */
import { coverTours } from '../../graph/coverTours.ts';
import type { StateGraph } from '../../graph/graph.ts';
import { inWhole, withoutLabels } from '../../graph/subgraph.ts';
import type { Path } from '../../graph/tour.ts';
import type { Shard, ReplaySettings } from './shard.ts';

/** Tours of what is not ignored, in numbers of the whole graph. */
export function* toursOf(
  graph: StateGraph,
  ignored: readonly string[] | undefined,
  { coverage, seed, inRow }: Pick<ReplaySettings, 'coverage' | 'seed' | 'inRow'>,
): Generator<Path, void, void> {
  const isLeft = Uint8Array.from(graph.labels, ({ action }) =>
    Number(ignored?.includes(action) === true),
  );
  const part = withoutLabels(graph, isLeft);
  if (part.graph.edgeCount === 0) return;
  for (const tour of coverTours(part.graph, { coverage, seed, inRow })) yield inWhole(part, tour);
}

/** Every `count`th of them. */
export function* shardOf<T>(all: Iterable<T>, { index, count }: Shard): Generator<T, void, void> {
  let number = 0;
  for (const one of all) {
    if (number % count === index) yield one;
    number += 1;
  }
}
