/**
 * Provides the state graph that a test checks a binding against. The graph comes from the model
 * checker, from the cache of an earlier run or, without Java, from a recording.
 *
 * Invariants:
 * - A model that fails its own check is never replayed.
 * - A model that cannot be explored is an error, as in `bisim replay`.
 */
import { writeOwnOutput } from '../../base/userCode/heldOutput.ts';
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { AnyBinding, AnyRunningBinding } from '../../project/binding/loadBinding.ts';
import {
  exploreFiles,
  noJavaError,
  type GraphSettings,
  type ModelCheckResult,
} from '../../checks/modelCheck/modelGraph.ts';
import { configSchema, findConfig, loadConfig, type Config } from '../../config.ts';
import type { StateGraph } from '../../tla/graph/graph.ts';
import { actionNamesOf, modelFiles } from '../../project/config/bindingFiles.ts';
import { projectRoot, type SpecFiles } from '../../project/config/specFiles.ts';
import { cacheFolder } from '../../base/cache/cacheFolder.ts';
import { configNames } from '../../base/io/configNames.ts';
import type { Findings } from '../../base/verdict/findings.ts';
import { ConformanceError } from '../../base/errors/conformanceError.ts';
import { modelWarningText } from '../../results/model/modelWarning.ts';
import { problemText } from '../../report/text/problemText.ts';
import type { CodeLocation } from './testedCode.ts';

export interface ModelGraph {
  /** The cfg's file name without its extension. */
  readonly name: string;
  readonly files: SpecFiles;
  /** The result of the model check. */
  readonly facts: ModelCheckResult;
  /** Present only if the model check passed. */
  readonly graph?: StateGraph;
  /** The claims and gaps of the model's own check. */
  readonly findings: Findings;
  /** True if the graph was loaded from a recording, and TLC did not run. */
  readonly recorded: boolean;
  /** The name of the model checker, for test titles. */
  readonly checker: string;
}

interface ModelGraphRequest extends Pick<GraphSettings, 'checker'>, CodeLocation {
  readonly binding: AnyBinding | AnyRunningBinding;
  /** A cfg other than the binding's own, relative to the test file. */
  readonly model?: string | undefined;
}

const modelGraphCache = new Map<string, Promise<ModelGraph>>();

/** Explores a model once for all suites of a test file. Later runs load it from the cache. */
export async function modelGraph({
  binding,
  from,
  path,
  model,
  checker,
}: ModelGraphRequest): Promise<ModelGraph> {
  const root = projectRoot(dirname(path));
  const resolved = await modelFiles(binding, { from: dirname(from), cfg: model }, root);
  const files = { ...resolved, bound: actionNamesOf(binding) };
  const key = JSON.stringify([checker, files]);
  const result = modelGraphCache.get(key) ?? exploreModel(files, checker);
  modelGraphCache.set(key, result);
  return result;
}

async function exploreModel(
  files: SpecFiles,
  checker: GraphSettings['checker'],
): Promise<ModelGraph> {
  const exploration = await exploreFiles(files, await graphSettingsFor(files, checker));
  const { findings } = exploration;
  for (const warning of exploration.facts?.problems ?? [])
    if (!warning.restatesGap && warning.kind !== 'graph-counted')
      writeOwnOutput(`warning: ${files.name}: ${modelWarningText(warning)}\n`);
  const { facts: checkResult, missing, source } = exploration;
  if (checkResult === undefined) throw noJavaError(files, missing);
  const graph = await exploration.graph();
  return {
    name: files.name,
    files,
    findings,
    recorded: source === 'recording',
    checker: exploration.decidedBy === 'engine' ? 'the engine' : 'TLC',
    facts: checkResult,
    ...(graph && { graph }),
  };
}

export async function graphSettingsFor(
  { root }: SpecFiles,
  checker?: GraphSettings['checker'],
): Promise<GraphSettings> {
  const { timeoutMs, memoryMb, seed } = await loadProjectConfig(root);
  const { signal } = new AbortController();
  return { timeoutMs, memoryMb, seed, cache: cacheFolder('results'), signal, checker };
}

async function loadProjectConfig(root: string): Promise<Config> {
  const hasConfigFile = configNames.some((name) => existsSync(join(root, name)));
  if (hasConfigFile) return (await loadConfig(findConfig(root), cacheFolder('transpiled'))).config;
  return configSchema.parse({ specDirectories: [{ specs: '.' }] });
}

/** The title of the test that reports the verdict on the model itself. */
export function modelTitle({
  name,
  facts: checkResult,
  recorded: isRecorded,
  checker,
}: ModelGraph): string {
  if (checkResult.verdict !== 'ok') return `${name}: ${checker} finds nothing wrong`;
  const states = `${checkResult.distinct.toLocaleString('en-US')} states`;
  return `${name}: ${isRecorded ? 'recorded graph of' : `${checker} finds nothing wrong in`} ${states}`;
}

export function assertModelPassed({ verdict, failure }: ModelCheckResult): void {
  if (verdict !== 'ok') throw new ConformanceError(failure ? problemText(failure) : verdict);
}
