import type { Project } from '../model/project.ts';
import type { VerifyReport } from '../report/schemas/verifyReport.ts';
import type { Plan, PlanOptions } from './plan.ts';
import type { Scheduled } from './schedule.ts';
import { whyNotSelected } from './selection.ts';
import type { Task } from './task.ts';

/** Roughly what the engine finds in a second; it only orders the tasks. */
const statesPerSecond = 10_000;

/** Every entry runs in both tiers. The tier chooses its budget. */
export function planCombinations(project: Project, options: PlanOptions): Plan {
  const { tier, java } = options;
  const tasks: Scheduled<Task>[] = [];
  const skipped: VerifyReport['skipped'] = [];
  for (const entry of project.combinations) {
    const { name, room, row } = entry;
    const reason = whyNotSelected(entry, options);
    if (reason !== undefined) {
      skipped.push({ what: name, reason });
    } else if (!java) {
      skipped.push({ what: name, reason: 'no Java: SANY reads the specs of combinations' });
    } else {
      const models = project.models.filter((model) => model.room === room);
      const task: Task = { kind: 'combinations', name, entry, models, tier };
      tasks.push({ task, id: name, cost: 1_000 + row.states[tier] / statesPerSecond });
    }
  }
  return { tasks, skipped };
}
