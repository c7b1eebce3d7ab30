import type { Project } from '../model/project.ts';
import { originOf } from '../report/failureOrigin.ts';
import { confirmedCounterexamples } from '../report/proveOutcome.ts';
import type { ShownBehaviour } from '../report/reportPage.ts';
import type { TaskResult } from './task.ts';

/** A task's counterexamples. Those that fail the run get the origin that the explorer needs. */
export function counterexamplesOf(answer: TaskResult, project: Project): readonly ShownBehaviour[] {
  const { libraries: libraryPaths, root, seed } = project;
  const [proof] = answer.proofs ?? [];
  const declared = project.proofs.find(({ name }) => name === proof?.name);
  if (proof && declared)
    return confirmedCounterexamples(proof, originOf({ ...declared, libraryPaths }));
  const { counterexamples } = answer.pictures;
  const failed = answer.models.find(({ verdict }) => verdict !== 'ok');
  const model = project.models.find(({ name }) => name === failed?.name);
  if (model === undefined) return counterexamples;
  const { binding, exec } = model;
  const code = exec === undefined ? { binding: binding?.path } : { exec, execDirectory: root };
  const origin = { ...originOf({ ...model, libraryPaths }), ...code, seed };
  return counterexamples.map((shown) => ({ ...shown, origin }));
}
