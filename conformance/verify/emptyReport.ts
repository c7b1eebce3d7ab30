/**
 * Reports of what did not run: a model that gave an error, mutants whose model did not pass.
 */
import type { ModelReport } from '../report/schemas/verifyReport.ts';
import type { Model } from '../model/project.ts';
import { notJudged } from '../mutate/judge/verdict.ts';
import type { CodeMutantsTask, TaskResult } from './task.ts';
import { nothing } from './task.ts';

export function emptyReport({
  name,
  room,
  row,
}: Pick<Model, 'name' | 'room' | 'row'>): ModelReport {
  return {
    name,
    room,
    mode: row.mode,
    verdict: 'ok',
    source: 'none',
    modelChecked: false,
    cached: false,
    distinct: 0,
    generated: 0,
    depth: 0,
    seconds: 0,
    edges: 0,
    replayed: 0,
    replaySeconds: 0,
    actions: [],
    behaviours: 0,
    histories: 0,
    problems: [],
  };
}

/** The result of a task whose model did not pass. */
export function unjudged(task: CodeMutantsTask, report: ModelReport | undefined): TaskResult {
  const mutants = notJudged(task.mutants, report?.verdict ?? 'not run');
  const skipped = mutants
    .filter(({ verdict }) => verdict === 'skipped')
    .map(({ id, file, reason }) => ({ what: `mutant ${id} (${file})`, reason }));
  return { ...nothing, mutants, skipped, line: `not judged: ${mutants[0]?.reason}` };
}
