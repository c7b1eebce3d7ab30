/**
 * The reference linearizability checker. It tries every order of the operations on the whole store,
 * without memoization, splitting by key or any other optimization, so it handles only a few
 * operations. An operation with status 'info' has an unknown outcome, so an order may omit it.
 */
import type { Model, Operation } from '../../../../conformance/history.ts';

type Store = Readonly<Record<string, string>>;
const absentValue = JSON.stringify(null);

export function isLinearizable(history: readonly Operation[]): boolean {
  const relevant = history.filter(
    (operation) => operation.status !== 'fail' && operation.eventual !== true,
  );
  return canFinish(relevant, {});
}

function canFinish(remaining: readonly Operation[], store: Store): boolean {
  if (remaining.every((operation) => operation.status === 'info')) return true;
  return remaining.some((operation) => {
    const hasPendingPredecessor = remaining.some(
      (other) => other !== operation && other.return !== null && other.return < operation.invoke,
    );
    if (hasPendingPredecessor) return false;
    const nextState = apply(operation, store);
    return (
      nextState !== undefined &&
      canFinish(
        remaining.filter((other) => other !== operation),
        nextState,
      )
    );
  });
}

/**
 * The store after the operation, or undefined if the operation's result is impossible in `store`.
 */
function apply(operation: Operation, store: Store): Store | undefined {
  const key = JSON.stringify(operation.key);
  const current = store[key] ?? absentValue;
  const hasResult = operation.status === 'ok';
  const write = (value: unknown): Store => ({ ...store, [key]: JSON.stringify(value ?? null) });
  switch (operation.op) {
    case 'get':
      return hasResult && current !== JSON.stringify(operation.result) ? undefined : store;
    case 'put':
      return write(operation.value);
    case 'delete':
      return write(null);
    case 'append':
      return write(((JSON.parse(current) as string | null) ?? '') + String(operation.value));
    default: {
      const [from, to] = operation.value as [unknown, unknown];
      const casSucceeds = current === JSON.stringify(from);
      if (hasResult && casSucceeds !== operation.result) return undefined;
      return casSucceeds ? write(to) : store;
    }
  }
}

/** The same brute force for any model: runs every order through the model's step function. */
export function isLinearizableUnder<S>(model: Model<S>, history: readonly Operation[]): boolean {
  const canFinishFrom = (remaining: readonly Operation[], state: S): boolean => {
    if (remaining.every((operation) => operation.status === 'info')) return true;
    return remaining.some((operation) => {
      if (
        remaining.some(
          (other) =>
            other !== operation && other.return !== null && other.return < operation.invoke,
        )
      )
        return false;
      const nextState = model.step(state, operation);
      return (
        nextState !== undefined &&
        canFinishFrom(
          remaining.filter((other) => other !== operation),
          nextState,
        )
      );
    });
  };
  return canFinishFrom(
    history.filter((operation) => operation.status !== 'fail'),
    model.init,
  );
}
