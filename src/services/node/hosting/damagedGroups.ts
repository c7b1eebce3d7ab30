/**
 * What of a node is damaged, in the log or the items. What must hold: whatever keeps the node in quarantine is told
 * to the control plane, which alone knows whether a group has any use for it.
 */
import type { Replica } from '../../replica/replica.ts';
import type { Births } from './births.ts';
import type { Doubts } from './doubts.ts';
import type { NodeStorage } from '../disk/nodeStorage.ts';

export interface DamagedGroupsOptions {
  readonly storage: NodeStorage;
  readonly replicas: ReadonlyMap<number, Replica>;
  readonly doubts: Doubts;
  readonly births: Births;
  /** Once for each group whose items are damaged. */
  readonly tell: ((group: number, error: Error) => void) | undefined;
}

export class DamagedGroups {
  readonly #o: DamagedGroupsOptions;
  /** Whose items are damaged. */
  readonly #found = new Set<number>();

  constructor(o: DamagedGroupsOptions) {
    this.#o = o;
  }

  add(group: number, error: Error): void {
    if (!this.#found.has(group)) this.#o.tell?.(group, error);
    this.#found.add(group);
  }

  /** Whether its items are damaged. */
  has(group: number): boolean {
    return this.#found.has(group);
  }

  delete(group: number): void {
    this.#found.delete(group);
  }

  /** Of these groups, those that are not built anew. */
  among(groups: Iterable<number>): readonly number[] {
    const { storage, doubts } = this.#o;
    // Asked for several times a second: where all is well no group is looked at.
    if (storage.mode !== 'quarantined') return [...this.#found];
    return [...groups].filter((group) => {
      const isLost = storage.modeOf(group) === 'quarantined' && !doubts.isWaiting(group);
      return isLost || this.#found.has(group);
    });
  }

  get stopped(): readonly number[] {
    return [...this.#found].filter((group) => this.#o.replicas.has(group));
  }

  /** Groups of which something damaged is here, and no replica: none in doubt, and none that a split will bring. */
  get remains(): readonly number[] {
    const { storage, replicas, doubts, births } = this.#o;
    const left = [...new Set([...storage.quarantined, ...this.#found])].filter((group) => {
      return !replicas.has(group) && doubts.replicaOf(group) === undefined;
    });
    if (left.length === 0) return left;
    const coming = births.coming([...replicas.values(), ...doubts.waiting, ...doubts.overdue]);
    return left.filter((group) => !coming.has(group));
  }
}
