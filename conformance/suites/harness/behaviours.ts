/** Computes the behaviours that a harness follows: tours of a model, or counterexamples of mutants. */
import { explore } from '../../checks/modelCheck/modelGraph.ts';
import { counterexamplesOf, type SeededRun } from '../mutate/seeded.ts';
import type { BehaviourSource, CounterexampleSource, TourSource } from './runSlots.ts';
import type { PlannedRun } from './runTally.ts';
import { behaviourAlong, chooseTours } from './tours.ts';

export interface PlannedRuns {
  readonly runs: readonly PlannedRun[];
  /** Explains the runs that have no behaviour. */
  readonly missing: readonly string[];
}

export function planRuns(source: BehaviourSource, run: SeededRun): Promise<PlannedRuns> {
  return source.kind === 'tours' ? planTours(source, run) : planCounterexamples(source, run);
}

async function planCounterexamples(
  { slots }: CounterexampleSource,
  run: SeededRun,
): Promise<PlannedRuns> {
  const mutants = slots.map(({ mutant }) => mutant);
  const counterexampleOf = counterexamplesOf(mutants, run);
  const runs: PlannedRun[] = [];
  const missing: string[] = [];
  for (const { kind, mutant, seed } of slots) {
    const { id } = mutant.row;
    const behaviour = await counterexampleOf(mutant);
    if (behaviour === undefined) missing.push(`mutant ${id} has no counterexample`);
    else runs.push({ kind, title: `counterexample of ${id}`, behaviour, seed });
  }
  return { runs, missing };
}

async function planTours(
  { model, tours, slots }: TourSource,
  run: SeededRun,
): Promise<PlannedRuns> {
  const { facts: checkResult, graph: readGraph } = await explore({ ...run, model });
  const graph = await readGraph();
  if (checkResult?.verdict !== 'ok' || graph === undefined) {
    const reason = `${model.name} has no paths to follow, because the model does not pass`;
    return { runs: [], missing: [reason] };
  }
  const paths = chooseTours(graph, tours, run.context.seed);
  const runs = slots
    .filter(({ index }) => index < paths.length)
    .map(({ kind, index, seed }) => {
      const behaviour = behaviourAlong(graph, paths[index]!, checkResult.constants);
      return { kind, title: `path ${index + 1} of ${model.name}`, behaviour, seed };
    });
  return { runs, missing: [] };
}
