/**
 * Locates a region's metadata: the table records, and the placement records that list each table's
 * groups. All of it is stored in a dedicated group, which is created when the first endpoint
 * starts. Only the placement record of that group is stored in a group from the config.
 *
 * Invariant: a process reads and writes no metadata until it has found the metadata group.
 */
import { partitionPrefix } from '../../storage/placement.ts';
import type { ItemClient } from '../requests/itemClient.ts';
import { internalTableId, Placements } from './placements.ts';

const metadataGroupId = 'metadata';
/** Pseudo table IDs under which each kind of record is stored. */
export const tablesId = internalTableId('tables');
const placementsId = internalTableId('placements');
const homeId = internalTableId('home');
/** Key prefixes of the records. */
export const homePrefix = partitionPrefix(homeId, '');
export const placementsPrefix = partitionPrefix(placementsId, '');

export class Metadata {
  readonly #items: ItemClient;
  /**
   * The bootstrap ("home") location, which holds the placement record of the metadata group itself.
   */
  readonly home: Placements;
  /** The placement records of tables, by table ID. */
  readonly placements: Placements;
  #isFound = false;

  constructor(items: ItemClient) {
    this.#items = items;
    this.home = new Placements(items, homeId);
    this.placements = new Placements(items, placementsId);
  }

  /**
   * Looks up the metadata group and routes metadata requests to it. Returns false if it does not
   * exist yet.
   */
  async find(): Promise<boolean> {
    if (this.#isFound) return true;
    const record = await this.home.find(metadataGroupId);
    const createdGroup = record?.groups.find(({ phase }) => phase === 'made');
    if (record?.table !== 'active' || createdGroup === undefined) return false;
    this.#items.registerTable([tablesId, placementsId], [{ from: '', group: createdGroup.number }]);
    return (this.#isFound = true);
  }

  /** Requests the creation of the metadata group, unless it has been requested already. */
  requestCreation(): Promise<void> {
    return this.home.create(metadataGroupId, ['']);
  }
}
