/** Converts the step of a failure into a run of one event, which trace validation can judge. */
import type { FailureLocation, Receipt } from '../../../results/replay/failure.ts';
import type { StateText } from '../../../tla/value/stepText.ts';
import { ValueTable } from '../../../tla/value/table.ts';
import { ValueError } from '../../../tla/value/valueError.ts';
import type { Run } from '../../validate/graphTrace.ts';

type Call = Pick<FailureLocation, 'action' | 'args' | 'state'> & { readonly receipt?: Receipt };

/** `after` is what the step leads to. The result is empty if the failure does not describe a step. */
export function stepRun({ action, args = [], state, receipt }: Call, after: StateText): Run[] {
  if (!state) return [];
  const table = new ValueTable();
  const parseValues = (texts: readonly (readonly [string, string])[]) =>
    new Map(texts.map(([name, text]) => [name, table.value(table.parse(text))]));
  const location = { file: 'the failure', line: 1 };
  try {
    const start = { ...location, values: parseValues(Object.entries(state)), isSnapshot: true };
    const message = receipt ? [receipt.message] : [];
    const parsedArgs = parseValues([...args, ...message].map(({ name, value }) => [name, value]));
    // With `hasSpareArgs`, arguments that the spec's action does not take are ignored.
    const call = { actions: action ? [action] : [], args: [parsedArgs], hasSpareArgs: true };
    const results = [...parseValues(Object.entries(after))];
    const changed = new Map(results.map(([name, value]) => [name, { kind: 'is', value } as const]));
    const event = { ...location, ...call, clock: 1, process: '', changed, partial: true };
    return [{ starts: [start], events: [event] }];
  } catch (error) {
    if (error instanceof ValueError) return [];
    throw error;
  }
}
