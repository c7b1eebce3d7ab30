/**
 * Translates a client's write into a call for the group's leader to decide, and the call's result
 * into the client's response.
 *
 * Invariant: no write touches a key that belongs to another group, or that a transaction has
 * locked.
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
  /** Whether the request carried a capacity charge. */
  readonly isPaid: boolean;
}

/**
 * The response for a key that the group does not own. It includes the group's range, from which the
 * client finds the owner.
 */
export const elsewhere = (range: Range | undefined): Answered => {
  return { status: 'refused', value: range === undefined ? null : rangeText(range) };
};

/** Runs a parser on client input, and converts any error into `Malformed`. */
export function wellFormed<T>(read: () => T): T {
  try {
    return read();
  } catch (cause) {
    throw new Malformed((cause as Error).message, { cause });
  }
}

/**
 * Looks up fence versions. It caches the last one, because consecutive keys often belong to the
 * same table or index.
 */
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
 * Plans an item change. If the change reads the item, its response is the previous item, or '' if
 * there was none. A blind write with a capacity charge instead returns the units consumed, if the
 * change alone does not determine them.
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
    // The write may have been refused because of a split that was pending then, and is chosen now.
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
