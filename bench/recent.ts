/**
 * Caches a function's last two results, which are nearly always those for the source state and the
 * latest step. Use it for parts of a view that change with every step, where `memo` would retain
 * and freeze values that never recur. `f` must depend only on its argument.
 */
export function memoLastTwo<A extends object, R>(f: (argument: A) => R): (argument: A) => R {
  let older: { readonly argument: A; readonly result: R } | undefined;
  let newer: typeof older;
  return (argument) => {
    if (newer !== undefined && newer.argument === argument) return newer.result;
    if (older !== undefined && older.argument === argument) {
      [older, newer] = [newer, older];
      return newer.result;
    }
    older = newer;
    newer = { argument, result: f(argument) };
    return newer.result;
  };
}
