/** Removes damaged item stores that were set aside, once the node has rebuilt all of their data. */
import type { Logger } from 'pino';
import { asides, dropAsides } from '../../storage/items/setAside.ts';
import type { Clock, Timer } from '../../world/clock.ts';
import type { Disk } from '../../world/disk.ts';

const lookMs = 5_000;

export interface AsideStoresOptions {
  readonly disk: Disk;
  /** The item store's directory. */
  readonly folder: string;
  readonly clock: Clock;
  readonly logger: Pick<Logger, 'warn' | 'info'>;
  /** Whether every replica that belongs on this node is present, up to date and undamaged. */
  readonly isWhole: () => boolean;
}

export class AsideStores {
  readonly #o: AsideStoresOptions;
  #timer: Timer | undefined;

  private constructor(o: AsideStoresOptions) {
    this.#o = o;
  }

  static async watch(o: AsideStoresOptions): Promise<AsideStores> {
    const watched = new AsideStores(o);
    const names = await asides(o.disk);
    if (names.length === 0) return watched;
    o.logger.warn({ names }, 'the item store was damaged and has been set aside; rebuilding it');
    watched.#timer = o.clock.every(lookMs, () => watched.#look());
    return watched;
  }

  #look(): void {
    const { disk, folder, logger, isWhole } = this.#o;
    if (!isWhole()) return;
    this.close();
    dropAsides(disk, folder).then(
      () => logger.info('rebuild finished; removed the damaged item store'),
      (err: unknown) => logger.warn({ err }, 'cannot remove the damaged item store'),
    );
  }

  close(): void {
    this.#timer?.cancel();
  }
}
