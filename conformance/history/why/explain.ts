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
import { operationsAt } from './operationsAt.ts';
import { operationText } from './operationText.ts';
import type { Describe } from './sentence.ts';
import { whatIsWrong } from './whatIsWrong.ts';

export interface Refused {
  readonly operation: Operation;
  /** The operation in the words of the user's model. */
  readonly told?: string;
  readonly why: string;
}

export interface LongestPrefix {
  /** In the order that is legal; of many the last ones. */
  readonly operations: readonly Operation[];
  /** How many could be placed in all. */
  readonly placed: number;
  /** The operations in the words of the user's model. */
  readonly told?: readonly string[];
  /** The state after them. */
  readonly state: string;
  /** What could come next by time, and why it cannot. */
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
