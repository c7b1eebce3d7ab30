// The engine's second opinion on one model of a project. The model's task and the tasks of its spec
// mutants share it through the cache.

import {
  explore,
  isRepeatable,
  isUnedited,
  needsTlc,
  tlcOptions,
  type Exploration,
  type Exploring,
  type ModelCheckResult,
} from '../check/modelGraph.ts';
import { secondOpinion, type Examined } from '../check/crossCheck.ts';
import { behaviourText } from '../report/behaviourText.ts';
import { shownBehaviour } from '../report/shownBehaviour.ts';
import { hashParts } from '../sources/contentHash.ts';
import { hashRooms } from '../sources/toolkitRooms.ts';

/** Undefined unless TLC searched the model and found no error. */
export async function examineModel(
  o: Exploring,
  explored: Exploration,
  isComplete: boolean,
): Promise<Examined | undefined> {
  const { model, context, cache, tools } = o;
  const { facts, key, source } = explored;
  if (source !== 'tlc' || facts?.verdict !== 'ok') return undefined;
  if (context.secondOpinion === false) return { opinion: { status: 'off', distinct: 0 } };
  const budgetMs = context.engineTimeoutMs ?? (isComplete ? context.limits.timeoutMs : undefined);
  const name = hashParts(['second opinion', key, hashRooms('engine', 'check'), String(budgetMs)]);
  const known = (await cache.getJson(name)) as Examined | undefined;
  if (known !== undefined) return known;
  tools.detail('second opinion');
  const examined = await secondOpinion(
    { ...facts, graph: await explored.graph() },
    { ...tlcOptions(o), signal: tools.signal },
    budgetMs,
  );
  if (isRepeatable(model) && isUnedited(context.root, model)) await cache.putJson(name, examined);
  return examined;
}

/** Whether the engine may kill this model's mutants: one that misjudges the unchanged model would kill them all. */
export async function engineAgrees(o: Exploring): Promise<boolean> {
  if (await needsTlc(o)) return false;
  return (await examineModel(o, await explore(o), true))?.opinion.status === 'agreed';
}

export function withObjection(
  facts: ModelCheckResult,
  examined: Examined | undefined,
): ModelCheckResult {
  if (examined?.objection === undefined) return facts;
  const { trace: _, ...verdict } = examined.objection;
  const shown = shownBehaviour(examined.objection, { parameterNames: facts.parameterNames });
  return {
    ...facts,
    ...verdict,
    message: behaviourText(shown),
    ...(shown.steps.length > 0 && { shown }),
  };
}
