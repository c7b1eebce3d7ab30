/** The library's mutation testing, whose errors have their evidence in their messages. */
import type { BindingSource, BoundModel } from '../../project/config/bindingFiles.ts';
import { rejectInvalidOptions } from '../../project/config/libraryOptions.ts';
import { throwWithFullMessage } from '../../report/text/errorText.ts';
import type { MutateReport } from '../../results/schemas/mutateReport.ts';
import { runMutation, type MutateBindingOptions } from '../../suites/mutate/mutateBinding.ts';
import { pathOf, startLibraryProcess } from './startLibraryProcess.ts';

/**
 * Runs mutation testing on a binding's spec and code, like `bisim mutate`. A hole is a result, not an
 * error, so a test must pass the result to `assertOk`.
 */
export async function mutateBinding<S>(
  source: BindingSource<S> | BoundModel,
  options: MutateBindingOptions = {},
): Promise<MutateReport> {
  const path = pathOf(source);
  if (path === undefined) return mutateInThisProcess(source, options);
  rejectInvalidOptions('mutateBinding', options);
  return startLibraryProcess().callAndClose('mutate', path, options);
}

export function mutateInThisProcess<S>(
  source: BindingSource<S> | BoundModel,
  options: MutateBindingOptions,
): Promise<MutateReport> {
  return runMutation(source, options).catch(throwWithFullMessage);
}
