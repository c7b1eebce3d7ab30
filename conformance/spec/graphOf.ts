// From a spec and a cfg to its state graph: one TLC run that checks the model and streams its graph into the reader.
// What must hold: a graph is handed out only if TLC finished without a violation and the graph is complete.

import { readDot } from '../graph/readDot.ts';
import { assertComplete, type EdgeLabel, type StateGraph } from '../graph/graph.ts';
import { withoutActions } from '../graph/subgraph.ts';
import { SimulationReader, type Trace } from '../graph/traces/simulation.ts';
import { cacheKey, type Cache } from '../sources/cache.ts';
import { unrepeatable } from '../sources/repeatable.ts';
import { specClosure } from '../sources/specClosure.ts';
import { cfgText } from '../tlc/cfgText.ts';
import type { TlcResult } from '../tlc/result.ts';
import type { SimulateMode } from '../tlc/flags.ts';
import { runTlc, type TlcOptions } from '../tlc/run.ts';
import {
  argumentsByTlc,
  evaluateArguments,
  type ArgumentRun,
  type ConstantsBy,
} from './arguments.ts';
import { readCfg, type Cfg } from './cfg.ts';
import { contentKey, hasContent } from './contentKey.ts';
import {
  checkReplayable,
  readBehaviour,
  type SpecAction,
  type SpecBehaviour,
} from './declarations.ts';
import { wrap, type Wrapper } from './wrap.ts';

export type GraphOptions = Omit<TlcOptions, 'dump' | 'mode' | 'root'> & {
  /** Where what was read of the spec is kept between runs; nowhere if not given. */
  readonly cache?: Cache;
  /** What a binding calls its actions, where there is one. */
  readonly bound?: readonly string[] | undefined;
  /** Spares a start of Java where the cfg alone does not say what actions range over. */
  readonly constantsBy?: ConstantsBy;
  /** No other run of TLC follows: what it says of ASSUMEs, and warns of, is wanted of this one. */
  readonly isOnlyRun?: boolean;
  /** A model that never takes a step has a graph too. */
  readonly mayStandStill?: boolean;
  /** The actions and arguments of the unchanged spec, which spare a mutant two starts of Java. */
  readonly prepared?: PreparedModel;
};

/** A spec under a cfg, ready to be run with named arguments. */
export interface PreparedModel {
  readonly cfg: Cfg;
  readonly spec: SpecBehaviour;
  readonly arguments: ArgumentRun;
}

export interface ModelFacts {
  readonly variables: readonly string[];
  readonly actions: readonly SpecAction[];
  /** By action: the parameters' names, in the order of an edge's args. */
  readonly parameterNames: Readonly<Record<string, readonly string[]>>;
  /** By constant: its value as TLA+ text. */
  readonly constants: Readonly<Record<string, string>>;
  /** The cfg has an ACTION_CONSTRAINT: nodes without edges stand beyond its bound. */
  readonly boundedLeaves: boolean;
}

export interface GraphResult extends Partial<ModelFacts> {
  /** Absent unless the verdict is ok. */
  readonly graph?: StateGraph;
  readonly tlc: TlcResult;
}

export interface SimulationResult extends Partial<ModelFacts> {
  readonly tlc: TlcResult;
  /** The behaviours, each step with its action and arguments; they share one table of values. */
  readonly traces: readonly Trace[];
}

function factsOf(model: PreparedModel): ModelFacts {
  const { spec, cfg } = model;
  return {
    variables: spec.declarations.variables,
    actions: spec.actions,
    parameterNames: Object.fromEntries(spec.actions.map(({ name, params }) => [name, params])),
    constants: model.arguments.constants,
    boundedLeaves: cfg.actionConstraints.length > 0,
  };
}

/** Reads the spec and evaluates the arguments: one or two short starts of Java, or none where the cache has them. */
export async function prepareModel(
  o: Pick<
    GraphOptions,
    | 'module'
    | 'cfg'
    | 'libraryPaths'
    | 'modules'
    | 'jar'
    | 'signal'
    | 'cache'
    | 'bound'
    | 'isOnlyRun'
    | 'constantsBy'
  >,
  kind: 'replay' | 'simulate',
): Promise<{ model?: PreparedModel; tlc?: TlcResult }> {
  const cfg = readCfg(o.cfg);
  const content = await contentKey(o);
  const key = cacheKey([content, 'prepared', JSON.stringify([cfg, o.bound, o.isOnlyRun])]);
  const { files } = specClosure(o.module, o.libraryPaths ?? []);
  const cache = unrepeatable(files, cfgText(o.cfg)) === undefined ? o.cache : undefined;
  const kept = await cache?.getJson(key);
  let model = kept === undefined ? undefined : ({ ...(kept as object), cfg } as PreparedModel);
  if (!model) {
    const spec = await readBehaviour({ ...o, cfg });
    if (kind === 'replay') checkReplayable(spec.declarations, cfg);
    const asked = { ...o, cfg };
    const found = await (o.isOnlyRun
      ? argumentsByTlc(spec, asked)
      : evaluateArguments(spec, asked));
    if (found.run === undefined) return found;
    model = { cfg, spec, arguments: found.run };
    if (cache && (await hasContent(o, content)))
      await cache.putJson(key, { spec, arguments: found.run });
  }
  if (kind === 'replay') checkReplayable(model.spec.declarations, cfg);
  return { model };
}

/** Steps of a counterexample under the spec's own names, with their arguments. */
function named(tlc: TlcResult, wrapper: Wrapper, actions: readonly SpecAction[]): TlcResult {
  if (!tlc.trace) return tlc;
  const places = new Map(actions.map(({ name, location }) => [name, location]));
  const trace = tlc.trace.map((step) => {
    const found = step.action === undefined ? undefined : wrapper.instance(step.action);
    const state = Object.fromEntries(
      Object.entries(step.state).filter(([name]) => name !== wrapper.stepVariable),
    );
    if (!found) return { ...step, state };
    const { action, args } = found;
    const location = places.get(action);
    return { action, args, ...(location ? { location } : {}), state };
  });
  return { ...tlc, trace };
}

/**
 * Model-checks a spec with TLC and builds its state graph, with actions and arguments on the edges.
 */
export async function stateGraph(o: GraphOptions): Promise<GraphResult> {
  const { model, tlc: failed } = await prepareModel(o, 'replay');
  if (!model) return { tlc: failed! };
  return graphOfModel(model, o);
}

/** Without the steps that no binding is asked for: they change nothing. */
function ofActions(graph: StateGraph, { actions }: SpecBehaviour): StateGraph {
  const names = new Set(actions.map(({ name }) => name));
  return graph.labels.every(({ action }) => names.has(action))
    ? graph
    : withoutActions(graph, (action) => !names.has(action));
}

/** Labels that no edge has are there too: replay must see that the code, too, never does them. */
function withAllLabels(graph: StateGraph, { labels }: Wrapper): StateGraph {
  const { values } = graph;
  const key = ({ action, args }: EdgeLabel): string =>
    [action, ...args.map((arg) => values.intern(arg))].join(' ');
  const seen = new Set(graph.labels.map(key));
  const unseen = labels.filter((label) => !seen.has(key(label)));
  return { ...graph, labels: [...graph.labels, ...unseen] };
}

/** TLC counts, but does not dump, what a constraint cuts. */
export const isCut = ({ constraints, actionConstraints }: Cfg): boolean =>
  constraints.length + actionConstraints.length > 0;

export async function graphOfModel(model: PreparedModel, o: GraphOptions): Promise<GraphResult> {
  const wrapper = wrap(model.spec, model.arguments, model.cfg);
  let graph: StateGraph | undefined;
  const tlc = await runTlc({
    ...o,
    cfg: wrapper.cfg,
    modules: [...(o.modules ?? []), wrapper.module],
    root: wrapper.module.name,
    dump: async (stream) => {
      graph = await readDot(stream, {
        variables: model.spec.declarations.variables,
        label: (text) => wrapper.label(text),
        mayStandStill: o.mayStandStill,
      });
    },
  });
  const facts = factsOf(model);
  if (tlc.verdict !== 'ok' || !graph)
    return { ...facts, tlc: named(tlc, wrapper, model.spec.actions) };
  const { distinct, generated, queue, initialGenerated: initial } = tlc;
  assertComplete(graph, { distinct, generated, queue, initial, constrained: isCut(model.cfg) });
  return { ...facts, graph: ofActions(withAllLabels(graph, wrapper), model.spec), tlc };
}

/** Once a behaviour rests it goes on resting. */
function upTo(trace: Trace, step: number): Trace {
  if (step < 0) return trace;
  const states = trace.states.slice(0, (step + 1) * trace.variables.length);
  return { ...trace, length: step + 1, states, labels: trace.labels.slice(0, step) };
}

/** Generates random behaviours with TLC, including the action and arguments of each step. */
export async function simulate(
  o: GraphOptions & Omit<SimulateMode['simulate'], 'traces'>,
): Promise<SimulationResult> {
  const { model, tlc: failed } = await prepareModel(o, 'simulate');
  if (!model) return { tlc: failed!, traces: [] };
  const wrapper = wrap(model.spec, model.arguments, model.cfg, { simulation: true });
  const { num, depth, seed } = o;
  const tlc = await runTlc({
    ...o,
    cfg: wrapper.cfg,
    modules: [...(o.modules ?? []), wrapper.module],
    root: wrapper.module.name,
    mode: { simulate: { num, depth, seed, traces: true } },
  });
  const reader = new SimulationReader({
    variables: model.spec.declarations.variables,
    actionVariable: wrapper.stepVariable,
  });
  // The last file of a run that failed may be cut short; what TLC found stands in its result.
  const read = tlc.verdict === 'ok' ? tlc.traceFiles.map(({ bytes }) => reader.read(bytes)) : [];
  const names = new Set(model.spec.actions.map(({ name }) => name));
  const traces = read.map((trace) =>
    upTo(
      trace,
      trace.labels.findIndex((label) => label !== undefined && !names.has(label.action)),
    ),
  );
  return {
    ...factsOf(model),
    tlc: named({ ...tlc, traceFiles: [] }, wrapper, model.spec.actions),
    traces,
  };
}
