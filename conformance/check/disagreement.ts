// Explains a disagreement between the engine and TLC's "no error". It is a violation where TLC, given
// the engine's counterexample, accepts each step and finds the property false. Otherwise it is inconclusive.

import { loadProgram } from '../engine/loadProgram.ts';
import { formatCfg, parseCfg } from '../spec/cfg.ts';
import { askTlc, type AskOptions } from '../spec/tlcQuery.ts';
import { cfgText } from '../tlc/cfgText.ts';
import { specOf } from './counterexample.ts';
import type { EngineResult, Disagreement, SafeResult } from './crossCheck.ts';
import { partingText, type TlcAsked } from './divergence.ts';
import { foundOf, type Found } from './safety.ts';
import { behavioursAlong } from './tlcQuery.ts';

const explainingMsMax = 120_000;

/** Whether TLC accepts every step of the counterexample, and finds the property false on it. */
export async function isConfirmed(
  { kind, property, trace = [] }: Found,
  o: AskOptions,
): Promise<boolean> {
  if (property === undefined || kind === 'assume') return false;
  const spec = await specOf(o);
  const behaviour = spec && behavioursAlong([{ trace }], { ...spec, fairness: [] });
  if (behaviour === undefined) return false;
  const specification = 'BisimSpec';
  const steps = await askTlc(behaviour, { specification, properties: ['BisimOwn'] }, o);
  if (steps.verdict !== 'ok') return false;
  const claim = o.cfg.invariants.includes(property)
    ? { invariants: [property] }
    : { properties: [property] };
  const judged = await askTlc(behaviour, { specification, ...claim }, o);
  return judged.kind === 'invariant' || judged.kind === 'action-property';
}

export async function objectionOf(
  { opinion, explored }: EngineResult,
  { distinct }: SafeResult,
  asked: TlcAsked,
): Promise<Disagreement> {
  const text = cfgText(asked.cfg);
  const cfg = parseCfg(text);
  const program = await loadProgram({ ...asked, cfgText: text, isOracle: true });
  const search = { program, explored: explored ?? { trace: [] } };
  const where = await partingText(
    () => search,
    { verdict: 'ok', distinct },
    {
      ...asked,
      cfg: formatCfg({ ...cfg, properties: [] }),
      timeoutMs: Math.min(asked.timeoutMs, explainingMsMax),
    },
  );
  const message = `The two evaluators disagree: ${opinion.reason}.\n${where}`;
  const found = explored && foundOf(program, explored);
  const shown = { ...(found?.property && { property: found.property }), trace: found?.trace ?? [] };
  if (found?.kind === undefined || !(await isConfirmed(found, { ...asked, cfg })))
    return { ...shown, verdict: 'unknown', kind: 'disagreement', message };
  const confirmed = `${message}\nGiven this trace, TLC confirms the violation that its search missed.`;
  return { ...shown, verdict: 'violation', kind: found.kind, message: confirmed };
}
