/** Replays one saved failure, schedule or trace inside a test. */
import type { Binding } from '../../project/binding/binding.ts';
import type { RunningBinding } from '../../project/binding/runningBinding.ts';
import type { SpecFreeBinding } from '../../project/binding/specFreeBinding.ts';
import { rejectUnknownOptions } from '../../project/binding/fields.ts';
import { checkProgramTrace, checkTrace, traceOptionNames } from './checkTrace.ts';
import type { ExecProgram, ReplayTraceOptions } from './checkTrace.ts';
import { locationOf, startTestProcess } from './remoteSuite.ts';
import { afterTestFails, requireAwait } from './requireAwait.ts';
import { codeOfValue } from './testedCode.ts';
import { testFile } from './testFile.ts';

/**
 * Runs one trace on the code, like `bisim replay --trace`, and rejects unless the code conforms at
 * every step. `code` may be the path of a binding, and `trace` is an ITF object, a saved schedule, or
 * the path of either. Paths are relative to the test file. If a schedule passes, other interleavings of
 * its calls are tried too.
 */
export function replayTrace<S>(
  code: Binding<S> | RunningBinding<S> | SpecFreeBinding<S> | ExecProgram | string | URL,
  trace: object | string,
  options: ReplayTraceOptions = {},
): Promise<void> {
  const check = async (): Promise<void> => {
    rejectUnknownOptions('replayTrace', options, traceOptionNames);
    const from = testFile();
    const location = locationOf(code, from);
    if (location !== undefined) {
      const own = startTestProcess();
      afterTestFails(() => own.close());
      return own.callAndClose('checkTrace', { ...location, trace }, options);
    }
    if (typeof code === 'object' && 'exec' in code)
      return checkProgramTrace(code, from, trace, options);
    return checkTrace(codeOfValue(code, from), trace, options);
  };
  return requireAwait('replayTrace', check());
}
