/**
 * Finds the groups that were dedicated to tables at a given time, from the archive alone. Their
 * placement records are stored as items in other groups.
 *
 * Invariant: A restore to that time needs exactly these groups, in addition to those of the config.
 */
import type { Archive } from '../../storage/archive/archive.ts';
import { memoryEngine } from '../../storage/items/memoryEngine.ts';
import { ItemSnapshot } from '../../storage/items/itemSnapshot.ts';
import { RebuiltCopy } from '../../storage/log/rebuild.ts';
import { itemGroupOf } from '../../storage/placement.ts';
import { homePrefix, placementsPrefix } from '../metadata/metadata.ts';
import type { Placement } from '../metadata/placements.ts';
import { archivedItemWrites } from '../node/archiving/archivedCommand.ts';
import type { GroupConfig } from '../region/regionConfig.ts';
import { groupFromMembers } from '../region/replicaNames.ts';

export class PlacedGroupFinder {
  readonly #archive: Archive;
  readonly #slotOf: (group: number) => Promise<number>;
  readonly #onError: (error: unknown) => void;

  /**
   * The last argument handles a group that cannot be rebuilt. Unless it throws, that group has no
   * records.
   */
  constructor(
    archive: Archive,
    slotOf: (group: number) => Promise<number>,
    onError: (error: unknown) => void,
  ) {
    this.#archive = archive;
    this.#slotOf = slotOf;
    this.#onError = onError;
  }

  /**
   * `groups` is the number of groups in the config. Returns the groups that were created later
   * (`placed`), and the numbers of the groups that hold their placement records (`records`).
   *
   * There are two levels. A group of the config holds the placement record of the metadata group, and
   * the metadata group holds those of the tables.
   */
  async find(
    groups: number,
  ): Promise<{ readonly placed: readonly GroupConfig[]; readonly records: readonly number[] }> {
    const first = itemGroupOf(homePrefix, groups);
    const home = await this.#readPlacements(first, homePrefix);
    const numbers = home.map(({ number }) => number);
    const tableGroups = await Promise.all(
      numbers.map((number) => this.#readPlacements(number, placementsPrefix)),
    );
    return { placed: [...home, ...tableGroups.flat()], records: [first, ...numbers] };
  }

  /**
   * Lists the created groups in one group's placement records. That group may be large, so only the
   * items with the given key prefix are rebuilt.
   */
  async #readPlacements(group: number, keyPrefix: string): Promise<readonly GroupConfig[]> {
    const upTo = await this.#slotOf(group);
    if (upTo === 0) return [];
    const engine = await memoryEngine();
    const prefix = Buffer.from(keyPrefix);
    const copy = new RebuiltCopy(this.#archive, engine, {
      group,
      upTo,
      writesOf: archivedItemWrites,
      prefix,
    });
    await copy.build().catch(this.#onError);
    const items = new ItemSnapshot(engine, { group, slot: upTo, layers: [] });
    const found: GroupConfig[] = [];
    try {
      for await (const { value } of items.items()) {
        const record = JSON.parse(Buffer.from(value).toString()) as Placement;
        for (const { phase, number, members } of record.groups)
          if (phase === 'made') found.push(groupFromMembers(number, members));
      }
    } finally {
      await items.close();
      await engine.close();
    }
    return found;
  }
}
