/**
 * Finds the texts that a format reads as one value, such as `3.2` and `3.20` in a table, or `:a` and
 * `"a"` in EDN. If clients wrote both, they are different values. Otherwise the store or the recorder
 * may have reformatted one value, so they stay equal and are reported.
 */
import { noteRetained } from '../../../../base/limits/heapLimit.ts';

export class Spellings {
  /** After `resolve`: the texts that must stay strings. */
  readonly distinct: Set<string> = new Set();
  /** After `resolve`: the only spelling of each number or boolean, if it is not the usual one. */
  readonly unusual: Map<unknown, string> = new Map();
  /** Maps each text to whether a client wrote it. */
  readonly #isWritten = new Map<string, boolean>();

  note(text: string, isWritten = false): void {
    if (isWritten || !this.#isWritten.has(text)) this.#isWritten.set(text, isWritten);
  }

  /** Call this after the last text. Adds the groups that stay equal to `merged`. */
  resolve(parse: (text: string) => unknown, merged: string[][]): void {
    // A list, such as the pair of a cas, does not keep the spellings of its members.
    for (const text of this.#isWritten.keys())
      for (const [member] of text[0] === '[' ? text.matchAll(/[^[\]",\s]+/g) : [])
        this.#isWritten.set(member, false);
    const groups = new Map<unknown, string[]>();
    for (const text of this.#isWritten.keys()) {
      noteRetained(128);
      const value = parse(text);
      if (!groups.get(value)?.push(text)) groups.set(value, [text]);
    }
    for (const [value, texts] of groups) {
      const isConverted = value !== null && typeof value !== 'string' && texts[0] !== String(value);
      if (isConverted && texts.length === 1) this.unusual.set(value, texts[0]!);
      const written = texts.filter((text) => this.#isWritten.get(text));
      if (texts.length === 1 || (value === null && written.length === 0)) continue;
      if (written.length < texts.length) merged.push(texts);
      else for (const text of texts) if (text !== String(value ?? '')) this.distinct.add(text);
    }
  }
}
