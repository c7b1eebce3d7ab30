/** The library's oracle, which throws an error that describes a refused step in full. */
import { shareClass } from '../../base/errors/sharedClass.ts';
import {
  loadOracle,
  type Judged,
  type OracleOptions,
  type Refusal,
  type StepOracle,
} from '../../checks/validate/oracle.ts';
import { rejectUnknownOptions } from '../../project/binding/fields.ts';
import { guardLines } from '../../report/text/rejectionText.ts';
import { spanLocation } from '../../tla/spec/syntax.ts';
import { formatActionCall } from '../../tla/transitions/nearestAction.ts';

interface DescribedRefusal extends Pick<Refusal, 'action' | 'args' | 'at'> {
  /** The lines that quote the false conjunct, with its values and its cause. */
  readonly reason?: readonly string[] | undefined;
}

/** Thrown when no action of the spec allows a step. */
export class StepRefused extends Error {
  override readonly name = 'StepRefused';
  /** The action that came closest to matching. */
  readonly action: string;
  readonly location: { readonly file: string; readonly line: number; readonly column: number };

  constructor(refusal: DescribedRefusal, changes: readonly string[]) {
    const { action, at, reason = [] } = refusal;
    const changeLines = changes.length === 0 ? ['It changes nothing.'] : changes;
    super([refusalSummary(refusal), ...changeLines, ...reason].join('\n'));
    this.action = action;
    this.location = spanLocation(at);
  }
}
shareClass(StepRefused, 'StepRefused');

export function refusalSummary(refusal: DescribedRefusal): string {
  const { file, line, column } = spanLocation(refusal.at);
  return `no action allows this step. The nearest is ${formatActionCall(refusal)}: ${file}:${line}:${column} is false.`;
}

export function refusalError(refusal: Refusal): StepRefused {
  const { action, conjunct, isDisabled, changes } = refusal;
  const reason = conjunct && guardLines({ ...conjunct, action }, isDisabled ? 'guard' : 'conjunct');
  const changeLines = changes.map(({ name, before, after }) => `${name}: ${before} -> ${after}`);
  return new StepRefused({ ...refusal, reason }, changeLines);
}

/** Creates a test oracle that checks individual steps against a spec, without a state graph. */
export async function createOracle<S>(
  binding: Judged<S>,
  options: OracleOptions = {},
): Promise<StepOracle<S>> {
  rejectUnknownOptions('createOracle', options, ['from', 'timeoutMs']);
  return loadOracle(binding, options, refusalError);
}
