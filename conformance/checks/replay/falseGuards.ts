// Names the false guard of a step that the code took although the model forbids it. The step is
// passed to trace validation as a run of a single event, so it gets the same diagnosis as in `bisim
// validate`.

import type { SpecFiles } from '../../project/config/specFiles.ts';
import { Cache } from '../../base/cache/cache.ts';
import type { Run } from '../validate/graphTrace.ts';
import { falseGuardLine } from '../../report/text/rejectionText.ts';
import { diagnoseRuns } from '../validate/validateTraces.ts';
import { ValueTable } from '../../tla/value/table.ts';
import { ValueError } from '../../tla/value/valueError.ts';
import type { Failure } from '../../report/replay/failure.ts';

interface GuardOptions {
  readonly jar?: string;
  readonly cache: string;
  readonly signal: AbortSignal;
}

const explainedFailuresMax = 3;

/** Returns the failures, with the false guard added to the first few forbidden steps. */
export async function withFalseGuards(
  failures: readonly Failure[],
  files: SpecFiles,
  { jar, cache, signal }: GuardOptions,
): Promise<readonly Failure[]> {
  const forbidden = failures
    .flatMap((failure) => runOf(failure).map((run) => ({ failure, run })))
    .slice(0, explainedFailuresMax);
  if (forbidden.length === 0 || signal.aborted) return failures;
  const options = { signal, cache: new Cache({ folder: cache }), ...(jar && { jar: { jar } }) };
  const diagnoses = await diagnoseRuns(
    { files },
    forbidden.map(({ run }) => run),
    options,
  );
  return failures.map((failure) => {
    const guard =
      diagnoses[forbidden.findIndex((each) => each.failure === failure)]?.rejection?.falseGuard;
    if (guard === undefined) return failure;
    return {
      ...failure,
      falseGuards: [guard.text],
      text: `${failure.text}\n${falseGuardLine(guard)}`,
    };
  });
}

/**
 * Converts a forbidden step into a run of one event. Returns an empty list for any other failure.
 */
function runOf({ kind, action, args = [], state, enabled }: Failure): Run[] {
  if (kind !== 'forbidden' || action === undefined || !state || !enabled) return [];
  const table = new ValueTable();
  const parseValues = (texts: readonly (readonly [string, string])[]) =>
    new Map(texts.map(([name, text]) => [name, table.value(table.parse(text))]));
  const location = { file: 'the failure', line: 1 };
  try {
    const start = { ...location, values: parseValues(Object.entries(state)), isSnapshot: true };
    const parsedArgs = parseValues(args.map(({ name, value }) => [name, value]));
    // With `hasSpareArgs`, arguments that the spec's action does not take are ignored.
    const call = { actions: [action], args: [parsedArgs], hasSpareArgs: true };
    const event = {
      ...location,
      ...call,
      clock: 1,
      process: '',
      changed: undefined,
      partial: true,
    };
    return [{ starts: [start], events: [event] }];
  } catch (error) {
    if (error instanceof ValueError) return [];
    throw error;
  }
}
