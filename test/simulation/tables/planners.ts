import type { Generator } from './generator.ts';
import type { Plan } from './plan.ts';
import { readPlanners } from './readPlans.ts';
import { statementPlanners } from './statementPlans.ts';
import { writePlanners } from './writePlans.ts';

const planners = { ...readPlanners, ...writePlanners, ...statementPlanners };

/** Draws a valid request of a data operation. */
export function planRequest(operation: string, generator: Generator): Plan {
  const planner = planners[operation];
  if (planner === undefined)
    throw new Error(`no workload sends ${operation}; add a planner to test/simulation/tables`);
  return planner(generator);
}
