/**
 * An audit has TLC test a pass of the engine without repeating the search. A pass is right if the
 * stored states include the initial ones, are closed under Next, and satisfy the properties. TLC
 * checks the first condition completely, and the others on a sample (sample.ts and untaken*.ts).
 *
 * With each sampled state, TLC receives the stored states that should stand for its successors. It
 * computes the successors itself, and matches them under its own VIEW and SYMMETRY. The engine is
 * trusted only to read its tables: if it names the wrong states, the audit finds a difference.
 * auditLiveness.ts adds the temporal properties.
 */
import { addIfNew } from '../../../base/collections/addIfNew.ts';
import { shorten } from '../../../base/text/shorten.ts';
import type { Audit } from '../../../results/schemas/secondOpinion.ts';
import { runYielding, type Limits } from '../../../tla/engine/entry/programs.ts';
import type { StoredSearch, StoredStep } from '../../../tla/engine/entry/searches.ts';
import { auditCycles, sendGraph, targetsOf } from './auditLiveness.ts';
import { AuditDifference, type Auditor, type Expansion } from './auditor.ts';
import { chooseSample } from './sample.ts';
import { findSourcesOfUntaken } from './untakenActions.ts';
import { findSourcesOfHandlers, InseparableHandlers } from './untakenHandlers.ts';

export interface AuditOptions extends Limits {
  readonly checksDeadlock: boolean;
}

const statesPerRequest = 2_000;
const reasonCharsMax = 200;

const range = (start: number, end: number): number[] =>
  Array.from({ length: end - start }, (_, i) => start + i);

/** Never throws: whatever goes wrong, TLC can still search the model. */
export async function auditSearch(
  search: StoredSearch,
  auditor: Auditor,
  options: AuditOptions,
): Promise<Audit> {
  const checked = { states: 0, steps: 0 };
  const visited = new Set<number>();
  const check = async (chosen: readonly number[]): Promise<void> => {
    const indexes = chosen.filter((index) => addIfNew(visited, index));
    for (let start = 0; start < indexes.length;) {
      const expansions = await runYielding(nextExpansions(search, indexes, start), options);
      checked.steps += await auditor.checkExpansions(expansions, options.checksDeadlock);
      checked.states += expansions.length;
      start += expansions.length;
    }
  };
  try {
    const graph = search.labelledGraph();
    if (graph === undefined && (await auditor.hasTemporalProperties()))
      throw new Error('the engine has not checked the temporal properties');
    await checkInitialStates(search, auditor);
    await check(chooseSample(search));
    if (graph) await check(await sendGraph(graph, auditor));
    const actionSources = await findSourcesOfUntaken(search, auditor, options.signal);
    await check(actionSources.map(({ index }) => index));
    const handlerSources = await findSourcesOfHandlers(search, auditor.model, options.signal);
    await check(handlerSources.map(({ index }) => index));
    const lost = handlerSources.find(({ isUntaken }) => isUntaken);
    if (lost) throw new Error(`${lost.name} is enabled, but the engine never took it`);
    if (graph) await auditCycles(search, graph, auditor, [...visited]);
    return { status: 'confirmed', ...checked };
  } catch (error) {
    const reason = shorten((error as Error).message, reasonCharsMax);
    if (error instanceof InseparableHandlers) return { status: 'unsuitable', ...checked, reason };
    return { status: error instanceof AuditDifference ? 'differed' : 'failed', ...checked, reason };
  }
}

async function checkInitialStates(search: StoredSearch, auditor: Auditor): Promise<void> {
  const { initial } = search.counts();
  for (let start = 0; start < initial; start += statesPerRequest) {
    const indexes = range(start, Math.min(initial, start + statesPerRequest));
    await auditor.addInitial(indexes.map((index) => search.read(index)));
  }
  await auditor.checkInitial();
}

/** Expands the states from `indexes[start]` on, until they fill a request. */
function* nextExpansions(
  search: StoredSearch,
  indexes: readonly number[],
  start: number,
): Generator<void, Expansion[]> {
  const expansions: Expansion[] = [];
  for (let at = start, size = 0; at < indexes.length && size < statesPerRequest; at++) {
    const index = indexes[at]!;
    const steps = search.stepsFrom(index);
    compareActions(search, index, steps);
    compareLabelledSteps(search, index, steps);
    const children = range(search.firstChildOf(index), search.firstChildOf(index + 1));
    const others = new Set(steps.map(({ target }) => target).filter((target) => target >= 0));
    for (const child of children) others.delete(child);
    expansions.push({
      state: search.read(index),
      children: children.map((child) => search.read(child)),
      others: [...others].map((other) => search.read(other)),
    });
    size += 1 + children.length + others.size;
    yield;
  }
  return expansions;
}

/** A lost or spurious action leaves no trace in the stored states if others reach the same ones. */
function compareActions(search: StoredSearch, index: number, steps: readonly StoredStep[]): void {
  const enabled = new Set(steps.map(({ action }) => action));
  const nameOf = (action: number): string => search.counts().actions[action]!.name;
  for (const [action, sources] of search.actionSources().entries()) {
    if (enabled.has(action) && index < (sources[0] ?? Infinity))
      throw new AuditDifference(`the engine's search missed a step of ${nameOf(action)}`);
    if (!enabled.has(action) && sources.includes(index))
      throw new AuditDifference(`the engine's search took ${nameOf(action)} where it is disabled`);
  }
}

/** The search for cycles has a graph of its own. */
function compareLabelledSteps(
  search: StoredSearch,
  index: number,
  steps: readonly StoredStep[],
): void {
  const graph = search.labelledGraph();
  if (graph === undefined) return;
  const stored = steps.map(({ target }) => target).filter((target) => target >= 0);
  const labelled = new Set(targetsOf(graph, index));
  if (labelled.symmetricDifference(new Set([index, ...stored])).size > 0)
    throw new AuditDifference("the engine's search for cycles has other steps than its search");
}
