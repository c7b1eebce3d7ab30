// Measures how much of a spec one binding's runs cover, from a replay or from trace files. Traces
// are matched against the state graph. Recordings are validated first, which also determines the
// order of their events.

import { closeSync, openSync, readSync } from 'node:fs';
import { resolve } from 'node:path';
import { modelGraph, type GraphSettings, type ModelGraph } from '../check/modelGraph.ts';
import type { StateGraph } from '../graph/graph.ts';
import type { BoundModel } from '../model/bindingFiles.ts';
import { requireFile } from '../model/specFiles.ts';
import type { RecordedEvent } from '../recording/recording.ts';
import { EdgeCoverage, labelText } from '../replay/coverage.ts';
import { modelValuesIn, readTraceFiles } from '../replay/modelTraces.ts';
import { replayBinding, type ReplayBindingOptions } from '../replay/replayBinding.ts';
import type { CoveredBinding } from '../report/schemas/coverageReport.ts';
import { defaultLimits } from '../runtime/limits.ts';
import { Cache } from '../sources/cache.ts';
import { GraphSystem } from '../system/graphSystem.ts';
import { GraphMatch, runOf, seenSteps } from '../validate/graphTrace.ts';
import { readTraces } from '../validate/readTraces.ts';
import {
  rulesOf,
  validateTraces,
  type MatchedStep,
  type ValidateOutcome,
} from '../validate/validateTraces.ts';

interface CoverOptions extends ReplayBindingOptions {
  readonly files: readonly string[];
  /** The directory of the result cache. */
  readonly cacheFolder: string;
}

export interface Covered {
  readonly covered: CoveredBinding;
  readonly verdict: 'ok' | 'violation' | 'unknown';
}

interface Gathered {
  readonly model: ModelGraph;
  readonly taken: Uint8Array;
  readonly recorded: Map<string, number>;
  readonly from: string[];
  readonly problems: string[];
  verdict: Covered['verdict'];
}

export async function coverBinding(bound: BoundModel, o: CoverOptions): Promise<Covered> {
  const gathered = o.files.length === 0 ? await byReplay(bound, o) : await byFiles(bound, o);
  const { model, taken, recorded, from, problems } = gathered;
  const reached = reachedOf(model.graph, taken, {
    actions: Object.keys(model.facts.parameterNames),
    ignored: bound.binding.ignored ?? [],
    recorded,
  });
  const nothing = reached.reached === 0 && recorded.size === 0;
  if (nothing && gathered.verdict === 'ok') problems.push('no part of the spec was covered');
  const covered = {
    binding: bound.binding.name,
    model: bound.files.name,
    ...reached,
    from,
    problems,
  };
  return {
    covered,
    verdict: nothing && gathered.verdict === 'ok' ? 'violation' : gathered.verdict,
  };
}

async function byReplay(bound: BoundModel, o: CoverOptions): Promise<Gathered> {
  const mode = o.mode === 'simulate' || o.mode === 'simulation' ? 'tours' : o.mode;
  const { mode: _, traces: __, files: ___, cacheFolder: ____, ...rest } = o;
  const { report, taken, graph } = await replayBinding(bound, { ...rest, ...(mode && { mode }) });
  const model = graph!;
  const { phases = [] } = report;
  for (const warning of report.warnings ?? []) o.onWarning?.(`warning: ${warning}`);
  const problems = report.failures.map(({ text }) => text);
  if (report.reason !== null) problems.push(report.reason);
  return {
    model,
    taken: taken ?? new Uint8Array(model.graph.edgeCount),
    recorded: new Map(),
    from: [
      `replay of ${phases.length > 1 ? phases.map(({ name }) => `${name}s`).join(', ') : report.mode}`,
    ],
    problems,
    verdict: report.verdict,
  };
}

async function byFiles(bound: BoundModel, o: CoverOptions): Promise<Gathered> {
  const settings: GraphSettings = settingsOf(o);
  const model = await modelGraph(bound.files, settings);
  const from = o.from ?? process.cwd();
  const gathered: Gathered = {
    model,
    taken: new Uint8Array(model.graph.edgeCount),
    recorded: new Map<string, number>(),
    from: [...o.files],
    problems: [],
    verdict: 'ok',
  };
  const events = o.files.filter((file) => isRecording(resolve(from, file)));
  const states = o.files.filter((file) => !events.includes(file));
  followStates(bound, states, from, gathered);
  if (events.length > 0) await addRecordings(bound, events, { o, from, gathered });
  return gathered;
}

function settingsOf(o: CoverOptions): GraphSettings {
  return {
    jar: o.jar,
    timeoutMs: o.timeoutMs ?? defaultLimits.timeoutMs,
    memoryMb: o.memoryMb ?? defaultLimits.memoryMb,
    seed: o.seed ?? 1,
    cache: o.cacheFolder,
    signal: o.signal ?? new AbortController().signal,
  };
}

/**
 * Whether the file is a recording of events, as the recorder writes it. Any other file is a trace
 * of states.
 */
function isRecording(path: string): boolean {
  requireFile(path, 'trace', 'Pass recordings, or traces in ITF or NDJSON format.');
  const head = Buffer.alloc(200);
  const file = openSync(path, 'r');
  try {
    readSync(file, head);
  } finally {
    closeSync(file);
  }
  return /^\s*\{\s*"(bisim|clock)"/.test(head.toString('utf8'));
}

function followStates(
  { binding }: BoundModel,
  files: readonly string[],
  from: string,
  gathered: Gathered,
): void {
  const { model, taken, recorded, problems } = gathered;
  const { graph, facts } = model;
  const system = new GraphSystem(graph, facts.parameterNames);
  const { variables, values, labels } = graph;
  const modelValues = modelValuesIn({ facts, values, labels });
  const { parameterNames } = facts;
  const read = readTraceFiles(files, { from, values, variables, parameterNames, modelValues });
  for (const [i, { trace }] of read.entries()) {
    const match = new GraphMatch(system, runOf(seenSteps(trace, parameterNames)), rulesOf(binding));
    // A step that does not name its action may match several edges.
    for (const edge of match.edges().flat()) {
      taken[edge] = 1;
      const { action } = labels[graph.edgeLabel[edge]!]!;
      recorded.set(action, (recorded.get(action) ?? 0) + 1);
    }
    const { verdict, matched } = match.result;
    if (verdict === 'accepted') continue;
    if (gathered.verdict !== 'violation')
      gathered.verdict = verdict === 'rejected' ? 'violation' : verdict;
    const problem =
      verdict === 'rejected'
        ? 'is not allowed by the model at that point'
        : 'has too many paths to it';
    problems.push(`${files[i]!}: state ${matched + 2} ${problem}`);
  }
}

async function addRecordings(
  bound: BoundModel,
  files: readonly string[],
  { o, from, gathered }: { o: CoverOptions; from: string; gathered: Gathered },
): Promise<void> {
  const { recorded, problems } = gathered;
  const validated = await validateTraces(bound, files, {
    from,
    cache: new Cache({ folder: o.cacheFolder }),
    ...(o.signal && { signal: o.signal }),
    ...(o.timeoutMs !== undefined && { timeoutMs: o.timeoutMs }),
    ...(o.jar !== undefined && { jar: { jar: o.jar } }),
  });
  for (const { actions } of validated.matchedSteps)
    for (const action of actions) recorded.set(action, (recorded.get(action) ?? 0) + 1);
  await takeEdges(bound, files, { from, gathered, validated });
  if (validated.verdict === 'ok') return;
  gathered.verdict = validated.verdict === 'violation' ? 'violation' : 'unknown';
  const rejected = validated.traces.filter(({ verdict }) => verdict !== 'accepted');
  for (const { name, matched, events } of rejected)
    problems.push(`${name}: ${matched} of ${events} events are steps of the spec`);
  problems.push(...validated.problems);
}

/**
 * Marks the edges that the recordings took. A model with small bounds may not contain all of their
 * steps.
 */
async function takeEdges(
  { binding }: BoundModel,
  files: readonly string[],
  o: {
    readonly from: string;
    readonly gathered: Gathered;
    readonly validated: ValidateOutcome;
  },
): Promise<void> {
  const { model, taken, problems } = o.gathered;
  const { graph, facts } = model;
  const { values, labels } = graph;
  const modelValues = new Set(modelValuesIn({ facts, values, labels }));
  const { traces } = await readTraces(files, { from: o.from, modelValues });
  let passed = 0;
  const system = new GraphSystem(graph, facts.parameterNames);
  for (const [i, merged] of traces.entries()) {
    const matched = o.validated.traces[i]?.matched ?? 0;
    const steps = o.validated.matchedSteps.slice(passed, (passed += matched));
    const trace = { ...merged, events: inOrder(merged.events, steps) };
    // A run that overrides the constants is not a path in this graph.
    if (trace.constants.size > 0) {
      problems.push(
        `${trace.name}: it overrides the model's constants, so it adds no graph coverage`,
      );
      continue;
    }
    const match = new GraphMatch(system, trace, rulesOf(binding));
    // Count one edge per step, so that coverage never exceeds what a single run of the model can
    // achieve.
    for (const [edge] of match.edges()) if (edge !== undefined) taken[edge] = 1;
    const followed = Math.max(0, match.result.matched);
    if (followed === matched) continue;
    const { file, line } = trace.events[followed]!;
    problems.push(
      `${file}:${line}: from here on the run is beyond the bounds of the model's graph`,
    );
  }
}

/**
 * Returns the events in the order in which the spec accepted them, which may differ from their
 * timestamp order.
 */
function inOrder(
  events: readonly RecordedEvent[],
  steps: readonly MatchedStep[],
): readonly RecordedEvent[] {
  const byPlace = new Map(events.map((event) => [`${event.file}:${event.line}`, event]));
  return steps.map(({ file, line }) => byPlace.get(`${file}:${line}`)!);
}

type Reached = Pick<
  CoveredBinding,
  'states' | 'statesReached' | 'edges' | 'reached' | 'actions' | 'guards' | 'never'
>;

/**
 * Summarizes the coverage of the taken edges, by action and by arguments. For each guard it counts
 * the reached states in which the guard is true and false: a guard that was never false has not
 * been tested.
 */
export function reachedOf(
  graph: StateGraph,
  taken: Uint8Array,
  o: {
    readonly actions: readonly string[];
    readonly ignored: readonly string[];
    /** The number of steps in recorded traces, by action. */
    readonly recorded: ReadonlyMap<string, number>;
  },
): Reached {
  const coverage = new EdgeCoverage(graph, o.ignored);
  coverage.merge(taken);
  const states = statesOf(graph, taken);
  const statesReached = states.reduce((sum, one) => sum + one, 0);
  const allowed = allowedIn(graph, states);
  const guards = coverage.labels().map(({ action, edges, replayed }, label) => ({
    label: labelText(graph, label),
    action,
    edges,
    reached: replayed,
    allowedIn: allowed[label]!,
    forbiddenIn: statesReached - allowed[label]!,
  }));
  const actions = coverage.actions(o.actions).map(({ action, edges, replayed, ignored }) => ({
    action,
    ignored: ignored === true,
    edges,
    reached: replayed,
    recorded: o.recorded.get(action) ?? 0,
  }));
  const never = [
    ...actions
      .filter(({ reached, recorded }) => reached === 0 && recorded === 0)
      .map(({ action, edges }) => (edges === 0 ? `${action}: never enabled in the model` : action)),
    ...guards
      .filter(({ reached, edges, action }) => {
        const whole = actions.find((each) => each.action === action);
        return reached === 0 && edges > 0 && (whole?.reached ?? 0) > 0;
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
    never,
  };
}

/** Returns a flag per node, which is 1 if a taken edge begins or ends there. */
function statesOf(graph: StateGraph, taken: Uint8Array): Uint8Array {
  const states = new Uint8Array(graph.nodeCount);
  for (let node = 0; node < graph.nodeCount; node += 1) {
    for (let edge = graph.edgeOffset[node]!; edge < graph.edgeOffset[node + 1]!; edge += 1) {
      if (taken[edge] !== 1) continue;
      states[node] = 1;
      states[graph.edgeTarget[edge]!] = 1;
    }
  }
  return states;
}

/** Counts, for each label, the reached states that have an outgoing edge with that label. */
function allowedIn(graph: StateGraph, states: Uint8Array): Int32Array {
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
