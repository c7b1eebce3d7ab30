/** An adapter serves many paths, so a failure may be the effect of state left by earlier ones. */
import type { FailingCase, Failure } from '../failure.ts';
import type { Remote } from '../running/remote.ts';
import type { RunCase } from '../shards/failingCase.ts';

const hint =
  'the failure did not recur in a new process: check that the adapter resets all state at "start"';

/** Runs the case in a new process. Returns the failure with a hint if it passes there. */
export async function unconfirmed(
  remote: Remote | undefined,
  run: RunCase,
  { failure, failing }: { readonly failure: Failure; readonly failing: FailingCase },
): Promise<Failure | undefined> {
  // A crash or a hang has already been repeated in a new process.
  if (remote === undefined || remote.isBroken) return undefined;
  await remote.restart();
  const again = await run(failing);
  return again === undefined ? { ...failure, text: `${failure.text}\n${hint}` } : undefined;
}
