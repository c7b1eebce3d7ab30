/**
 * Extends an audit to temporal properties, so that no single translation or search for cycles is trusted.
 *
 * 1. The auditor receives the engine's whole graph, in which a letter says which atoms hold on a step.
 * 2. It adds states to the sample: some on cycles, some without successors, and enough to tell any two
 *    different atoms apart. The steps from each sampled state must be those of the graph.
 * 3. TLC translates the formulas itself, and evaluates their leaves on the sampled steps. Each leaf must
 *    equal one of the atoms throughout, or its negation, or a constant.
 * 4. BisimCycles.java searches the whole graph with TLC's tableaus.
 *
 * As with safety, the engine is thus trusted only for the steps and predicates outside the sample.
 */
import type { LabelledGraph, StoredSearch } from '../../../tla/engine/entry/searches.ts';
import { AuditDifference, type Auditor } from './auditor.ts';

const itemsPerRequest = 20_000;
const labelledStatesPerRequest = 300;

export function targetsOf(graph: LabelledGraph, state: number): number[] {
  const first = graph.firstStep(state);
  const length = graph.firstStep(state + 1) - first;
  return Array.from({ length }, (_, i) => graph.target(first + i));
}

/** Returns the states that the sample must include. */
export async function sendGraph(graph: LabelledGraph, auditor: Auditor): Promise<number[]> {
  const { alphabet, stateCount } = graph;
  for (let start = 0; start < alphabet.size; start += itemsPerRequest)
    await auditor.addLetters(alphabet, start, Math.min(alphabet.size, start + itemsPerRequest));
  for (let start = 0; start < stateCount; start += itemsPerRequest)
    await auditor.addSteps(graph, start, Math.min(stateCount, start + itemsPerRequest));
  return auditor.chooseSample();
}

/** The auditor must have the graph, and TLC must have confirmed the steps from the sample. */
export async function auditCycles(
  search: StoredSearch,
  graph: LabelledGraph,
  auditor: Auditor,
  sample: readonly number[],
): Promise<void> {
  for (let start = 0; start < sample.length; start += labelledStatesPerRequest) {
    const entries = sample.slice(start, start + labelledStatesPerRequest).map((index) => ({
      index,
      targets: targetsOf(graph, index).map((target) => search.read(target)),
    }));
    await auditor.checkLetters(entries);
  }
  if (await auditor.findsViolation(search.counts().initial))
    throw new AuditDifference("a search with TLC's tableaus finds a temporal property violated");
}
