/**
 * Adds what TLC omits from an evaluation error, by running it once more. TLC 2.18 reports the location
 * in an invariant only for initial states, and the failing initial state only in simulations. The
 * verdict and the reason remain those of the first run.
 */
import type { Cfg } from '../spec/cfg.ts';
import { readStates, stateFormula } from '../spec/stepNames.ts';
import { askTlc, ownBehaviours } from '../spec/tlcQuery.ts';
import type { TlcResult } from '../tlc/result.ts';
import { runTlc, type TlcOptions } from '../tlc/run.ts';

/** A user who waits longer would rather have the error as it is. */
const askMsMax = 60_000;

export async function locateEvaluationError(
  found: TlcResult,
  cfg: Cfg,
  o: TlcOptions,
): Promise<TlcResult> {
  const isEvaluation = found.kind === 'evaluation' || found.kind === 'assert';
  if (!isEvaluation || cfg.invariants.length === 0 || o.signal?.aborted) return found;
  const last = found.trace?.at(-1);
  const timeoutMs = Math.min(o.timeoutMs, askMsMax);
  const { checkpoints: _, ...rest } = o;
  const plain = { ...rest, workers: 1, coverage: false, timeoutMs };
  if (last === undefined) {
    if (found.initial > 0) return found;
    const simulate = { num: 1, depth: 1, seed: 0 };
    const { trace } = await runTlc({ ...plain, mode: { simulate } });
    return trace?.length === 1 ? { ...found, trace } : found;
  }
  if (found.location !== undefined) return found;
  const variables = Object.keys(last.state);
  const rows = readStates([last], variables);
  if (rows === undefined) return found;
  const definitions = [
    `BisimInit == ${stateFormula(variables, rows.states[0]!)}`,
    `BisimNext == UNCHANGED <<${variables.join(', ')}>>`,
  ];
  const sections = { ...ownBehaviours, invariants: cfg.invariants };
  const again = await askTlc({ definitions, models: rows.models }, sections, { ...o, cfg }, { timeoutMs });
  if (again.kind !== found.kind || again.location === undefined) return found;
  return { ...found, location: again.location, message: fuller(found.message, again.message) };
}

/** A depth-first search says that an invariant failed, and not why. */
function fuller(first = '', second = ''): string {
  return /^Evaluating [^\n]+ failed\.$/.test(first) ? `${first}\n${second}` : first;
}
