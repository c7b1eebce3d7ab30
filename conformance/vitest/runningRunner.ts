/** Paths of a graph on subjects that run, for the tests of a suite. */
import { runPath } from '../replay/running/pathRun.ts';
import type { RunningContext } from '../replay/running/runningContext.ts';
import type { BehaviourRun, RunPath } from './behaviourChecks.ts';

export function runningRunner(world: RunningContext<unknown>): RunPath {
  return async (path): Promise<BehaviourRun> => {
    const { verdict, events, failure } = await runPath(world, path);
    if (failure !== undefined) return { events, failure: failure.text };
    if (verdict === 'diverged')
      return { events, undecided: 'the code left the planned path, which hidden variables allow' };
    if (verdict === 'unknown')
      return { events, failure: 'the path could not be followed within the restart limit' };
    return { events };
  };
}
