/**
 * Finds the texts that a format reads as one value, such as `3.2` and `3.20` in a table, or `:a` and
 * `"a"` in EDN. If clients wrote both, they are different values. Otherwise the store or the recorder
 * may have reformatted one value, so they stay equal and are reported.
 */
export class Spellings {
  /** Maps each text to whether a client wrote it. */
  readonly #isWritten = new Map<string, boolean>();

  note(text: string, isWritten = false): void {
    if (isWritten || !this.#isWritten.has(text)) this.#isWritten.set(text, isWritten);
  }

  /** Returns the texts that must stay distinct, and adds the groups that stay equal to `merged`. */
  resolve(parse: (text: string) => unknown, merged: string[][]): Set<string> {
    const groups = new Map<unknown, string[]>();
    for (const text of this.#isWritten.keys()) {
      const value = parse(text);
      if (!groups.get(value)?.push(text)) groups.set(value, [text]);
    }
    // A list, such as the pair of a cas, does not keep the spellings of its members.
    const hasLists = [...this.#isWritten.keys()].some((text) => text.startsWith('['));
    const distinct = new Set<string>();
    for (const [value, texts] of groups) {
      const written = texts.filter((text) => this.#isWritten.get(text));
      if (texts.length === 1 || (value === null && written.length === 0)) continue;
      if (hasLists || written.length < texts.length) merged.push(texts);
      else for (const text of texts) if (text !== String(value ?? '')) distinct.add(text);
    }
    return distinct;
  }
}
