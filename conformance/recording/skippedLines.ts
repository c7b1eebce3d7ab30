/**
 * Accounts for the lines that a mapping skips on purpose. Their gap is accepted, unless something
 * suggests that one of them is a step of the spec.
 */
import { gap, type Gap } from '../verdict/findings.ts';

/** A program writes a few kinds of line, so its first lines show them all. */
const linesMax = 2_000;
const lineLengthMax = 500;

/** Drops the time at the start of a line. */
const messageOf = (text: string): string => text.slice(0, lineLengthMax).replace(/^\P{L}+/u, '');

/** Each long word, together with its position in the line. */
const wordsOf = (message: string): string[] =>
  message.split(/\P{L}+/u).flatMap((word, at) => (word.length > 3 ? `${at} ${word}` : []));

export class SkippedLines {
  count = 0;
  /** Whether the mapping has returned an event for an earlier line. */
  holdsEvents = false;
  readonly #lineBySkipped = new Map<string, number>();
  readonly #mapped = new Set<string>();

  noteSkipped(text: string, line: number): void {
    this.count += 1;
    if (this.count > linesMax) return;
    const message = messageOf(text);
    if (!this.#lineBySkipped.has(message)) this.#lineBySkipped.set(message, line);
  }

  noteMapped(text: string): void {
    if (this.#mapped.size < linesMax) this.#mapped.add(messageOf(text));
  }

  /** `hasEnd` says whether the mapping can return the events that it still holds. */
  gaps(file: string, hasEnd: boolean): Gap[] {
    const [first] = this.#lineBySkipped.values();
    if (first === undefined) return [];
    const at = (line: number, details: { next: string } | { accepted: string }): Gap[] => [
      gap('skipped-lines', `${file}: a line gave no event, such as line ${line}`, {
        count: this.count,
        location: { file, line },
        ...details,
      }),
    ];
    const skipped = [...this.#lineBySkipped];
    // Only a mapping with state can treat equal lines differently.
    if (!hasEnd && (this.holdsEvents || skipped.some(([message]) => this.#mapped.has(message))))
      return at(first, {
        next: 'The mapping seems to hold events back. Export a function `end` that returns the rest.',
      });
    const words = new Set([...this.#mapped].flatMap(wordsOf));
    const lowerCaseWords = new Set([...words].map((word) => word.toLowerCase()));
    const lookalike = skipped.find(([message]) =>
      wordsOf(message).some((word) => !words.has(word) && lowerCaseWords.has(word.toLowerCase())),
    );
    if (lookalike === undefined) return at(first, { accepted: 'skipped by the mapping' });
    return at(lookalike[1], {
      next: 'That line resembles a mapped one. Return null only for lines that the mapping recognizes.',
    });
  }
}
