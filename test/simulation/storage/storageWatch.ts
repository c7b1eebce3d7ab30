/**
 * Continuously checks what the nodes of a simulated region store against the chosen log. A client
 * would notice most of these faults only after a crash or a failover at the right moment.
 */
import { decodeArchivedCommand } from '../../../src/services/node/archiving/archivedCommand.ts';
import { Items } from '../../../src/services/replica/items.ts';
import { Replica } from '../../../src/services/replica/replica.ts';
import { Archive } from '../../../src/storage/archive/archive.ts';
import { SeededRandom } from '../seededRandom.ts';
import type { SimulatedRegion } from '../simulatedRegion.ts';
import { ChosenLogs } from './chosenLogs.ts';
import { ItemWatch } from './itemWatch.ts';
import { RecoveryWatch } from './recoveryWatch.ts';
import { Spies } from './spies.ts';

function watchChosen(spies: Spies, chosen: ChosenLogs): void {
  spies.wrap(Items.prototype, 'copy', (copy) => {
    return function (this: Items, first, commands) {
      spies.failure ??= chosen.apply(this.group, first, commands);
      copy.call(this, first, commands);
    };
  });
  // A leader that commits its own removal does not apply the entries of that commit, so record them
  // here.
  spies.wrap(Replica.prototype, 'settle', (settle) => {
    return function (this: Replica) {
      settle.call(this);
      const { log, commit } = this.stateWithoutLeases;
      const first = Math.max(chosen.of(this.group).length, log.base) + 1;
      if (first <= commit)
        spies.failure ??= chosen.apply(this.group, first, log.slice(first, commit));
    };
  });
}

function watchArchived(spies: Spies, chosen: ChosenLogs): void {
  spies.wrap(Archive.prototype, 'add', (add) => {
    return function (this: Archive, group, entries, options) {
      const unchosen = entries.find(
        (entry) => !chosen.of(group).has(entry.slot, decodeArchivedCommand(entry)),
      );
      const violation =
        unchosen &&
        `group ${group} archives a command that was not chosen in slot ${unchosen.slot}`;
      spies.report('archive segments checked', violation);
      return add.call(this, group, entries, options);
    };
  });
}

/** Create this before the nodes open their disks. Only one instance may exist at a time. */
export class StorageWatch {
  readonly #spies = new Spies();
  readonly #items: ItemWatch;
  readonly #recovery: RecoveryWatch;

  constructor(region: SimulatedRegion, seed: number) {
    const [spies, chosen] = [this.#spies, new ChosenLogs()];
    this.#items = new ItemWatch(spies, chosen, new SeededRandom(seed, 31));
    this.#recovery = new RecoveryWatch(spies, chosen, this.#items, region);
    watchChosen(spies, chosen);
    watchArchived(spies, chosen);
  }

  /** How often each check was made. */
  get counts(): Readonly<Record<string, number>> {
    return this.#spies.counts;
  }

  /** Call this after each event. Returns the first violation. */
  check(): string | undefined {
    this.#items.check();
    this.#recovery.check();
    return this.#spies.failure;
  }

  stop(): void {
    this.#spies.restore();
  }
}
