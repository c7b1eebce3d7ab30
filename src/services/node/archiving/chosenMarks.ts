/**
 * Records when the slots of a node's groups were known to be chosen. Each record, called a mark, is
 * a slot and a wall-clock time. Followers record marks too, because the next leader archives what
 * its predecessor did not.
 *
 * Invariant: a slot's recorded time is never earlier than the time it was chosen, nor than that of
 * an earlier slot.
 */
import type { Mark } from '../../../storage/archive/archiveManifest.ts';

/**
 * How many marks are retained for truncated slots, whose segment may have been written but not yet
 * listed with its times.
 */
const truncatedMarksMax = 32;

/**
 * One mark is retained per half second of wall-clock time, so that a whole second is a consistent
 * cut across all groups.
 */
const periodOf = ({ atMs }: Mark): number => Math.ceil(atMs / 500);

export class ChosenMarks {
  readonly #groups = new Map<number, Mark[]>();

  /**
   * Records that all slots up to `slot` are chosen at `atMs`, by a wall clock that may be set back.
   * `base` is the slot after which the group's log starts.
   */
  record(group: number, { slot, atMs }: Mark, base = 0): void {
    const marks = this.#groups.get(group) ?? [];
    const last = marks.at(-1);
    if (slot <= (last?.slot ?? 0)) return;
    this.#groups.set(group, marks);
    const mark = { slot, atMs: Math.max(atMs, last?.atMs ?? 0) };
    if (last !== undefined && periodOf(last) === periodOf(mark)) marks.pop();
    marks.push(mark);
    marks.splice(0, marks.findIndex((mark) => mark.slot > base) - truncatedMarksMax);
  }

  /**
   * The marks up to a slot that is about to be archived. They are retained, because archiving may
   * fail.
   */
  upTo(group: number, last: Mark): readonly Mark[] {
    this.record(group, last);
    const marks = this.#groups.get(group)!;
    const covering = marks.findIndex(({ slot }) => slot >= last.slot);
    return [...marks.slice(0, covering), { slot: last.slot, atMs: marks[covering]!.atMs }];
  }

  forget(group: number): void {
    this.#groups.delete(group);
  }
}
