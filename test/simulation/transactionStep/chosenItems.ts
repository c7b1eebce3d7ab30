/**
 * What all groups hold by their chosen entries alone, whatever any replica has. What must hold: a child begins with
 * all that its parent had, as `Split` of specs/transaction/Transaction.tla says.
 */
import type { KeyValue } from '../../../src/protocol/replication/commandLog.ts';
import { owns } from '../../../src/protocol/split.ts';
import type { Range } from '../../../src/protocol/split.ts';
import type { Look } from '../../../src/services/transactions/draft.ts';
import { placeOfKey, rangeKey, tableOfKey } from '../../../src/storage/placement.ts';
import { rangeText, readRange } from '../../../src/storage/rangeText.ts';
import type { Counted } from './chosenSteps.ts';

interface Group {
  readonly values: Map<string, string | null>;
  /** The slot of its parent after which its log begins. */
  readonly base: number;
  isNewborn: boolean;
}

export class ChosenItems {
  readonly #groups = new Map<number, Group>();
  /** Slots go on across a split, so that those of a key are in order whoever has it. */
  readonly #changedAt = new Map<string, number>();

  #group(number: number): Group {
    const group = this.#groups.get(number) ?? { values: new Map(), base: 0, isNewborn: false };
    this.#groups.set(number, group);
    return group;
  }

  #range(group: number): Range | undefined {
    const text = this.look(group)(rangeKey);
    return text === null ? undefined : readRange(text);
  }

  baseOf(group: number): number {
    return this.#group(group).base;
  }

  /** `writes`: as if these were done. */
  look(group: number, writes: readonly KeyValue[] = []): Look {
    const { values } = this.#group(group);
    return (key) => {
      const write = writes.findLast((each) => each.key === key);
      return write === undefined ? (values.get(key) ?? null) : write.value;
    };
  }

  /** Who has a key now that this group has, or had. */
  ownerOf(group: number, key: string): number {
    const range = this.#range(group);
    if (range === undefined || owns(range, placeOfKey(key))) return group;
    if (range.child === null) throw new Error('it is about a key that its group never had');
    return this.ownerOf(range.child.group, key);
  }

  /** A child that has chosen nothing of its own, and has this key. */
  isBornWith(group: number, key: string): boolean {
    const range = this.#group(group).isNewborn ? this.#range(group) : undefined;
    return range?.table === tableOfKey(key) && owns(range, placeOfKey(key));
  }

  isChangedAfter(slot: number, key: string): boolean {
    return (this.#changedAt.get(key) ?? 0) > slot;
  }

  write({ group, slot, writes }: Counted): void {
    const own = this.#group(group);
    const { values } = own;
    own.isNewborn = false;
    const before = writes.some(({ key }) => key === rangeKey) ? this.#range(group) : undefined;
    for (const { key, value } of writes) {
      if (value !== (values.get(key) ?? null)) this.#changedAt.set(key, slot);
      values.set(key, value);
    }
    const child = before && this.#range(group)?.child;
    if (!child || child.group === before.child?.group) return;
    const range = rangeText({ ...child, table: before.table, child: before.child });
    const inherited = new Map(values).set(rangeKey, range);
    this.#groups.set(child.group, { values: inherited, base: slot, isNewborn: true });
  }
}
