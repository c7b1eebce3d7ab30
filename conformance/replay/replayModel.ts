/**
 * Replays one model's graph on its binding, and the known-bad copies of the graph beside it.
 */
import type { StateGraph } from '../graph/graph.ts';
import type { ModelReport } from '../report/schemas/verifyReport.ts';
import type { ShownBehaviour } from '../report/reportPage.ts';
import { replayGraph } from './pure/replayGraph.ts';
import type { ReplayOptions, ReplayResult } from './pure/replayGraph.ts';
import type { TlaValue } from '../value/value.ts';
import { unknownFields } from '../binding/fields.ts';
import type { AnyBinding } from '../binding/loadBinding.ts';
import type { ModelFacts } from '../check/modelGraph.ts';
import { verifyOnly } from '../report/verifyOnly.ts';
import { byCause } from './causes.ts';
import type { Failure } from './failure.ts';
import { shownFailure } from './shownFailure.ts';
import { spoil } from './spoiltGraph.ts';
import type { NegativeControl } from './negativeControls.ts';

const shownMax = 5;

/** What is kept of a replay, as plain data. */
export interface Replayed {
  readonly verdict: ReplayResult['verdict'];
  readonly edges: number;
  readonly replayed: number;
  readonly seconds: number;
  readonly actions: ModelReport['actions'];
  readonly problems: readonly string[];
  readonly warnings?: readonly string[];
  readonly knownBad: readonly NegativeControl[];
  readonly shown: readonly ShownBehaviour[];
}

/** A replay and its setting: what the spec's constants are, in the graph's own values. */
export interface Setting {
  readonly graph: StateGraph;
  readonly facts: ModelFacts;
  readonly binding: AnyBinding;
}

export function constantsOf(
  graph: Pick<StateGraph, 'values'>,
  facts: Pick<ModelFacts, 'constants'>,
): Record<string, TlaValue> {
  const parsed = Object.entries(facts.constants).map(
    ([name, text]) => [name, graph.values.value(graph.values.parse(text))] as const,
  );
  return Object.fromEntries(parsed);
}

export function replayOptions({ graph, facts }: Omit<Setting, 'binding'>): ReplayOptions {
  return {
    constants: constantsOf(graph, facts),
    parameterNames: facts.parameterNames,
    boundedLeaves: facts.boundedLeaves,
  };
}

export function replay(model: string, setting: Setting, detail: (text: string) => void): Replayed {
  const { graph, binding } = setting;
  const options = replayOptions(setting);
  const result = replayGraph(graph, binding, {
    ...options,
    onProgress: (done, total) => detail(`replay ${done} of ${total} states`),
  });
  const { problems, shown } = failuresOf(model, result.failures, result.failureCount);
  if (result.verdict === 'unknown') problems.push(`replay is inconclusive: ${result.reason ?? ''}`);
  const warnings = unknownFields(binding);
  const left = result.edges - result.replayed - result.ignored;
  if (result.verdict === 'ok' && left > 0) problems.push(`${left} edges were not replayed`);
  return {
    verdict: result.verdict,
    edges: result.edges,
    replayed: result.replayed,
    seconds: result.seconds,
    actions: result.perAction.map(({ action, edges, replayed }) => ({ action, edges, replayed })),
    problems,
    ...(warnings.length > 0 && { warnings }),
    shown,
    knownBad: result.verdict === 'ok' ? knownBadCases(model, setting, options) : [],
  };
}

/** The first failure of each cause, as text and for the HTML report. */
export function failuresOf(
  model: string,
  failures: readonly Failure[],
  count: number,
): { problems: string[]; shown: ShownBehaviour[] } {
  const causes = byCause(failures);
  const problems = causes.map(({ first }) => first.text);
  const more = count - causes.length;
  if (more > 0) problems.push(`and ${more} more similar failures in this replay`);
  const shown = causes.slice(0, shownMax).map(({ first }) => {
    const title = `${model}: ${first.summary}`;
    return shownFailure(first, { title, repeat: verifyOnly(model) });
  });
  return { problems, shown };
}

export function knownBadCases(
  model: string,
  { graph, binding }: Pick<Setting, 'graph' | 'binding'>,
  options: ReplayOptions,
): NegativeControl[] {
  const { ignored, hidden } = binding;
  const decodes = binding.decode !== undefined;
  const spoilt = spoil(graph, { ignored, hidden, decodes, boundedLeaves: options.boundedLeaves });
  if (spoilt === undefined) return [];
  // A graph that has lost its only edge is to be rejected for what the code does, not for being empty.
  const given = { ...options, stopAfter: 1, mayStandStill: true };
  const caseOf = (bad: StateGraph | undefined, what: string): NegativeControl[] => {
    if (bad === undefined) return [];
    const rejected = replayGraph(bad, binding, given).verdict === 'violation';
    return [{ check: 'replay', what: `${model} ${what}`, rejected }];
  };
  return [
    ...caseOf(spoilt.without, `without one edge of ${spoilt.action}`),
    ...caseOf(spoilt.elsewhere, `with one edge of ${spoilt.action} redirected`),
  ];
}
