/**
 * What the archive has of groups that went with their tables: it leaves once nobody can go back to a time
 * when they were there. What must hold: nothing of a group that is there is ever removed.
 */
import type { Logger } from 'pino';
import { groupName, groupsPrefix, padded } from '../../storage/archive/archiveManifest.ts';
import { CompleteMarks } from '../../storage/archive/completeMarks.ts';
import type { ObjectStore } from '../../storage/archive/objectStore.ts';
import { placedAfter } from '../../storage/placement.ts';
import type { Clock, Timer } from '../../world/clock.ts';

const dayMs = 86_400_000;
/** A process that begins has other things to do. */
const firstMs = 600_000;
/** Of the groups' names: how many letters tell that numbers are no config's. */
const numberLetters = 10;
const endedMark = '.ended-';
const namesAtOnce = 1_000;
const nothing = new Uint8Array();

export interface EndedArchivesOptions {
  readonly store: () => Promise<ObjectStore>;
  /** The numbers of all groups that are there, or are ending; undefined: nobody knows now. */
  readonly there: () => ReadonlySet<number> | undefined;
  readonly keepMs: number;
  readonly clock: Clock;
  /** Of the wall clock. */
  readonly nowMs: () => number;
  /** See requests/regionTime.ts. */
  readonly regionMs: () => Promise<number>;
  readonly logger: Logger;
}

/** The groups of tables that have something there; most names of a large one are passed over. */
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
 * When a group was first seen to be gone stands beside what it archived. Its time begins by the later of this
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
  // The mark goes last: where this is broken off it goes on.
  for (const name of await store.list(groupName(group)))
    if (name !== mark) await store.delete(name);
  await store.delete(mark);
}

/** A group that fails keeps no other from going: the first failure is thrown at the end. */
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

/** The region's time is asked for only if there is something to remove by this machine's. */
async function removeOldMarks(store: ObjectStore, times: Times): Promise<void> {
  const { nowMs, regionMs, keepMs } = times;
  const marks = new CompleteMarks(store);
  if ((await marks.upTo(nowMs() - keepMs).next()).done === true) return;
  await marks.removeBefore(Math.min(nowMs(), await regionMs()) - keepMs);
}

/** Once a day. */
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
