/**
 * What a group's archive lists, read and written through its manifest and pages. What must hold: a page
 * is listed only after it was read back as it was written, and is never changed; whoever reads a range
 * of slots reads the pages of that range alone.
 */
import {
  decodeArchiveManifest,
  encodeArchiveManifest,
  encodeArchivePage,
  manifestName,
  pageName,
} from './archiveManifest.ts';
import type { ListedRange, Mark } from './archiveManifest.ts';
import { digestOf } from './archiveSegment.ts';
import type { ObjectStore } from './objectStore.ts';

/** What a page lists; the manifest keeps so much of each level at least, and less than twice as much. */
const pageLength = 128;
/** Pages that are made at once: a manifest of the time before there were any may list very much. */
const pagesAtOnce = 8;

/** The archive does not hold what it lists. */
export class ArchiveDamaged extends Error {
  override readonly name = 'ArchiveDamaged';
}

export const hexOf = (bytes: Uint8Array): string => digestOf(bytes).toString('hex');

export class ArchiveList {
  readonly #store: ObjectStore;
  readonly #group: number;

  constructor(store: ObjectStore, group: number) {
    this.#store = store;
    this.#group = group;
  }

  /** Segments and pages; undefined where there is no manifest that is whole. */
  async read(): Promise<ListedRange[] | undefined> {
    const bytes = await this.#store.get(manifestName(this.#group));
    return bytes && decodeArchiveManifest(bytes, this.#group);
  }

  async write(listed: readonly ListedRange[]): Promise<void> {
    const manifest = encodeArchiveManifest(this.#group, await this.#rolled(listed));
    await this.#store.put(manifestName(this.#group), manifest);
  }

  /** The oldest of a level go to a page of their own where there are enough of them. */
  async #rolled(listed: readonly ListedRange[]): Promise<readonly ListedRange[]> {
    let rest = listed;
    for (let pages = 0; pages < pagesAtOnce; pages += 1) {
      const levels = rest.map(({ level = 0 }) => level);
      const start = levels.findIndex((level, at) => {
        return (at === 0 || levels[at - 1] !== level) && levels[at + 2 * pageLength - 1] === level;
      });
      if (start < 0) break;
      const page = await this.#page(rest.slice(start, start + pageLength));
      rest = [...rest.slice(0, start), page, ...rest.slice(start + pageLength)];
    }
    return rest;
  }

  async #page(listed: readonly ListedRange[]): Promise<ListedRange> {
    const [from, to] = [listed[0]!, listed.at(-1)!];
    const bytes = encodeArchivePage(this.#group, listed);
    const marks = listed.flatMap((each) => each.marks?.at(-1) ?? []).slice(-1);
    const page = {
      first: from.first,
      last: to.last,
      digest: hexOf(bytes),
      level: (from.level ?? 0) + 1,
      ...(marks.length > 0 && { marks }),
    };
    const name = pageName(this.#group, page);
    await this.#store.put(name, bytes);
    if ((await this.#store.get(name))?.equals(bytes) === true) return page;
    throw new ArchiveDamaged(`${name} failed read-back verification`);
  }

  async #listedIn(page: ListedRange): Promise<readonly ListedRange[]> {
    const name = pageName(this.#group, page);
    const bytes = await this.#store.get(name);
    const isWhole = bytes !== undefined && hexOf(bytes) === page.digest;
    const listed = isWhole ? decodeArchiveManifest(bytes, this.#group, name) : undefined;
    if (listed !== undefined) return listed;
    throw new ArchiveDamaged(`${name}, which lists segments of the archive, is missing or damaged`);
  }

  async isWhole(page: ListedRange): Promise<boolean> {
    try {
      await this.#listedIn(page);
      return true;
    } catch (error) {
      if (error instanceof ArchiveDamaged) return false;
      throw error;
    }
  }

  /** The segments that hold slots from one on, in order; passes over a damaged page where told. */
  async *segments(
    listed: readonly ListedRange[],
    from = 1,
    damaged?: (page: ListedRange) => void,
  ): AsyncGenerator<ListedRange> {
    for (const each of listed) {
      if (each.last < from) continue;
      if (each.level === undefined) {
        yield each;
        continue;
      }
      const within = await this.#listedIn(each).catch((error: unknown) => {
        if (damaged === undefined || !(error instanceof ArchiveDamaged)) throw error;
        damaged(each);
        return [];
      });
      yield* this.segments(within, from, damaged);
    }
  }

  /** The same, the newest first. */
  async *newestFirst(listed: readonly ListedRange[]): AsyncGenerator<ListedRange> {
    for (const each of [...listed].reverse()) {
      if (each.level === undefined) yield each;
      else yield* this.newestFirst(await this.#listedIn(each));
    }
  }

  /**
   * The last slot that was known to be chosen at a time; undefined: nothing was, as far as anybody
   * knows. Clocks of leaders may differ: what comes after a later mark is later.
   */
  async slotAt(listed: readonly ListedRange[], atMs: number): Promise<Mark | undefined> {
    let found: Mark | undefined;
    for (const each of listed) {
      for (const mark of each.marks ?? []) {
        if (mark.atMs <= atMs) found = mark;
        else if (each.level === undefined) return found;
        else return (await this.slotAt(await this.#listedIn(each), atMs)) ?? found;
      }
    }
    return found;
  }
}
