/**
 * Accounts for the lines that a mapping skips on purpose. Their gap is accepted, unless something
 * suggests that one of them is a step of the spec.
 */
import { gap, type Gap } from '../../base/verdict/findings.ts';

/** A program writes a few kinds of line, so its first lines show them all. */
const linesMax = 2_000;
const lineLengthMax = 500;

/** Drops the time at the start of a line. */
const messageOf = (text: string): string => text.slice(0, lineLengthMax).replace(/^\P{L}+/u, '');

/** Each long word, together with its position in the line. */
const wordsOf = (message: string): string[] =>
  message.split(/\P{L}+/u).flatMap((word, at) => (word.length > 3 ? `${at} ${word}` : []));

/** The words that remain without numbers and `values`, which tell what kind of line it is. */
const formOf = (message: string, values: ReadonlySet<string>): string =>
  (message.match(/[\p{L}\d_]+/gu) ?? [])
    .flatMap((word) => (values.has(word) ? '*' : word.replace(/\d/g, '') || []))
    .join(' ');

/** What the mapping's `end` returned. */
export type Ending = 'missing' | 'nothing' | 'events';

export class SkippedLines {
  count = 0;
  readonly #skippedByLine = new Map<number, string>();
  readonly #mapped = new Set<string>();
  /** Whether the mapping has returned an event for an earlier line. */
  #holdsEvents = false;
  /** The latest line that gave only events of earlier lines, unless its own event has followed. */
  #releasingLine: number | undefined;
  /** Whether the own events of all earlier such lines have followed. Undefined if there is none. */
  #isOneLineBehind: boolean | undefined;

  noteSkipped(text: string, line: number): void {
    this.count += 1;
    if (this.count <= linesMax) this.#skippedByLine.set(line, messageOf(text));
  }

  noteMapped(text: string): void {
    if (this.#mapped.size < linesMax) this.#mapped.add(messageOf(text));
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
    const message = this.#skippedByLine.get(line);
    if (message === undefined) return;
    this.#skippedByLine.delete(line);
    this.count -= 1;
    this.noteMapped(message);
  }

  /** `valuesOfEvents` tells the names in a line from its fixed words. */
  gaps(file: string, ending: Ending, valuesOfEvents: () => ReadonlySet<string>): Gap[] {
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
    const [first] = this.#skippedByLine.keys();
    if (first === undefined) return [];
    if (this.#holdsEvents && ending === 'missing') return at(first, { next });
    // Held events that do not cite their lines make those lines seem skipped.
    const mayBeHeld = ending === 'events' && !this.#holdsEvents;
    const lookalike = this.#findLookalike(mayBeHeld ? undefined : valuesOfEvents());
    if (lookalike === undefined) return at(first, { accepted: 'skipped by the mapping' });
    return at(lookalike, {
      next: 'That line resembles a mapped one. Return null only for lines that the mapping recognizes, and return held events from `end`.',
    });
  }

  /** Finds a skipped line with a mapped word in another case or, given `values`, a mapped form. */
  #findLookalike(values: ReadonlySet<string> | undefined): number | undefined {
    const mapped = [...this.#mapped];
    const forms = new Set(values && mapped.map((message) => formOf(message, values)));
    const words = new Set(mapped.flatMap(wordsOf));
    const lowerCaseWords = new Set([...words].map((word) => word.toLowerCase()));
    const isLookalike = (message: string): boolean =>
      (values !== undefined && forms.has(formOf(message, values))) ||
      wordsOf(message).some((word) => !words.has(word) && lowerCaseWords.has(word.toLowerCase()));
    return [...this.#skippedByLine].find(([, message]) => isLookalike(message))?.[0];
  }
}
