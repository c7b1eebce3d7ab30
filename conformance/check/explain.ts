/**
 * Adds detail to TLC's failures: the arguments of steps and the locations of errors. Nothing here
 * changes a verdict.
 */
import type { Cfg } from '../spec/cfg.ts';
import { readBehaviour, type SpecBehaviour } from '../spec/declarations.ts';
import { messagesRead } from '../spec/messagesRead.ts';
import type { ParameterNames } from '../spec/parameterNames.ts';
import { SpecError } from '../spec/specError.ts';
import { namedSteps, nameSteps, readStates, stateFormula } from '../spec/stepNames.ts';
import { askTlc, ownBehaviours } from '../spec/tlcQuery.ts';
import type { TlcResult, TlcTraceStep, TlcViolation } from '../tlc/result.ts';
import { type TlcOptions, runTlc } from '../tlc/run.ts';
import { specOf } from './counterexample.ts';
import type { ModelFiles } from './modelInput.ts';

export interface Named {
  readonly tlc: TlcResult;
  readonly parameterNames?: ParameterNames;
}

/**
 * Limits how many further violations get arguments on their steps, because each costs a TLC run.
 * The rest keep TLC's labels.
 */
const furtherNamedMax = 8;

/** Adds arguments to the steps of counterexamples, if the spec's Next can be split into actions. */
export async function namedTrace(
  tlc: TlcResult,
  cfg: Cfg,
  { module, libraryPaths, modules = [], bound }: Omit<ModelFiles, 'cfg'>,
  o: Pick<TlcOptions, 'jar' | 'signal'>,
): Promise<Named> {
  const traces = [tlc, ...tlc.further].map(({ trace }) => trace ?? []);
  if (traces.every(({ length }) => length < 2)) return { tlc };
  const source = { ...o, module, libraryPaths, modules, cfg, bound };
  try {
    const spec = await readBehaviour(source);
    const parameterNames = Object.fromEntries(spec.actions.map((each) => [each.name, each.params]));
    const steps = traces.flatMap((trace) => trace.slice(1));
    const plain = takesNoArguments(spec, [...steps, ...(tlc.back ? [tlc.back] : [])]);
    const named = plain ? withNoArguments(tlc) : await nameSteps(tlc, spec, source);
    const further: TlcViolation[] = [];
    for (const [index, each] of named.further.entries()) {
      const ask = !plain && index < furtherNamedMax;
      further.push(ask ? { ...each, trace: await namedSteps(each.trace, spec, source) } : each);
    }
    const trace = await messagesRead(named.trace ?? [], spec, source);
    return { tlc: { ...named, trace, further }, parameterNames };
  } catch (error) {
    if (error instanceof SpecError) return { tlc };
    throw error;
  }
}

type Step = Pick<TlcTraceStep, 'action' | 'args'>;

/**
 * If no action in these steps has parameters, TLC's labels are already complete and no extra run is
 * needed.
 */
function takesNoArguments({ actions }: SpecBehaviour, steps: readonly Step[]): boolean {
  const without = new Set(actions.filter(({ params }) => params.length === 0).map((a) => a.name));
  return steps.every(({ action }) => action !== undefined && without.has(action));
}

function withNoArguments(tlc: TlcResult): TlcResult {
  const all = <S extends Step>(step: S): S =>
    step.action === undefined ? step : { ...step, args: [] };
  return {
    ...tlc,
    ...(tlc.trace ? { trace: tlc.trace.map(all) } : {}),
    ...(tlc.back ? { back: all(tlc.back) } : {}),
    further: tlc.further.map((each) => ({ ...each, trace: each.trace.map(all) })),
  };
}

/**
 * The time limit of the extra TLC run. Beyond it, the user is better served by the error without a
 * location.
 */
const askMsMax = 60_000;

/**
 * Adds what TLC omits from an evaluation error, by running it once more. TLC 2.18 reports the location
 * in an invariant only for initial states, and the failing initial state only in simulations.
 * A simulation also omits the location in an action.
 */
export async function locateEvaluationError(
  found: TlcResult,
  cfg: Cfg,
  o: TlcOptions,
): Promise<TlcResult> {
  const isEvaluation = found.kind === 'evaluation' || found.kind === 'assert';
  const isSimulation = typeof o.mode === 'object' && 'simulate' in o.mode;
  if (!isEvaluation || o.signal?.aborted) return found;
  if (cfg.invariants.length === 0 && !isSimulation) return found;
  const last = found.trace?.at(-1);
  const timeoutMs = Math.min(o.timeoutMs, askMsMax);
  const { checkpoints: _, ...rest } = o;
  const plain = { ...rest, workers: 1, coverage: false, timeoutMs };
  if (last === undefined) {
    if (found.initial > 0 || cfg.invariants.length === 0) return found;
    const simulate = { num: 1, depth: 1, seed: 0 };
    const { trace } = await runTlc({ ...plain, mode: { simulate } });
    return trace?.length === 1 ? { ...found, trace } : found;
  }
  if (found.location !== undefined) return found;
  const variables = Object.keys(last.state);
  const rows = readStates([last], variables);
  if (rows === undefined) return found;
  const next = isSimulation ? (await specOf({ ...o, cfg }))?.next.name : undefined;
  // An unnamed Next would be copied into the generated query, and errors would point there instead
  // of into the spec.
  const step = /^\w+$/.test(next ?? '') ? next : `UNCHANGED <<${variables.join(', ')}>>`;
  const definitions = [
    `BisimInit == ${stateFormula(variables, rows.states[0]!)}`,
    `BisimNext == BisimInit /\\ ${step}`,
  ];
  const sections = { ...ownBehaviours, invariants: cfg.invariants };
  const again = await askTlc(
    { definitions, models: rows.models },
    sections,
    { ...o, cfg },
    { timeoutMs },
  );
  if (again.kind !== found.kind || again.location === undefined) return found;
  return { ...found, location: again.location, message: fuller(found.message, again.message) };
}

/**
 * Appends the cause to the message of a depth-first search, which reports only that an invariant
 * failed.
 */
function fuller(first = '', second = ''): string {
  return /^Evaluating [^\n]+ failed\.$/.test(first) ? `${first}\n${second}` : first;
}
