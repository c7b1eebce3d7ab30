/**
 * Judges one mutant of a service by running it: every phase of a replay, each path on a fresh
 * subject. What must hold: a survivor that some step runs is a hole, for of code
 * with a state of its own nobody can tell that it does the same.
 */
import type { StateGraph } from '../graph/graph.ts';
import type { AnyRunningBinding } from '../binding/loadBinding.ts';
import type { ReplayOptions } from '../replay/pure/replayGraph.ts';
import { closing } from '../replay/running/closing.ts';
import { firstFailure } from './firstFailure.ts';
import { firstLine, type MutantJudgement } from './verdict.ts';

interface RunningSetting {
  readonly graph: StateGraph;
  readonly replay: ReplayOptions;
  readonly timeoutMs: number;
  readonly subjects?: number | undefined;
  readonly onSurvived: () => void;
}

/** Runs something with the binding that this text of the mutant's file makes; what fails at once is told. */
export type WithText = (
  text: string,
  use: (binding: AnyRunningBinding) => Promise<string | undefined>,
) => Promise<string | undefined>;

export async function judgeRunning(
  { mutated, probed }: { readonly mutated: string; readonly probed: string },
  { graph, replay, timeoutMs, subjects, onSurvived }: RunningSetting,
  withText: WithText,
): Promise<Omit<MutantJudgement, 'seconds'>> {
  const { signal } = new AbortController();
  const fails = async (binding: AnyRunningBinding): Promise<string | undefined> => {
    const code = { binding, replay: () => replay, timeoutMs, signal, subjects };
    const found = await closing(binding, () => firstFailure(graph, code));
    return found.failure === undefined ? undefined : firstLine(found.failure);
  };
  const failure = await withText(mutated, fails);
  if (failure !== undefined) return { verdict: 'killed', by: 'replay', reason: failure };
  onSurvived();
  if ((await withText(probed, fails)) === undefined)
    return { verdict: 'outside', by: '', reason: 'no step of this model runs it' };
  const reason = 'the replay runs it, and the subject shows no difference';
  return { verdict: 'hole', by: '', reason };
}
