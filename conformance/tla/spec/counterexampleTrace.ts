// Converts a TLC counterexample into a trace that can be written to a file or replayed.
//
// Invariant: the result is undefined only if there is no trace or it contains a value that is not
// finite.

import type { Trace } from '../graph/traces/simulation.ts';
import type { TlcResult } from '../tlc/result.ts';
import { ValueTable } from '../value/table.ts';
import { ValueError } from '../value/valueError.ts';

/**
 * `loop` is the zero-based index of the state that the behaviour returns to, or of the last state
 * if it stutters.
 */
type LassoTrace = Trace & { readonly loop?: number };

export function counterexampleTrace(
  tlc: Pick<TlcResult, 'trace' | 'lasso'>,
  values: ValueTable = new ValueTable(),
): LassoTrace | undefined {
  const steps = tlc.trace ?? [];
  const [first] = steps;
  if (first === undefined) return undefined;
  const variables = Object.keys(first.state);
  try {
    const rows = steps.flatMap(({ state }) =>
      variables.map((name) => values.parse(state[name] ?? '')),
    );
    const labels = steps.slice(1).map(({ action, args }) => {
      // A step with unknown arguments gets no label, because replay would treat it as an action
      // without arguments.
      if (action === undefined || args === undefined) return undefined;
      return { action, args: args.map((arg) => values.value(values.parse(arg))) };
    });
    const last = steps.length - 1;
    const loop = tlc.lasso === 'stuttering' ? last : (tlc.lasso ?? 0) - 1;
    return {
      variables,
      values,
      length: steps.length,
      states: Int32Array.from(rows),
      labels,
      ...(loop < 0 ? {} : { loop }),
    };
  } catch (error) {
    if (error instanceof ValueError) return undefined;
    throw error;
  }
}
