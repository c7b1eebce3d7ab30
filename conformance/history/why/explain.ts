/**
 * Why a key is not linearizable: the sentence, the minimal operations, and the longest legal
 * beginning with the reason why nothing can follow it.
 */
import type { Columns } from '../columns.ts';
import { showValue } from '../interner.ts';
import type { Model } from '../model.ts';
import { seenByModel } from '../models/seenByModel.ts';
import type { Operation } from '../operation.ts';
import type { Decision } from '../search/decide.ts';
import type { Turns } from '../turns.ts';
import { beginningOf } from './beginning.ts';
import { frontierOf } from './frontier.ts';
import { operationsAt } from './beginning.ts';
import { operationText } from './operationText.ts';
import type { Describe } from './sentence.ts';
import { whatIsWrong } from './whatIsWrong.ts';

/** An operation that cannot extend the longest legal prefix, and the reason. */
export interface Refused {
  readonly operation: Operation;
  /** The operation as formatted by the model's `describe`. */
  readonly told?: string;
  readonly why: string;
}

/** The longest legal order that was found for a history with a violation. */
export interface LongestPrefix {
  /** The operations of the prefix, in order; only the last ones if it is long. */
  readonly operations: readonly Operation[];
  /** The full length of the prefix. */
  readonly placed: number;
  /** The operations as formatted by the model's `describe`. */
  readonly told?: readonly string[];
  /** The state after the prefix. */
  readonly state: string;
  /** The operations that real time allows next, and why each fails. */
  readonly refused: readonly Refused[];
}

export interface Explanation {
  readonly key: unknown;
  readonly reason: string;
  readonly operationsInvolved: readonly Operation[];
  /** They, in the words of the user's model, where it has any. */
  readonly told?: readonly string[];
  /** False where time ran out before the operations were as few as can be. */
  readonly minimal: boolean;
  readonly longestPrefix: LongestPrefix;
}

/** A violation of which only the key is told. */
export function unexplained(
  columns: Columns,
  { partition }: Decision,
): Pick<Explanation, 'key' | 'reason'> {
  const key: unknown = columns.table.value(partition.key);
  const on = `operations on key ${showValue(key)}`;
  return { key, reason: `no order of the ${partition.rows.length} ${on} is legal` };
}

export function* explain(
  columns: Columns,
  failed: Decision,
  model: Model,
  withinMs: number,
): Turns<Explanation | Pick<Explanation, 'key' | 'reason'>> {
  const plain = unexplained(columns, failed);
  if (withinMs === 0) return plain;
  const describe = describing(model);
  const frontier = yield* frontierOf(columns, failed, model);
  const beginning = yield* beginningOf(columns, frontier, model, describe);
  const wrong = yield* whatIsWrong({ columns, failed, model, describe, frontier, beginning });
  const operationsInvolved = yield* operationsAt(columns, wrong.rows);
  return {
    key: plain.key,
    reason: wrong.reason,
    operationsInvolved,
    ...(model.describe === undefined ? {} : { told: operationsInvolved.map(describe) }),
    minimal: wrong.minimal,
    longestPrefix: beginning.prefix,
  };
}

/** Operations in the words of the model, or in ours. */
export function describing(model: Model): Describe {
  return (operation) => {
    try {
      const text: unknown = model.describe?.(seenByModel(operation));
      return typeof text === 'string' ? text : operationText(operation);
    } catch {
      return operationText(operation);
    }
  };
}
