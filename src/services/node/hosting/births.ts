/**
 * Groups that split from others that this node holds: a member of the child begins on the same disk, in the
 * turn in which the parent's applies the split. What must hold: a disk bears each number once, whatever is
 * applied again; a child whose items a crash took back, with its parent's, waits until that one has come to
 * the split again.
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

/** A member as the log has it. */
export interface Begun {
  readonly id: string;
  readonly image: GroupImage;
  readonly isNew?: boolean;
  readonly inherited?: Remembered;
  /** See doubts.ts. */
  readonly isDoubtful?: boolean;
}

export interface BirthsOptions {
  readonly storage: NodeStorage;
  readonly replicas: ReadonlyMap<number, Replica>;
  readonly doubtful: () => readonly Replica[];
  /** Whether a member of this name may begin here; asked once, and written down by who is told so. */
  readonly bears: (group: number, id: string, members: readonly string[]) => boolean;
  readonly host: (group: number, begun: Begun) => Replica;
  /** What the log has of a child cannot go on from its parent's items. */
  readonly lost: (group: number) => void;
}

/** The groups that are made by the part of a log that is not applied yet. */
function childrenIn({ log }: Pick<State, 'log'>, applied: number): readonly number[] {
  return log.slice(Math.max(applied, log.base) + 1).flatMap((command) => {
    if (command.kind !== 'write' || command.key !== rangeKey || command.value === null) return [];
    return readRange(command.value).child?.group ?? [];
  });
}

export class Births {
  readonly #o: BirthsOptions;
  /** What the log has of groups whose parents are to split again. */
  readonly #awaited = new Map<number, Begun>();

  constructor(o: BirthsOptions) {
    this.#o = o;
  }

  /** Its parent will bring its items. */
  isAwaited(group: number): boolean {
    return this.#awaited.has(group);
  }

  /** Its items are not there: false where no replica here will bring them. */
  await(group: number, begun: Pick<Begun, 'id' | 'isDoubtful'>): boolean {
    const { storage, replicas, doubtful } = this.#o;
    const image = storage.imageOf(group);
    if (image === undefined || !this.coming([...replicas.values(), ...doubtful()]).has(group))
      return false;
    this.#awaited.set(group, { ...begun, image });
    return true;
  }

  /** The groups that these replicas are yet to make. */
  coming(parents: readonly Replica[]): ReadonlySet<number> {
    const { storage } = this.#o;
    return new Set([
      ...parents.flatMap(({ state, group }) => childrenIn(state, storage.itemsOf(group).applied)),
      // A parent may wait for one itself.
      ...[...this.#awaited.values()].flatMap(({ image }) => childrenIn(image, image.log.base)),
    ]);
  }

  /** As a process before this one left it. */
  #logged(group: number): Begun | undefined {
    const { storage } = this.#o;
    const isDoubtful = storage.modeOf(group) === 'quarantined';
    const id = isDoubtful ? storage.doubt(group) : (storage.replicaOf(group) ?? '');
    const image = id === '' ? undefined : storage.imageOf(group);
    return image && { id, image, isDoubtful };
  }

  /** Another replica of the group is here, or none ever will be. */
  forget(group: number): void {
    this.#awaited.delete(group);
  }

  /**
   * To be called before a replica is made, which may apply what it has in its log; and what this gives with
   * the replica, in the same turn.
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
    const { storage, replicas, bears, lost, host } = this.#o;
    const { group } = fork.child;
    const isHere = replicas.has(group) || storage.itemsOf(group).applied > 0;
    const begun = isHere ? undefined : (this.#awaited.get(group) ?? this.#logged(group));
    this.#awaited.delete(group);
    if (begun?.image.log.base === fork.slot) {
      fork.leaveTo(group);
      return () => host(group, begun);
    }
    if (begun === undefined && !isHere && bears(group, id, fork.members)) {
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
    // Where the log takes nothing more, this node says nothing either.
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
        // What it chooses tells that most members are there, as an elected leader's barrier does.
        const decide = (value: string | null) => ({ value, answer: null });
        calls.put({ token: `begins ${group}`, key: rangeKey, decide }, () => undefined);
      },
      () => undefined,
    );
  }

  /** Nothing begins any more. */
  close(): void {
    this.#awaited.clear();
  }
}
