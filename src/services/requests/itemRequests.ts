/**
 * The binary encoding of item operations, and the text encoding of the pages that range reads
 * return.
 *
 * Invariant: Decoding returns what was encoded, or throws `Malformed`.
 */
import { Malformed } from '../../world/bytes.ts';
import type { ByteReader, ByteWriter } from '../../world/bytes.ts';
import type { Validity } from './requestCodec.ts';

export type ItemOp =
  /**
   * See src/item/change.ts. The response carries the item against which the change was evaluated.
   */
  | { readonly kind: 'change'; readonly token: string; readonly change: string }
  | { readonly kind: 'item'; readonly isEventual: boolean }
  | RangeOp;

/** Reads items in key order, from the request's key (inclusive) to `until` (exclusive). */
export interface RangeOp {
  readonly kind: 'range';
  readonly isEventual: boolean;
  readonly until: string;
  /** Whether to read in descending order. */
  readonly isReverse: boolean;
  readonly itemsMax: number;
}

export const itemKinds = ['change', 'item', 'range'] as const;
export type ItemKind = (typeof itemKinds)[number];
export const isItemOp = (op: { readonly kind: string }): op is ItemOp =>
  (itemKinds as readonly string[]).includes(op.kind);

export function writeItemOp(to: ByteWriter, op: ItemOp, valid: Validity | undefined): void {
  if (op.kind === 'change') {
    to.flag(valid !== undefined);
    if (valid !== undefined) to.count(valid.bornMs).count(valid.untilMs);
    to.text(op.token).text(op.change);
    return;
  }
  to.flag(op.isEventual);
  if (op.kind === 'range') to.text(op.until).flag(op.isReverse).count(op.itemsMax);
}

interface Read {
  readonly op: ItemOp;
  readonly valid?: Validity;
}

export function readItemOp(kind: ItemKind, from: ByteReader): Read {
  if (kind === 'change') {
    const valid = from.flag() ? { bornMs: from.count(), untilMs: from.count() } : undefined;
    const op = { kind, token: from.exactText(), change: from.exactText() };
    return { op, ...(valid !== undefined && { valid }) };
  }
  const isEventual = from.flag();
  if (kind === 'item') return { op: { kind, isEventual } };
  const [until, isReverse, itemsMax] = [from.exactText(), from.flag(), from.count()];
  return { op: { kind, isEventual, until, isReverse, itemsMax } };
}

export interface ItemsPage {
  /** The items' stored texts, in the requested order. */
  readonly items: readonly string[];
  /** Whether the page was cut short, so that more items may follow. */
  readonly isCut: boolean;
}

const base = 36;

export const pageText = ({ items, isCut }: ItemsPage): string =>
  [isCut ? '+' : '-', ...items.map((item) => `${item.length.toString(base)}:${item}`)].join('');

export function readPage(text: string): ItemsPage {
  const items: string[] = [];
  for (let at = 1; at < text.length;) {
    const end = text.indexOf(':', at);
    const length = parseInt(text.slice(at, end), base);
    if (end < 0 || !(length >= 0)) throw new Malformed('malformed page of items');
    items.push(text.slice(end + 1, end + 1 + length));
    at = end + 1 + length;
  }
  return { items, isCut: text.startsWith('+') };
}
