import type { Model, Project } from '../model/project.ts';
import type { VerifyReport } from '../report/schemas/verifyReport.ts';
import type { Plan, PlanOptions } from './plan.ts';
import type { Scheduled } from './schedule.ts';
import { whyNotSelected } from './selection.ts';
import { directoryOf, type Task } from './task.ts';

/** A harness waits for the graphs and counterexamples of its directory, and then starts first. */
export function planHarnesses(
  project: Project,
  options: PlanOptions,
  specMutantTasks: readonly Scheduled<Task>[],
): Plan {
  const { tier, java } = options;
  const tasks: Scheduled<Task>[] = [];
  const skipped: VerifyReport['skipped'] = [];
  for (const harness of project.harnesses) {
    const { name, room } = harness;
    const reason =
      whyNotSelected(harness, options) ?? (java ? undefined : 'no Java: a harness needs the specs');
    if (reason !== undefined) {
      skipped.push({ what: name, reason });
      continue;
    }
    const isOwn = (model: Model): boolean =>
      model.room === room && (tier === 'long' || model.row.tier === 'fast');
    const models = project.models.filter(
      (model) =>
        isOwn(model) && model.row.mode === 'check' && (model.row.replay || model.row.tours),
    );
    const mutants = project.mutants.filter(({ kind, model }) => kind === 'spec' && isOwn(model));
    const after = [
      ...models.map((model) => model.name),
      ...specMutantTasks.filter(({ task }) => directoryOf(task) === room).map(({ id }) => id),
    ];
    const task: Task = { kind: 'harness', name, harness, tier, models, mutants };
    tasks.push({ task, id: `harness ${name}`, cost: Number.MAX_SAFE_INTEGER, after });
  }
  return { tasks, skipped };
}
