/**
 * Accounts for the lines that a mapping skips on purpose. Their gap is accepted, unless the
 * mapping holds events back and may not have returned the last ones.
 */
import { gap, type Gap } from '../../base/verdict/findings.ts';

/** Bounds the memory for a long log. */
const linesMax = 2_000;

/** What the mapping's `end` returned. */
export type Ending = 'missing' | 'nothing' | 'events';

export class SkippedLines {
  count = 0;
  readonly #lines = new Set<number>();
  /** Whether the mapping has returned an event for an earlier line. */
  #holdsEvents = false;
  /** The latest line that gave only events of earlier lines, unless its own event has followed. */
  #releasingLine: number | undefined;
  /** Whether the own events of all earlier such lines have followed. Undefined if there is none. */
  #isOneLineBehind: boolean | undefined;

  noteSkipped(line: number): void {
    this.count += 1;
    if (this.count <= linesMax) this.#lines.add(line);
  }

  /** Notes that this line gave only events of earlier lines. */
  noteReleasing(line: number): void {
    if (this.#releasingLine !== undefined) this.#isOneLineBehind = false;
    this.#releasingLine = line;
  }

  /** Notes an event that was held back since this line. */
  noteHeld(line: number): void {
    this.#holdsEvents = true;
    if (line === this.#releasingLine) {
      this.#isOneLineBehind ??= true;
      this.#releasingLine = undefined;
    }
    if (this.#lines.delete(line)) this.count -= 1;
  }

  gaps(file: string, ending: Ending): Gap[] {
    const at = (line: number, details: { next: string } | { accepted: string }): Gap[] => [
      gap('skipped-lines', `${file}: a line gave no event, such as line ${line}`, {
        count: Math.max(1, this.count),
        location: { file, line },
        ...details,
      }),
    ];
    const next =
      'The mapping seems to hold events back. Return the rest from an exported function `end`.';
    if (this.#isOneLineBehind && this.#releasingLine !== undefined && ending !== 'events')
      return at(this.#releasingLine, { next });
    const [first] = this.#lines;
    if (first === undefined) return [];
    if (this.#holdsEvents && ending === 'missing') return at(first, { next });
    return at(first, { accepted: 'skipped by the mapping' });
  }
}
