/** The library's mutation testing, whose errors have their evidence in their messages. */
import { UsageError } from '../../base/errors/usageError.ts';
import type { BindingSource, BoundModel } from '../../project/config/bindingFiles.ts';
import { fullMessage } from '../../report/text/errorText.ts';
import type { MutateReport } from '../../results/schemas/mutateReport.ts';
import { runMutation, type MutateBindingOptions } from '../../suites/mutate/mutateBinding.ts';

/**
 * Runs mutation testing on a binding's spec and code, like `bisim mutate`. A hole is a result, not an
 * error, so a test must pass the result to `assertOk`.
 */
export async function mutateBinding<S>(
  source: BindingSource<S> | BoundModel,
  options: MutateBindingOptions = {},
): Promise<MutateReport> {
  try {
    return await runMutation(source, options);
  } catch (error) {
    if (error instanceof UsageError) error.message = fullMessage(error);
    throw error;
  }
}
