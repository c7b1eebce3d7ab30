/**
 * Checks what the nodes of a simulated region store against the chosen log, as it happens.
 * A client would notice most of these faults only after a crash or a failover at the right moment.
 */
import { commandOf } from '../../../src/services/node/archiving/archivedCommand.ts';
import { Archive } from '../../../src/storage/archive/archive.ts';
import { SeededRandom } from '../seededRandom.ts';
import type { SimulatedRegion } from '../simulatedRegion.ts';
import { ChosenLogs } from './chosenLogs.ts';
import { ItemWatch } from './itemWatch.ts';
import { RecoveryWatch } from './recoveryWatch.ts';
import { Spies } from './spies.ts';

function watchArchived(spies: Spies, chosen: ChosenLogs): void {
  spies.wrap(Archive.prototype, 'add', (add) => {
    return function (this: Archive, group, entries, options) {
      const wrong = entries.find((entry) => !chosen.of(group).has(entry.slot, commandOf(entry)));
      const violation =
        wrong && `group ${group} archives what was not chosen in slot ${wrong.slot}`;
      spies.report('archive segments checked', violation);
      return add.call(this, group, entries, options);
    };
  });
}

/** It must be created before the nodes open their disks, and only one may exist at a time. */
export class StorageWatch {
  readonly #spies = new Spies();
  readonly #items: ItemWatch;
  readonly #recovery: RecoveryWatch;

  constructor(region: SimulatedRegion, seed: number) {
    const [spies, chosen] = [this.#spies, new ChosenLogs()];
    this.#items = new ItemWatch(spies, chosen, new SeededRandom(seed, 31));
    this.#recovery = new RecoveryWatch(spies, chosen, this.#items, region);
    watchArchived(spies, chosen);
  }

  /** How often each check was made. */
  get counts(): Readonly<Record<string, number>> {
    return this.#spies.counts;
  }

  /** To be called after each event. Returns the first violation. */
  look(): string | undefined {
    this.#items.look();
    this.#recovery.look();
    return this.#spies.failure;
  }

  end(): void {
    this.#spies.restore();
  }
}
