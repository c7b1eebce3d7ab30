/**
 * Which groups an endpoint feeds indexes from, of those that tables have for themselves. What must hold:
 * the groups of every table that has global indexes are fed, as long as it is there, and also while the
 * tables cannot be listed.
 */
import { sleep } from '../../world/clock.ts';
import type { Context } from '../context.ts';

/** A new table's indexes lack what is written in the meantime, and then get it. */
const lookMs = 1_000;

type Fed = Map<number, AbortController>;

async function look({ tables, feed, items, later }: Context, fed: Fed): Promise<void> {
  const groups = new Set<number>();
  for (const { id, parts, status, global } of await tables.all())
    if (status === 'ACTIVE' && global !== undefined && parts !== undefined)
      for (const group of items.groupsOf(id)) groups.add(group);
  for (const [group, over] of fed) {
    if (groups.has(group)) continue;
    over.abort();
    fed.delete(group);
  }
  for (const group of groups) {
    if (fed.has(group)) continue;
    const over = new AbortController();
    fed.set(group, over);
    later(() => feed.run(group, over.signal));
  }
}

/** Starts and stops index propagation as the groups of indexed tables come and go. */
export async function runIndexPropagation(context: Context, signal: AbortSignal): Promise<void> {
  const fed: Fed = new Map();
  const end = (): void => fed.forEach((each) => each.abort());
  signal.addEventListener('abort', end);
  while (!signal.aborted) {
    await look(context, fed).catch(context.failed);
    await sleep(context.clock, lookMs, signal);
  }
  // The last look may have begun some after the signal.
  end();
}
