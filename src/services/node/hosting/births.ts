/**
 * Creates the child replicas of splits. When a parent replica applies a split, the child's replica
 * starts on the same disk in the same event loop turn.
 *
 * Invariants:
 * - A disk creates each group at most once, even if the split is applied again.
 * - If a crash rolled back the items of both child and parent, the child waits until the parent has
 *   applied the split again.
 *
 * The child starts with a designated leader, once durable, because an election took 130 ms or more.
 * After a crash, either both groups exist on disk or the parent repeats the split.
 */
import * as birth from '../../../protocol/birth.ts';
import type { State } from '../../../protocol/membership/state.ts';
import { CommandLog } from '../../../protocol/replication/commandLog.ts';
import { rangeKey } from '../../../storage/placement.ts';
import { readRange } from '../../../storage/rangeText.ts';
import type { Remembered } from '../../replica/calls.ts';
import { entryOf, imageRecord } from '../../replica/groupRecords.ts';
import type { GroupImage } from '../../replica/imageReader.ts';
import type { Forked, Items } from '../../replica/items.ts';
import type { Replica } from '../../replica/replica.ts';
import type { NodeStorage } from '../disk/nodeStorage.ts';

/** The initial state of a child replica, as recorded in the log. */
export interface Begun {
  readonly id: string;
  readonly image: GroupImage;
  readonly isNew?: boolean;
  readonly inherited?: Remembered;
  /** The replica starts in doubt: see src/services/node/hosting/doubts.ts. */
  readonly isDoubtful?: boolean;
}

export interface BirthsOptions {
  readonly storage: NodeStorage;
  readonly replicas: ReadonlyMap<number, Replica>;
  readonly doubtful: () => readonly Replica[];
  /**
   * Whether a member with this ID may be created here. Returning true also records the creation, so
   * ask only once.
   */
  readonly tryCreate: (group: number, id: string, members: readonly string[]) => boolean;
  readonly host: (group: number, begun: Begun) => Replica;
  /** Called when a child's log does not continue from its parent's items. */
  readonly lost: (group: number) => void;
}

/** The child groups that the unapplied part of a log will create. */
function childrenIn({ log }: Pick<State, 'log'>, applied: number): readonly number[] {
  return log.slice(Math.max(applied, log.base) + 1).flatMap((command) => {
    if (command.kind !== 'write' || command.key !== rangeKey || command.value === null) return [];
    return readRange(command.value).child?.group ?? [];
  });
}

export class Births {
  readonly #o: BirthsOptions;
  /**
   * Children that wait for their parent to apply the split again, or for their first record to be
   * durable.
   */
  readonly #awaited = new Map<number, Begun>();

  constructor(o: BirthsOptions) {
    this.#o = o;
  }

  /** Whether the group is a child that will start on this node but has not yet. */
  isAwaited(group: number): boolean {
    return this.#awaited.has(group);
  }

  /**
   * Defers a child whose items are missing until its parent splits again. Returns false if no
   * replica here will do so.
   */
  await(group: number, begun: Pick<Begun, 'id' | 'isDoubtful'>): boolean {
    const { storage, replicas, doubtful } = this.#o;
    const image = storage.imageOf(group);
    if (image === undefined || !this.coming([...replicas.values(), ...doubtful()]).has(group))
      return false;
    this.#awaited.set(group, { ...begun, image });
    return true;
  }

  /** The child groups that these replicas have yet to create. */
  coming(parents: readonly Replica[]): ReadonlySet<number> {
    const { storage } = this.#o;
    return new Set([
      ...parents.flatMap(({ state, group }) => childrenIn(state, storage.itemsOf(group).applied)),
      // A waiting child may itself be a parent.
      ...[...this.#awaited.values()].flatMap(({ image }) => childrenIn(image, image.log.base)),
    ]);
  }

  /** The child's state as an earlier process left it in the log. */
  #logged(group: number): Begun | undefined {
    const { storage } = this.#o;
    const isDoubtful = storage.modeOf(group) === 'quarantined';
    const id = isDoubtful ? storage.doubt(group) : (storage.replicaOf(group) ?? '');
    const image = id === '' ? undefined : storage.imageOf(group);
    return image && { id, image, isDoubtful };
  }

  /**
   * Stops waiting for a child, because another replica has replaced it or the group was dropped.
   */
  forget(group: number): void {
    this.#awaited.delete(group);
  }

  /**
   * Subscribes to a replica's splits. Call it before constructing the replica, whose constructor
   * may apply log entries. Then pass the replica to the returned function in the same event loop
   * turn.
   */
  follow(items: Items, id: string): (parent: Replica) => void {
    let here: Replica | undefined;
    const early: ((parent: Replica) => void)[] = [];
    items.forked = (fork) => {
      const begin = this.#fork(fork, id);
      if (here === undefined) early.push(begin);
      else begin(here);
    };
    return (parent) => {
      here = parent;
      for (const begin of early) begin(parent);
    };
  }

  #fork(fork: Forked, id: string): (parent: Replica) => void {
    const { storage, replicas, tryCreate, lost, host } = this.#o;
    const { group } = fork.child;
    const isHere = replicas.has(group) || storage.itemsOf(group).applied > 0;
    const begun = isHere ? undefined : (this.#awaited.get(group) ?? this.#logged(group));
    this.#awaited.delete(group);
    if (begun?.image.log.base === fork.slot) {
      fork.leaveTo(group);
      return () => host(group, begun);
    }
    if (begun === undefined && !isHere && tryCreate(group, id, fork.members)) {
      fork.leaveTo(group);
      return (parent) => this.#begin(fork, parent);
    }
    fork.leaveTo(undefined);
    return () => begun && lost(group);
  }

  #begin({ child: { group }, slot, members }: Forked, parent: Replica): void {
    const { storage, host } = this.#o;
    const { id } = parent.lasting.group;
    const inherited = parent.calls.fork(slot);
    const facts = birth.begin(id, members, slot);
    const record = imageRecord({ ...facts, tokens: inherited.tokens.writtenThrough(slot) });
    const image = { ...facts, log: CommandLog.of([], slot), tokens: [] };
    const isDoubtful = storage.modeOf(group) === 'quarantined';
    const begun = { id, image, inherited, isNew: !isDoubtful, isDoubtful };
    const kept = storage.log.append(entryOf(group, record));
    // A failure can be ignored: if the log has stopped, this node sends no messages either.
    if (isDoubtful || !birth.waitsForDisk(facts)) {
      kept.catch(() => undefined);
      host(group, begun);
      return;
    }
    this.#awaited.set(group, begun);
    kept.then(
      () => {
        if (this.#awaited.get(group) !== begun) return;
        this.#awaited.delete(group);
        const { calls } = host(group, begun);
        // Once this write is chosen, a majority of the members is known to exist, as with an
        // elected leader's no-op.
        const decide = (value: string | null) => ({ value, answer: null });
        calls.put({ token: `begins ${group}`, key: rangeKey, decide }, () => undefined);
      },
      () => undefined,
    );
  }

  /** Prevents waiting children from starting. */
  close(): void {
    this.#awaited.clear();
  }
}
