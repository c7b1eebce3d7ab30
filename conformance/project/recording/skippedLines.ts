/**
 * Accounts for the lines that a mapping skips on purpose. They are unmapped instead if the mapping
 * may still hold their events back. One that resembles a mapped line gets a note.
 */
import { gap, type Gap, type GapDetails } from '../../base/verdict/findings.ts';
import type { GapId } from '../../base/verdict/gapKinds.ts';
import type { LogSample } from './logSample.ts';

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

  gaps(file: string, ending: Ending, sample: LogSample): Gap[] {
    const at = (id: GapId, line: number, details: GapDetails): Gap =>
      gap(id, `${file}: a line gave no event, such as line ${line}`, {
        count: Math.max(1, this.count),
        location: { file, line },
        ...details,
      });
    const next =
      'The mapping seems to hold events back. Return the rest from an exported function `end`.';
    if (this.#isOneLineBehind && this.#releasingLine !== undefined && ending !== 'events')
      return [at('unmapped-lines', this.#releasingLine, { next })];
    const [first] = this.#lines;
    if (first === undefined) return [];
    if (this.#holdsEvents && ending === 'missing') return [at('unmapped-lines', first, { next })];
    const skipped = at('skipped-lines', first, { accepted: 'skipped by the mapping' });
    // Held events that do not cite their lines make those lines seem skipped.
    const mayBeHeld = ending === 'events' && !this.#holdsEvents;
    const line = mayBeHeld ? undefined : sample.findLookalike(this.#lines);
    if (line === undefined) return [skipped];
    const text = `${file}:${line}: this line is skipped, but resembles a mapped one`;
    const details = { next: 'Map it if it is a step.', location: { file, line } };
    return [skipped, gap('suspect-input', text, details)];
  }
}
