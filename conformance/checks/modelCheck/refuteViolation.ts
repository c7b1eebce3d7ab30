/**
 * Has the engine follow a counterexample that TLC found by itself. TLC has bugs that invent steps and
 * falsify formulas, so what the engine rejects is a disagreement, and not a violation. If the engine
 * cannot evaluate the trace, TLC's verdict stands.
 */
import {
  falseAssumption,
  loadProgram,
  runYielding,
  type Limits,
  type Program,
} from '../../tla/engine/entry/programs.ts';
import { divergenceAlongTrace } from '../../tla/transitions/divergence.ts';
import type { CheckContext, ModelCheckOptions } from './checkTypes.ts';
import { formatDivergence, type TlcRequest } from './divergence.ts';
import { isModelProblem, modelSource } from './engineSearch.ts';
import type { SearchResult } from './searchResult.ts';

type Request = TlcRequest & Pick<ModelCheckOptions, 'mode'>;

const timeoutMs = 30_000;

export async function refuteViolation(
  search: SearchResult,
  context: CheckContext,
  request: Omit<Request, keyof Limits>,
): Promise<SearchResult> {
  const { view, symmetry, alias, postcondition } = context.model.cfg;
  // The states of such a trace need not be successors of each other, or need not be whole.
  if ((view ?? symmetry ?? alias) !== undefined) return search;
  // TLC reports a false postcondition like a false assumption.
  if (search.kind === 'assume' ? postcondition !== undefined : !search.trace?.length) return search;
  const { memoryMb, signal = new AbortController().signal } = context.options;
  try {
    const source = { ...modelSource(context), explainsSteps: true, refusesLate: true };
    const program = await loadProgram(source);
    const reason = await findReason(search, program, { ...request, timeoutMs, memoryMb, signal });
    if (reason === undefined) return search;
    const message = `The two evaluators disagree: TLC reports a violation that the engine rejects.\n${reason}`;
    const { property: _, ...evidence } = search;
    return { ...evidence, verdict: 'unknown', kind: 'disagreement', message };
  } catch (error) {
    if (isModelProblem(error) || signal.aborted) return search;
    throw error;
  }
}

async function findReason(
  search: SearchResult,
  program: Program,
  request: Request,
): Promise<string | undefined> {
  const { kind, property, trace = [], depth } = search;
  if (kind === 'assume') {
    const falseAssume = await runYielding(falseAssumption(program), request);
    return falseAssume === undefined ? 'The engine finds every ASSUME true.' : undefined;
  }
  // This program lacks the temporal properties, parts of which TLC checks as invariants. TLC also
  // omits the last state if another step from the one before it cannot be evaluated, and a
  // simulation omits those that have an infinite set.
  const { temporal } = program.behaviour;
  const isComplete = typeof request.mode !== 'object' && trace.length >= depth;
  const isKnown = temporal.length === 0 || program.invariants.some(({ name }) => name === property);
  const canJudgeEnd =
    kind === 'deadlock' || (isComplete && isKnown && !temporal.includes(property ?? ''));
  const counterexample = { property, trace, ...(canJudgeEnd && { kind }) };
  const divergence = await runYielding(divergenceAlongTrace(program, counterexample), request);
  if (divergence === undefined || divergence.isFalseInEngine) return undefined;
  return formatDivergence(divergence, program, request);
}
