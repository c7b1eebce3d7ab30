/**
 * Judges one listed model as a part of its project. The models of a spec each exercise a part of it,
 * so an action that one run did not check is left to a model that takes it, and that `verify` checks.
 *
 * Invariant: a gap is accepted only if the current state graph of such a model has a transition of
 * the action. A model that cannot be read, fails or is too large is no evidence.
 */
import { readFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { cached } from '../../base/collections/cached.ts';
import { UsageError } from '../../base/errors/usageError.ts';
import { isFile } from '../../base/io/isFile.ts';
import { preventsPass, type Conclusion } from '../../base/verdict/conclude.ts';
import type { Gap } from '../../base/verdict/findings.ts';
import { modelsNear, mustPassInFull, type ListedModel } from '../../project/config/listedModels.ts';
import { defines } from '../../project/config/rootModule.ts';
import type { SpecFiles } from '../../project/config/specFiles.ts';
import type { StateGraph } from '../../tla/graph/graph.ts';
import { GraphError } from '../../tla/graph/graphError.ts';
import { decodeGraph } from '../../tla/graph/saved/savedGraph.ts';
import { specClosure } from '../../tla/modules/specClosure.ts';
import { withoutComments } from '../../tla/modules/specText.ts';
import { SpecError } from '../../tla/spec/specError.ts';
import { exploreFiles, type GraphSettings } from './modelGraph.ts';
import { currentFacts, readRecording, recordedStatesMax, recordingPath } from './recordedGraph.ts';

/** For the searches of all models that have no current recorded graph. */
const searchesMsMax = 60_000;

export interface ElsewhereRequest {
  /** The model that was checked. */
  readonly files: SpecFiles;
  readonly settings: GraphSettings;
  /** Selects the models whose check by `verify` makes up for this run. */
  readonly standIns: (models: readonly ListedModel[]) => Promise<readonly ListedModel[]>;
}

/** Returns the gaps of a conclusion, in which those are accepted that a listed model closes. */
export async function leaveToListedModels(
  { gaps, strict }: { readonly gaps: readonly Gap[] } & Pick<Conclusion, 'strict'>,
  request: ElsewhereRequest,
): Promise<Gap[]> {
  const isUnchecked = (each: Gap): boolean =>
    each.id === 'unchecked-action' && !each.isFatal && preventsPass(each, strict);
  const actions = gaps.filter(isUnchecked).flatMap(({ name }) => name ?? []);
  const takers = actions.length > 0 ? await findTakers(actions, request) : undefined;
  return gaps.map((each) => {
    const taker = isUnchecked(each) ? takers?.get(each.name ?? '') : undefined;
    if (taker === undefined) return each;
    return {
      ...each,
      leftTo: taker,
      accepted: `left to the listed model ${taker}, which takes it`,
    };
  });
}

/** For each action, the name of a model that takes it. */
async function findTakers(
  actions: readonly string[],
  { files, settings, standIns }: ElsewhereRequest,
): Promise<Map<string, string>> {
  const takers = new Map<string, string>();
  const listed = await modelsNear(dirname(files.cfg));
  const isListed = listed.some(({ cfg, module }) => cfg === files.cfg && module === files.module);
  if (!isListed) return takers;
  const passing = listed.filter(({ row }) => mustPassInFull(row));
  const models = ((await unlessInvalid(() => standIns(passing))) ?? []).toSorted(
    (a, b) => statesOf(a) - statesOf(b),
  );
  const searchable = new Set(
    models.filter(
      ({ row }) => row.tier !== 'long' && (row.expect.distinct ?? 0) <= recordedStatesMax,
    ),
  );
  const hasSameAction = sameActionTest(files);
  const consult = async (model: ListedModel, load: GraphLoader): Promise<void> => {
    const wanted = actions.filter((name) => !takers.has(name) && hasSameAction(model, name));
    if (wanted.length === 0) return;
    const { name, module, cfg } = model;
    const graph = await load({ ...files, name, module, cfg });
    if (graph === undefined) return;
    searchable.delete(model);
    const taken = new Set([...new Set(graph.edgeLabel)].map((id) => graph.labels[id]?.action));
    for (const action of wanted) if (taken.has(action)) takers.set(action, name);
  };
  for (const model of models) await unlessInvalid(() => consult(model, recordedGraph));
  const endMs = performance.now() + Math.min(searchesMsMax, settings.timeoutMs);
  for (const model of searchable) {
    const timeoutMs = Math.round(endMs - performance.now());
    if (timeoutMs <= 0 || settings.signal.aborted) break;
    const { specKind } = model.row;
    await unlessInvalid(() =>
      consult(model, (other) => searchedGraph(other, { ...settings, timeoutMs, specKind })),
    );
  }
  return takers;
}

type GraphLoader = (files: SpecFiles) => StateGraph | undefined | Promise<StateGraph | undefined>;

const statesOf = ({ row }: ListedModel): number => row.expect.distinct ?? Number.MAX_SAFE_INTEGER;

/** Two specs of a directory may each define an action of the same name. */
function sameActionTest({
  module,
  libraryPaths,
}: SpecFiles): (model: ListedModel, action: string) => boolean {
  const modulesOf = cached(
    (root: string) => specClosure(root, libraryPaths, withoutComments).files,
  );
  const definers = (root: string, action: string): string =>
    modulesOf(root)
      .filter((file) => defines(file, action))
      .join('\n');
  return (model, action) => {
    if (model.module === module) return true;
    const own = definers(module, action);
    return own !== '' && own === definers(model.module, action);
  };
}

function recordedGraph(files: SpecFiles): StateGraph | undefined {
  const path = recordingPath(files);
  if (!isFile(path)) return undefined;
  const recording = readRecording(path, readFileSync(path));
  const isCurrent = currentFacts(recording, files)?.verdict === 'ok';
  return isCurrent ? decodeGraph(recording.graph) : undefined;
}

async function searchedGraph(
  files: SpecFiles,
  settings: GraphSettings,
): Promise<StateGraph | undefined> {
  const exploration = await exploreFiles(files, settings);
  return exploration.facts?.verdict === 'ok' ? exploration.graph() : undefined;
}

/** `verify` reports the mistakes of other models. They do not concern the check of this one. */
async function unlessInvalid<T>(work: () => Promise<T>): Promise<T | undefined> {
  try {
    return await work();
  } catch (error) {
    if ([UsageError, SpecError, GraphError].some((kind) => error instanceof kind)) return undefined;
    throw error;
  }
}
