/**
 * Counterexamples of TLC that may be none. TLC is known to claim violated temporal properties that hold
 * of the very behaviour it shows, in simulations and where SYMMETRY or VIEW make states one; and to leave
 * out the last state of a behaviour, the one in which an invariant is false, where another step from the
 * state before cannot be evaluated. What must hold: TLC itself judges the claim, on the steps shown alone;
 * a claim that does not stand is no violation, and is said to be doubtful and why.
 */
import { isStackOverflow, isForTlc } from '../engine/refused.ts';
import { budgetOf, within } from '../engine/value/budget.ts';
import type { Trace } from '../graph/traces/simulation.ts';
import { printed, records } from '../spec/arguments.ts';
import { behaviourSpec, type BehaviourSpec } from '../spec/behaviourSpec.ts';
import { formatCfg } from '../spec/cfg.ts';
import { contentKey } from '../spec/contentKey.ts';
import { loadSyntax } from '../spec/loadSpec.ts';
import type { SpecSource } from '../spec/sany.ts';
import { readSources } from '../spec/sourceText.ts';
import { SpecError } from '../spec/specError.ts';
import { stateFormula, readStates } from '../spec/stepNames.ts';
import { askTlc, type AskOptions } from '../spec/tlcQuery.ts';
import type { TlcResult, TlcTraceStep } from '../tlc/result.ts';
import { ValueError } from '../value/valueError.ts';
import { behavioursAlong, type Walk } from './tlcQuery.ts';

/** Longer ones are believed: TLC would take long to read them. */
const stepsMax = 1_000;
/** States of all behaviours of a simulation; beyond, only the one that TLC shows is judged. */
const walkStatesMax = 5_000;
const lassoAllowance = { timeoutMs: 5_000, memoryMb: 256 };

/** What a simulation comes to without its temporal properties. */
export interface WalksAgain {
  readonly tlc: TlcResult;
  readonly walks: readonly Walk[];
}

export type DoubtOptions = AskOptions & {
  /** The engine is not asked. */
  readonly isTlcOnly?: boolean;
  /** Random behaviours were searched: makes the same ones again. */
  readonly walksAgain?: () => Promise<WalksAgain>;
};

/** The result, its claim checked where TLC is known to err. */
export async function confirmCounterexample(tlc: TlcResult, o: DoubtOptions): Promise<TlcResult> {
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
export async function withEvaluatedLasso(
  tlc: TlcResult,
  o: DoubtOptions & SpecSource,
): Promise<TlcResult> {
  const { kind, lasso, trace = [] } = tlc;
  if (kind !== 'liveness' || o.isTlcOnly) return tlc;
  try {
    const { readProperties } = await import('../engine/readProgram.ts');
    const holds = await readProperties(
      { ...o, cfgText: formatCfg(o.cfg) },
      await loadSyntax(o, await contentKey(o)),
    );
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

/** The same random behaviours once more, for TLC ends at its first claim; then all of them are judged. */
async function judgedWalks(tlc: TlcResult, o: DoubtOptions, again: WalksAgain): Promise<TlcResult> {
  if (again.tlc.verdict !== 'ok') return again.tlc;
  const states = again.walks.reduce((sum, { trace = [] }) => sum + trace.length, 0);
  if (states === 0 || states > walkStatesMax) return judged(tlc, o, [tlc]);
  const found = await judged(tlc, o, again.walks);
  if (found.kind !== 'doubtful') return found;
  const warning =
    'TLC claimed in its simulation that a temporal property is violated; asked about these behaviours again, it finds that all hold';
  return { ...again.tlc, warnings: [...again.tlc.warnings, warning] };
}

/**
 * Along the steps shown TLC searches once more, all of them, without merging states: what it finds then is
 * a counterexample indeed, and a better one.
 */
async function judged(tlc: TlcResult, o: DoubtOptions, walks: readonly Walk[]): Promise<TlcResult> {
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

function doubtful(tlc: TlcResult, { cfg, walksAgain }: DoubtOptions, why: string): TlcResult {
  const by = [
    ...(walksAgain ? ['in simulations'] : []),
    ...(cfg.symmetry === undefined ? [] : ['under SYMMETRY']),
    ...(cfg.view === undefined ? [] : ['under a VIEW']),
  ].join(' and ');
  const message = `TLC says that a temporal property is violated, but ${why}. Its verdicts on liveness ${by} are not reliable: search all states, without SYMMETRY and VIEW.`;
  return { ...tlc, verdict: 'unknown', kind: 'doubtful', message };
}

/** The state in which the property is false, where TLC has not shown it. */
async function withLastState(tlc: TlcResult, o: DoubtOptions): Promise<TlcResult> {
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

/** Asks for the successor that violates the invariant: TLC prints it while it judges it. */
async function stateAfter(
  { state }: TlcTraceStep,
  invariant: string,
  o: DoubtOptions,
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

/** What the cfg says the behaviours are, where the spec has one of the usual forms. */
export async function specOf(o: DoubtOptions): Promise<BehaviourSpec | undefined> {
  try {
    const syntax = await loadSyntax(o, await contentKey(o));
    return behaviourSpec(syntax, await readSources({ ...o, names: syntax.modules }), o.cfg);
  } catch (error) {
    if (error instanceof SpecError) return undefined;
    throw error;
  }
}

export function walkOf({ variables, values, states, length }: Trace): Walk {
  const width = variables.length;
  const stateAt = (row: number): [string, string][] =>
    variables.map((name, i) => [name, values.format(states[row * width + i]!)]);
  const trace = Array.from({ length }, (_, row) => ({ state: Object.fromEntries(stateAt(row)) }));
  return { trace };
}
