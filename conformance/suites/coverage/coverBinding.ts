// Measures how much of a model's state graph the code of one binding covers, from a replay or from
// trace files. There are two kinds of trace file. A state trace lists the model's states, and is
// matched against the graph directly. A recording lists the events of a program, and is validated
// first, which also determines the order of its events.
//
// A graph's `facts` are the constants and action parameters of its model.

import { resolve } from 'node:path';
import {
  modelGraph,
  type GraphSettings,
  type ModelGraph,
} from '../../checks/modelCheck/modelGraph.ts';
import type { StateGraph } from '../../tla/graph/graph.ts';
import type { BoundModel } from '../../project/config/bindingFiles.ts';
import { requireFile } from '../../project/config/specFiles.ts';
import { citation, type RecordedEvent } from '../../project/recording/recording.ts';
import { startsAsRecording } from '../../project/recording/traceFormat.ts';
import { readHead } from '../../base/io/readHead.ts';
import { EdgeCoverage } from '../../tla/graph/coverage.ts';
import { labelText } from '../../tla/graph/labelText.ts';
import { modelValuesIn, readTraceFiles } from '../../checks/targets/modelTraces.ts';
import { replayBoundModel, type ReplayBindingOptions } from '../../checks/code/replayBinding.ts';
import type { CoveredBinding } from '../../results/schemas/coverageReport.ts';
import { defaultLimits } from '../../base/limits/limits.ts';
import { Cache } from '../../base/cache/cache.ts';
import { GraphSystem } from '../../tla/transitions/graphSystem.ts';
import {
  gap,
  withSubject,
  type Claim,
  type Findings,
  type Gap,
} from '../../base/verdict/findings.ts';
import { GraphMatch, stepsToRun, observedSteps } from '../../checks/validate/graphTrace.ts';
import { hasQuintUnit } from '../../tla/modules/quintUnit.ts';
import { decodeRun } from '../../checks/validate/decodeRun.ts';
import { readTraces } from '../../checks/validate/readTraces.ts';
import {
  bindingRules,
  loadTargetModel,
  type ValidateOptions,
  validateTraces,
  type MatchedStep,
  type ValidateOutcome,
} from '../../checks/validate/validateTraces.ts';
import { failureProblem } from '../../results/replay/failure.ts';
import { quoting, type Problem } from '../../results/problem.ts';
import { reasonProblems } from '../../results/replay/concludedReplay.ts';
import type { Place } from '../../base/errors/diagnostic.ts';
import { previewText } from '../../base/io/utf8.ts';

interface CoverOptions extends ReplayBindingOptions {
  readonly files: readonly string[];
  /** The directory of the result cache. */
  readonly cacheFolder: string;
  /** Receives the warnings of the replay that are not gaps. */
  readonly onReplayWarning: (warning: Problem) => void;
}

export interface BindingCoverage {
  readonly covered: Omit<CoveredBinding, 'problems'>;
  readonly problems: readonly Problem[];
  readonly findings: Findings;
}

interface CoverageData {
  readonly model: ModelGraph;
  /** A flag per edge of the graph, which is 1 if some run took it. */
  readonly takenEdges: Uint8Array;
  /** The number of steps in recorded traces, by action. */
  readonly recorded: Map<string, number>;
  /** Where the coverage came from: trace files, or a description of the replay. */
  readonly from: string[];
  readonly problems: Problem[];
  /** Those of the runs or traces that the coverage came from. */
  readonly claims: Claim[];
  readonly gaps: Gap[];
}

export async function coverBinding(
  boundModel: BoundModel,
  options: CoverOptions,
): Promise<BindingCoverage> {
  const collected =
    options.files.length === 0
      ? await collectFromReplay(boundModel, options)
      : await collectFromFiles(boundModel, options);
  const { model, takenEdges, recorded: recordedStepCounts, from: sources, problems } = collected;
  const summary = summarizeCoverage(model.graph, takenEdges, {
    actions: Object.keys(model.facts.parameterNames),
    ignored: boundModel.binding.ignored ?? [],
    recorded: recordedStepCounts,
  });
  const covered = {
    binding: boundModel.binding.name,
    model: boundModel.files.name,
    ...summary,
    from: sources,
  };
  return { covered, problems, findings: coverageFindings(covered, collected) };
}

/** Adds a claim for each action that the runs have not claimed themselves. */
function coverageFindings(
  { binding, model: subject, actions, reached }: BindingCoverage['covered'],
  { claims, gaps, recorded }: CoverageData,
): Findings {
  const claimed = new Set([...claims, ...gaps].map(({ name }) => name));
  const actionClaims = actions
    .filter(({ action, ignored }) => !ignored && !claimed.has(action))
    .map((each): Claim => {
      const evidence = Math.max(each.reached, each.recorded);
      return { kind: 'action', name: each.action, subject, evidence, scope: 'sampled' };
    });
  const hasFailed =
    claims.some(({ violation }) => violation) || gaps.some(({ isFatal }) => isFatal);
  const isEmpty = reached === 0 && recorded.size === 0 && !hasFailed;
  const next = 'Pass a run or a trace that takes a step.';
  const emptyGap = gap('nothing-checked', 'no part of the spec was covered', {
    name: binding,
    next,
  });
  return withSubject(
    { claims: [...claims, ...actionClaims], gaps: isEmpty ? [emptyGap, ...gaps] : gaps },
    subject,
  );
}

async function collectFromReplay(
  boundModel: BoundModel,
  options: CoverOptions,
): Promise<CoverageData> {
  const { traces: _, files: __, cacheFolder: ___, ...rest } = options;
  const { report, taken: takenEdges, graph } = await replayBoundModel(boundModel, rest);
  const model = graph!;
  const { phases = [], claims = [], gaps = [], warnings } = report;
  for (const warning of warnings) {
    if (!warning.restatesGap) options.onReplayWarning(warning);
  }
  const problems = [...report.failures.map(failureProblem), ...reasonProblems(report)];
  return {
    model,
    takenEdges: takenEdges ?? new Uint8Array(model.graph.edgeCount),
    recorded: new Map(),
    from: [
      `replay of ${phases.length > 1 ? phases.map(({ name }) => `${name}s`).join(', ') : report.mode}`,
    ],
    problems,
    claims: [...claims],
    gaps: [...gaps],
  };
}

async function collectFromFiles(
  boundModel: BoundModel,
  options: CoverOptions,
): Promise<CoverageData> {
  const settings: GraphSettings = toGraphSettings(options);
  const model = await modelGraph(boundModel.files, settings);
  const cwd = options.from ?? process.cwd();
  const collected: CoverageData = {
    model,
    takenEdges: new Uint8Array(model.graph.edgeCount),
    recorded: new Map<string, number>(),
    from: [...options.files],
    problems: [],
    claims: [],
    gaps: [],
  };
  const recordingFiles = options.files.filter((file) => isRecording(resolve(cwd, file)));
  const stateTraceFiles = options.files.filter((file) => !recordingFiles.includes(file));
  addStateTraces(boundModel, stateTraceFiles, cwd, collected);
  if (recordingFiles.length > 0)
    await addRecordings(boundModel, recordingFiles, { options, from: cwd, collected });
  return collected;
}

function toGraphSettings(options: CoverOptions): GraphSettings {
  return {
    jar: options.jar,
    timeoutMs: options.timeoutMs ?? defaultLimits.timeoutMs,
    memoryMb: options.memoryMb ?? defaultLimits.memoryMb,
    seed: options.seed ?? 1,
    cache: options.cacheFolder,
    signal: options.signal ?? new AbortController().signal,
  };
}

/**
 * Whether the file is a recording of events, as the recorder writes it. Any other file is a trace
 * of states.
 */
function isRecording(path: string): boolean {
  requireFile(path, 'trace', 'Pass recordings, or traces in ITF or NDJSON format.');
  return startsAsRecording(previewText(readHead(path, 4096)));
}

function rejectedTrace(summary: string, place: Place): Problem {
  const next = ['Correct that failure first. bisim replay or bisim validate explains it.'];
  return { kind: 'rejected', severity: 'error', summary, places: [place], next };
}

function traceWarning(text: string): Problem {
  return { kind: 'trace', severity: 'warning', ...quoting(text), places: [] };
}

const gapProblem = (text: string): Problem => ({ ...traceWarning(text), restatesGap: true });

function addStateTraces(
  { binding }: BoundModel,
  files: readonly string[],
  cwd: string,
  collected: CoverageData,
): void {
  const { model, takenEdges, recorded: recordedStepCounts, problems } = collected;
  const { graph, facts } = model;
  const system = new GraphSystem(graph, facts.parameterNames);
  const { variables, values, labels } = graph;
  const modelValues = modelValuesIn({ facts, values, labels });
  const { parameterNames } = facts;
  const traceFiles = readTraceFiles(files, {
    from: cwd,
    values,
    variables,
    parameterNames,
    modelValues,
  });
  for (const [i, { trace }] of traceFiles.entries()) {
    const match = new GraphMatch(
      system,
      stepsToRun(observedSteps(trace, parameterNames)),
      bindingRules(binding),
    );
    // A step that does not name its action may match several edges.
    for (const edge of match.edges().flat()) {
      takenEdges[edge] = 1;
      const { action } = labels[graph.edgeLabel[edge]!]!;
      recordedStepCounts.set(action, (recordedStepCounts.get(action) ?? 0) + 1);
    }
    const { verdict, matched } = match.result;
    const name = files[i] ?? `${files.at(-1)}#${i + 1}`;
    const problem =
      verdict === 'rejected'
        ? 'is not allowed by the model at that point'
        : 'has too many paths to it';
    const text = `${name}: state ${matched + 2} ${problem}`;
    if (verdict === 'rejected')
      problems.push(rejectedTrace(text, { file: files[i] ?? files.at(-1) }));
    if (verdict === 'unknown') {
      problems.push(gapProblem(text));
      collected.gaps.push(gap('unfinished', text, { name }));
    }
    collected.claims.push({
      kind: 'trace',
      name,
      subject: binding.name,
      evidence: Math.max(0, matched),
      scope: 'exhaustive',
      ...(verdict === 'rejected' && { violation: text }),
    });
  }
}

async function addRecordings(
  boundModel: BoundModel,
  files: readonly string[],
  { options, from, collected }: { options: CoverOptions; from: string; collected: CoverageData },
): Promise<void> {
  const { recorded: recordedStepCounts, problems } = collected;
  const validateOptions: ValidateOptions = {
    from,
    gaps: {},
    cache: new Cache({ folder: options.cacheFolder }),
    ...(options.signal && { signal: options.signal }),
    ...(options.timeoutMs !== undefined && { timeoutMs: options.timeoutMs }),
    ...(options.jar !== undefined && { jar: { jar: options.jar } }),
  };
  const validation = await validateTraces(boundModel, files, validateOptions);
  for (const { actions } of validation.matchedSteps)
    for (const action of actions)
      recordedStepCounts.set(action, (recordedStepCounts.get(action) ?? 0) + 1);
  await markRecordedEdges(boundModel, files, {
    options: validateOptions,
    from,
    collected,
    validated: validation,
  });
  collected.claims.push(...validation.claims);
  collected.gaps.push(...validation.gaps);
  if (validation.verdict === 'error')
    collected.gaps.push(...validation.problems.map((text) => gap('undecided', text)));
  const rejected = validation.traces.filter(({ verdict }) => verdict !== 'accepted');
  for (const { name, matched, events, rejection } of rejected) {
    const summary = `${name}: ${matched} of ${events} events are steps of the spec`;
    const { file, line } = rejection?.event ?? {};
    problems.push(rejection ? rejectedTrace(summary, { file, line }) : traceWarning(summary));
  }
  // Beside a violation, an accepted negative control has no gap.
  problems.push(
    ...validation.problems.map(validation.verdict === 'violation' ? traceWarning : gapProblem),
  );
}

/**
 * Marks the edges that the recordings took. A model with small bounds may not contain all of their
 * steps.
 */
async function markRecordedEdges(
  boundModel: BoundModel,
  files: readonly string[],
  context: {
    readonly options: ValidateOptions;
    readonly from: string;
    readonly collected: CoverageData;
    readonly validated: ValidateOutcome;
  },
): Promise<void> {
  const { model, takenEdges, problems, gaps } = context.collected;
  const leaveGraph = (name: string, text: string): void => {
    problems.push(gapProblem(text));
    gaps.push(gap('beyond-graph', text, { name }));
  };
  const { graph, facts } = model;
  const rules = bindingRules(boundModel.binding);
  const spec = await loadTargetModel(boundModel, context.options);
  const read = await readTraces(files, {
    from: context.from,
    modelValues: spec.modelValues,
    hasQuintUnit: hasQuintUnit(boundModel.files),
    constants: spec.spec.declarations.constants,
  });
  const traces = read.traces.map((trace) => decodeRun(spec, rules.composed, trace));
  let stepOffset = 0;
  const system = new GraphSystem(graph, facts.parameterNames);
  for (const [i, mergedTrace] of traces.entries()) {
    const matched = context.validated.traces[i]?.matched ?? 0;
    const steps = context.validated.matchedSteps.slice(stepOffset, (stepOffset += matched));
    const trace = { ...mergedTrace, events: sortByMatchOrder(mergedTrace.events, steps) };
    // A run that overrides the constants is not a path in this graph. A trace of states names
    // its constants even if they are the model's, and its states show whether it is such a path.
    if (trace.constants.size > 0 && trace.starts[0]?.stateNumber === undefined) {
      leaveGraph(
        trace.name,
        `${trace.name}: it overrides the model's constants, so it adds no graph coverage`,
      );
      continue;
    }
    const match = new GraphMatch(system, trace, rules);
    // Count one edge per step, so that coverage never exceeds what a single run of the model can
    // achieve.
    for (const [edge] of match.edges()) if (edge !== undefined) takenEdges[edge] = 1;
    const matchedInGraph = Math.max(0, match.result.matched);
    if (matchedInGraph === matched) continue;
    leaveGraph(
      trace.name,
      `${citation(trace.events[matchedInGraph]!)}: from here on the run is beyond the bounds of the model's graph`,
    );
  }
}

/**
 * Returns the events in the order in which the spec accepted them, which may differ from their
 * timestamp order.
 */
function sortByMatchOrder(
  events: readonly RecordedEvent[],
  steps: readonly MatchedStep[],
): readonly RecordedEvent[] {
  const eventsByLocation = new Map(events.map((event) => [`${event.file}:${event.line}`, event]));
  return steps.map(({ file, line }) => eventsByLocation.get(`${file}:${line}`)!);
}

type CoverageSummary = Pick<
  CoveredBinding,
  'states' | 'statesReached' | 'edges' | 'reached' | 'actions' | 'guards' | 'never'
>;

/**
 * Summarizes the coverage of the taken edges, by action and by label (an action with its
 * arguments). For each label it counts the reached states in which its guard is true (`allowedIn`)
 * and false (`forbiddenIn`): a guard that was never false has not been tested.
 */
export function summarizeCoverage(
  graph: StateGraph,
  takenEdges: Uint8Array,
  options: {
    readonly actions: readonly string[];
    readonly ignored: readonly string[];
    /** The number of steps in recorded traces, by action. */
    readonly recorded: ReadonlyMap<string, number>;
  },
): CoverageSummary {
  const coverage = new EdgeCoverage(graph, options.ignored);
  coverage.merge(takenEdges);
  const states = reachedStates(graph, takenEdges);
  const statesReached = states.reduce((sum, flag) => sum + flag, 0);
  const enablingStateCounts = countEnablingStates(graph, states);
  const guards = coverage.labels().map(({ action, edges, replayed }, label) => ({
    label: labelText(graph, label),
    action,
    edges,
    reached: replayed,
    allowedIn: enablingStateCounts[label]!,
    forbiddenIn: statesReached - enablingStateCounts[label]!,
  }));
  const actions = coverage.actions(options.actions).map(({ action, edges, replayed, ignored }) => ({
    action,
    ignored: ignored === true,
    edges,
    reached: replayed,
    recorded: options.recorded.get(action) ?? 0,
  }));
  const neverTaken = [
    ...actions
      .filter(({ reached, recorded }) => reached === 0 && recorded === 0)
      .map(({ action, edges }) => (edges === 0 ? `${action}: never enabled in the model` : action)),
    ...guards
      .filter(({ reached, edges, action }) => {
        const actionCoverage = actions.find((each) => each.action === action);
        return reached === 0 && edges > 0 && (actionCoverage?.reached ?? 0) > 0;
      })
      .map(({ label }) => label),
  ];
  const { replayed } = coverage;
  return {
    states: graph.nodeCount,
    statesReached,
    edges: graph.edgeCount,
    reached: replayed,
    actions,
    guards,
    never: neverTaken,
  };
}

/** Returns a flag per node, which is 1 if a taken edge begins or ends there. */
function reachedStates(graph: StateGraph, takenEdges: Uint8Array): Uint8Array {
  const states = new Uint8Array(graph.nodeCount);
  for (let node = 0; node < graph.nodeCount; node += 1) {
    for (let edge = graph.edgeOffset[node]!; edge < graph.edgeOffset[node + 1]!; edge += 1) {
      if (takenEdges[edge] !== 1) continue;
      states[node] = 1;
      states[graph.edgeTarget[edge]!] = 1;
    }
  }
  return states;
}

/** Counts, for each label, the reached states that have an outgoing edge with that label. */
function countEnablingStates(graph: StateGraph, states: Uint8Array): Int32Array {
  const counts = new Int32Array(graph.labels.length);
  for (let node = 0; node < graph.nodeCount; node += 1) {
    if (states[node] !== 1) continue;
    const labels = new Set<number>();
    for (let edge = graph.edgeOffset[node]!; edge < graph.edgeOffset[node + 1]!; edge += 1)
      labels.add(graph.edgeLabel[edge]!);
    for (const label of labels) counts[label] = counts[label]! + 1;
  }
  return counts;
}
