/**
 * How a group keeps what transactions know of an item: its guard, under a key of its own. What must hold: a
 * guard has its item's place and the floor is a fence, so that a split takes both along.
 *
 * A guard is `STAMP`, or while it is locked `STAMP LOCK TOKEN STAGED`; the last is `=` for an item that is
 * only checked, `-` for none, or `+` and its text. Earlier versions have `=` for any item that stays as it is.
 */
import { write } from '../../protocol/transaction.ts';
import type { Stamp, State } from '../../protocol/transaction.ts';
import type { KeyValue } from '../../protocol/replication/commandLog.ts';
import { fenceOf, guardOf, hasPlace } from '../../storage/placement.ts';
import type { Look } from './draft.ts';

/** A transaction, by all that it takes to find it. */
export interface Holder {
  /** The digest of a request token, under which the ledger lists it. */
  readonly token: string;
  readonly stamp: Stamp;
}

export interface Guarded extends State {
  /** Who has its lock. */
  readonly holder: Holder | undefined;
  /** Its lock is for a condition alone. */
  readonly isCheck?: boolean;
}

interface Locking {
  readonly token?: string | undefined;
  readonly isCheck?: boolean | undefined;
}

const lockedForm = /^(\S+) (\S+) (\S+) ([=+-])/;
const floorOf = (key: string): string => fenceOf(guardOf(key));

export function guarded(key: string, look: Look): Guarded {
  const value = look(key);
  const floor = look(floorOf(key)) ?? '';
  const text = look(guardOf(key)) ?? '';
  const match = lockedForm.exec(text);
  if (match === null) return { value, floor, stamp: text, lock: undefined, holder: undefined };
  const [head, stamp = '', own = '', token = '', kind] = match;
  const changed = kind === '+' ? text.slice(head.length) : null;
  const lock = { stamp: own, staged: kind === '=' ? value : changed };
  return { value, floor, stamp, lock, holder: { stamp: own, token }, isCheck: kind === '=' };
}

/** The stamp of the transaction that has locked a stored guard; undefined: none has. */
export const lockIn = (text: string | null): Stamp | undefined => lockedForm.exec(text ?? '')?.[2];

function guardText({ stamp, lock }: State, { token, isCheck }: Locking): string | null {
  if (lock === undefined) return stamp === '' ? null : stamp;
  const changed = lock.staged === null ? '-' : `+${lock.staged}`;
  return `${stamp} ${lock.stamp} ${token} ${isCheck === true ? '=' : changed}`;
}

/** All but the item itself. `locking`: of the transaction that has locked it now. */
export function guardWrites(
  key: string,
  before: Guarded,
  after: State,
  locking: Locking = { token: before.holder?.token, isCheck: before.isCheck },
): readonly KeyValue[] {
  const writes: KeyValue[] = [];
  if (after.stamp !== before.stamp || after.lock !== before.lock)
    writes.push({ key: guardOf(key), value: guardText(after, locking) });
  if (after.floor !== before.floor) writes.push({ key: floorOf(key), value: after.floor });
  return writes;
}

/** For a write outside of transactions; undefined: none has left anything here, as with most items. */
export const guardedIfAny = (key: string, look: Look): Guarded | undefined =>
  hasPlace(key) && look(guardOf(key)) !== null ? guarded(key, look) : undefined;

/** What such a write brings with it; undefined: the item is locked. */
export function singleWrites(
  key: string,
  item: Guarded,
  value: string | null,
): readonly KeyValue[] | undefined {
  const after = write(item, value);
  return after && guardWrites(key, item, after);
}

/** In place of the item that a refused write has seen: no stored text of one reads like that. */
export const holderText = ({ stamp, token }: Holder): string => `! ${stamp} ${token}`;

export function holderIn(seen: string | null | undefined): Holder | undefined {
  if (seen?.startsWith('! ') !== true) return undefined;
  const [, stamp = '', token = ''] = seen.split(' ');
  return { stamp, token };
}
