/**
 * Creates the child replicas of splits. A split hands part of a parent group's key range to a new
 * child group. When a parent replica applies a split, it hands over the items in the same event
 * loop turn, and the child's replica starts on the same disk.
 *
 * Invariants:
 * - A disk creates each group at most once, even if the split is applied again.
 * - If a crash rolled back the items of both child and parent, the child waits until the parent has
 *   applied the split again. It waits only for as long as the parent will do so: see
 *   specs/repair/ChildRestart.tla.
 *
 * The child has a designated first leader, because an election would take 130 ms or more. That
 * leader starts once its initial state is durable. After a crash, either both groups exist on disk
 * or the parent repeats the split.
 */
import * as birth from '../../../protocol/birth.ts';
import type { State } from '../../../protocol/membership/state.ts';
import { CommandLog } from '../../../protocol/replication/commandLog.ts';
import { rangeKey } from '../../../storage/placement.ts';
import type { DeduplicationState } from '../../replica/calls.ts';
import { toLogEntry, checkpointRecord } from '../../replica/groupRecords.ts';
import type { GroupImage } from '../../replica/imageReader.ts';
import { childCreatedBy } from '../../replica/items.ts';
import type { AppliedSplit, Items } from '../../replica/items.ts';
import type { Replica } from '../../replica/replica.ts';
import type { NodeStorage } from '../disk/nodeStorage.ts';

/** The initial state of a child replica, as recorded in the log. */
export interface ChildState {
  readonly id: string;
  /** The replica's protocol state. */
  readonly image: GroupImage;
  readonly isNew?: boolean;
  /**
   * The parent's deduplication state, since the child may receive retries of the parent's writes.
   */
  readonly inherited?: DeduplicationState;
  /**
   * The replica starts "in doubt": damage to the log may have cost it durable state. See
   * src/services/node/hosting/doubtTracker.ts.
   */
  readonly isInDoubt?: boolean;
}

export interface ChildReplicasOptions {
  readonly storage: NodeStorage;
  readonly replicas: ReadonlyMap<number, Replica>;
  readonly replicasInDoubt: () => readonly Replica[];
  /**
   * Whether a member with this ID may be created here. Returning true also records the creation, so
   * ask only once.
   */
  readonly tryCreate: (group: number, id: string, members: readonly string[]) => boolean;
  readonly hostReplica: (group: number, childState: ChildState) => Replica;
  /** Called for a child that must start without items, because its parent cannot supply them. */
  readonly onItemsLost: (group: number, childState: ChildState) => void;
}

/** The child groups that the unapplied part of a log will create. */
function pendingChildrenIn({ log }: Pick<State, 'log'>, appliedSlot: number): readonly number[] {
  const unapplied = log.slice(Math.max(appliedSlot, log.base) + 1);
  return unapplied.flatMap((command) => childCreatedBy(command) ?? []);
}

export class ChildReplicas {
  readonly #options: ChildReplicasOptions;
  /**
   * Children that wait for their parent to apply the split again, or for their first record to be
   * durable.
   */
  readonly #pendingChildren = new Map<number, ChildState>();

  constructor(options: ChildReplicasOptions) {
    this.#options = options;
  }

  /** Whether the group is a child that will start on this node but has not yet. */
  isPending(group: number): boolean {
    return this.#pendingChildren.has(group);
  }

  /**
   * Defers a child whose items are missing until its parent applies the split again. Returns false
   * if no replica on this node will do so.
   */
  awaitParent(group: number, childState: Pick<ChildState, 'id' | 'isInDoubt'>): boolean {
    const image = this.#options.storage.imageOf(group);
    if (image === undefined || !this.#expectedHere().has(group)) return false;
    this.#pendingChildren.set(group, { ...childState, image });
    return true;
  }

  /**
   * Starts the children whose parent will no longer apply the split, because it has left its group,
   * ended, or copied later items. Their groups may need their votes. Call it regularly.
   */
  startWithoutItems(): void {
    const waiting = [...this.#pendingChildren].filter(([, { isNew }]) => isNew !== true);
    if (waiting.length === 0) return;
    const expected = this.#expectedHere();
    for (const [group, childState] of waiting) {
      if (expected.has(group)) continue;
      this.#pendingChildren.delete(group);
      this.#options.onItemsLost(group, childState);
    }
  }

  #expectedHere(): ReadonlySet<number> {
    const { replicas, replicasInDoubt } = this.#options;
    return this.expectedChildren([...replicas.values(), ...replicasInDoubt()]);
  }

  /**
   * The child groups that these replicas have yet to create. Only a parent that applies its log
   * counts. One that was removed from its group never will, and one that is rebuilding its items may
   * copy them from after the split.
   */
  expectedChildren(parents: readonly Replica[]): ReadonlySet<number> {
    const { storage } = this.#options;
    return new Set([
      ...parents.flatMap(({ stateWithoutLeases: state, group, hasItems }) =>
        hasItems ? pendingChildrenIn(state, storage.itemsOf(group).applied) : [],
      ),
      // A waiting child may itself be a parent.
      ...[...this.#pendingChildren.values()].flatMap(({ image }) =>
        pendingChildrenIn(image, image.log.base),
      ),
    ]);
  }

  /**
   * Recovers the child's state from the records that an earlier process left in the log. If those
   * are quarantined because of damage, the child can resume only in doubt.
   */
  #recoverFromLog(group: number): ChildState | undefined {
    const { storage } = this.#options;
    const isInDoubt = storage.modeOf(group) === 'quarantined';
    const id = isInDoubt ? storage.resumeInDoubt(group) : (storage.replicaIdOf(group) ?? '');
    const image = id === '' ? undefined : storage.imageOf(group);
    return image && { id, image, isInDoubt };
  }

  /**
   * Stops waiting for a child, because another replica has replaced it or the group was dropped.
   */
  forget(group: number): void {
    this.#pendingChildren.delete(group);
  }

  /**
   * Subscribes to a replica's splits. Call it before constructing the replica, whose constructor
   * may apply log entries. Then pass the replica to the returned function in the same event loop
   * turn.
   */
  watchSplits(items: Items, id: string): (parent: Replica) => void {
    let parentReplica: Replica | undefined;
    const deferredStarts: ((parent: Replica) => void)[] = [];
    items.onSplit = (split) => {
      const startChild = this.#prepareChild(split, id);
      if (parentReplica === undefined) deferredStarts.push(startChild);
      else startChild(parentReplica);
    };
    return (parent) => {
      parentReplica = parent;
      for (const startChild of deferredStarts) startChild(parent);
    };
  }

  /**
   * Hands the split's items to the child, or discards them if no child starts here. Returns the
   * function that then starts the child.
   */
  #prepareChild(split: AppliedSplit, id: string): (parent: Replica) => void {
    const { storage, replicas, tryCreate, onItemsLost, hostReplica } = this.#options;
    const { group } = split.child;
    const childExists = replicas.has(group) || storage.itemsOf(group).applied > 0;
    const childState = childExists
      ? undefined
      : (this.#pendingChildren.get(group) ?? this.#recoverFromLog(group));
    // A waiting child that has kept some outdated items is left to `startWithoutItems`.
    if (!childExists) this.#pendingChildren.delete(group);
    if (childState?.image.log.base === split.slot) {
      split.transferItemsTo(group);
      return () => hostReplica(group, childState);
    }
    if (childState === undefined && !childExists && tryCreate(group, id, split.members)) {
      split.transferItemsTo(group);
      return (parent) => this.#createChild(split, parent);
    }
    split.transferItemsTo(undefined);
    return () => childState && onItemsLost(group, childState);
  }

  #createChild({ child: { group }, slot, members }: AppliedSplit, parent: Replica): void {
    const { storage, hostReplica } = this.#options;
    const { id } = parent.stateWithoutLeases.group;
    const inheritedDeduplication = parent.calls.fork(slot);
    const initialState = birth.begin(id, members, slot);
    const record = checkpointRecord({
      ...initialState,
      tokens: inheritedDeduplication.tokens.encodedThrough(slot),
    });
    const image = { ...initialState, log: CommandLog.of([], slot), tokens: [] };
    const isInDoubt = storage.modeOf(group) === 'quarantined';
    const childState = {
      id,
      image,
      inherited: inheritedDeduplication,
      isNew: !isInDoubt,
      isInDoubt,
    };
    const appendDone = storage.log.append(toLogEntry(group, record));
    // A failure of the append can be ignored: if the log has stopped, this node sends no messages
    // either.
    if (isInDoubt || !birth.waitsForDisk(initialState)) {
      appendDone.catch(() => undefined);
      hostReplica(group, childState);
      return;
    }
    this.#pendingChildren.set(group, childState);
    appendDone.then(
      () => {
        if (this.#pendingChildren.get(group) !== childState) return;
        this.#pendingChildren.delete(group);
        const { calls } = hostReplica(group, childState);
        // Rewrite the range with its current value. Once this write is chosen, a majority of the
        // members is known to exist, as with an elected leader's no-op.
        const decide = (value: string | null) => ({ value, answer: null });
        calls.put({ token: `begins ${group}`, key: rangeKey, decide }, () => undefined);
      },
      () => undefined,
    );
  }

  /** Prevents waiting children from starting. */
  close(): void {
    this.#pendingChildren.clear();
  }
}
