/**
 * When the slots of a node's groups were known to be chosen. Followers note it too: whoever leads next archives
 * what its predecessor did not. What must hold: no slot is said to have been chosen earlier than it was, nor
 * earlier than one before it.
 */
import type { Mark } from '../../../storage/archive/archiveManifest.ts';

/** Of slots that the log has dropped: their segment may have been written, and not been listed with its times. */
const droppedMax = 32;

/** One mark is kept for each half second of the wall clock, so a whole second cuts all groups alike. */
const periodOf = ({ atMs }: Mark): number => Math.ceil(atMs / 500);

export class ChosenMarks {
  readonly #groups = new Map<number, Mark[]>();

  /** The slots up to one are chosen now, by the wall clock, which may be set back. `base`: of the group's log. */
  note(group: number, { slot, atMs }: Mark, base = 0): void {
    const marks = this.#groups.get(group) ?? [];
    const last = marks.at(-1);
    if (slot <= (last?.slot ?? 0)) return;
    this.#groups.set(group, marks);
    const mark = { slot, atMs: Math.max(atMs, last?.atMs ?? 0) };
    if (last !== undefined && periodOf(last) === periodOf(mark)) marks.pop();
    marks.push(mark);
    marks.splice(0, marks.findIndex((mark) => mark.slot > base) - droppedMax);
  }

  /** Those up to a slot that is archived now. They stay: that may fail. */
  upTo(group: number, last: Mark): readonly Mark[] {
    this.note(group, last);
    const marks = this.#groups.get(group)!;
    const covering = marks.findIndex(({ slot }) => slot >= last.slot);
    return [...marks.slice(0, covering), { slot: last.slot, atMs: marks[covering]!.atMs }];
  }

  forget(group: number): void {
    this.#groups.delete(group);
  }
}
