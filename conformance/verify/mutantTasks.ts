/** The tasks that run mutants of mutants.json. Their verdicts come from `mutate/`. */
import { engineAgrees, explore } from '../check/modelGraph.ts';
import type { RunContext, TaskTools } from '../model/runContext.ts';
import { judgeCodeMutants, judgeSpecMutants, type SeededResults } from '../mutate/seeded.ts';
import { Cache } from '../sources/cache.ts';
import { unjudged } from './emptyReport.ts';
import { nothing, type CodeMutantsTask, type SpecMutantsTask, type TaskResult } from './task.ts';

export async function runSpecMutants(
  { mutants, isLong, keepsCounterexamples }: SpecMutantsTask,
  context: RunContext,
  tools: TaskTools,
): Promise<TaskResult> {
  const run = { context, tools, cache: new Cache({ folder: context.cache, warn: tools.warn }) };
  return taskResult(
    await judgeSpecMutants(mutants, run, {
      confirmAll: isLong,
      keepsCounterexamples,
      engineAgrees: (model) => engineAgrees({ ...run, model }),
    }),
  );
}

export async function runCodeMutants(
  task: CodeMutantsTask,
  context: RunContext,
  tools: TaskTools,
): Promise<TaskResult> {
  const { model, mutants, isLong } = task;
  const cache = new Cache({ folder: context.cache, warn: tools.warn });
  const run = { model, context, tools, cache };
  const explored = await explore(run);
  if (explored.facts?.verdict !== 'ok' || model.binding === undefined)
    return unjudged(task, undefined);
  const namesConjuncts = isLong && context.tlc !== undefined;
  return taskResult(await judgeCodeMutants(mutants, { ...run, explored }, namesConjuncts));
}

function taskResult({ mutants, errors }: SeededResults): TaskResult {
  const [first] = mutants;
  const killed = mutants.filter(({ verdict }) => verdict === 'killed').length;
  const outcome =
    mutants.length === 1
      ? `${first?.verdict}, ${first?.reason}`
      : `${killed} of ${mutants.length} killed`;
  const isCached = first !== undefined && mutants.every(({ cached }) => cached);
  return { ...nothing, mutants, errors, line: outcome + (isCached ? ', cached' : '') };
}
