/**
 * Removes the archived data of groups whose tables were deleted, once no restore can go back to a
 * time when the groups existed.
 *
 * Invariant: the data of an existing group is never removed.
 */
import type { Logger } from 'pino';
import { groupName, groupsPrefix, padded } from '../../storage/archive/archiveManifest.ts';
import { CompleteMarks } from '../../storage/archive/completeMarks.ts';
import type { ObjectStore } from '../../storage/archive/objectStore.ts';
import { placedAfter } from '../../storage/placement.ts';
import type { Clock, Timer } from '../../world/clock.ts';

const dayMs = 86_400_000;
/** The first cleanup is delayed, because a process that has just started is busy. */
const firstMs = 600_000;
/** The number of digits that a group's number has in an object name. */
const numberLetters = 10;
const endedMark = '.ended-';
const namesAtOnce = 1_000;
const nothing = new Uint8Array();

export interface EndedArchivesOptions {
  readonly store: () => Promise<ObjectStore>;
  /**
   * Returns the numbers of all groups that exist or are being dropped, or undefined if they are not
   * known at present.
   */
  readonly there: () => ReadonlySet<number> | undefined;
  readonly keepMs: number;
  readonly clock: Clock;
  /** Reads the wall clock. */
  readonly nowMs: () => number;
  /**
   * Returns the time according to the region's other machines; see
   * src/services/requests/regionTime.ts.
   */
  readonly regionMs: () => Promise<number>;
  readonly logger: Logger;
}

/**
 * Yields the table groups that have objects in the store. Skips most object names of a large group
 * instead of listing them.
 */
async function* groupsIn(store: ObjectStore): AsyncGenerator<number> {
  for (let next = placedAfter + 1, more = true; more;) {
    more = false;
    for (const name of await store.list(groupsPrefix, namesAtOnce, groupName(next))) {
      const group = Number(name.slice(groupsPrefix.length, groupsPrefix.length + numberLetters));
      if (!(group >= next)) continue;
      yield group;
      [next, more] = [group + 1, true];
    }
  }
}

type Times = Pick<EndedArchivesOptions, 'nowMs' | 'regionMs' | 'keepMs'>;

/**
 * Removes a deleted group's objects once its retention period has passed. A marker object next to
 * them records when the group was first seen to be gone. The period starts by the later of this
 * machine's clock and the region's, and ends by the earlier.
 */
async function removeIfEnded(
  store: ObjectStore,
  { group, isThere }: { readonly group: number; readonly isThere: boolean },
  { nowMs, regionMs, keepMs }: Times,
): Promise<void> {
  const marks = `${groupName(group)}${endedMark}`;
  const [mark] = await store.list(marks);
  if (isThere) return mark === undefined ? undefined : store.delete(mark);
  if (mark === undefined)
    return store.put(marks + padded(Math.max(nowMs(), await regionMs()), 16), nothing);
  const lastMs = Number(mark.split(endedMark)[1]) + keepMs;
  if (!(nowMs() > lastMs && (await regionMs()) > lastMs)) return;
  // Delete the marker last, so that an interrupted removal resumes.
  for (const name of await store.list(groupName(group)))
    if (name !== mark) await store.delete(name);
  await store.delete(mark);
}

/**
 * A failure in one group does not stop the removal of the others. The first error is thrown at the
 * end.
 */
export async function removeEnded(
  store: ObjectStore,
  there: ReadonlySet<number>,
  times: Times,
): Promise<void> {
  const errors: unknown[] = [];
  for await (const group of groupsIn(store))
    await removeIfEnded(store, { group, isThere: there.has(group) }, times).catch(
      (error: unknown) => errors.push(error),
    );
  if (errors.length > 0) throw errors[0];
}

/**
 * Removes expired completeness marks. Queries the region's time only if a mark has expired by this
 * machine's clock.
 */
async function removeOldMarks(store: ObjectStore, times: Times): Promise<void> {
  const { nowMs, regionMs, keepMs } = times;
  const marks = new CompleteMarks(store);
  if ((await marks.upTo(nowMs() - keepMs).next()).done === true) return;
  await marks.removeBefore(Math.min(nowMs(), await regionMs()) - keepMs);
}

/** Runs the cleanup once a day. */
export class EndedArchives {
  readonly #o: EndedArchivesOptions;
  #timer: Timer;
  #last: Promise<void> = Promise.resolve();

  constructor(o: EndedArchivesOptions) {
    this.#o = o;
    this.#timer = o.clock.after(firstMs, () => this.#look());
  }

  #look(): void {
    const { clock, logger } = this.#o;
    this.#timer = clock.after(dayMs, () => this.#look());
    this.#last = this.#remove().catch((err: unknown) =>
      logger.warn({ err }, 'cannot remove archived data of deleted tables; will retry'),
    );
  }

  async #remove(): Promise<void> {
    const { store, there } = this.#o;
    const opened = await store();
    try {
      const groups = there();
      if (groups !== undefined) await removeEnded(opened, groups, this.#o);
      await removeOldMarks(opened, this.#o);
    } finally {
      opened.close?.();
    }
  }

  async close(): Promise<void> {
    this.#timer.cancel();
    await this.#last;
  }
}
