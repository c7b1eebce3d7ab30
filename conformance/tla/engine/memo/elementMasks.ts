// Filters a set, typically of messages, by bit masks. Elements are numbered as they occur, so that
// the set is a bit set, and each state-independent test of an element is a mask that grows with
// them. A filter then costs one AND per word, and tests each element only once in a whole search.
//
// Invariant: `filter` returns exactly the elements that pass the test, or else the whole set.

import { itemAt, noId, setItemAt, Trie } from './trie.ts';
import { setHeader, type ValueNumbering } from './valueNumbering.ts';

/** Not 32, so that a word plus 1 is a small integer in every build of V8. */
const bitsPerWord = 29;
/** Once more elements than this have occurred, nothing is filtered any more. */
const elementsMax = 64 * bitsPerWord;

/** A test of an element's id, and its results so far. It belongs to one `ElementBits`. */
export class ElementMask {
  readonly tested: number[] = [];
  readonly passed: number[] = [];
  /** The bit set and the id of the last result. Neighbours in a search often have the same. */
  readonly lastWords: number[] = [];
  lastId = noId;

  constructor(readonly test: (element: number) => boolean) {}
}

/** The bit set of one projection, such as a variable, whose value is a set. */
export class ElementBits {
  readonly #ids: ValueNumbering;
  /** Its only root is `#elementsRoot`, so its nodes number the elements consecutively. */
  readonly #elementNumbers = new Trie();
  readonly #elementsRoot = this.#elementNumbers.addRoot();
  readonly #elements: number[] = [];
  /** The set that `#words` describes. */
  #set = noId;
  readonly #words: number[] = [];
  /** Leads from the words of a subset to its entry in `#subsets`. */
  readonly #subsetTrie = new Trie();
  readonly #subsetsRoot = this.#subsetTrie.addRoot();
  readonly #subsets: (number | undefined)[] = [];
  #maskWords = 0;

  constructor(ids: ValueNumbering) {
    this.#ids = ids;
  }

  /** An estimate of the memory that the bit set and its masks retain. */
  get bytes(): number {
    return 16_000 + 40 * (this.#elements.length + this.#subsetTrie.size + this.#maskWords);
  }

  filter(set: number, mask: ElementMask): number {
    if (set !== this.#set && !this.#load(set)) return set;
    const words = this.#words;
    const { tested, passed, lastWords } = mask;
    if (tested.length < words.length) this.#widen(mask);
    let changes = 0;
    let rejected = 0;
    for (let i = 0; i < words.length; i++) {
      const word = words[i]!;
      if ((word & ~tested[i]!) !== 0) this.#test(mask, i, word);
      const result = word & passed[i]!;
      rejected |= result ^ word;
      changes |= result ^ lastWords[i]!;
      lastWords[i] = result;
    }
    if (rejected === 0) mask.lastId = set;
    else if (changes !== 0 || mask.lastId === noId) mask.lastId = this.#subset(lastWords);
    return mask.lastId;
  }

  #numberOf(element: number): number {
    return this.#elementNumbers.descend(this.#elementsRoot, element) - this.#elementsRoot - 1;
  }

  /** Returns false if the value is not a set, or too many elements have occurred. */
  #load(set: number): boolean {
    const ids = this.#ids;
    const words = this.#words;
    if (ids.headerOf(set) !== setHeader || this.#elements.length > elementsMax) return false;
    for (let i = 0; i < words.length; i++) words[i] = 0;
    for (let i = 0, length = ids.lengthOf(set); i < length; i++) {
      const element = ids.partOf(set, i);
      const number = this.#numberOf(element);
      if (number === this.#elements.length) this.#elements.push(element);
      const index = (number / bitsPerWord) | 0;
      if (index === words.length) words.push(0);
      words[index]! |= 1 << (number % bitsPerWord);
    }
    this.#set = set;
    return true;
  }

  #widen({ tested, passed, lastWords }: ElementMask): void {
    for (; tested.length < this.#words.length; this.#maskWords++) {
      tested.push(0);
      passed.push(0);
      lastWords.push(0);
    }
  }

  /** Tests the elements of a word that the mask has not seen. */
  #test({ tested, passed, test }: ElementMask, index: number, word: number): void {
    for (let bit = 0; bit < bitsPerWord; bit++) {
      if ((word & ~tested[index]! & (1 << bit)) === 0) continue;
      if (test(this.#elements[index * bitsPerWord + bit]!)) passed[index]! |= 1 << bit;
      tested[index]! |= 1 << bit;
    }
  }

  /** Returns the id of the subset of the loaded set that has these words. */
  #subset(words: readonly number[]): number {
    let node = this.#subsetsRoot;
    for (let i = 0; i < words.length; i++) node = this.#subsetTrie.descend(node, words[i]! + 1);
    const known = itemAt(this.#subsets, node);
    if (known !== undefined) return known;
    const ids = this.#ids;
    const start = ids.stack.length;
    for (let i = 0; i < ids.lengthOf(this.#set); i++) {
      const element = ids.partOf(this.#set, i);
      const number = this.#numberOf(element);
      if ((words[(number / bitsPerWord) | 0]! & (1 << (number % bitsPerWord))) !== 0)
        ids.stack.push(element);
    }
    return setItemAt(this.#subsets, node, ids.addRecord(setHeader, start));
  }
}
