/**
 * A suite of tests from a binding: one test an action, or one a tour, with what TLC says of the model,
 * the coverage, and known-bad cases beside them. What must hold: no suite is empty; where nothing could
 * be explored, one test says why, as skipped without Java and a recorded graph, as failed otherwise.
 */
import { dirname, relative } from 'node:path';
import { beforeAll, describe, expect, it } from 'vitest';
import type { StateGraph } from '../graph/graph.ts';
import { edgeSource } from '../graph/graph.ts';
import { shortestPath, type Path } from '../graph/tour.ts';
import type { Model as HistoryModel } from '../history/model.ts';
import { boundModel } from '../model/bindingFiles.ts';
import type { SpecFiles } from '../model/specFiles.ts';
import type { Binding } from '../binding/binding.ts';
import { unknownFields } from '../binding/fields.ts';
import { UsageError } from '../sources/usageError.ts';
import { isRunning, type AnyBinding, type AnyRunningBinding } from '../binding/loadBinding.ts';
import type { GuidedBudget } from '../replay/guided/walkLimits.ts';
import type { ReplayOptions, ReplayResult } from '../replay/pure/replayGraph.ts';
import type { RunningBinding } from '../binding/runningBinding.ts';
import { staleOf, typesOfSpec } from '../types/staleTypes.ts';
import { taskError } from '../model/taskError.ts';
import { pureRunner, toursOf, type RunPath } from './behaviourChecks.ts';
import { ConformanceError } from './conformanceError.ts';
import { actionTitle, checkAction, checkCoverage, checkStates, replayEdges } from './edgeChecks.ts';
import { guidedTests } from './guidedTests.ts';
import { type SpoiltGraph, spoiltGraphs } from './knownBad.ts';
import { checkFacts, modelGraph, modelTitle, replayFacts, type ModelGraph } from './modelGraph.ts';
import { runningTests } from './runningTests.ts';
import { testFile } from './testFile.ts';
import { checkTraceFile, traceFilesOf, type TraceCheck } from './traceChecks.ts';
import { tourCases } from './tourCases.ts';

/** Options for {@link conformanceSuite}. */
export interface SuiteOptions {
  /** A model configuration (.cfg), relative to the test file. Default: the binding's model. */
  readonly model?: string;
  /**
   * `edges` checks every transition, with one test per action (pure bindings only, and their
   * default). A running binding defaults to tours, walks and overlapping calls, and `walk` runs only
   * the walks. `tours` runs paths that together cover every edge, with one test per path. `guided`
   * samples a model that is too large to enumerate.
   */
  readonly mode?: 'edges' | 'tours' | 'walk' | 'guided';
  /** The budget of guided mode. Default: 10 seconds. */
  readonly guided?: GuidedBudget;
  /** Total steps of a running binding's walks. Default: 10,000, or as many as fit in 20 seconds. */
  readonly steps?: number;
  /** Random seed for tours and walks. */
  readonly seed?: number;
  /** Checks each tour's client history for linearizability under this model, such as `kv`. */
  readonly histories?: string | HistoryModel;
  /** Trace files or directories, relative to the test file. Each trace becomes a test. */
  readonly traces?: readonly string[];
  /** Actions that are allowed to be never enabled in this model, or never taken by running code. */
  readonly mayMiss?: readonly string[];
  /** Timeout per test, in milliseconds. */
  readonly timeoutMs?: number;
  /** The location against which paths are resolved. Default: the test file. */
  readonly from?: string;
}

const defaultTimeoutMs = 120_000;
const pureWalks = new UsageError(
  'mode',
  "mode 'walk' needs a running binding",
  "Use 'edges' or 'tours'.",
);

interface Suite {
  readonly model: ModelGraph;
  readonly graph: StateGraph;
  readonly replay: ReplayOptions;
  readonly options: SuiteOptions;
  readonly timeout: number;
}

/**
 * Registers vitest tests that check a binding against its model. Call it at the top level of a test
 * file or inside `describe`.
 */
export function conformanceSuite<S>(
  given: Binding<S> | RunningBinding<S>,
  options: SuiteOptions = {},
): void {
  const binding = given as AnyBinding | AnyRunningBinding;
  const from = options.from ?? testFile();
  describe(`${binding.name} conforms to ${binding.spec}`, { concurrent: false }, async () => {
    for (const warning of unknownFields(binding)) process.stderr.write(`warning: ${warning}\n`);
    const timeout = options.timeoutMs ?? defaultTimeoutMs;
    const { model: cfg, traces = [], seed = 1 } = options;
    const check = { binding, from, seed, timeoutMs: timeout };
    reportUncheckedHistories(binding, options);
    if (options.mode === 'guided') {
      const where = { path: from, from: dirname(from), ...(cfg !== undefined && { cfg }) };
      if (traces.length > 0)
        traceTests(traces, { ...check, files: (await boundModel(binding, where)).files });
      return guidedTests(binding, { ...options, from, timeoutMs: timeout });
    }
    let model: ModelGraph;
    try {
      model = await modelGraph({ binding, from, ...(cfg !== undefined && { model: cfg }) });
    } catch (error) {
      return failing('the model can be explored', error);
    }
    const { facts, graph, missing } = model;
    await typesTests(model.files);
    if (facts === undefined) return void it.skip(`${model.name} (${missing ?? 'not explored'})`);
    it(modelTitle(model), () => checkFacts(facts));
    if (graph === undefined) return void it.skip('replay: skipped unless TLC accepts the model');
    traceTests(traces, { ...check, files: model.files });
    const suite = { model, graph, replay: replayFacts(graph, facts), options, timeout };
    if (isRunning(binding)) runningTests(suite, binding);
    else if (options.mode === 'walk') failing('random walks conform', pureWalks);
    else if (options.mode === 'tours')
      tourTests(suite, binding, (on) => pureRunner(on, binding, suite.replay));
    else edgeTests(suite, binding);
  });
}

/** Only planned tours have their histories checked. */
function reportUncheckedHistories(
  binding: AnyBinding | AnyRunningBinding,
  { histories, mode = 'edges' }: SuiteOptions,
): void {
  if (histories === undefined) return;
  const next = "Use mode 'tours' and a binding without `refines`, or remove the option.";
  const error = new UsageError('histories', '`histories` needs planned tours', next);
  if (mode === 'walk' || mode === 'guided' || (isRunning(binding) && binding.refines === true))
    failing('client histories are linearizable', error);
  // Released versions accepted this combination.
  else if (mode === 'edges' && !isRunning(binding))
    process.stderr.write("warning: `histories` is ignored without mode 'tours'\n");
}

function failing(title: string, error: unknown): void {
  it(title, () => {
    const { message, next } = taskError(title, error);
    throw new ConformanceError(next === undefined ? message : `${message}\n${next}`);
  });
}

function edgeTests({ graph, replay, options, timeout }: Suite, binding: AnyBinding): void {
  let result: ReplayResult | undefined;
  const replayed = (): ReplayResult => (result ??= replayEdges(graph, binding, replay));
  const ignored = new Set(binding.ignored);
  const names = Object.entries(replay.parameterNames).filter(([name]) => !ignored.has(name));
  const counts = edgesByAction(graph);
  // The whole replay is one run: it must not count against the first test's limit.
  beforeAll(() => {
    try {
      replayed();
    } catch {
      result = undefined;
    }
  }, timeout);
  for (const [action, parameters] of names) {
    const title = actionTitle({ action, edges: counts.get(action) ?? 0 }, parameters);
    it(title, () => checkAction(replayed(), action), timeout);
  }
  const tested = new Set(names.map(([name]) => name));
  it('matches the initial states and the variables of the model', () =>
    checkStates(replayed(), tested));
  it('takes every edge, and the model enables every action', () =>
    checkCoverage(replayed(), options.mayMiss ?? []));
  const sight = { ...binding, decodes: binding.decode !== undefined };
  for (const { title, graph: spoilt } of spoiltGraphs(graph, sight)) {
    it(
      title,
      () =>
        expect(replayEdges(spoilt, binding, { ...replay, stopAfter: 1 }).verdict).toBe('violation'),
      timeout,
    );
  }
}

function edgesByAction(graph: StateGraph): Map<string, number> {
  const counts = new Map<string, number>();
  for (const label of graph.edgeLabel) {
    const { action } = graph.labels[label]!;
    counts.set(action, (counts.get(action) ?? 0) + 1);
  }
  return counts;
}

function traceTests(given: readonly string[], check: TraceCheck): void {
  for (const path of traceFilesOf(given, check.from)) {
    it(`trace ${path}`, () => checkTraceFile(path, check), check.timeoutMs);
  }
}

/** Types that were generated from an older spec hold the binding to what the spec no longer is. */
async function typesTests({ root, module }: SpecFiles): Promise<void> {
  for (const path of await typesOfSpec(root, module)) {
    it(`${relative(root, path)} is up to date with the spec`, async () => {
      const [stale] = await staleOf(root, [path]);
      if (stale === undefined) return;
      throw new ConformanceError(`it is stale: ${stale.reason}\nregenerate it: ${stale.repeat}`);
    });
  }
}

type MakeRun = (graph: StateGraph) => RunPath;

function tourTests(
  { graph, options, timeout, replay }: Suite,
  { ignored = [], hidden }: AnyBinding | AnyRunningBinding,
  makeRun: MakeRun,
): void {
  const run = makeRun(graph);
  const tours = toursOf(graph, ignored, options.seed);
  tourCases({ graph, options, timeout }, tours, run);
  it('the tours take every edge, and the model enables every action', () => {
    const taken = new Set(tours.flatMap(({ edges }) => [...edges]));
    const enabled = edgesByAction(graph);
    for (const action of ignored) enabled.delete(action);
    const wanted = [...enabled.values()].reduce((sum, count) => sum + count, 0);
    expect(wanted, 'edges of the model').toBeGreaterThan(0);
    // An edge behind an ignored one alone is reached by no tour of the code.
    if (ignored.length === 0) expect(taken.size, 'edges that the tours take').toBe(wanted);
    const mayMiss = [...ignored, ...(options.mayMiss ?? [])];
    const missed = Object.keys(replay.parameterNames).filter((name) => !enabled.has(name));
    expect(missed.filter((name) => !mayMiss.includes(name))).toEqual([]);
  });
  const spoilt = spoiltGraphs(graph, { ignored, hidden }).find(
    (one) => one.graph.edgeCount === graph.edgeCount,
  );
  if (spoilt !== undefined) rejectsSpoilt({ graph, timeout }, spoilt, makeRun);
}

/** The path to the spoilt edge and over it: no code that conforms to the model can take it. */
function rejectsSpoilt(
  { graph, timeout }: Pick<Suite, 'graph' | 'timeout'>,
  spoilt: SpoiltGraph,
  makeRun: MakeRun,
): void {
  const { start, edges } = shortestPath(graph, edgeSource(graph, spoilt.edge));
  const path: Path = { start, edges: Int32Array.of(...edges, spoilt.edge) };
  it(
    spoilt.title,
    async () => {
      const { failure } = await makeRun(spoilt.graph)(path);
      expect(failure, 'the replay verdict').toBeDefined();
    },
    timeout,
  );
}
