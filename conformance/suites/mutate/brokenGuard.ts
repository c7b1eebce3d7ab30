// Explains why replay rejected a step of mutated code, by finding the conjunct of the spec's action
// that the step violates. The result, a `Breach`, names a false guard, a false effect (a conjunct
// about the next state), or a "refusal": the code declined a step that the spec allows. This never
// changes a verdict, and never blames the code for a variable that the binding hides.
//
// Three kinds of failure concern a step: the code took a step that the spec forbids (`forbidden`),
// declined one that the spec allows (`missing`), or threw (`threw`).
//
// No conjunct is named for a mutant that fails only in the view or a history, or whose spec needs
// TLC. Disjunctions and unprimed operators are reported whole.

import { exactly, isSame, parseValue, shouldFallBackToTlc } from '../../tla/engine/entry/values.ts';
import type { ModelSource } from '../../tla/engine/entry/programs.ts';
import type { ReplayFailure } from '../../results/replay/failure.ts';
import type { Breach } from '../../results/schemas/verifyReport.ts';
import { parseCfg } from '../../tla/spec/cfg.ts';
import { readSpecBehaviour } from '../../tla/spec/declarations.ts';
import { loadSyntax } from '../../tla/spec/loadSpec.ts';
import { RecordableActions } from '../../tla/spec/recordableActions.ts';
import { spanLocation, spanOf } from '../../tla/spec/syntax.ts';
import { EngineSystem, recordableTable } from '../../tla/transitions/engineSystem.ts';
import { ValueError } from '../../tla/value/valueError.ts';

type FailedStep = Pick<ReplayFailure, 'kind' | 'action' | 'args' | 'state' | 'after'>;

/**
 * Returns undefined if the engine cannot determine the conjunct, or if the failure is not about a
 * step.
 */
export async function findViolatedConjunct(
  { kind, action, args = [], state, after = {} }: FailedStep,
  source: ModelSource,
): Promise<Breach | undefined> {
  if (action === undefined || state === undefined) return undefined;
  if (kind !== 'forbidden' && kind !== 'missing' && kind !== 'threw') return undefined;
  const breachAt = (
    what: Breach['what'],
    span: Breach['location'] | undefined,
  ): Breach | undefined =>
    span && { action, what, location: { file: span.file, line: span.line, column: span.column } };
  try {
    const syntax = await loadSyntax(source);
    const model = { ...source, cfg: parseCfg(source.cfgText) };
    const actions = new RecordableActions(syntax, await readSpecBehaviour(model), model);
    const expression = actions.named(action)?.routes[0]?.expression;
    if (expression === undefined) return undefined;
    const system = await EngineSystem.load(source, recordableTable(actions));
    const stateBefore = system.variables.map((name) => parseValue(state[name]!));
    const filters = args.map(({ name, value }) => [name, exactly(parseValue(value))] as const);
    const call = { action, args: new Map(filters) };
    const [expectedState] = system.successors(stateBefore, call);
    if (expectedState === undefined && kind === 'missing') return undefined;
    if (expectedState !== undefined && kind !== 'forbidden') {
      const operator = syntax.operator(expression);
      return breachAt(
        'refusal',
        spanLocation(operator?.kind === 'operator' ? operator.span : spanOf(expression)),
      );
    }
    // Code that threw instead of declining a disabled action also failed to enforce the guard.
    const observed = system.variables.map((name) =>
      after[name] === undefined ? undefined : parseValue(after[name]),
    );
    const conjunct = system.explain([stateBefore], call, observed)?.conjuncts[0];
    if (expectedState === undefined) return breachAt('guard', conjunct);
    // If an observed value has the wrong type, no conjunct evaluates to false. In that case, blame
    // the conjunct that assigns the variable.
    const mismatchIndex = observed.findIndex(
      (value, i) => value !== undefined && !isSame(expectedState[i]!, value),
    );
    return breachAt(
      'effect',
      conjunct ?? system.assignments(stateBefore, call, expectedState)[mismatchIndex],
    );
  } catch (error) {
    if (shouldFallBackToTlc(error) || error instanceof ValueError) return undefined;
    throw error;
  }
}

export function breachText({ action, what, location: { file, line, column } }: Breach): string {
  const position = `${file}:${line}:${column}`;
  if (what === 'refusal')
    return `it breaks no guard, but refuses what ${action} allows (${position})`;
  return `${what === 'guard' ? 'a guard' : 'an effect'} of ${action} is false (${position})`;
}
