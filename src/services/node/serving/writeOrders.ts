/**
 * From a write that a client asks for to what its group's leader decides, and back to what the client is
 * told. What must hold: nothing is written that is another group's, or that a transaction has locked.
 */
import { orderOf } from '../../../item/change.ts';
import type { Fences } from '../../../item/change.ts';
import type { Decide } from '../../../protocol/replication/calls.ts';
import type { Range } from '../../../protocol/split.ts';
import { fenceOf, rangeKey } from '../../../storage/placement.ts';
import { rangeText } from '../../../storage/rangeText.ts';
import { Malformed } from '../../../world/bytes.ts';
import { writtenUnitsText } from '../../admission/writtenUnits.ts';
import { replicaWrites } from '../../global/copies.ts';
import type { CallResult, Calls, PutCall } from '../../replica/calls.ts';
import type { Request, Response } from '../../requests/requestCodec.ts';
import type { Look } from '../../transactions/draft.ts';
import { guardedIfAny, holderText, singleWrites } from '../../transactions/guards.ts';
import type { Holder } from '../../transactions/guards.ts';
import { hasKey } from './owned.ts';

export type Write = Extract<Request['op'], { readonly token: string }>;
export type Answered = Pick<Response, 'status' | 'value'>;

export interface WriteOrder {
  readonly call: PutCall;
  readonly answerOf: (result: CallResult) => Answered;
}

export interface WriteAsked {
  readonly key: string;
  readonly bornMs: number | undefined;
  readonly calls: Calls;
  /** It brought a toll. */
  readonly isPaid: boolean;
}

/** With what the group says of itself, by which whoever asked finds the one that has it. */
export const elsewhere = (range: Range | undefined): Answered => {
  return { status: 'refused', value: range === undefined ? null : rangeText(range) };
};

/** Throws `Malformed` for whatever is wrong with what a client has sent. */
export function wellFormed<T>(read: () => T): T {
  try {
    return read();
  } catch (cause) {
    throw new Malformed((cause as Error).message, { cause });
  }
}

/** Keys of one table or index often follow one another. */
function fencesOf(look: Look): Fences {
  let last = '';
  let version = 0;
  return (key) => {
    const fence = fenceOf(key);
    if (fence !== last) [last, version] = [fence, Number(look(fence))];
    return version;
  };
}

/**
 * Its answer tells the item that it was decided on, or '' for none, to whoever looks at that; of one that
 * paid a toll, or else what it consumed, where that cannot be told from the change.
 */
function changeOrder(
  { token, change }: Extract<Write, { kind: 'change' }>,
  { key, bornMs, calls, isPaid }: WriteAsked,
): WriteOrder {
  const { decision, isBlind, isPlain, indexing } = wellFormed(() => orderOf(change, key));
  let isOfOthers = false;
  let holder: Holder | undefined;
  const decide: Decide = (seen, slot, look) => {
    const range = calls.rangeIn(look(rangeKey));
    if (!hasKey(range, key)) return undefined;
    const item = guardedIfAny(key, look);
    holder = item?.holder;
    const decided = decision(seen, slot, fencesOf(look));
    if (decided === undefined) return undefined;
    const { value, also = [] } = decided;
    const guards = item === undefined ? [] : singleWrites(key, item, value);
    isOfOthers = also.some((each) => !hasKey(range, each.key));
    if (isOfOthers || guards === undefined) return undefined;
    const units = isBlind && isPaid && !isPlain ? writtenUnitsText(seen, value) : null;
    const stamps = replicaWrites(key, { indexing, value }, look);
    return { value, also: also.concat(guards, stamps), answer: isBlind ? units : (seen ?? '') };
  };
  const answerOf = (result: CallResult): Answered => {
    if (result.status !== 'failed') return result;
    // It may have been refused for a split that was not chosen yet, and is now.
    if (isOfOthers || !hasKey(calls.range, key)) return elsewhere(calls.range);
    return holder === undefined ? result : { status: 'failed', value: holderText(holder) };
  };
  return { call: { token, key, bornMs, decide, isPlain }, answerOf };
}

const asItIs = (result: CallResult): Answered => result;

export function writeOrder(op: Write, asked: WriteAsked): WriteOrder {
  if (op.kind === 'change') return changeOrder(op, asked);
  const call = { token: op.token, key: asked.key, bornMs: asked.bornMs, value: op.value };
  if (op.kind === 'put') return { call, answerOf: asItIs };
  return { call: { ...call, condition: { expected: op.expected } }, answerOf: asItIs };
}
