// Has the engine repeat a search in which TLC found no error. Both have had bugs that hide
// violations, and they share no evaluation code, so a disagreement between them is never reported
// as ok.

import { exploreInTurns, type Explored } from '../engine/explore.ts';
import { loadProgram } from '../engine/loadProgram.ts';
import { statesOf } from '../engine/parting.ts';
import {
  AssertFailed,
  isStackOverflow,
  isForTlc,
  LimitReached,
  EvaluationError,
} from '../engine/refused.ts';
import type { StateTable } from '../engine/stateTable.ts';
import type { StateGraph } from '../graph/graph.ts';
import { grouped } from '../report/columns.ts';
import type { SecondOpinion } from '../report/schemas/secondOpinion.ts';
import { parseCfg, formatCfg } from '../spec/cfg.ts';
import { SpecError } from '../spec/specError.ts';
import { askTlc, type AskOptions } from '../spec/tlcQuery.ts';
import { cfgText } from '../tlc/cfgText.ts';
import type { TlcReading, TlcResult } from '../tlc/result.ts';
import { ValueError } from '../value/valueError.ts';
import type { CheckContext } from './checkModel.ts';
import { specOf, behavioursAlong } from './counterexample.ts';
import { type TlcAsked, partingText } from './divergence.ts';
import { foundOf, type Found } from './safety.ts';
import { withTlcInputs } from './tlcInputs.ts';

export type SafeResult = Pick<TlcResult, 'distinct' | 'generated' | 'seconds' | 'workers'> & {
  /** If TLC's graph is available, the states themselves are compared, not only their number. */
  readonly graph?: StateGraph | undefined;
};

/** The fields that replace TLC's verdict when the engine disagrees. */
export type Disagreement = Pick<TlcReading, 'verdict' | 'kind' | 'property' | 'message' | 'trace'>;

export interface CrossCheckResult {
  readonly opinion: SecondOpinion;
  readonly disagreement?: Disagreement;
}

export interface EngineResult {
  readonly opinion: SecondOpinion;
  /** Present if the engine's search ran to its end. */
  readonly explored?: Explored;
}

/** The engine's default time budget, as a fraction of TLC's time. */
const budgetShare = 0.2;
/**
 * A model with at most this many steps takes milliseconds. It gets a generous minimum budget, so
 * that its result does not depend on the machine's load.
 */
const smallSteps = 10_000;
const smallBudgetMs = 5_000;

function defaultBudgetMs({ seconds, generated, workers }: SafeResult): number {
  const share = seconds * 1_000 * budgetShare * (typeof workers === 'number' ? workers : 1);
  return generated <= smallSteps ? Math.max(share, smallBudgetMs) : share;
}

const isUnsupported = (error: unknown): error is Error =>
  isForTlc(error) ||
  isStackOverflow(error) ||
  error instanceof SpecError ||
  error instanceof ValueError;

/**
 * Searches with the engine until the request's timeout, and compares the result with TLC's number
 * of states.
 */
export async function compareWithTlc(
  tlcDistinct: number,
  asked: TlcAsked,
  graph?: StateGraph,
): Promise<EngineResult> {
  let distinct = 0;
  let mergesStates = false;
  const otherCount = (found: string): SecondOpinion => {
    const reason = `the engine finds ${found} distinct states, TLC ${grouped(tlcDistinct)}`;
    return { status: 'disagreed', distinct, reason };
  };
  try {
    const text = cfgText(asked.cfg);
    const { checkDeadlock = true, view, symmetry } = parseCfg(text);
    // Under VIEW or SYMMETRY, the count may depend on which of the equivalent states is found
    // first.
    mergesStates = (view ?? symmetry) !== undefined;
    const program = await loadProgram({ ...asked, cfgText: text });
    const onProgress = (count: number): void => void (distinct = count);
    let missing = 0;
    const onComplete = (states: StateTable): void => {
      if (graph === undefined) return;
      const stateOf = statesOf(program, graph);
      for (let node = 0; node < graph.nodeCount; node++)
        if (states.add(stateOf(node)) >= 0) missing++;
    };
    const explored = await exploreInTurns(program, {
      ...asked,
      checkDeadlock,
      onProgress,
      onComplete,
    });
    distinct = explored.distinct;
    if (explored.verdict !== 'ok') {
      const what = explored.property === undefined ? 'a deadlock' : `${explored.property} violated`;
      return {
        opinion: {
          status: 'disagreed',
          distinct,
          reason: `the engine finds ${what}, TLC no error`,
        },
        explored,
      };
    }
    if (!mergesStates && distinct !== tlcDistinct)
      return { opinion: otherCount(grouped(distinct)), explored };
    if (missing > 0) {
      const reason = `the engine does not reach ${grouped(missing)} of TLC's states`;
      return { opinion: { status: 'disagreed', distinct, reason }, explored };
    }
    return {
      opinion: { status: 'agreed', distinct, tlcOnly: [...new Set(program.behaviour.temporal)] },
      explored,
    };
  } catch (error) {
    asked.signal.throwIfAborted();
    if (!isUnsupported(error)) throw error;
    if (!mergesStates && distinct > tlcDistinct)
      return { opinion: otherCount(`at least ${grouped(distinct)}`) };
    if (error instanceof LimitReached) return { opinion: { status: 'partial', distinct } };
    if (!(error instanceof EvaluationError))
      return { opinion: { status: 'unavailable', distinct, reason: error.message } };
    // Only a failed assertion counts as a disagreement. Other errors may occur just because TLC
    // evaluates functions and sets more lazily than the engine.
    const status = error instanceof AssertFailed ? 'disagreed' : 'unavailable';
    return { opinion: { status, distinct, reason: `the engine stops at ${error.message}` } };
  }
}

export async function secondOpinion(
  tlc: SafeResult,
  asked: TlcAsked,
  budgetMs: number = defaultBudgetMs(tlc),
): Promise<CrossCheckResult> {
  const result = await compareWithTlc(tlc.distinct, { ...asked, timeoutMs: budgetMs }, tlc.graph);
  const { opinion } = result;
  if (opinion.status !== 'disagreed') return { opinion };
  return { opinion, disagreement: await explainDisagreement(result, tlc, asked) };
}

/** Cross-checks TLC's pass. The engine reads the same copy of the spec as TLC did. */
export function crossCheck(
  tlc: SafeResult,
  { options, model, jar }: CheckContext,
): Promise<CrossCheckResult> {
  return withTlcInputs(options, { cfgText: model.cfgText, jar }, (o) => {
    const { timeoutMs, memoryMb, signal = new AbortController().signal } = o;
    const limits = { timeoutMs, memoryMb, signal };
    const asked = {
      ...o.files,
      ...limits,
      cfg: `${model.cfgText}\n`,
      ...(o.jar && { jar: o.jar }),
    };
    return secondOpinion(tlc, asked, o.engineTimeoutMs);
  });
}

// The time limit for locating the cause of a disagreement.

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

/** A disagreement is a violation if TLC confirms the engine's counterexample, else inconclusive. */
async function explainDisagreement(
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
