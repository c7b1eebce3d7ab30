/** A fast-check arbitrary for traces, used by the property tests of trace files. */
import * as fc from 'fast-check';
import type { Trace } from '../../../../conformance/tla/graph/traces/simulation.ts';
import { ValueTable } from '../../../../conformance/tla/value/table.ts';
import { anyValue } from '../value/valueArbitrary.ts';

export interface ArbitraryTrace {
  readonly trace: Trace;
  readonly parameterNames: Readonly<Record<string, readonly string[]>>;
  /** For an infinite trace, the index of the state that follows the last one. */
  readonly loop: number | undefined;
}

const variableNames = fc.uniqueArray(
  fc.constantFrom('x', 'msgs', '__proto__', 'toString', 'k_1', 'Z'),
  {
    minLength: 1,
    maxLength: 4,
  },
);
const actions = ['Inc', 'Accept', 'constructor', '__proto__'];

export const anyTrace: fc.Arbitrary<ArbitraryTrace> = fc
  .record({
    variables: variableNames,
    rows: fc.array(fc.array(anyValue, { minLength: 4, maxLength: 4 }), {
      minLength: 1,
      maxLength: 5,
    }),
    steps: fc.array(fc.option(fc.tuple(fc.constantFrom(...actions), anyValue, anyValue)), {
      minLength: 5,
      maxLength: 5,
    }),
    loop: fc.option(fc.nat(4)),
    isNamed: fc.boolean(),
  })
  .map(({ variables, rows, steps, loop, isNamed }) => {
    const values = new ValueTable();
    const states = rows.flatMap((row) => variables.map((_, i) => values.intern(row[i]!)));
    const labels = rows.slice(1).map((_, k) => {
      const step = steps[k] ?? undefined;
      return step === undefined ? undefined : { action: step[0], args: [step[1], step[2]] };
    });
    const trace: Trace = {
      variables,
      values,
      length: rows.length,
      states: Int32Array.from(states),
      labels: labels.map((label) =>
        label === undefined
          ? undefined
          : {
              action: label.action,
              args: label.args.map((arg) => values.value(values.intern(arg))),
            },
      ),
    };
    const parameterEntries = actions.map((action) => [action, ['p', 'q']] as const);
    return {
      trace,
      parameterNames: isNamed ? Object.fromEntries(parameterEntries) : {},
      loop: loop === null || loop >= rows.length ? undefined : loop,
    };
  });

/** Converts a trace to text that is equal for equal traces, regardless of their value tables. */
export function plainTrace({ variables, values, length, states, labels }: Trace): unknown {
  const width = variables.length;
  const text = (arg: Parameters<typeof values.intern>[0]) => values.format(values.intern(arg));
  return {
    variables,
    states: Array.from({ length }, (_, k) =>
      variables.map((__, i) => values.format(states[k * width + i]!)),
    ),
    labels: labels.map((label) =>
      label === undefined ? null : [label.action, ...label.args.map(text)],
    ),
  };
}
