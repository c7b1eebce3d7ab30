/**
 * Finds a conjunct such as `[]P` in the specification. Like TLC, the search ignores it, and so
 * visits behaviours that the specification excludes. The properties of a pass stay true, but a
 * counterexample counts only if it satisfies the conjunct, and so does a graph for replay.
 */
import { extractNestedSafety } from '../../../tla/engine/entry/terms.ts';
import { fromTla, parseState, type Value } from '../../../tla/engine/entry/values.ts';
import type { State } from '../../../tla/engine/entry/programs.ts';
import { edgeSource, rowOf, type StateGraph, type StateRows } from '../../../tla/graph/graph.ts';
import type { Trace } from '../../../tla/graph/traces/simulation.ts';
import { findExtraSafetyConjunct, requirementsOf } from '../../../tla/spec/requirements.ts';
import type { SearchOutcome, Lint } from '../checkTypes.ts';
import { withinInstances, type ModelTerms } from './modelTerms.ts';
import type { SearchResult } from '../searchResult.ts';

export function ignoredConjuncts({ reader, cfg }: ModelTerms): Lint[] {
  const span = cfg.specification && findExtraSafetyConjunct(reader.syntax, cfg);
  if (!span) return [];
  const message = `the search ignores this conjunct of ${cfg.specification}, so it includes the behaviours that violate it`;
  const fix = {
    tla: 'To assume it, add it to Init and, primed, to Next. To check it, move it to a PROPERTY.',
    pluscal: 'To check it, move it to a PROPERTY.',
  };
  return [{ span, message, fix, gap: 'ineffective-formula', cause: 'ignored' }];
}

/** The conjuncts that the search ignores, as a test of a step. */
interface Restriction {
  /** `previous` is undefined for an initial state. */
  readonly excludes: (previous: State | undefined, state: State) => boolean;
  /** False if the test omits a conjunct, because it is not of the form `[]P` or `[][A]_v`. */
  readonly isComplete: boolean;
}

function restrictionOf(model: ModelTerms): Restriction {
  const conjuncts = (forSteps: boolean): ReturnType<ModelTerms['compile']>[] =>
    model.behaviour.fairness
      .flatMap((part) => extractNestedSafety(withinInstances(part), forSteps))
      .map((term) => model.compile(term));
  const [ofStates, ofSteps] = [conjuncts(false), conjuncts(true)];
  const cfg = { ...model.cfg, invariants: [], properties: [] };
  const { required, unsupported } = requirementsOf(model.reader.syntax, cfg);
  return {
    excludes: (previous, state) =>
      ofStates.some((holds) => holds(state, state) === false) ||
      (previous !== undefined && ofSteps.some((holds) => holds(previous, state) === false)),
    isComplete: unsupported.length === 0 && ofStates.length + ofSteps.length >= required.length,
  };
}

function doubted(search: SearchResult, reason: string): SearchResult {
  const message = `${search.message ?? ''} ${reason}`.trim();
  return { ...search, verdict: 'unknown', kind: 'excluded', message };
}

/** For a result that could not be compared with the conjuncts. A liveness check applies them itself. */
export function doubtUntestedTrace({ cfg }: ModelTerms, search: SearchResult): SearchResult {
  if (search.verdict !== 'violation' || search.kind === 'liveness' || !search.trace?.length)
    return search;
  const reason = `But ${cfg.specification} may exclude this behaviour, by a conjunct that the search ignores.`;
  return doubted(search, reason);
}

/** Makes a violation inconclusive unless its counterexample is a behaviour of the specification. */
export function doubtExcludedTrace(model: ModelTerms, search: SearchResult): SearchResult {
  const { excludes, isComplete } = restrictionOf(model);
  const states = (search.trace ?? []).map(({ state, unaliased = state }) =>
    parseState(model.variables, unaliased),
  );
  const excluded = states.findIndex((state, i) => excludes(states[i - 1], state));
  if (excluded < 0) return isComplete ? search : doubtUntestedTrace(model, search);
  const reason = `But ${model.cfg.specification} excludes this behaviour at step ${excluded + 1}, by a conjunct that the search ignores.`;
  return doubted(search, reason);
}

/**
 * Makes a pass inconclusive if its graph or traces have a step that the specification excludes.
 * Replay would demand that step of correct code, and accept it from incorrect code.
 */
export function doubtExcludedSteps(
  model: ModelTerms,
  { search, graph, traces = [] }: SearchOutcome,
): SearchResult {
  const { excludes } = restrictionOf(model);
  const reader = (rows: StateRows): ((index: number) => State) => {
    const columns = model.variables.map((name) => rows.variables.indexOf(name));
    const converted: Value[] = [];
    const valueOf = (id: number): Value => (converted[id] ??= fromTla(rows.values.value(id)));
    return (index) => columns.map((column) => valueOf(rowOf(rows, index)[column]!));
  };
  const isTraceExcluded = (trace: Trace): boolean => {
    const stateAt = reader(trace);
    const states = Array.from({ length: trace.length }, (_, i) => stateAt(i));
    return states.some((state, i) => excludes(states[i - 1], state));
  };
  const isGraphExcluded = (whole: StateGraph): boolean => {
    const stateAt = reader(whole);
    return (
      whole.initial.some((node) => excludes(undefined, stateAt(node))) ||
      whole.edgeTarget.some((to, edge) => excludes(stateAt(edgeSource(whole, edge)), stateAt(to)))
    );
  };
  if (!traces.some(isTraceExcluded) && !(graph && isGraphExcluded(graph))) return search;
  const reason = `The model has steps that ${model.cfg.specification} excludes, so code cannot be compared with it.`;
  return doubted(search, reason);
}
