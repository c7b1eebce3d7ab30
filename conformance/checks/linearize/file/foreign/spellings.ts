/**
 * Finds the texts that a format reads as one value, such as `3.2` and `3.20` in a table, or `:a` and
 * `"a"` in EDN. If clients wrote both, they are different values, unless the file shows that its store
 * respells such values. Otherwise the store or the recorder may have reformatted one, so they stay equal.
 *
 * A violation shows dates and a table's numbers as they were written, but states, lists and values
 * with several spellings show 3.20 as 3.2.
 */
import { noteRetained } from '../../../../base/limits/heapLimit.ts';
import { showValue } from '../../../../base/text/showValue.ts';
import { contradiction, type HistoryForm } from '../form.ts';
import type { LineReader } from '../lineReader.ts';

export interface ResolvedSpellings {
  /** The groups of texts that count as one value. */
  readonly merged: string[][];
  /** The groups of texts that count as different values. */
  readonly separated: string[][];
  /** The texts that must stay strings for that. */
  readonly distinct: Set<string>;
  /** The only spelling of each number or boolean, if it is not the usual one. */
  readonly unusual: Map<unknown, string>;
}

/** Most texts occur with one key, which needs no set. */
type Keys = string | Set<string>;

export class Spellings {
  /** Maps each text to the keys that it was written to, or to undefined if it never was. */
  readonly #writtenTo = new Map<string, Keys | undefined>();
  /** The keys from which each text was read before any line wrote it there. */
  readonly #readFrom = new Map<string, Keys | undefined>();

  note(text: string): void {
    if (!this.#writtenTo.has(text)) this.#writtenTo.set(text, undefined);
  }

  noteWrite(text: string, key: string): void {
    this.#writtenTo.set(text, withKey(this.#writtenTo.get(text), key));
  }

  noteRead(text: string, key: string): void {
    this.note(text);
    if (this.#isWritten(text, key)) return;
    this.#readFrom.set(text, withKey(this.#readFrom.get(text), key));
  }

  /** Call this after the last text. */
  resolve(
    parse: (text: string) => unknown,
    declared?: HistoryForm['spellings'],
  ): ResolvedSpellings {
    // A list, such as the pair of a cas, does not keep the spellings of its members.
    const members = new Set<string>();
    for (const text of this.#writtenTo.keys())
      for (const [member] of text[0] === '[' ? text.matchAll(/[^[\]",\s]+/g) : [])
        members.add(member);
    for (const member of members) this.note(member);
    const groups = new Map<unknown, string[]>();
    for (const text of this.#writtenTo.keys()) {
      noteRetained(128);
      const value = parse(text);
      if (!groups.get(value)?.push(text)) groups.set(value, [text]);
    }
    const respelledTypes = new Set<string>();
    for (const [value, texts] of groups)
      if (texts.length > 1 && this.#isRespelled(texts)) respelledTypes.add(typeof value);
    const isStored = (text: string): boolean =>
      this.#writtenTo.get(text) !== undefined && !members.has(text);
    const resolved: ResolvedSpellings = {
      merged: [],
      separated: [],
      distinct: new Set(),
      unusual: new Map(),
    };
    for (const [value, texts] of groups) {
      const isConverted = value !== null && typeof value !== 'string' && texts[0] !== String(value);
      if (isConverted && texts.length === 1) resolved.unusual.set(value, texts[0]!);
      if (texts.length === 1 || (value === null && !texts.some(isStored))) continue;
      const seemDistinct = texts.every(isStored) && !respelledTypes.has(typeof value);
      const areDistinct = declared === undefined ? seemDistinct : declared === 'distinct';
      (areDistinct ? resolved.separated : resolved.merged).push(texts);
      for (const text of areDistinct ? texts : []) {
        if (text === String(value ?? '')) continue;
        if (members.has(text))
          throw contradiction('spellings', 'distinct', `a list does not keep the spelling ${text}`);
        resolved.distinct.add(text);
      }
    }
    return resolved;
  }

  /** Whether a key returned one of these texts, although only another was written to it. */
  #isRespelled(texts: readonly string[]): boolean {
    return texts.some((text) => {
      const keys = this.#readFrom.get(text) ?? [];
      return [...(typeof keys === 'string' ? [keys] : keys)].some(
        (key) => !this.#isWritten(text, key) && texts.some((other) => this.#isWritten(other, key)),
      );
    });
  }

  #isWritten(text: string, key: string): boolean {
    const keys = this.#writtenTo.get(text);
    return typeof keys === 'object' ? keys.has(key) : keys === key;
  }
}

function withKey(keys: Keys | undefined, key: string): Keys {
  if (keys === undefined || keys === key) return key;
  return typeof keys === 'string' ? new Set([keys, key]) : keys.add(key);
}

/** Groups that count as one value may be several, unless the user has declared which. */
export function reportMerged([texts]: readonly string[][], { log }: LineReader): void {
  if (texts === undefined) return;
  const evidence = `the spellings ${showValue(texts)} may be different values`;
  log.infer('spellings', 'equal', { other: 'distinct', evidence, isBinding: true });
}
