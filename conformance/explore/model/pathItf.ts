import { ValueIds } from '../../engine/valueIds.ts';
import { writeItf } from '../../graph/traces/itf.ts';
import { ValueTable } from '../../value/table.ts';
import type { ModelData } from './compiled.ts';
import type { Step } from './model.ts';

/** Labels have the arguments that a binding receives, so that the file can be replayed. */
export function pathItf({ variables, parameterNames }: ModelData, steps: readonly Step[]): string {
  if (steps.length === 0) throw new Error('The path is empty. Choose an initial state first.');
  const values = new ValueTable();
  const ids = new ValueIds(values);
  const states = Int32Array.from(steps.flatMap(({ state }) => state.map((value) => ids.of(value))));
  const labels = steps.slice(1).map(({ action = '', args }) => {
    if (!Object.hasOwn(parameterNames, action)) return undefined;
    const given = parameterNames[action]!.flatMap((name) =>
      args.filter((arg) => arg.name === name),
    );
    return { action, args: given.map(({ value }) => values.value(ids.of(value))) };
  });
  return writeItf({ variables, values, length: steps.length, states, labels }, { parameterNames });
}
