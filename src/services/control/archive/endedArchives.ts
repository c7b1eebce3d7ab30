/**
 * Removes the archived data of groups whose tables were deleted, once no restore can go back to a
 * time when the groups existed.
 *
 * Invariant: the data of an existing group is never removed.
 */
import type { Logger } from 'pino';
import { groupName, groupsPrefix, zeroPad } from '../../../storage/archive/archiveManifest.ts';
import { CompleteMarks } from '../../../storage/archive/completeMarks.ts';
import type { ObjectStore } from '../../../storage/archive/objectStore.ts';
import { configuredGroupsMax } from '../../../storage/placement.ts';
import type { Clock, Timer } from '../../../platform/clock.ts';

const dayMs = 86_400_000;
/** The first cleanup is delayed, because a process that has just started is busy. */
const initialDelayMs = 600_000;
/** The number of digits that a group's number has in an object name. */
const groupNumberDigits = 10;
const endedMarkerInfix = '.ended-';
const listPageSize = 1_000;
const emptyBody = new Uint8Array();

export interface ArchiveCleanerOptions {
  readonly store: () => Promise<ObjectStore>;
  /**
   * Returns the numbers of all groups that exist or are being dropped, or undefined if they are not
   * known at present.
   */
  readonly existingGroups: () => ReadonlySet<number> | undefined;
  /** The retention period: how far back a restore may go. */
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
async function* listArchivedGroups(store: ObjectStore): AsyncGenerator<number> {
  for (let next = configuredGroupsMax + 1, hasMore = true; hasMore;) {
    hasMore = false;
    for (const name of await store.list(groupsPrefix, listPageSize, groupName(next))) {
      const group = Number(
        name.slice(groupsPrefix.length, groupsPrefix.length + groupNumberDigits),
      );
      if (!(group >= next)) continue;
      yield group;
      [next, hasMore] = [group + 1, true];
    }
  }
}

type Retention = Pick<ArchiveCleanerOptions, 'nowMs' | 'regionMs' | 'keepMs'>;

/**
 * Removes a deleted group's objects once its retention period has passed. A marker object next to
 * them records when the group was first seen to be gone. So that one wrong clock cannot shorten the
 * period, the marker takes the later of this machine's time and the region's, and the period ends
 * only when both clocks have passed its end.
 */
async function removeIfExpired(
  store: ObjectStore,
  { group, exists }: { readonly group: number; readonly exists: boolean },
  { nowMs, regionMs, keepMs }: Retention,
): Promise<void> {
  const markerPrefix = `${groupName(group)}${endedMarkerInfix}`;
  const [marker] = await store.list(markerPrefix);
  if (exists) return marker === undefined ? undefined : store.delete(marker);
  if (marker === undefined)
    return store.put(markerPrefix + zeroPad(Math.max(nowMs(), await regionMs()), 16), emptyBody);
  const expiresMs = Number(marker.split(endedMarkerInfix)[1]) + keepMs;
  if (!(nowMs() > expiresMs && (await regionMs()) > expiresMs)) return;
  // Delete the marker last, so that an interrupted removal resumes.
  for (const name of await store.list(groupName(group)))
    if (name !== marker) await store.delete(name);
  await store.delete(marker);
}

/**
 * A failure in one group does not stop the removal of the others. The first error is thrown at the
 * end.
 */
export async function removeExpiredGroups(
  store: ObjectStore,
  existingGroups: ReadonlySet<number>,
  retention: Retention,
): Promise<void> {
  const errors: unknown[] = [];
  for await (const group of listArchivedGroups(store))
    await removeIfExpired(store, { group, exists: existingGroups.has(group) }, retention).catch(
      (error: unknown) => errors.push(error),
    );
  if (errors.length > 0) throw errors[0];
}

/**
 * Removes expired completeness marks, which record the times to which the whole region can be
 * restored. Queries the region's time only if a mark has expired by this machine's clock.
 */
async function removeOldMarks(store: ObjectStore, retention: Retention): Promise<void> {
  const { nowMs, regionMs, keepMs } = retention;
  const marks = new CompleteMarks(store);
  if ((await marks.newestFirstUpTo(nowMs() - keepMs).next()).done === true) return;
  await marks.removeBefore(Math.min(nowMs(), await regionMs()) - keepMs);
}

/** Runs the cleanup once a day. */
export class ArchiveCleaner {
  readonly #options: ArchiveCleanerOptions;
  #timer: Timer;
  #currentRun: Promise<void> = Promise.resolve();

  constructor(options: ArchiveCleanerOptions) {
    this.#options = options;
    this.#timer = options.clock.after(initialDelayMs, () => this.#run());
  }

  #run(): void {
    const { clock, logger } = this.#options;
    this.#timer = clock.after(dayMs, () => this.#run());
    this.#currentRun = this.#removeExpired().catch((err: unknown) =>
      logger.warn({ err }, 'cannot remove archived data of deleted tables; will retry'),
    );
  }

  async #removeExpired(): Promise<void> {
    const { store, existingGroups } = this.#options;
    const objectStore = await store();
    try {
      const groups = existingGroups();
      if (groups !== undefined) await removeExpiredGroups(objectStore, groups, this.#options);
      await removeOldMarks(objectStore, this.#options);
    } finally {
      objectStore.close?.();
    }
  }

  async close(): Promise<void> {
    this.#timer.cancel();
    await this.#currentRun;
  }
}
