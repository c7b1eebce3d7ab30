/**
 * Confirms counterexamples in the cases where TLC is known to be wrong. In simulations, and under
 * SYMMETRY or VIEW, TLC can report a violation of a temporal property that actually holds on the
 * behaviour it prints. It also omits the state that violates an invariant if another step from the
 * previous state cannot be evaluated.
 *
 * TLC is run again on just the steps of the counterexample. A violation that is not confirmed is
 * reported as `doubtful`, with the reason.
 */
import { isStackOverflow, isForTlc } from '../engine/refused.ts';
import { budgetOf, within } from '../engine/value/budget.ts';
import { stateText } from '../graph/graph.ts';
import type { Trace } from '../graph/traces/simulation.ts';
import { printed, records } from '../spec/arguments.ts';
import { behaviourSpec, type BehaviourSpec } from '../spec/behaviourSpec.ts';
import { formatCfg } from '../spec/cfg.ts';
import { loadSyntax, type SpecSource } from '../spec/loadSpec.ts';
import { readSources } from '../spec/sourceText.ts';
import { SpecError } from '../spec/specError.ts';
import { stateFormula, readStates, position } from '../spec/stepNames.ts';
import { askTlc, type AskOptions, type Query } from '../spec/tlcQuery.ts';
import type { TlcResult, TlcTraceStep } from '../tlc/result.ts';
import { ValueError } from '../value/valueError.ts';

/** Longer traces are trusted without confirmation, because TLC would be slow to parse them. */
const stepsMax = 1_000;
/**
 * Limit on the total states of a simulation's behaviours. Above it, only the reported
 * counterexample is rechecked.
 */
const walkStatesMax = 5_000;
const lassoAllowance = { timeoutMs: 5_000, memoryMb: 256 };

/** The result of repeating a simulation without its temporal properties. */
export interface WalksAgain {
  readonly tlc: TlcResult;
  readonly walks: readonly Walk[];
}

export type ConfirmOptions = AskOptions & {
  /** Skips the confirmation by the engine. */
  readonly isTlcOnly?: boolean;
  /** Set for a simulation: generates the same random behaviours again. */
  readonly walksAgain?: () => Promise<WalksAgain>;
};

/** Returns the result unchanged unless it is one of the kinds that TLC gets wrong. */
export async function confirmCounterexample(tlc: TlcResult, o: ConfirmOptions): Promise<TlcResult> {
  const { verdict, kind, trace = [], depth } = tlc;
  const isShown = trace.length > 0 && trace.length <= stepsMax && o.cfg.alias === undefined;
  if (verdict !== 'violation' || !isShown || o.signal?.aborted) return tlc;
  const { symmetry, view } = o.cfg;
  if (kind === 'liveness') {
    if (o.walksAgain) return withEvaluatedLasso(await judgedWalks(tlc, o, await o.walksAgain()), o);
    return withEvaluatedLasso(
      symmetry === undefined && view === undefined ? tlc : await judged(tlc, o, [tlc]),
      o,
    );
  }
  const isStep = kind === 'invariant' || kind === 'action-property';
  return isStep && !o.walksAgain && trace.length < depth ? withLastState(tlc, o) : tlc;
}

/** TLC 1.7 ignores constant subformulas, as in `FALSE ~> P` (tlaplus/tlaplus#604), so the engine evaluates the lasso too. */
async function withEvaluatedLasso(
  tlc: TlcResult,
  o: ConfirmOptions & SpecSource,
): Promise<TlcResult> {
  const { kind, lasso, trace = [] } = tlc;
  if (kind !== 'liveness' || o.isTlcOnly) return tlc;
  try {
    const { readProperties } = await import('../engine/readProgram.ts');
    const holds = await readProperties({ ...o, cfgText: formatCfg(o.cfg) }, await loadSyntax(o));
    const states = trace.map(({ state }) => state);
    const loopStart = (typeof lasso === 'number' ? lasso : trace.length) - 1;
    if (lasso === undefined || !within(budgetOf(lassoAllowance), () => holds(states, loopStart)))
      return tlc;
  } catch (error) {
    if (
      isForTlc(error) ||
      isStackOverflow(error) ||
      error instanceof SpecError ||
      error instanceof ValueError
    )
      return tlc;
    throw error;
  }
  const message =
    'TLC reports a violated temporal property, but the engine finds every PROPERTY true of this behaviour. TLC 1.7 mishandles constant subformulas, as in FALSE ~> P (tlaplus/tlaplus#604).';
  return { ...tlc, verdict: 'unknown', kind: 'disagreement', message };
}

/**
 * Rechecks all behaviours of a simulation. They had to be generated again, because TLC stops at the
 * first violation that it reports.
 */
async function judgedWalks(
  tlc: TlcResult,
  o: ConfirmOptions,
  again: WalksAgain,
): Promise<TlcResult> {
  if (again.tlc.verdict !== 'ok') return again.tlc;
  const states = again.walks.reduce((sum, { trace = [] }) => sum + trace.length, 0);
  if (states === 0 || states > walkStatesMax) return judged(tlc, o, [tlc]);
  const found = await judged(tlc, o, again.walks);
  if (found.kind !== 'doubtful') return found;
  const warning =
    'TLC reported a violated temporal property in its simulation, but all properties hold when it rechecks the same behaviours';
  return { ...again.tlc, warnings: [...again.tlc.warnings, warning] };
}

/**
 * Has TLC check the given walks again without merging states, so that any counterexample it then
 * finds is real.
 */
async function judged(
  tlc: TlcResult,
  o: ConfirmOptions,
  walks: readonly Walk[],
): Promise<TlcResult> {
  const spec = await specOf(o);
  const behaviours = spec && behavioursAlong(walks, spec);
  if (behaviours === undefined) return tlc;
  const asked = { specification: 'BisimSpec' };
  const { properties } = o.cfg;
  const found = await askTlc(behaviours, { ...asked, properties }, o);
  if (found.verdict === 'ok') {
    return doubtful(tlc, o, 'the behaviour it shows fulfils all properties of the cfg');
  }
  if (found.verdict !== 'violation') return tlc;
  const own = await askTlc(behaviours, { ...asked, properties: ['BisimOwn'] }, o);
  if (own.verdict === 'violation') {
    return doubtful(tlc, o, 'the behaviour it shows takes steps that the spec does not allow');
  }
  const { kind = 'liveness', trace = [], lasso } = found;
  const variables = Object.keys(tlc.trace?.[0]?.state ?? {});
  const steps = trace.map(({ state }) => ({
    state: Object.fromEntries(variables.map((name) => [name, state[name] ?? ''])),
  }));
  const { back: _back, lasso: _lasso, ...rest } = tlc;
  return { ...rest, kind, trace: steps, ...(lasso === undefined ? {} : { lasso }) };
}

function doubtful(tlc: TlcResult, { cfg, walksAgain }: ConfirmOptions, why: string): TlcResult {
  const by = [
    ...(walksAgain ? ['in simulations'] : []),
    ...(cfg.symmetry === undefined ? [] : ['under SYMMETRY']),
    ...(cfg.view === undefined ? [] : ['under a VIEW']),
  ].join(' and ');
  const message = `TLC says that a temporal property is violated, but ${why}. Its verdicts on liveness ${by} are not reliable: search all states, without SYMMETRY and VIEW.`;
  return { ...tlc, verdict: 'unknown', kind: 'doubtful', message };
}

/** Appends the state that violates the property, if TLC omitted it from the trace. */
async function withLastState(tlc: TlcResult, o: ConfirmOptions): Promise<TlcResult> {
  const { property, kind, trace = [], message = '' } = tlc;
  const behaviour = behavioursAlong([{ trace }]);
  if (behaviour === undefined || property === undefined) return tlc;
  const names = kind === 'invariant' ? { invariants: [property] } : { properties: [property] };
  const shown = await askTlc(behaviour, { specification: 'BisimSpec', ...names }, o);
  if (shown.verdict !== 'ok') return tlc;
  const last = kind === 'invariant' ? await stateAfter(trace.at(-1)!, property, o) : undefined;
  if (last !== undefined) return { ...tlc, trace: [...trace, last] };
  const missing =
    'TLC does not show the last state, in which it is false: another step from the state before it cannot be evaluated.';
  return { ...tlc, message: `${message}\n${missing}`.trim() };
}

/**
 * Finds the successor that violates the invariant, by having TLC print the state as it evaluates
 * the invariant.
 */
async function stateAfter(
  { state }: TlcTraceStep,
  invariant: string,
  o: ConfirmOptions,
): Promise<TlcTraceStep | undefined> {
  const variables = Object.keys(state);
  const rows = readStates([{ state }], variables);
  const spec = await specOf(o);
  if (rows === undefined || spec === undefined) return undefined;
  const definitions = [
    `BisimInit == ${stateFormula(variables, rows.states[0]!)}`,
    `BisimSeen == ${invariant} \\/ (${variables.map(printed).join(' /\\ ')} /\\ FALSE)`,
  ];
  const asked = { init: 'BisimInit', next: spec.next.name, invariants: ['BisimSeen'] };
  const { prints } = await askTlc({ definitions, models: rows.models }, asked, o);
  const values = records(['"@bisim last"', ...prints])[0]?.values ?? [];
  if (values.length < variables.length) return undefined;
  return { state: Object.fromEntries(variables.map((name, at) => [name, values[at] ?? ''])) };
}

/**
 * Returns the Init, Next and fairness that the cfg selects, or undefined if the spec has an unusual
 * form.
 */
export async function specOf(o: ConfirmOptions): Promise<BehaviourSpec | undefined> {
  try {
    const syntax = await loadSyntax(o);
    return behaviourSpec(syntax, await readSources({ ...o, names: syntax.modules }), o.cfg);
  } catch (error) {
    if (error instanceof SpecError) return undefined;
    throw error;
  }
}

export function walkOf(trace: Trace): Walk {
  return {
    trace: Array.from({ length: trace.length }, (_, i) => ({ state: stateText(trace, i) })),
  };
}

export type Walk = Pick<TlcResult, 'trace' | 'lasso'>;

/**
 * Builds a query that defines `BisimSpec`. That spec takes only the steps of these walks, in any
 * order, may stop anywhere, and has the given fairness, so TLC's verdict on it applies to the
 * walks. `BisimOwn` holds if the original spec allows those steps. Returns undefined if a state
 * cannot be parsed.
 */
export function behavioursAlong(
  walks: readonly Walk[],
  { init, next, fairness }: Partial<BehaviourSpec> = {},
): Query | undefined {
  const variables = Object.keys(walks[0]?.trace?.[0]?.state ?? {});
  const graph = new Steps(variables);
  const isRead = walks.every((walk) => graph.add(walk));
  if (!isRead || variables.length === 0) return undefined;
  const state = (prime: string, at: string): string =>
    variables.map((name, i) => `${name}${prime} = BisimStates[${at}][${i + 1}]`).join(' /\\ ');
  const own = `<<${variables.join(', ')}>>`;
  const definitions = [
    `VARIABLE ${position}`,
    `BisimStates == <<${graph.rows.join(',\n  ')}>>`,
    `BisimAfter == <<${graph.after.map((set) => `{${[...set].join(', ')}}`).join(', ')}>>`,
    `BisimInit == ${position} \\in {${[...graph.initial].join(', ')}} /\\ ${state('', position)}`,
    `BisimNext == \\E to \\in BisimAfter[${position}] : ${position}' = to /\\ ${state("'", 'to')}`,
    ...(fairness ?? []).map((text, k) => `BisimFair${k} == ${text}`),
    `BisimSpec == BisimInit /\\ [][BisimNext]_<<${[position, ...variables].join(', ')}>>`,
    ...(fairness ?? []).map((_, k) => `  /\\ BisimFair${k}`),
    ...(next === undefined ? [] : [`BisimOwn == ${init} /\\ [][${next.name}]_${own}`]),
  ];
  return { definitions, models: graph.models };
}

/** The graph of the walks' states, which are numbered from 1 as in TLA+. */
class Steps {
  readonly rows: string[] = [];
  readonly after: Set<number>[] = [];
  readonly initial = new Set<number>();
  readonly models = new Set<string>();
  private readonly numbers = new Map<string, number>();

  constructor(private readonly variables: readonly string[]) {}

  /** Adds a walk. Returns false if one of its states cannot be parsed. */
  add({ trace = [], lasso }: Walk): boolean {
    const read = readStates(trace, this.variables);
    if (read === undefined) return false;
    for (const name of read.models) this.models.add(name);
    const walk = read.states.map((values) => this.numberOf(`<<${values.join(', ')}>>`));
    if (walk[0] !== undefined) this.initial.add(walk[0]);
    if (typeof lasso === 'number') walk.push(walk[lasso - 1]!);
    for (const [at, to] of walk.slice(1).entries()) this.after[walk[at]! - 1]!.add(to);
    return true;
  }

  private numberOf(row: string): number {
    const known = this.numbers.get(row);
    if (known !== undefined) return known;
    const number = this.rows.push(row);
    this.after.push(new Set());
    this.numbers.set(row, number);
    return number;
  }
}
