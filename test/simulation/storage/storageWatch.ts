/**
 * Continuously checks what the nodes of a simulated region store against the chosen (committed)
 * log. A client would notice most storage bugs only after a crash or a failover at the right
 * moment.
 */
import { decodeArchivedCommand } from '../../../src/services/node/archiving/archivedCommand.ts';
import { Items } from '../../../src/services/replica/items.ts';
import { Replica } from '../../../src/services/replica/replica.ts';
import { Archive } from '../../../src/storage/archive/archive.ts';
import { SeededRandom } from '../seededRandom.ts';
import type { SimulatedRegion } from '../simulatedRegion.ts';
import { ChosenLogs } from './chosenLogs.ts';
import { watchFiles } from './fileWatch.ts';
import { ItemWatch } from './itemWatch.ts';
import { watchPendingWrites } from './pendingWatch.ts';
import { RecoveryWatch } from './recoveryWatch.ts';
import { Spies } from './spies.ts';

function watchChosen(spies: Spies, chosenLogs: ChosenLogs): void {
  // Every chosen command that a replica applies passes through this method.
  spies.wrap(Items.prototype, 'copy', (copy) => {
    return function (this: Items, firstSlot, commands) {
      spies.failure ??= chosenLogs.apply(this.group, firstSlot, commands);
      copy.call(this, firstSlot, commands);
    };
  });
  // A leader that commits its own removal does not apply the entries of that commit, so record them
  // here.
  spies.wrap(Replica.prototype, 'settle', (settle) => {
    return function (this: Replica) {
      settle.call(this);
      const { log, commit } = this.stateWithoutLeases;
      const firstSlot = Math.max(chosenLogs.logOf(this.group).length, log.base) + 1;
      if (firstSlot <= commit)
        spies.failure ??= chosenLogs.apply(this.group, firstSlot, log.slice(firstSlot, commit));
    };
  });
}

function watchArchived(spies: Spies, chosenLogs: ChosenLogs): void {
  spies.wrap(Archive.prototype, 'add', (add) => {
    return function (this: Archive, group, entries, options) {
      const unchosenEntry = entries.find(
        (entry) => !chosenLogs.logOf(group).has(entry.slot, decodeArchivedCommand(entry)),
      );
      const violation =
        unchosenEntry &&
        `group ${group} archives a command that was not chosen in slot ${unchosenEntry.slot}`;
      spies.report('archive segments checked', violation);
      return add.call(this, group, entries, options);
    };
  });
}

/** Create this before the nodes open their disks. Only one instance may exist at a time. */
export class StorageWatch {
  readonly #spies = new Spies();
  readonly #itemWatch: ItemWatch;
  readonly #recoveryWatch: RecoveryWatch;

  constructor(region: SimulatedRegion, seed: number) {
    const [spies, chosenLogs] = [this.#spies, new ChosenLogs()];
    this.#itemWatch = new ItemWatch(spies, chosenLogs, new SeededRandom(seed, 31));
    this.#recoveryWatch = new RecoveryWatch(spies, chosenLogs, this.#itemWatch, region);
    watchChosen(spies, chosenLogs);
    watchArchived(spies, chosenLogs);
    watchPendingWrites(spies);
    watchFiles(spies, [...region.machines.values()]);
  }

  /** The slot at which a host's items of a group are checked against the chosen log. */
  appliedSlot(host: string, group: number): number {
    return this.#itemWatch.appliedSlot(host, group);
  }

  /** How often each check was made. */
  get counts(): Readonly<Record<string, number>> {
    return this.#spies.counts;
  }

  /** Call this after each event. Returns the first violation. */
  check(): string | undefined {
    this.#itemWatch.check();
    this.#recoveryWatch.check();
    return this.#spies.failure;
  }

  stop(): void {
    this.#spies.restore();
  }
}
