// Translates between the ids of a search and those of its memo. They differ because the search's
// tables hold only states and never shrink, whereas the memo also numbers intermediate results, and
// is discarded when it is full.
//
// Invariant: a provisional id of the search is remembered only until the codec's epoch ends.

import { Int32List } from '../../../base/collections/int32List.ts';
import { isRecordId, recordIndexOf, type ValueCodec } from '../search/valueCodec.ts';
import { requireId } from './projection.ts';
import { noId } from './trie.ts';
import {
  noNote,
  scalarHeader,
  sequenceHeader,
  setHeader,
  type ValueNumbering,
} from './valueNumbering.ts';

const importSlots = 1 << 18;

const importOffset = (searchId: number): number =>
  2 * (recordIndexOf(searchId) & (importSlots - 1));

export class IdExchange {
  readonly #codec: ValueCodec;
  readonly #ids: ValueNumbering;
  /**
   * A direct-mapped cache of pairs: the search's id and the memo's. It is indexed without hashing,
   * because a breadth-first search meets new values again in the order in which it numbered them.
   */
  readonly #imports = new Int32Array(2 * importSlots);
  /** The ids whose notes are provisional ids of the codec's epoch `#epoch`. */
  readonly #provisional = new Int32List();
  #epoch = 0;

  constructor(codec: ValueCodec, ids: ValueNumbering) {
    this.#codec = codec;
    this.#ids = ids;
  }

  toMemo(searchId: number): number {
    if (!isRecordId(searchId)) return this.#ids.idOf(this.#codec.decode(searchId));
    const at = importOffset(searchId);
    if (this.#imports[at] === searchId && this.#imports[at + 1] !== noId)
      return this.#imports[at + 1]!;
    const id = this.#decode(searchId);
    this.#remember(searchId, id);
    return id;
  }

  toSearch(id: number): number {
    if ((id & 1) === 1) return this.#codec.encode(id >> 1);
    if (this.#epoch !== this.#codec.epoch) this.#forgetProvisionalIds();
    const known = this.#ids.noteOf(id);
    if (known !== noNote) return known;
    const searchId = this.#encode(id);
    if (this.#codec.isPermanent(searchId)) this.#remember(searchId, id);
    else {
      this.#provisional.push(id);
      this.#ids.setNote(id, searchId);
    }
    return searchId;
  }

  #forgetProvisionalIds(): void {
    const { items, length } = this.#provisional;
    for (let i = 0; i < length; i++) this.#ids.setNote(items[i]!, noNote);
    this.#provisional.length = 0;
    this.#epoch = this.#codec.epoch;
  }

  #remember(searchId: number, id: number): void {
    if ((id & 1) === 0) this.#ids.setNote(id, searchId);
    if (!isRecordId(searchId)) return;
    const at = importOffset(searchId);
    this.#imports[at] = searchId;
    this.#imports[at + 1] = id;
  }

  #decode(searchId: number): number {
    const ids = this.#ids;
    const { stack } = ids;
    const start = stack.length;
    const shape = this.#codec.decodeParts(searchId, stack);
    if (shape === undefined) return requireId(ids.idOf(this.#codec.decode(searchId)));
    for (let i = start; i < stack.length; i++) {
      // Decoding may replace `stack.items`.
      const part = this.toMemo(stack.items[i]!);
      stack.items[i] = part;
    }
    const header =
      shape === 'set' ? setHeader : shape === 'sequence' ? sequenceHeader : this.toMemo(shape);
    return ids.addRecord(header, start);
  }

  #encode(id: number): number {
    const ids = this.#ids;
    const header = ids.headerOf(id);
    if (header === scalarHeader) return this.#codec.encode(ids.valueOf(id));
    const shape =
      header === setHeader ? 'set' : header === sequenceHeader ? 'sequence' : this.toSearch(header);
    const { stack } = ids;
    const start = ids.pushParts(id);
    for (let i = start; i < stack.length; i++) {
      // Encoding may replace `stack.items`.
      const part = this.toSearch(stack.items[i]!);
      stack.items[i] = part;
    }
    const searchId = this.#codec.encodeParts(shape, stack.items, start, stack.length);
    stack.length = start;
    return searchId;
  }
}
