// Finds the conjunct of a spec action that a step of the code violates. This never changes a
// verdict, and never blames the code for a variable that its view hides.

import { exactly, isSame } from '../engine/filters.ts';
import type { ModelSource } from '../engine/loadProgram.ts';
import { shouldFallBackToTlc } from '../engine/errors.ts';
import { parseValue } from '../engine/tlaValues.ts';
import type { FailureReport } from '../replay/failure.ts';
import type { Breach } from '../report/schemas/verifyReport.ts';
import { parseCfg } from '../spec/cfg.ts';
import { readBehaviour } from '../spec/declarations.ts';
import { loadSyntax } from '../spec/loadSpec.ts';
import { RecordableActions } from '../spec/recordableActions.ts';
import { spanLocation, spanOf } from '../spec/syntax.ts';
import { EngineSystem, recordableTable } from '../system/engineSystem.ts';
import { ValueError } from '../value/valueError.ts';

type FailedStep = Pick<FailureReport, 'kind' | 'action' | 'args' | 'state' | 'after'>;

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
  const breach = (what: Breach['what'], span: Breach['location'] | undefined): Breach | undefined =>
    span && { action, what, location: { file: span.file, line: span.line, column: span.column } };
  try {
    const syntax = await loadSyntax(source);
    const model = { ...source, cfg: parseCfg(source.cfgText) };
    const actions = new RecordableActions(syntax, await readBehaviour(model), model);
    const expression = actions.named(action)?.routes[0]?.expression;
    if (expression === undefined) return undefined;
    const system = await EngineSystem.load(source, recordableTable(actions));
    const before = system.variables.map((name) => parseValue(state[name]!));
    const filters = args.map(({ name, value }) => [name, exactly(parseValue(value))] as const);
    const call = { action, args: new Map(filters) };
    const [allowed] = system.successors(before, call);
    // Code that throws when it should have declined has also got past the guard.
    if (allowed === undefined)
      return kind === 'missing'
        ? undefined
        : breach('guard', system.explain([before], call)?.conjuncts[0]);
    const operator = syntax.operator(expression);
    if (kind !== 'forbidden')
      return breach(
        'refusal',
        spanLocation(operator?.kind === 'operator' ? operator.span : spanOf(expression)),
      );
    const observed = system.variables.map((name) =>
      after[name] === undefined ? undefined : parseValue(after[name]),
    );
    // A value of the wrong type makes no conjunct false, so the one that assigns it is blamed.
    const mismatchIndex = observed.findIndex(
      (value, i) => value !== undefined && !isSame(allowed[i]!, value),
    );
    const effect = system.explain([before], call, observed)?.conjuncts[0];
    return breach('effect', effect ?? system.assignments(before, call, allowed)[mismatchIndex]);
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
