// Finds the messages that a step needs but neither picks nor removes, as when its guard is
// `[type |-> "commit"] \in msgs`. For each message, it asks whether the step is possible without it.
//
// Invariant: a message is reported only if the answer is certain.

import { fromTla, toTla, type Value } from '../../../tla/engine/entry/values.ts';
import { messagesIn, withoutMessage } from '../../../tla/value/message.ts';
import type { TlaValue } from '../../../tla/value/value.ts';
import { matchingSteps } from './matchPath.ts';
import { isSameValue, type Model, type State } from './model.ts';
import type { TreeNode } from './tree.ts';

/** Each message costs an evaluation at each step, and both numbers may grow with a path. */
const depthMax = 300;
const messagesMax = 50;

function without(value: Value, message: Value): Value {
  const isTarget = (each: TlaValue): boolean =>
    typeof each === 'object' && isSameValue(fromTla(each), message);
  return fromTla(withoutMessage(toTla(value), isTarget));
}

export function neededMessages(model: Model, { parent, step, depth }: TreeNode): Value[] {
  if (parent === undefined || step.isOutsideSpec || depth > depthMax) return [];
  const from = parent.step.state;
  const isNeeded = (column: number, message: Value): boolean => {
    const after = step.state[column]!;
    const remaining = without(after, message);
    // The step has removed it, or it is in a sequence, where it has a position to keep.
    if (isSameValue(remaining, after)) return false;
    const start: State = from.with(column, without(from[column]!, message));
    const state = step.state.map((value, i) => (i === column ? undefined : value));
    const { steps, incompleteReason } = matchingSteps(model, start, { ...step, state });
    // A step that sends the message again has the same result without it.
    const isAlike = (result: Value): boolean =>
      isSameValue(result, remaining) || isSameValue(result, after);
    return incompleteReason === undefined && !steps.some((each) => isAlike(each.state[column]!));
  };
  return from.flatMap((value, column) => {
    const messages = [...messagesIn(toTla(value)).keys()].map((each) => fromTla(each));
    return messages.length > messagesMax ? [] : messages.filter((each) => isNeeded(column, each));
  });
}
